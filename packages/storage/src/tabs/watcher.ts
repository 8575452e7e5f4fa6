/**
 * Calls the listener of one watch. If a listener reads its range again, a call per write makes a
 * burst of writes cost quadratic time. So a watch can *merge* the events that arrive in one message,
 * or while the listener's promise is pending, into one.
 */
import { invokeSafely } from '@ds/internal';
import type { Key, TypedKeyRange } from '../typed/keys.ts';
import type { WatchEvent } from './protocol.ts';

/** Once this many keys wait for a running listener, a further change turns them into a reset. */
const MAX_WAITING_KEYS = 10_000;
const WHO = '@ds/storage: a watcher';

export type Listener = (event: WatchEvent) => unknown;

export class Watcher {
  readonly range: TypedKeyRange;
  readonly #listener: Listener;
  readonly #merges: boolean;
  /** What the listener has not been told yet. */
  #waiting: { type: 'change'; keys: Key[] } | { type: 'reset' } | undefined;
  #isRunning = false;

  constructor(range: TypedKeyRange, listener: Listener, merges: boolean) {
    this.range = range;
    this.#listener = listener;
    this.#merges = merges;
  }

  /** Passes `event` to the listener, or merges it into the waiting one. A reset covers any change. */
  add(event: WatchEvent): void {
    if (!this.#merges) {
      invokeSafely(WHO, this.#listener, event);
      return;
    }
    this.#waiting ??= { type: 'change', keys: [] };
    if (this.#waiting.type === 'reset') return;
    const { keys } = this.#waiting;
    const isOverflow = this.#isRunning && keys.length >= MAX_WAITING_KEYS;
    if (event.type === 'reset' || isOverflow) this.#waiting = { type: 'reset' };
    else for (const key of event.keys) keys.push(key);
  }

  /** Passes the waiting event to the listener, immediately or when its current call has ended. */
  deliver(): void {
    if (this.#waiting === undefined || this.#isRunning) return;
    invokeSafely(WHO, (event) => this.#run(event), this.#waiting);
  }

  reset(): void {
    this.add({ type: 'reset' });
    this.deliver();
  }

  /** Drops the waiting event, when the watch ends. */
  discard(): void {
    this.#waiting = undefined;
  }

  async #run(event: WatchEvent): Promise<void> {
    this.#waiting = undefined;
    this.#isRunning = true;
    try {
      await this.#listener.call(undefined, event);
    } finally {
      this.#isRunning = false;
      this.deliver();
    }
  }
}
