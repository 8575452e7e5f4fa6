/**
 * The deadline, cancellation and waiting of one client call.
 *
 * Invariant: every wait ends by the deadline, with an error that names the known causes.
 */
import { captureTraceScope, offAbort, onAbort, type TraceScope } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { LocalNode } from './node.ts';
import type { Peers } from './peers.ts';
import { explain, problemsOf } from './problems.ts';

interface Wait {
  readonly done: (retry: boolean) => boolean;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
  /** `done` may send requests, and other calls and background tasks wake this one. */
  readonly scope: TraceScope | undefined;
}

export class Call {
  /** Why a home replica last declined to coordinate the write. */
  lastRefusal: KvError | undefined;
  readonly #node: LocalNode;
  readonly #peers: Peers;
  readonly #signal: AbortSignal | undefined;
  readonly #deadline: number;
  readonly #timeoutMs: number;
  #wait: Wait | undefined;
  #pollAt = 0;
  /** Reevaluates the condition that the call waits for. */
  readonly wake = (): void => this.#resume(false);

  constructor(node: LocalNode, peers: Peers, signal: AbortSignal | undefined, timeoutMs: number) {
    this.#node = node;
    this.#peers = peers;
    this.#signal = signal;
    this.#timeoutMs = timeoutMs;
    this.#deadline = node.settings.clock.monotonic() + timeoutMs;
  }

  get remainingMs(): number {
    return Math.max(0, this.#deadline - this.#node.settings.clock.monotonic());
  }

  /**
   * Resolves when `done` returns true. `done` is called on `wake` and on every change of the node
   * with the argument false, and periodically with true, which tells it to resend failed requests.
   * @throws the abort reason, `KV_REJECTED` on a foreign disk, or `KV_UNAVAILABLE` at the deadline
   */
  until(done: (retry: boolean) => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const wait = { done, resolve, reject, scope: captureTraceScope() };
      if (this.#settle(wait, false)) return;
      const node = this.#node;
      this.#wait = wait;
      node.waiting.set(this, this);
      onAbort(this.#signal, this.wake);
      node.pollTimer.set(this.#schedule(node.settings.clock.monotonic()));
    });
  }

  /** Retries if that is due, and returns the time of the next retry. */
  poll(now: number): number {
    if (now >= this.#pollAt) {
      this.#resume(true);
      this.#schedule(now);
    }
    return this.#wait ? this.#pollAt : Number.POSITIVE_INFINITY;
  }

  /**
   * Sets the time of the next retry, a fifth of a heartbeat from now. The time is rounded, so that
   * many calls share each firing of the timer.
   */
  #schedule(now: number): number {
    const stepMs = this.#node.settings.tickMs / 25;
    this.#pollAt = Math.min(Math.round(now / stepMs + 5) * stepMs, this.#deadline + 0.001);
    return this.#pollAt;
  }

  #resume(retry: boolean): void {
    const wait = this.#wait;
    if (wait === undefined) return;
    const isSettled = wait.scope
      ? wait.scope.runInAsyncScope(() => this.#settle(wait, retry))
      : this.#settle(wait, retry);
    if (!isSettled) return;
    this.#wait = undefined;
    this.#node.waiting.delete(this);
    offAbort(this.#signal, this.wake);
  }

  #settle({ done, resolve, reject }: Wait, retry: boolean): boolean {
    const node = this.#node;
    try {
      if (node.closing.signal.aborted) throw node.closing.signal.reason;
      if (this.#signal?.aborted) throw this.#signal.reason;
      if (node.replica.failure) throw node.replica.failure;
      if (node.installation.foreignDisk) throw node.installation.refusal();
      if (done(retry)) resolve();
      else if (retry && this.remainingMs === 0) throw this.#unavailable();
      else return false;
    } catch (error) {
      reject(error);
    }
    return true;
  }

  #unavailable(): KvError {
    const peers = this.#peers;
    const missing = this.#node.placement.nodes.filter((id) => !peers.isReady(id));
    const problems = missing.map((id) => peers.problem(id)).filter(Boolean);
    const rejection = problems.find(
      (each) => each instanceof KvError && each.code === 'KV_REJECTED',
    );
    if (rejection) return rejection as KvError;
    const node = this.#node;
    const remedies = problemsOf(node)
      .filter(({ kind }) => kind !== 'lost-writes')
      .map(explain);
    if (this.lastRefusal) remedies.push(this.lastRefusal.message);
    const { views } = node.membership;
    if (views.length > 1) {
      remedies.push(
        `the change to epoch ${views.at(-1)!.epoch} is pending: start its nodes, or call cancelViewChange()`,
      );
    }
    return new KvError(
      'KV_UNAVAILABLE',
      `too few replicas answered within ${this.#timeoutMs} ms (this node is ${node.state}; ` +
        `unreachable or not ready: [${missing}]); ${['retry, or use a weaker level', ...remedies].join('; ')}`,
      { cause: problems[0] },
    );
  }
}
