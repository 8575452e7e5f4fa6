/**
 * Import progress, saved in a small file next to the source so that an interrupted import resumes.
 *
 * Invariant: all records before `done` are acknowledged. Later ones may be too; rewriting them
 * changes only their version.
 */
import { readFile, rename, rm, writeFile } from 'node:fs/promises';

export interface Checkpoint {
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

/** The number of records that an earlier run of the same import completed, or 0. */
export async function readCheckpoint(path: string, identity: string): Promise<number> {
  try {
    const checkpoint = JSON.parse(await readFile(path, 'utf8')) as Partial<Checkpoint>;
    const { done } = checkpoint;
    return checkpoint.identity === identity && Number.isSafeInteger(done) ? done! : 0;
  } catch {
    // Missing or unreadable: starting from the first record is always safe.
    return 0;
  }
}

export async function writeCheckpoint(path: string, checkpoint: Checkpoint): Promise<void> {
  await writeFile(`${path}.new`, JSON.stringify(checkpoint));
  await rename(`${path}.new`, path);
}

export async function removeCheckpoint(path: string): Promise<void> {
  await rm(path, { force: true });
}
