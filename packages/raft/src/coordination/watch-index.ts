/**
 * The watchers of a coordination machine, indexed by prefix.
 *
 * Cost: O(1) to add or remove a watcher. An event costs one lookup per distinct prefix length, plus
 * one call per matching watcher, regardless of how many others exist.
 */

import { byteString } from '@ds/internal';
import type { Unsubscribe } from '@ds/transport';
import type { CoordinationEvent } from './map.ts';

interface Subscription {
  readonly listener: (event: CoordinationEvent) => void;
  /** Listeners are called in the order of subscription. */
  readonly order: number;
}

export class WatchIndex {
  /** Subscriptions by prefix length, then by prefix. Empty maps and sets are removed. */
  readonly #byLength = new Map<number, Map<string, Set<Subscription>>>();
  /** The number of subscriptions by the first byte of their prefix, which rules out most keys. */
  readonly #byFirstByte = new Uint32Array(256);
  #added = 0;

  add(bytes: Uint8Array, listener: Subscription['listener']): Unsubscribe {
    const prefix = byteString(bytes);
    const byPrefix = this.#byLength.get(prefix.length) ?? new Map<string, Set<Subscription>>();
    const subscriptions = byPrefix.get(prefix) ?? new Set();
    const subscription = { listener, order: this.#added++ };
    this.#byLength.set(prefix.length, byPrefix.set(prefix, subscriptions.add(subscription)));
    this.#count(prefix, 1);
    return () => {
      if (!subscriptions.delete(subscription)) return;
      this.#count(prefix, -1);
      if (subscriptions.size === 0) byPrefix.delete(prefix);
      if (byPrefix.size === 0) this.#byLength.delete(prefix.length);
    };
  }

  emit(event: CoordinationEvent): void {
    const isUnwatched = event.type !== 'reset' && this.#byFirstByte[event.key[0]!] === 0;
    if (isUnwatched && !this.#byLength.has(0)) return;
    for (const { listener } of this.#matching(event)) {
      try {
        listener(event);
      } catch (error) {
        // Keep calling the remaining listeners, and surface the error as an unhandled rejection.
        void Promise.reject(error);
      }
    }
  }

  #count(prefix: string, change: number): void {
    if (prefix !== '') this.#byFirstByte[prefix.charCodeAt(0)]! += change;
  }

  /** Returns a copy, because a listener may subscribe or unsubscribe. */
  #matching(event: CoordinationEvent): Subscription[] {
    const key = event.type === 'reset' ? undefined : byteString(event.key);
    const found: Subscription[] = [];
    for (const [length, byPrefix] of this.#byLength) {
      if (key === undefined) {
        for (const all of byPrefix.values()) for (const one of all) found.push(one);
      } else if (length <= key.length) {
        const all = byPrefix.get(key.slice(0, length));
        if (all !== undefined) for (const one of all) found.push(one);
      }
    }
    return found.sort((a, b) => a.order - b.order);
  }
}
