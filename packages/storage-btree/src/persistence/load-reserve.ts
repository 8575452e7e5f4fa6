/**
 * The disk space that a bulk load leaves unused, so that a load that does not fit blocks nothing.
 *
 * A load may use the space of the store's reserve, so that it can fill most of the disk. It notices a
 * full disk only after a step, whose pages then exist only in memory and would fail every checkpoint,
 * including those that deletions need. This smaller reserve is released at that point. It holds the
 * pages of one step, and those of a checkpoint of deletions.
 */
import { StorageError } from '@ds/storage';
import { fileName, ignoreResourceExhaustion, SpaceReserve } from '@ds/storage/internal';
import { DATA_FORMAT } from '../file-names.ts';
import type { ResolvedOptions } from '../options.ts';
import type { OpenedData } from './data-file.ts';

/** The pages of one step: a little more than a slice of entries usually takes. */
const STEP_BYTES = 576 * 1024;
/** A log segment, and copies of the pages on a few paths. */
const DELETION_BYTES = 128 * 1024;
const DELETION_PAGES = 24;
/** With more free space, the reserve is not allocated yet. */
const NEARLY_FULL_BYTES = 256 * 1024 * 1024;

export class LoadReserve {
  /** The most leaves that one step may write. */
  readonly stepPages: number;
  readonly #options: ResolvedOptions;
  readonly #data: OpenedData;
  readonly #ofStore: SpaceReserve;
  readonly #own: SpaceReserve;
  #hasTried = false;

  constructor(options: ResolvedOptions, data: OpenedData, ofStore: SpaceReserve) {
    const { fileSystem, directory } = options;
    const { pageBytes } = data.meta;
    const bytes = STEP_BYTES + DELETION_BYTES + DELETION_PAGES * pageBytes;
    const newName = (): string => fileName(DATA_FORMAT, 0);
    this.stepPages = Math.ceil(STEP_BYTES / pageBytes);
    this.#options = options;
    this.#data = data;
    this.#ofStore = ofStore;
    this.#own = new SpaceReserve({ fileSystem, directory, bytes, newName }, false);
  }

  /**
   * Call it before applying `sliceBytes` of entries.
   * @throws {StorageError} `STORAGE_FULL` for a large value that does not fit, as no step can split it
   */
  async prepare(sliceBytes: number): Promise<void> {
    if ((this.#freeBytes() ?? 0) >= NEARLY_FULL_BYTES + sliceBytes) return;
    if (!this.#hasTried) await this.#take();
    if (sliceBytes <= STEP_BYTES || this.#fits(sliceBytes)) return;
    this.#ofStore.give();
    if (this.#fits(sliceBytes)) return;
    const path = this.#options.directory;
    throw new StorageError('STORAGE_FULL', `${path} has no room for ${sliceBytes} more bytes`, {
      path,
    });
  }

  release(): void {
    this.#own.close();
  }

  /** On a disk that is too small for this reserve, the load goes ahead without it. */
  async #take(): Promise<void> {
    this.#hasTried = true;
    await this.#own.take().catch(ignoreResourceExhaustion);
    if (this.#own.isMissing && this.#ofStore.give()) {
      await this.#own.take().catch(ignoreResourceExhaustion);
    }
  }

  #fits(bytes: number): boolean {
    const { space, pageBytes } = this.#data.writer;
    const inFile = (space.end - space.usedPages) * pageBytes;
    return bytes <= inFile + (this.#freeBytes() ?? Number.POSITIVE_INFINITY);
  }

  #freeBytes(): number | undefined {
    return this.#options.fileSystem.freeBytes?.(this.#options.directory);
  }
}
