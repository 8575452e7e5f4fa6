/** Names that earlier releases exported from `@ds/raft/coordination`. */
import type { Clock } from '@ds/clock';
import type { RaftNode } from '../interfaces/node.ts';
import { INTERVAL_MS, leaseClockOf, LeaseClock as RunningClock } from './lease-clock.ts';
import { MAX_ADVANCE_MS } from './lease-table.ts';
import { type CoordinationResult, decodeResult } from './results.ts';
import type { CoordinationMachine } from './state-machine.ts';

/** @deprecated Use {@link CoordinationResult}. */
export type CoordinationAnswer = CoordinationResult;
/** @deprecated Use {@link decodeResult}. */
export const decodeAnswer: typeof decodeResult = decodeResult;

/** @deprecated See {@link LeaseClock}. */
export interface LeaseClockOptions {
  readonly node: RaftNode;
  readonly machine: CoordinationMachine;
  /** Used only if the machine runs no clock of its own; that one uses the node's clock. */
  readonly clock: Clock;
  /** The resolution of lease expiry. @default 500 */
  readonly intervalMs?: number;
  /** Called when time cannot be advanced because the node has failed. @default ignored */
  readonly onError?: (error: unknown) => void;
}

/**
 * Applies `intervalMs` and `onError` to the node's lease clock. It starts a clock only if there is
 * none, as when the machine is wrapped in a `StateMachine` that does not forward `opened`.
 *
 * @deprecated A coordination machine expires leases automatically: remove the `LeaseClock`.
 */
export class LeaseClock {
  readonly #undo: () => void;

  constructor({ node, machine, clock, intervalMs = INTERVAL_MS, onError }: LeaseClockOptions) {
    if (!(intervalMs >= 1 && intervalMs <= MAX_ADVANCE_MS)) {
      throw new RangeError(`intervalMs must be from 1 to ${MAX_ADVANCE_MS}, got ${intervalMs}`);
    }
    const tuning = { intervalMs, onError };
    const existing = leaseClockOf(node);
    if (existing === undefined) {
      const own = new RunningClock({ node, clock, leases: () => machine.leases }, tuning);
      this.#undo = () => own.close();
      return;
    }
    existing.tuning = tuning;
    this.#undo = () => {
      if (existing.tuning === tuning) existing.tuning = undefined;
    };
  }

  /** Idempotent. A machine's own clock continues with its default interval. */
  close(): void {
    this.#undo();
  }
}
