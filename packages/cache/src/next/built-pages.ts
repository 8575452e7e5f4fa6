/** Keeps the most used of a build's prerendered pages in memory, to save reading their files. */
import { Cache } from '../cache.ts';
import { type Build, pathTagOf, tagsOf } from './build.ts';
import { pack, type StoredEntry } from './values.ts';

const MAX_BYTES = 16 * 2 ** 20;

export class BuiltPages {
  readonly #pages = new Cache<string, StoredEntry | undefined>({
    maxWeight: MAX_BYTES,
    weigh: (page) => JSON.stringify(page).length,
  });

  /** Resolves to undefined if the build has no files for the page. */
  get(build: Build, key: string, kind: string | undefined): Promise<StoredEntry | undefined> {
    return this.#pages.fetch(`${build.id}:${key}`, async () => {
      const value = await build.page(key, kind);
      if (value === undefined) return undefined;

      const { startedAtMs, lastModified } = build;
      const tags = [...tagsOf(value), pathTagOf(key)].map((tag) => [tag, startedAtMs] as const);
      return { entry: pack({ lastModified, value }), startedAtMs, tags, isBuilt: true };
    });
  }
}
