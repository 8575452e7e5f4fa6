/** The file that names the owner of one generation of a lock: one line of JSON. */
import * as fs from 'node:fs';
import { StorageError } from './errors.ts';
import { type Liveness, livenessOf, type Owner, ownerOf } from './node-lock-owner.ts';

/** The first bytes of a record; one character is rewritten at its release. */
const HELD = '{"held":1,';
const HELD_AT = HELD.indexOf('1');
const VERSION = 1;

export interface LockRecord {
  readonly held: boolean;
  /** `undefined` for a record of a later version, whose owner cannot be judged. */
  readonly owner: Owner | undefined;
  readonly liveness: Liveness;
  readonly since: Date;
}

/** Names this process as the owner in the empty file `descriptor`, which must stay open. */
export function writeOwner(descriptor: number): void {
  const owner = JSON.stringify({ version: VERSION, ...ownerOf(descriptor) });
  fs.writeSync(descriptor, `${HELD}${owner.slice(1)}\n`);
}

/** Marks the record as released and closes it. Works even if it was renamed or removed. */
export function releaseRecord(descriptor: number): void {
  try {
    fs.writeSync(descriptor, '0', HELD_AT);
  } finally {
    // Even if writing failed: closing the file releases the kernel's lock.
    fs.closeSync(descriptor);
  }
}

/** Reads the record `file`, which lies in or below `directory`; `undefined` if there is none. */
export function readRecord(file: string, directory: string): LockRecord | undefined {
  const descriptor = ifThere(() => fs.openSync(file, 'r'));
  if (descriptor === undefined) return undefined;
  try {
    return judged(fs.readFileSync(descriptor, 'utf8'), descriptor, directory);
  } finally {
    fs.closeSync(descriptor);
  }
}

export function isHeld({ held, liveness }: LockRecord): boolean {
  return held && liveness !== 'dead';
}

/** `undefined` when the file is not there, or has just gone. */
export function ifThere<T>(use: () => T): T | undefined {
  try {
    return use();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/**
 * What a record says, and whether its owner lives. A record appears with its whole content, so one
 * that does not parse is what a power cut left of it, and its owner is dead.
 */
function judged(text: string, descriptor: number, directory: string): LockRecord {
  const since = fs.fstatSync(descriptor).mtime;
  const nobody: LockRecord = { held: false, owner: undefined, liveness: 'dead', since };
  let fields: Partial<Owner> & { held?: unknown; version?: unknown };
  try {
    fields = JSON.parse(text) as typeof fields;
  } catch {
    return nobody;
  }
  if (fields?.held !== 1) return nobody;
  if (fields.version !== VERSION) return { ...nobody, held: true, liveness: 'unknown' };
  const { pid, startTime = null, bootId = null, pidNamespace = null, host = '' } = fields;
  // A process id of 0 or less would mean a group of processes.
  if (!Number.isSafeInteger(pid) || pid! <= 0) return nobody;
  const { file = null, flock = false } = fields;
  const owner = { pid: pid!, startTime, bootId, pidNamespace, host, file, flock };
  return { held: true, owner, liveness: livenessOf(owner, descriptor, directory), since };
}

/** The error for the lock `path`, which is held through the record at `recordPath`. */
export function locked(path: string, recordPath: string, record?: LockRecord): StorageError {
  const describe = (): string => {
    if (record === undefined) return 'it changes hands all the time';
    const since = `since ${record.since.toISOString()}`;
    const remove = `if you know that it has ended, remove ${recordPath} and try again`;
    if (record.owner === undefined) {
      return `by a later version of this package, ${since}; ${remove}`;
    }
    const who = `by process ${record.owner.pid} on ${record.owner.host}, ${since}`;
    if (record.liveness !== 'unknown') return `${who}; end that one, or open another directory`;
    return `${who}, which cannot be seen from here (another container or machine); ${remove}`;
  };
  return new StorageError('STORAGE_LOCKED', `${path} is locked: ${describe()}`, { path });
}
