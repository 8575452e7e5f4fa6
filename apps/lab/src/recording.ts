/** A finished run as plain data, which the page plays back. Times are whole milliseconds. */
import type { Fault } from './faults.ts';
import type { Plan } from './link.ts';

export type Tone = 'good' | 'bad' | 'warn' | 'accent' | 'violet' | 'quiet';

export interface Cell {
  readonly text: string;
  readonly tone: Tone;
  /** Drawn as an outline, like an uncommitted entry. */
  readonly isTentative?: boolean;
}

export interface NodeView {
  readonly role: string;
  readonly tone?: Tone;
  readonly detail?: string;
  readonly cells?: readonly Cell[];
  readonly timer?: Countdown | undefined;
}

/** A running timer, such as Raft's election timer. */
export interface Countdown {
  readonly dueMs: number;
  /** The longest time for which it is ever set. */
  readonly maxMs: number;
}

/** A part of a message's contents. */
export type Field = readonly [name: string, value: string];

export interface Label {
  readonly text: string;
  /** `'quiet'` marks routine traffic, such as heartbeats, which stepping skips. */
  readonly tone: Tone;
  /** What the message asks or tells, in a sentence. */
  readonly meaning?: string | undefined;
  /** @default the message as it is on the wire */
  readonly fields?: readonly Field[];
}

export interface Message extends Label {
  readonly fields: readonly Field[];
  readonly from: string;
  readonly to: string;
  readonly sentMs: number;
  /** When it arrived, or would have. */
  readonly dueMs: number;
  readonly isLost: boolean;
}

/** A line of narration: an injected fault, a step of the protocol, or a client's request. */
export interface Note {
  readonly atMs: number;
  readonly kind: 'fault' | 'protocol' | 'request';
  readonly node?: string | undefined;
  readonly text: string;
  readonly tone: Tone;
}

export interface Check {
  readonly property: string;
  readonly holds: boolean;
  readonly detail: string;
}

export interface Recording {
  /** With the faults that were injected, so that it replays this run. */
  readonly plan: Plan & { readonly faults: readonly Fault[] };
  readonly endMs: number;
  /** Each node's changes, in order of time. */
  readonly views: Readonly<Record<string, readonly (NodeView & { readonly atMs: number })[]>>;
  readonly messages: readonly Message[];
  readonly notes: readonly Note[];
  readonly checks: readonly Check[];
  readonly events: number;
  readonly traceHash: string;
}

export function isViolated({ checks }: Pick<Recording, 'checks'>): boolean {
  return checks.some(({ holds }) => !holds);
}
