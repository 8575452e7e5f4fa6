/**
 * The tag versions that this process has seen in Redis.
 *
 * Deleting a tag deletes one key, its version. Entries embed the versions of their tags and are
 * valid while those match. So a deletion costs O(1), spans cluster slots, and eviction of a version
 * can only cause misses.
 */
import type { Clock } from '@ds/clock';
import { Lease } from '../lease.ts';
import type { TagVersions } from './entry.ts';

interface Watch {
  readonly version: string;
  isCurrent: boolean;
}

/** Beyond this many tags, values with the least recently seen tag are read from Redis again. */
const MAX_WATCHES = 100_000;

export class TagWatches {
  /** In order of last use. */
  readonly #watches = new Map<string, Watch>();

  /** Records the current version of a tag, or null if it has none. */
  observe(tag: string, version: string | null): void {
    const known = this.#watches.get(tag);
    this.#watches.delete(tag);
    if (known !== undefined && known.version !== version) known.isCurrent = false;
    if (version === null) return;
    this.#watches.set(tag, known?.isCurrent ? known : { version, isCurrent: true });
    if (this.#watches.size <= MAX_WATCHES) return;
    // Dropping a batch amortizes the iterator's scan over deleted slots.
    for (const oldest of this.#watches.keys()) {
      if (this.#watches.size <= 0.9 * MAX_WATCHES) break;
      this.observe(oldest, null);
    }
  }

  /** Narrows `lease` to end with any of the versions. Undefined if one is already outdated. */
  narrow(lease: Lease, versions: TagVersions): Lease | undefined {
    const watches = versions.map(([tag]) => this.#watches.get(tag));
    if (watches.some((watch, i) => watch?.version !== versions[i]![1])) return undefined;
    return new TaggedLease(lease, watches as Watch[]);
  }
}

class TaggedLease extends Lease {
  readonly #base: Lease;
  readonly #watches: readonly Watch[];

  constructor(base: Lease, watches: readonly Watch[]) {
    super();
    this.#base = base;
    this.#watches = watches;
  }

  override holds(clock: Clock): boolean {
    return this.#base.holds(clock) && this.#watches.every((watch) => watch.isCurrent);
  }
}
