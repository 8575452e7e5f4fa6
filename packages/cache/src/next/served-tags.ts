/**
 * Remembers which revalidation of each tag this process knew when it served data with that tag.
 *
 * Next.js reads a page's data through one handler and stores the page through another, and nothing
 * connects the two. So a page answers for all data that the process served while it was rendered.
 * At worst, a page that read only new data is rendered once more.
 */
import { Cache } from '../cache.ts';

interface Served {
  /** The time of the tag's latest known revalidation. */
  readonly knownMs: number;
  /** When data was last served with that knowledge. */
  atMs: number;
  /** The same, before the latest news. Older ones cannot have been served later than this. */
  readonly before: Pick<Served, 'knownMs' | 'atMs'> | undefined;
}

/** A tag is needed only for the duration of a rendering. */
const MAX_TAGS = 100_000;

export class ServedTags {
  readonly #tags = new Cache<string, Served>({ maxEntries: MAX_TAGS, policy: 'lru' });

  note(tag: string, knownMs: number, atMs: number): void {
    const last = this.#tags.get(tag);
    if (last?.knownMs === knownMs) {
      last.atMs = atMs;
      return;
    }
    const before = last && { knownMs: last.knownMs, atMs: last.atMs };
    this.#tags.set(tag, { knownMs, atMs, before });
  }

  /** The time from which a revalidation of `tag` invalidates a page that began at `startedAtMs`. */
  invalidFromMs(tag: string, startedAtMs: number): number {
    const last = this.#tags.get(tag);
    let fromMs = startedAtMs;
    for (const served of [last, last?.before]) {
      if (served && served.atMs >= startedAtMs) fromMs = Math.min(fromMs, served.knownMs + 1);
    }
    return fromMs;
  }
}
