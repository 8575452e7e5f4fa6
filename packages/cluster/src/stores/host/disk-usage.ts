/**
 * Measures a member's directory by adding up the sizes of its files. The engines' own figures leave
 * out Raft logs, snapshots, the chunks of objects, and directories that were set aside.
 *
 * Cost: one `open` per file, in slices that yield to the event loop. A result is reused for 20 times
 * as long as it took, so that frequent requests for a large directory use at most 5% of the time.
 */
import { sleep } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { sizeOfFile } from '../../member/files/headroom.ts';
import { codeOf, within } from '../../member/polling.ts';
import type { HostParts } from '../lazy-stores.ts';

export interface DiskUsage {
  /** All files in the member's directory. */
  readonly bytes: number;
  /** The part of `bytes` that belongs to each store, by the store's id. */
  readonly stores: Readonly<Record<string, number>>;
  /** The part that belongs to each object store, by name. */
  readonly objects: Readonly<Record<string, number>>;
  /** Of the volume. Absent if the file system does not say. */
  readonly freeBytes?: number | undefined;
  readonly volumeBytes?: number | undefined;
}

type Parts = Pick<HostParts, 'fileSystem' | 'directory' | 'clock'>;

const PATHS_PER_SLICE = 100;
const REUSE_FACTOR = 20;
/** Below the timeout of a request between members. */
const WAIT_MS = 1_000;

export class DiskMeter {
  readonly #parts: Parts;
  readonly #closed: AbortSignal;
  #latest: DiskUsage | undefined;
  #validUntilMs = Number.NEGATIVE_INFINITY;
  #measuring: Promise<void> | undefined;
  #failure: unknown;

  constructor(parts: Parts, closed: AbortSignal) {
    this.#parts = parts;
    this.#closed = closed;
  }

  /** If a measurement takes long, it continues, and the result is the previous one or undefined. */
  async read(signal: AbortSignal): Promise<DiskUsage | undefined> {
    const { clock } = this.#parts;
    if (clock.monotonic() >= this.#validUntilMs) this.#measuring ??= this.#refresh();
    const measuring = this.#measuring;
    if (measuring) await within(clock, WAIT_MS, signal, (limit) => orAborted(measuring, limit));
    if (this.#failure !== undefined) throw this.#failure;
    return this.#latest;
  }

  async #refresh(): Promise<void> {
    const { clock } = this.#parts;
    const startedMs = clock.monotonic();
    try {
      this.#latest = await this.#measure();
      this.#failure = undefined;
    } catch (error) {
      this.#failure = error;
    }
    this.#validUntilMs = clock.monotonic() + REUSE_FACTOR * (clock.monotonic() - startedMs);
    this.#measuring = undefined;
  }

  async #measure(): Promise<DiskUsage> {
    const { fileSystem, directory, clock } = this.#parts;
    const root = directory.replace(/[/]stores$/, '');
    const [stores, objects] = [new Map<string, number>(), new Map<string, number>()];
    const add = (sums: Map<string, number>, key: string, size: number): void => {
      sums.set(key, (sums.get(key) ?? 0) + size);
    };
    let bytes = 0;
    const pending = fileSystem.list(root);
    for (let visited = 1; pending.length > 0; visited += 1) {
      if (visited % PATHS_PER_SLICE === 0) await sleep(clock, 1, this.#closed);
      const path = pending.pop()!;
      const found = this.#inspect(`${root}/${path}`);
      if (typeof found !== 'number') {
        for (const name of found) pending.push(`${path}/${name}`);
        continue;
      }
      bytes += found;
      const [area, owner = '', below] = path.split('/', 3);
      if (below === undefined) continue;
      if (area === 'stores') add(stores, owner.slice(owner.lastIndexOf('.') + 1), found);
      if (area === 'objects') add(objects, owner, found);
    }
    return {
      bytes,
      stores: Object.fromEntries(stores),
      objects: Object.fromEntries(objects),
      freeBytes: fileSystem.freeBytes?.(root),
      volumeBytes: fileSystem.volumeBytes?.(root),
    };
  }

  /** The names in a directory, or the size of a file. */
  #inspect(path: string): readonly string[] | number {
    const { fileSystem } = this.#parts;
    try {
      return fileSystem.list(path);
    } catch (error) {
      // Deleted since it was listed, or not the member's own, such as `lost+found`.
      if (codeOf(error) !== 'STORAGE_NOT_A_DIRECTORY') return 0;
    }
    return sizeOfFile(fileSystem, path);
  }
}
