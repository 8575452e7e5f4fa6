/** Counts the events of a document, and tells which came since the last time. Cost: O(new ones). */
import type { VersionVector } from './version-vector.ts';

export class EventCounter {
  readonly #document: { version(after: number): VersionVector };
  readonly #counts: Map<number, number> = new Map();
  #events = 0;

  constructor(document: { version(after: number): VersionVector }) {
    this.#document = document;
  }

  /** How many events there are. */
  get events(): number {
    this.takeAdvanced();
    return this.#events;
  }

  /** Those of a replica. */
  countOf(replica: number): number {
    return this.#counts.get(replica) ?? 0;
  }

  /** The counts that have grown since the last look. */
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
