/** Plain-data types of the demo's state. The page imports only this file. */
import type { Outcome } from '@ds/gateway';

/** A caller's workload. */
export interface CallerRole {
  readonly name: string;
  readonly key: string;
  /** Gateway addresses, used round-robin. */
  readonly urls: readonly string[];
  readonly perSecond: number;
  readonly paths: readonly string[];
}

/** A caller's measurements since its last report. */
export interface CallerReport {
  readonly elapsedMs: number;
  /** The requests that were answered, with any status. A connection sends one only after another. */
  readonly answered: number;
  /** The latency of each successful request. */
  readonly servedMs: readonly number[];
}

export interface CallerView {
  readonly name: string;
  readonly isGood: boolean;
  /** Its plan's limit, per second. */
  readonly limit: number;
  readonly asked: number;
  readonly served: number;
}

/** The request rate for one combination of caller, route and outcome. */
export interface FlowView {
  readonly caller: string;
  readonly route: string;
  readonly outcome: Outcome;
  readonly perSecond: number;
}

export interface ProcessView {
  /** Service name and instance number, such as `search-2`. */
  readonly id: string;
  readonly isUp: boolean;
  /** Whether any gateway sends it requests. */
  readonly isCalled: boolean;
}

export interface Picture {
  readonly callers: readonly CallerView[];
  readonly flows: readonly FlowView[];
  readonly processes: readonly ProcessView[];
  /** p99 latency of good callers over the last three seconds, or null without responses. */
  readonly goodP99Ms: number | null;
}
