/**
 * Acquires a directory lock in the flat layout, which the oldest stores have. The lock `P` is a file
 * that holds the number of the latest owner (the floor of protocol.ts). Each owner's record is a
 * file `P.<generation>` beside it.
 *
 * Such a lock is not converted to a directory. No call replaces a file by a directory atomically, so
 * a contender could take the lock in between, and the proof of {@link ./protocol.ts} would not hold.
 * New locks never get this layout: it needs hard links, and reserves no space for a full disk.
 */

import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { basename, dirname } from 'node:path';
import { retryWhileBusySync } from '@ds/internal/busy-files';
import { acquire, type LockMedium } from './protocol.ts';
import {
  ignoreMissing,
  isHeld,
  type LockRecord,
  locked,
  readRecord,
  releaseRecord,
  writeOwner,
} from './record.ts';
import { markKeptOpen } from './sharing-mode.ts';

const FLOOR = /^generation (\d{1,15})\n$/;
const MAX_FLOOR_BYTES = 27;

/** Whether `place` is the floor file of such a lock, rather than an unrelated file. */
export function isLockFile(place: string): boolean {
  const stat = fs.statSync(place, { throwIfNoEntry: false });
  if (!stat?.isFile() || stat.size > MAX_FLOOR_BYTES) return false;
  const text = fs.readFileSync(place, 'latin1');
  if (FLOOR.test(text)) return true;
  // A power loss may leave the lock file empty or zeroed. It then counts as a lock only if owner
  // records (`<name>.<generation>`) lie beside it.
  return text.replaceAll('\0', '') === '' && new SiblingFiles(place).listGenerations().length > 0;
}

/**
 * Acquires the lock `path`, currently located at `place`, and returns a function that releases it.
 * @throws {StorageError} `STORAGE_LOCKED`; file errors from Node pass through
 */
export function acquireLockFile(path: string, place: string): () => void {
  const medium = new SiblingFiles(place);
  try {
    const outcome = acquire(medium);
    if (!outcome.acquired) throw locked(path, `${path}.${outcome.generation}`, outcome.owner);
    medium.removeDrafts();
    return () => medium.release();
  } catch (error) {
    medium.release();
    throw error;
  }
}

class SiblingFiles implements LockMedium<LockRecord> {
  readonly #path: string;
  /** This contender's record. It must stay open, because closing it releases the kernel lock. */
  #descriptor: number | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  release(): void {
    const descriptor = this.#descriptor;
    this.#descriptor = undefined;
    if (descriptor !== undefined) releaseRecord(descriptor);
  }

  readFloor(): number {
    const text = ignoreMissing(() => fs.readFileSync(this.#path, 'latin1'));
    return Number(FLOOR.exec(text ?? '')?.[1] ?? 0);
  }

  writeFloor(generation: number): void {
    const draft = this.#draftPath();
    fs.writeFileSync(draft, `generation ${generation}\n`, { flag: 'wx' });
    retryWhileBusySync(() => fs.renameSync(draft, this.#path));
  }

  listGenerations(): number[] {
    return this.#suffixes(/^[1-9]\d{0,14}$/).map(Number);
  }

  readRecord(generation: number): LockRecord | undefined {
    return readRecord(`${this.#path}.${generation}`, dirname(this.#path));
  }

  createRecord(generation: number): boolean {
    // The record of an earlier attempt has been removed, or was never linked.
    this.release();
    const draft = this.#draftPath();
    this.#descriptor = fs.openSync(draft, 'wx+');
    try {
      writeOwner({ path: draft, descriptor: this.#descriptor });
      markKeptOpen(this.#descriptor);
      fs.linkSync(draft, `${this.#path}.${generation}`);
      return true;
    } catch (error) {
      // ENOENT: the winning contender removed this temporary file.
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'EEXIST' || code === 'ENOENT') return false;
      throw error;
    } finally {
      fs.rmSync(draft, { force: true });
    }
  }

  removeRecord(generation: number): void {
    fs.rmSync(`${this.#path}.${generation}`, { force: true });
  }

  isHeld(record: LockRecord): boolean {
    return isHeld(record);
  }

  /** Removes the temporary files of dead contenders. A live contender recreates its own. */
  removeDrafts(): void {
    for (const suffix of this.#suffixes(/^[0-9a-f-]{36}\.tmp$/)) {
      fs.rmSync(`${this.#path}.${suffix}`, { force: true });
    }
  }

  #draftPath(): string {
    return `${this.#path}.${randomUUID()}.tmp`;
  }

  #suffixes(pattern: RegExp): string[] {
    const prefix = `${basename(this.#path)}.`;
    return fs
      .readdirSync(dirname(this.#path))
      .filter((name) => name.startsWith(prefix))
      .map((name) => name.slice(prefix.length))
      .filter((suffix) => pattern.test(suffix));
  }
}
