/**
 * Runs calls on the leader: locally if this node leads, and otherwise through the caller's own
 * forwarding protocol. It needs no client session, unlike `RaftClient`.
 *
 * An election takes a fraction of a second, so calls wait for it instead of failing. Calls rejected
 * by a deposed leader are retried after a short delay, because Raft may already know the new leader
 * and emit no further change.
 *
 * Invariants: a call is repeated only after a retryable error; settled calls are dropped at the
 * next retry. Cost: one shared timer.
 */
import type { Clock, Timer } from '@ds/clock';
import { callable, checkOptions, type Fields, object, required } from '@ds/internal';
import { type NodeId, TransportError } from '@ds/transport';
import { RaftError } from '../errors.ts';
import type { RaftNode } from '../interfaces/node.ts';
import { clock } from '../validators.ts';

const RETRY_MS = 20;

/** Options of `LeaderRouter`. */
export interface LeaderRouterOptions {
  readonly node: Pick<RaftNode, 'self' | 'status' | 'onChange'>;
  readonly clock: Clock;
  /** Whether a failed attempt may be repeated. @default isNotAppended */
  readonly isRetryable?: ((error: unknown) => boolean) | undefined;
  /** Converts the error that rejects a call. @default the error itself */
  readonly translateError?: ((error: unknown) => unknown) | undefined;
}

/** A pending call. Its owner enforces the deadline, by settling it. */
export interface RoutedCall<T> {
  /** Whether it has settled, which ends the retries. */
  readonly done: boolean;
  /** Set by the router: true from the start of an attempt until it fails with a retryable error. */
  uncertain: boolean;
  resolve(result: T): void;
  reject(reason: unknown): void;
}

interface Waiting {
  readonly call: { readonly done: boolean };
  readonly again: () => void;
}

const FIELDS: Fields<LeaderRouterOptions> = {
  node: required(object<LeaderRouterOptions['node']>('a RaftNode', 'status', 'onChange')),
  clock: required(clock),
  isRetryable: callable,
  translateError: callable,
};

/** Whether `error` proves that a write was not appended, so that it is safe to send it again. */
export function isNotAppended(error: unknown): boolean {
  if (error instanceof RaftError) return error.code === 'RAFT_NOT_LEADER';
  if (!(error instanceof TransportError)) return false;
  return (
    error.code === 'REQUEST_UNREACHABLE' ||
    error.code === 'REQUEST_SATURATED' ||
    error.code === 'REQUEST_REFUSED'
  );
}

/**
 * Runs a call on the leader, or forwards it there. It waits for elections and repeats an attempt
 * whose error is retryable. The caller owns the deadline and the wire format, and needs no session.
 */
export class LeaderRouter {
  readonly #options: LeaderRouterOptions;
  readonly #self: NodeId;
  readonly #unsubscribe: () => void;
  #leader: NodeId | undefined;
  #waiting: Waiting[] = [];
  #timer: Timer | undefined;

  constructor(options: LeaderRouterOptions) {
    checkOptions('LeaderRouter', options, FIELDS);
    const { node } = options;
    this.#options = options;
    this.#self = node.self;
    this.#leader = node.status().leader;
    this.#unsubscribe = node.onChange(({ leader }) => {
      this.#leader = leader;
      if (leader !== undefined) this.#flush();
    });
  }

  /** The leader of the current term; `undefined` during an election. */
  get leader(): NodeId | undefined {
    return this.#leader;
  }

  /**
   * Settles `call` with the outcome of `local` if this node is the leader, and of `forward`
   * otherwise. Both must report failure by rejecting, not by throwing.
   */
  route<T>(
    call: RoutedCall<T>,
    local: () => Promise<T>,
    forward: (leader: NodeId) => Promise<T>,
  ): void {
    const leader = this.#leader;
    if (leader === undefined) {
      this.retry(call, () => this.route(call, local, forward));
      return;
    }
    call.uncertain = true;
    (leader === this.#self ? local() : forward(leader)).then(
      (result) => call.resolve(result),
      (error: unknown) => {
        const { isRetryable = isNotAppended, translateError } = this.#options;
        if (isRetryable(error)) {
          call.uncertain = false;
          this.retry(call, () => this.route(call, local, forward));
        } else {
          call.reject(translateError ? translateError(error) : error);
        }
      },
    );
  }

  /** Calls `again` when a leader is announced or after 20 ms, unless `call` has settled. */
  retry(call: { readonly done: boolean }, again: () => void): void {
    this.#waiting.push({ call, again });
    this.#timer ??= this.#options.clock.setTimer(RETRY_MS, () => this.#flush());
  }

  /** Drops the waiting calls. Their owners must settle them. */
  close(): void {
    this.#unsubscribe();
    this.#timer?.cancel();
    this.#waiting = [];
  }

  #flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const { call, again } of waiting) if (!call.done) again();
  }
}
