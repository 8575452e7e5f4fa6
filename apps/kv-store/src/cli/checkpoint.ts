/**
 * Import progress, saved in a small file next to the source so that an interrupted import resumes.
 *
 * The count is only a hint: the import compares the records that it covers with the store. A stale,
 * foreign or missing checkpoint therefore costs time, but never data.
 */

import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { retryWhileBusy } from '@ds/internal/busy-files';

interface Checkpoint {
  /** Identifies the import by file size and options. */
  readonly identity: string;
  readonly done: number;
}

/** Tracks the contiguous prefix of settled records, which may settle out of order. */
export class Watermark {
  readonly #settled = new Set<number>();
  #done: number;

  constructor(done: number) {
    this.#done = done;
  }

  get done(): number {
    return this.#done;
  }

  settle(record: number): void {
    this.#settled.add(record);
    while (this.#settled.delete(this.#done)) this.#done += 1;
  }
}

/** A checkpoint that cannot be saved, for example in a read-only folder, causes one warning. */
export class CheckpointFile {
  readonly #path: string;
  readonly #identity: string;
  readonly #warn: (message: string) => void;
  #isWritable = true;

  constructor(path: string, identity: string, warn: (message: string) => void) {
    this.#path = path;
    this.#identity = identity;
    this.#warn = warn;
  }

  /** The number of records that an earlier run of the same import completed, or 0. */
  async read(): Promise<number> {
    try {
      const text = await readFile(this.#path, 'utf8');
      const { identity, done } = JSON.parse(text) as Partial<Checkpoint>;
      return identity === this.#identity && Number.isSafeInteger(done) ? done! : 0;
    } catch {
      // Missing or unreadable: starting from the first record is always safe.
      return 0;
    }
  }

  write(done: number): Promise<void> {
    const checkpoint: Checkpoint = { identity: this.#identity, done };
    return this.#update(async () => {
      await writeFile(`${this.#path}.new`, JSON.stringify(checkpoint));
      await retryWhileBusy(() => rename(`${this.#path}.new`, this.#path));
    });
  }

  remove(): Promise<void> {
    return this.#update(() => rm(this.#path, { force: true }));
  }

  async #update(change: () => Promise<void>): Promise<void> {
    if (!this.#isWritable) return;
    try {
      await change();
    } catch (error) {
      this.#isWritable = false;
      this.#warn(`continuing without a checkpoint: ${(error as Error).message}`);
    }
  }
}
