/** Counts a document's events incrementally. Cost: O(new events) per refresh. */
import type { VersionVector } from './version-vector.ts';

export class EventCounter {
  readonly #document: { version(after: number): VersionVector };
  readonly #counts: Map<number, number> = new Map();
  #events = 0;

  constructor(document: { version(after: number): VersionVector }) {
    this.#document = document;
  }

  /** The total number of events. */
  get events(): number {
    this.takeAdvanced();
    return this.#events;
  }

  /** Returns a replica's event count as of the last refresh. */
  countOf(replica: number): number {
    return this.#counts.get(replica) ?? 0;
  }

  /** Refreshes the counts, and returns those that have advanced. */
  takeAdvanced(): VersionVector {
    const news = new Map<number, number>();
    for (const [replica, count] of this.#document.version(this.#events)) {
      const before = this.countOf(replica);
      if (count <= before) continue;
      this.#events += count - before;
      this.#counts.set(replica, count);
      news.set(replica, count);
    }
    return news;
  }
}
