/**
 * The default scratch store: one append-only temporary file per session, with an index in memory.
 * The file is unlinked as soon as it is open, so even a killed process leaves nothing behind.
 */
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Scratch } from '../scratch.ts';

interface SessionFile {
  readonly descriptor: number;
  size: number;
  /** For each attempt, the position and length of each block, alternating. */
  readonly blocks: Map<number, number[]>;
}

export class FileScratch implements Scratch {
  readonly #files = new Map<string, SessionFile>();

  async put(session: string, attempt: number, first: number, blocks: Uint8Array[]): Promise<void> {
    try {
      const file = this.#files.get(session) ?? this.#create(session);
      const index = file.blocks.getOrInsert(attempt, []);
      for (const [at, block] of blocks.entries()) {
        for (let done = 0; done < block.length;) {
          done += writeSync(file.descriptor, block, done, block.length - done, file.size + done);
        }
        index[2 * (first + at)] = file.size;
        index[2 * (first + at) + 1] = block.length;
        file.size += block.length;
      }
    } catch (cause) {
      const problem = `cannot spill to ${tmpdir()} (${(cause as Error).message})`;
      throw new Error(`${problem}: free some space, set TMPDIR, or pass scratch`, { cause });
    }
  }

  get(session: string, attempt: number, index: number): Uint8Array | undefined {
    const file = this.#files.get(session);
    const [position, length] = file?.blocks.get(attempt)?.slice(2 * index, 2 * index + 2) ?? [];
    if (position === undefined || length === undefined) return undefined;
    const block = new Uint8Array(length);
    return readSync(file!.descriptor, block, 0, length, position) === length ? block : undefined;
  }

  async drop(session: string): Promise<void> {
    const file = this.#files.get(session);
    this.#files.delete(session);
    if (file !== undefined) closeSync(file.descriptor);
  }

  #create(session: string): SessionFile {
    const path = join(tmpdir(), `ds-batch-${randomUUID()}`);
    const file = { descriptor: openSync(path, 'wx+', 0o600), size: 0, blocks: new Map() };
    this.#files.set(session, file);
    unlinkSync(path);
    return file;
  }
}
