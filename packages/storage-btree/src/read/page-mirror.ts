/**
 * Gets one whole version of a tree from a writer that does not keep it, because the reader could not
 * claim its pages, as on a read-only mount.
 *
 * Such a writer reuses the pages of a version soon after it has committed the next, long before a
 * large tree is copied. So the mirror follows it, as the live migration of a virtual machine does:
 *
 * 1. Copy the pages of the newest version into a private file, each to its own offset.
 * 2. If a page has been reused, which its checksum shows, move to the newest version and repeat.
 *    Only the pages that the mirror lacks are copied, so each round is shorter than the one before.
 *
 * Invariant: `#checksums` names what each page of the private file holds.
 * Cost: a file as large as the store's. A round reads all branches, and the leaves of large values.
 */
import { type File, StorageError } from '@ds/storage';
import { getU32 } from '@ds/storage/internal';
import { overflowPages, readOverflow } from '../pages/overflow.ts';
import { OVERFLOW, Page } from '../pages/page.ts';
import { Pager } from '../pages/pager.ts';
import { TreeFile } from '../pages/tree-file.ts';
import type { TreeReference } from '../pages/tree-reference.ts';
import type { Follower, HeldView } from './follower.ts';

/** Only a writer that changes pages faster than they can be copied outlasts this many rounds. */
const MAX_ROUNDS = 100;

/** Whether a read has failed because the writer has reused a page. */
export function isOutrun(error: unknown): boolean {
  return error instanceof StorageError && error.code === 'STORAGE_CHANGED';
}

export class PageMirror {
  readonly #source: Follower;
  readonly #file: TreeFile;
  /** Reads the private file. */
  readonly pager: Pager;
  /** Each page of a large value has the checksum of that value. */
  readonly #checksums = new Map<number, number>();

  /** @param file an empty file, which the caller closes and removes */
  constructor(source: Follower, file: File) {
    this.#source = source;
    this.#file = new TreeFile(file, source.pager.file.pageBytes, 0);
    this.pager = new Pager(this.#file, 0);
  }

  /**
   * Resolves with a recent state, whose tree can be read through `pager`.
   * @param pause is awaited after each page, and may throw to abort
   * @throws {StorageError} `STORAGE_CHANGED` if the writer has outrun every round
   */
  async catchUp(pause: () => Promise<void> | undefined): Promise<HeldView> {
    for (let round = 1; ; round += 1) {
      this.#source.refresh();
      const { tree } = this.#source.view;
      try {
        if (tree.page !== 0) for (const _ of this.#copyTree(tree)) await pause();
        this.#file.rereadSize();
        return this.#source.hold();
      } catch (error) {
        if (!isOutrun(error) || round === MAX_ROUNDS) throw error;
      }
    }
  }

  *#copyTree({ page: id, checksum, level, hasOverflow }: TreeReference): Generator<void> {
    const isMirrored = this.#checksums.get(id) === checksum;
    // The pages below a mirrored page may since have given way to those of another version.
    if (isMirrored && level === 0 && !hasOverflow) return;

    const page = new Page((isMirrored ? this.pager : this.#source.pager).read(id, checksum));
    if (!isMirrored) this.#write(id, 1, page.bytes, checksum);
    yield;

    for (let index = 0; index < page.count; index += 1) {
      if (level > 0) yield* this.#copyTree(page.child(index));
      else if (hasOverflow) yield* this.#copyLargeValue(page, index);
    }
  }

  *#copyLargeValue(leaf: Page, index: number): Generator<void> {
    leaf.readCell(index);
    if (leaf.tag !== OVERFLOW) return;
    const { bytes, valueStart } = leaf;
    const { first, count } = overflowPages(bytes, valueStart, bytes.length);
    const checksum = getU32(bytes, valueStart + 4);

    let mirrored = 0;
    while (mirrored < count && this.#checksums.get(first + mirrored) === checksum) mirrored += 1;
    if (mirrored === count) return;
    this.#write(first, count, readOverflow(bytes, valueStart, this.#source.pager), checksum);
    yield;
  }

  /** Not `TreeFile.write`, which would keep the pages in memory if the disk is full. */
  #write(first: number, count: number, bytes: Uint8Array, checksum: number): void {
    this.#file.file.write(this.#file.offsetOf(first), bytes);
    for (let id = first; id < first + count; id += 1) this.#checksums.set(id, checksum);
  }
}
