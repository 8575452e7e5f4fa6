/**
 * Lets leases age: while its member leads, it says in the log how much time has passed by this
 * member's own clock. A new leader counts from its election on, so what passed since the last word
 * of the one before is given to the holders of leases, never taken from them.
 *
 * If the log refuses such a word, the next one covers its time as well. So leases end as long as
 * somebody leads. Cost: one command per `INTERVAL_MS` while there are leases, none otherwise.
 */
import type { Clock, Timer } from '@ds/clock';
import type { Unsubscribe } from '@ds/transport';
import { RaftError } from '../errors.ts';
import type { RaftNode } from '../node/node.ts';
import { encodeCommand } from './commands.ts';

export interface LeaseClockOptions {
  readonly node: RaftNode;
  readonly clock: Clock;
  /** How many there are. */
  readonly leases: () => number;
}

/** Overrides the defaults of a running clock. */
export interface LeaseClockTuning {
  readonly intervalMs: number;
  /** Called when a command is refused because the node has failed. */
  readonly onError: ((error: unknown) => void) | undefined;
}

/** How exact leases are. */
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
  /** When this member last said what time it is, or began to lead. */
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
    const over = (isSaid: boolean): void => {
      // Unless this member has stopped leading meanwhile, and perhaps begun anew.
      if (this.#timer !== timer) return;
      if (isSaid) this.#lastAdvanceMs += elapsedMs;
      this.#wait();
    };
    const say = async (): Promise<void> => {
      // Who is elected while its machine is still being restored does not know of any.
      if (leases() > 0) await node.propose(encodeCommand({ kind: 'advance', elapsedMs }));
    };
    say().then(
      () => over(true),
      (error: unknown) => {
        const code = error instanceof RaftError ? error.code : undefined;
        // What may count must not be said twice, or a lease could end early.
        over(code === 'RAFT_UNCERTAIN');
        if (code === 'RAFT_FAILED') this.tuning?.onError?.(error);
      },
    );
  }
}
