/**
 * Event-time timers: a binary heap of times, each with its keys.
 *
 * Timers are not stored: operators rebuild them from their state. They fire in order of time, then
 * key, so the order does not depend on restarts. They cannot be cancelled: the callback must
 * ignore a stale one.
 */
export class Timers {
  readonly #keys = new Map<number, string[]>();
  readonly #heap: number[] = [];

  add(time: number, key: string): void {
    const keys = this.#keys.get(time);
    if (keys !== undefined) {
      keys.push(key);
      return;
    }
    this.#keys.set(time, [key]);
    const heap = this.#heap;
    let at = heap.length;
    for (; at > 0 && heap[(at - 1) >> 1]! > time; at = (at - 1) >> 1)
      heap[at] = heap[(at - 1) >> 1]!;
    heap[at] = time;
  }

  /** Calls back once per time and key up to `limit`, inclusive. The callback may add timers. */
  fire(limit: number, callback: (key: string, time: number) => void): void {
    while (this.#heap.length > 0 && this.#heap[0]! <= limit) {
      const time = this.#pop();
      const keys = this.#keys.get(time)!.sort((a, b) => (a < b ? -1 : a === b ? 0 : 1));
      this.#keys.delete(time);
      let previous: string | undefined;
      for (const key of keys) {
        if (key !== previous) callback(key, time);
        previous = key;
      }
    }
  }

  #pop(): number {
    const heap = this.#heap;
    const first = heap[0]!;
    const last = heap.pop()!;
    if (heap.length === 0) return first;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && heap[child + 1]! < heap[child]!) child += 1;
      if (heap[child]! >= last) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
    return first;
  }
}
