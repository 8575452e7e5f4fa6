/**
 * Drives lease expiry. While its node leads, it proposes `advance` commands with the time elapsed
 * on the local clock. A new leader counts from its election, so the time since the previous
 * leader's last `advance` extends leases and never shortens them.
 *
 * If a proposal is rejected, the next one includes its time, so leases expire whenever there is a
 * leader. Cost: one command per `INTERVAL_MS` while leases exist, otherwise none.
 */
import type { Clock, Timer } from '@ds/clock';
import type { Unsubscribe } from '@ds/transport';
import { RaftError } from '../errors.ts';
import type { RaftNode } from '../interfaces/node.ts';
import { encodeCommand } from './commands.ts';

export interface LeaseClockOptions {
  readonly node: RaftNode;
  readonly clock: Clock;
  /** Returns the number of live leases. */
  readonly leases: () => number;
}

/** Overrides the defaults of a running clock. */
export interface LeaseClockTuning {
  readonly intervalMs: number;
  /** Called when a proposal is rejected because the node has failed. */
  readonly onError: ((error: unknown) => void) | undefined;
}

/** Resolution of lease expiry. */
export const INTERVAL_MS = 500;

const running: WeakMap<RaftNode, LeaseClock> = /* @__PURE__ */ new WeakMap();

/** The clock of `node`, if it has one. A second one would make leases expire twice as fast. */
export function leaseClockOf(node: RaftNode): LeaseClock | undefined {
  return running.get(node);
}

export class LeaseClock {
  /** Takes effect with the next interval. */
  tuning: LeaseClockTuning | undefined;
  readonly #options: LeaseClockOptions;
  readonly #unsubscribe: Unsubscribe;
  #timer: Timer | undefined;
  /** Local time covered by the last `advance`, or the start of this leadership. */
  #lastAdvanceMs = 0;

  constructor(options: LeaseClockOptions, tuning?: LeaseClockTuning) {
    this.#options = options;
    this.tuning = tuning;
    running.set(options.node, this);
    this.#unsubscribe = options.node.onChange((status) => this.#follow(status));
    this.#follow(options.node.status());
  }

  /** Idempotent. */
  close(): void {
    if (running.get(this.#options.node) === this) running.delete(this.#options.node);
    this.#unsubscribe();
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #follow({ role, state }: Pick<ReturnType<RaftNode['status']>, 'role' | 'state'>): void {
    const leads = role === 'leader' && state === 'open';
    if (leads === (this.#timer !== undefined)) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    if (!leads) return;
    this.#lastAdvanceMs = this.#options.clock.monotonic();
    this.#wait();
  }

  #wait(): void {
    const intervalMs = this.tuning?.intervalMs ?? INTERVAL_MS;
    this.#timer = this.#options.clock.setTimer(intervalMs, () => this.#proposeAdvance());
  }

  #proposeAdvance(): void {
    const { clock, leases, node } = this.#options;
    const elapsedMs = Math.floor(clock.monotonic() - this.#lastAdvanceMs);
    const timer = this.#timer;
    const finish = (isCounted: boolean): void => {
      // The node lost leadership during the proposal, and may have regained it since.
      if (this.#timer !== timer) return;
      if (isCounted) this.#lastAdvanceMs += elapsedMs;
      this.#wait();
    };
    const advance = async (): Promise<void> => {
      // Inside the async function, because `leases()` throws while a snapshot is being restored.
      if (leases() > 0) await node.propose(encodeCommand({ kind: 'advance', elapsedMs }));
    };
    advance().then(
      () => finish(true),
      (error: unknown) => {
        const code = error instanceof RaftError ? error.code : undefined;
        // An uncertain `advance` may have been applied. Counting it twice could end a lease early.
        finish(code === 'RAFT_UNCERTAIN');
        if (code === 'RAFT_FAILED') this.tuning?.onError?.(error);
      },
    );
  }
}
