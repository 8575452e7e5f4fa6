/**
 * Avoids repeating a compaction that has just run out of disk space.
 *
 * Every put to a full store restarts the background loop, as does a caller's probe for space. A
 * compaction that does not fit would each time fill the rest of the volume, fail the writes of its
 * other users, and discard its output. So while neither the tables nor the free space have changed
 * in its favour, it fails with its previous error instead.
 *
 * Invariant: at most `MAX_SKIPS` attempts in a row are skipped, because the failure may have been
 * caused by another writer, and the output may be smaller than the inputs.
 */
import type { StorageError } from '@ds/storage';
import { type Compaction, sourcesOf } from '../compaction/leveled.ts';
import { totalBytes, type Version } from '../levels/version.ts';
import type { ResolvedOptions } from '../options.ts';

const MAX_SKIPS = 64;
/** With less free space, an attempt is cheap, and also finds the blocks that only root may use. */
const MIN_FREE_BYTES = 1024 * 1024;

/** The conditions under which a compaction began. */
export interface Attempt {
  readonly version: Version;
  readonly freeBytes: number;
}

export class CompactionBackoff {
  readonly #options: ResolvedOptions;
  #failed: (Attempt & { readonly error: StorageError; readonly skips: number }) | undefined;
  #skipped = 0;

  constructor(options: ResolvedOptions) {
    this.#options = options;
  }

  /** @throws {StorageError} the previous `STORAGE_FULL`, if this attempt is to be skipped */
  begin(version: Version, compaction: Compaction): Attempt {
    const { fileSystem, directory } = this.#options;
    const freeBytes = fileSystem.freeBytes?.(directory) ?? Number.POSITIVE_INFINITY;
    if (this.#failed?.version !== version) this.#failed = undefined;
    const failed = this.#failed;
    if (failed !== undefined && this.#skipped < failed.skips && freeBytes <= failed.freeBytes) {
      // Under a quota the volume has room, and only an attempt shows whether the quota has too.
      const inputBytes = totalBytes([...sourcesOf(compaction), ...compaction.below]);
      if (freeBytes >= MIN_FREE_BYTES && freeBytes < inputBytes) {
        this.#skipped += 1;
        throw failed.error;
      }
    }
    return { version, freeBytes };
  }

  onDiskFull({ version, freeBytes }: Attempt, error: StorageError): void {
    const earlier = this.#failed;
    this.#failed = {
      version,
      freeBytes: Math.max(freeBytes, earlier?.freeBytes ?? 0),
      error,
      skips: Math.min(MAX_SKIPS, 4 * (earlier?.skips ?? 1)),
    };
    this.#skipped = 0;
  }
}
