/** The sorted keys of a directory store, in memory. */

import { countWhile } from '@ds/internal';
import { positionOf, summaryOf } from '../listing.ts';
import type { ObjectSummary } from '../object-store.ts';

interface Entry {
  readonly position: string;
  readonly summary: ObjectSummary;
}

export class KeyIndex {
  readonly #entries: Entry[];

  constructor(objects: Iterable<ObjectSummary>) {
    this.#entries = Array.from(objects, (summary) => ({
      position: positionOf(summary.key),
      summary,
    })).sort((a, b) => (a.position < b.position ? -1 : 1));
  }

  /** `undefined` removes the key. */
  set(key: string, summary: ObjectSummary | undefined): void {
    const position = positionOf(key);
    const at = this.#lowerBound(position);
    const replaced = this.#entries[at]?.position === position ? 1 : 0;
    this.#entries.splice(at, replaced, ...(summary ? [{ position, summary }] : []));
  }

  seek(position: string, limit: number): { objects: ObjectSummary[]; more: boolean } {
    const at = this.#lowerBound(position);
    const objects = this.#entries.slice(at, at + limit).map(({ summary }) => summaryOf(summary));
    return { objects, more: at + limit < this.#entries.length };
  }

  #lowerBound(position: string): number {
    return countWhile(this.#entries, (entry) => entry.position < position);
  }
}
