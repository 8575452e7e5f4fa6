/**
 * Reads whose callers await a read index. All reads of one flush become one read in the core, with
 * one id, one heartbeat round and one result.
 *
 * The core cannot cancel a read, even if all its callers have aborted. So it gets at most
 * `MAX_IN_FLIGHT`; later reads queue here, where an aborted read is removed.
 */
import { offAbort, onAbort } from '@ds/internal';
import type { RaftError } from '../../errors.ts';

interface Waiter {
  resolve(index: number): void;
  reject(reason: unknown): void;
  /** Whether the read ends with `DEPOSED` when this node stops leading. */
  readonly whileLeading?: boolean;
}

/** In place of a read index. */
export const DEPOSED = -1;

/** Reached only while no leader responds. */
const MAX_IN_FLIGHT = 1_024;

export class PendingReads {
  #gathered = new Set<Waiter>();
  readonly #inFlight = new Map<
    number,
    { readonly waiters: Set<Waiter>; readonly askedMs: number }
  >();
  #confirmedMs = Number.NEGATIVE_INFINITY;
  #id = 0;
  #size = 0;
  #hasLeaderReads = false;

  get size(): number {
    return this.#size;
  }

  /** Start time of the latest completed read. The state machine is at least that fresh. */
  get confirmedMs(): number {
    return this.#confirmedMs;
  }

  forgetConfirmed(): void {
    this.#confirmedMs = Number.NEGATIVE_INFINITY;
  }

  /** Whether queued reads can be passed to the core now. */
  get hasGathered(): boolean {
    return this.#gathered.size > 0 && this.#inFlight.size < MAX_IN_FLIGHT;
  }

  add(given: Waiter, signal: AbortSignal | undefined): void {
    const { resolve, reject, whileLeading = false } = given;
    const group = this.#gathered;
    this.#size += 1;
    this.#hasLeaderReads ||= whileLeading;
    if (signal === undefined) {
      group.add(given);
      return;
    }
    const abort = (): void => {
      group.delete(waiter);
      this.#size -= 1;
      reject(signal.reason);
    };
    const waiter: Waiter = {
      resolve: (index) => {
        offAbort(signal, abort);
        resolve(index);
      },
      reject: (reason) => {
        offAbort(signal, abort);
        reject(reason);
      },
      whileLeading,
    };
    onAbort(signal, abort);
    group.add(waiter);
  }

  /** Moves the queued reads in flight and returns their shared id. */
  takeGathered(nowMs: number): number {
    this.#id += 1;
    this.#inFlight.set(this.#id, { waiters: this.#gathered, askedMs: nowMs });
    this.#gathered = new Set();
    return this.#id;
  }

  resolve(id: number, index: number): void {
    const asked = this.#inFlight.get(id);
    if (asked === undefined) return;
    const { waiters, askedMs } = asked;
    this.#confirmedMs = Math.max(this.#confirmedMs, askedMs);
    this.#inFlight.delete(id);
    this.#size -= waiters.size;
    for (const waiter of waiters) waiter.resolve(index);
  }

  /** Call it whenever this node does not lead. If it has been removed, no leader would answer them. */
  releaseLeaderReads(): void {
    if (!this.#hasLeaderReads) return;
    this.#hasLeaderReads = false;
    for (const waiters of this.#groups) {
      for (const waiter of [...waiters].filter(({ whileLeading }) => whileLeading)) {
        waiters.delete(waiter);
        this.#size -= 1;
        waiter.resolve(DEPOSED);
      }
    }
  }

  get #groups(): Set<Waiter>[] {
    return [this.#gathered, ...[...this.#inFlight.values()].map(({ waiters }) => waiters)];
  }

  rejectAll(reason: RaftError): void {
    for (const waiters of this.#groups) {
      for (const waiter of waiters) waiter.reject(reason);
    }
    this.#gathered = new Set();
    this.#inFlight.clear();
    this.#size = 0;
  }
}
