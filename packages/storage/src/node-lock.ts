/**
 * Locks on Node: {@link ./lock-protocol.ts} over real files, where its essay proves that two never
 * hold a lock at once. {@link ./node-owner.ts} says whether an owner lives, and asks the kernel if
 * possible.
 *
 * A lock at `P` is the directory `P`. In it lie the file `floor` and one or two records. A record
 * is a directory, named by its generation, with the file `owner`. By renaming, a directory appears
 * with its content in one step, and only where there is none; unlike hard links, every file system
 * has that. Floor and records stay when the lock is released; the number only rises. The file
 * `room` stays, too. On a full disk it is given up: otherwise nobody could open the store to make
 * room.
 *
 * If `P` is a lock file of an earlier release, it is used as it is: see node-lock-file.ts.
 *
 * Cost: some twenty system calls to acquire, and one or two programs started (node-flock.ts).
 */
import { randomInt, randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { StorageError } from './errors.ts';
import type { Lock } from './file-system.ts';
import { acquire, type LockMedium } from './lock-protocol.ts';
import { acquireLockFile, isLockFile } from './node-lock-file.ts';
import {
  ifThere,
  isHeld,
  type LockRecord,
  locked,
  readRecord,
  releaseRecord,
  writeOwner,
} from './node-lock-record.ts';

/** Enough blocks for a record and a floor. */
const ROOM = new Uint8Array(16 * 1024);
/** Drafts that are this much older than a new owner's record were left by contenders that died. */
const LEFT_AFTER_MS = 3_600_000;
/** Windows renames no directory in which a file is open. */
const RENAMES_OPEN_FILES: boolean = process.platform !== 'win32';

/**
 * Takes the lock `path`, which lies at `place`.
 * @throws {StorageError} `STORAGE_LOCKED`, or what Node throws about the files.
 */
export function acquireNodeLock(path: string, place: string): Pick<Lock, 'id' | 'release'> {
  const id = randomInt(1, 2 ** 48 - 1);
  if (isLockFile(place)) return { id, release: acquireLockFile(path, place) };
  const medium = new LockFiles(place);
  try {
    const { acquired, generation, ...found } = acquire(medium);
    if (!acquired)
      throw locked(path, `${path}/${generation}`, 'owner' in found ? found.owner : undefined);
    medium.removeLeftovers(generation);
    medium.keepRoom();
    const record = medium.take();
    return { id, release: () => record.release() };
  } finally {
    medium.discard();
  }
}

/** This contender's record: a draft, until it is moved to the place of a generation. */
class OwnRecord {
  directory: string;
  /** Open as long as the lock is held: the kernel's lock depends on it. */
  #descriptor: number;

  constructor(draft: string) {
    this.directory = draft;
    fs.mkdirSync(draft);
    let descriptor: number | undefined;
    try {
      descriptor = fs.openSync(`${draft}/owner`, 'wx+');
      writeOwner(descriptor);
      this.#descriptor = descriptor;
    } catch (error) {
      if (descriptor !== undefined) fs.closeSync(descriptor);
      removeRecord(draft);
      throw error;
    }
  }

  /** Moves the record in one step; `false` when there is one already. */
  moveTo(place: string): boolean {
    if (!RENAMES_OPEN_FILES) fs.closeSync(this.#descriptor);
    try {
      fs.renameSync(this.directory, place);
      this.directory = place;
      return true;
    } catch (error) {
      const { code = '' } = error as NodeJS.ErrnoException;
      if (['EEXIST', 'ENOTEMPTY', 'ENOTDIR'].includes(code) || fs.existsSync(place)) return false;
      throw error;
    } finally {
      if (!RENAMES_OPEN_FILES) this.#descriptor = fs.openSync(`${this.directory}/owner`, 'r+');
    }
  }

  release(): void {
    releaseRecord(this.#descriptor);
  }
}

class LockFiles implements LockMedium<LockRecord> {
  readonly #path: string;
  readonly #draft: string;
  #own: OwnRecord | undefined;

  constructor(path: string) {
    this.#path = path;
    this.#draft = `${path}/${randomUUID()}`;
    try {
      fs.mkdirSync(path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
      if (!fs.statSync(path).isDirectory()) {
        throw new StorageError('STORAGE_IO', `${path} exists and is not a lock`, { path });
      }
    }
  }

  /** Gives the record that was made to the caller, who has to release it from now on. */
  take(): OwnRecord {
    const own = this.#own!;
    this.#own = undefined;
    return own;
  }

  /**
   * Gives up a record that was made and not taken. The record stays, marked as released: only
   * owners remove records.
   */
  discard(): void {
    const own = this.#own;
    this.#own = undefined;
    own?.release();
    if (own?.directory === this.#draft) removeRecord(own.directory);
  }

  recordPath(generation: number): string {
    return `${this.#path}/${generation}`;
  }

  readFloor(): number {
    // A power cut may leave the file empty or zeroed; the records are still listed.
    const text = ifThere(() => fs.readFileSync(`${this.#path}/floor`, 'latin1'));
    return Number(/^generation (\d{1,15})\n$/.exec(text ?? '')?.[1] ?? 0);
  }

  writeFloor(generation: number): void {
    const draft = `${this.#path}/${generation}/floor`;
    fs.writeFileSync(draft, `generation ${generation}\n`);
    fs.renameSync(draft, `${this.#path}/floor`);
  }

  listGenerations(): number[] {
    const names = fs.readdirSync(this.#path);
    return names.filter((name) => /^[1-9]\d{0,14}$/.test(name)).map(Number);
  }

  readRecord(generation: number): LockRecord | undefined {
    return readRecord(`${this.recordPath(generation)}/owner`, this.#path);
  }

  createRecord(generation: number): boolean {
    this.#own ??= this.#draftRecord();
    return this.#own.moveTo(this.recordPath(generation));
  }

  #draftRecord(): OwnRecord {
    try {
      return new OwnRecord(this.#draft);
    } catch (error) {
      if (!isFull(error)) throw error;
      fs.rmSync(`${this.#path}/room`, { force: true });
      return new OwnRecord(this.#draft);
    }
  }

  keepRoom(): void {
    const room = `${this.#path}/room`;
    if (fs.existsSync(room)) return;
    try {
      fs.writeFileSync(room, ROOM);
    } catch (error) {
      if (!isFull(error)) throw error;
      fs.rmSync(room, { force: true });
    }
  }

  removeRecord(generation: number): void {
    const record = this.recordPath(generation);
    if (this.#own?.directory === record) this.take().release();
    removeRecord(record);
  }

  isHeld(record: LockRecord): boolean {
    return isHeld(record);
  }

  /** Drafts of contenders that died. */
  removeLeftovers(generation: number): void {
    const { mtimeMs } = fs.statSync(`${this.recordPath(generation)}/owner`);
    for (const name of fs.readdirSync(this.#path)) {
      if (!/^[0-9a-f-]{36}$/.test(name)) continue;
      const draft = `${this.#path}/${name}`;
      const draftMs = ifThere(() => fs.statSync(draft).mtimeMs) ?? mtimeMs;
      if (draftMs < mtimeMs - LEFT_AFTER_MS) removeRecord(draft);
    }
  }
}

function isFull(error: unknown): boolean {
  const { code = '' } = error as NodeJS.ErrnoException;
  return code === 'ENOSPC' || code === 'EDQUOT';
}

/** Leaves alone what else somebody has put there. */
function removeRecord(directory: string): void {
  for (const name of ['owner', 'floor']) fs.rmSync(`${directory}/${name}`, { force: true });
  try {
    fs.rmdirSync(directory);
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (!['ENOENT', 'ENOTEMPTY', 'EEXIST'].includes(code)) throw error;
  }
}
