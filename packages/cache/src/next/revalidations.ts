/**
 * Records the revalidations of tags, and checks entries against them.
 *
 * Revalidating a tag does two things:
 * 1. It deletes the entries that were stored with the tag. This needs no clock.
 * 2. It records its time, and an entry is not served if one of its tags was revalidated after its
 *    rendering began. This covers the entries that step 1 cannot know: a page that was still being
 *    rendered, and data under `revalidatePath`, whose path Next.js names only when it reads them.
 *    The record only rises, because the writes of two servers may reach Redis in either order.
 */
import { DURABLE } from '../redis/entry.ts';
import type { Build } from './build.ts';
import { type HandlerCache, readTimeMs } from './handler-cache.ts';
import type { OutdatedPages } from './outdated-pages.ts';
import type { StoredEntry } from './values.ts';

export class Revalidations {
  readonly #cache: HandlerCache;
  readonly #outdated: OutdatedPages;

  constructor(cache: HandlerCache, outdated: OutdatedPages) {
    this.#cache = cache;
    this.#outdated = outdated;
  }

  /** Invalidates the entries with the tag: those that are stored, and all that began by `atMs`. */
  record(tag: string, atMs: number, ownBuild: Promise<Build | undefined>): Promise<unknown> {
    const outdateBuild = async (): Promise<void> => {
      const build = await ownBuild;
      if (build === undefined || !(await build.tags()).has(tag)) return;
      await this.#outdated.record(tag, Math.max(atMs, build.startedAtMs));
    };

    return Promise.all([
      this.#cache.setMax(keyOf(tag), atMs),
      // For a build that is yet to be deployed, possibly together with a restart of Redis.
      this.#cache.setMax(DURABLE + keyOf(tag), atMs),
      this.#cache.deleteTag(tag),
      outdateBuild(),
    ]);
  }

  /** Returns the tags' latest revalidations, or undefined if one of them is too recent. */
  async validate(tags: StoredEntry['tags'], isBuilt = false): Promise<number[] | undefined> {
    const timeOf = (tag: string): Promise<number> =>
      isBuilt ? this.#outdatedAtMs(tag) : readTimeMs(this.#cache, keyOf(tag));
    const times = await Promise.all(tags.map(([tag]) => timeOf(tag)));
    return tags.every(([, sinceMs], at) => times[at]! < sinceMs) ? times : undefined;
  }

  /** A server of another build may have left only records that expire. They are then made lasting. */
  async #outdatedAtMs(tag: string): Promise<number> {
    const keys = [DURABLE + keyOf(tag), keyOf(tag)];
    const times = await Promise.all(keys.map((key) => readTimeMs(this.#cache, key)));
    return this.#outdated.record(tag, Math.max(...times));
  }
}

function keyOf(tag: string): string {
  return `next1:tag:${tag}`;
}
