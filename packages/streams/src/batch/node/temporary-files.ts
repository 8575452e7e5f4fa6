/**
 * Names the hidden files of unfinished outputs, and removes those of killed processes.
 *
 * Each name includes its writer's host and process id, from which a later job tells whether the
 * writer is dead. A mistake is safe: if a live writer's file is removed, that writer's final rename
 * fails, so no incomplete output is published.
 */
import { hash, randomUUID } from 'node:crypto';
import { readdir, readlink, stat, unlink } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';

const NAME = /^\.ds-batch-([0-9a-f]{16})-([1-9]\d{0,9})-[0-9a-f-]{36}\.tmp$/;
/** For writers on other hosts, and process ids that were reused. */
const ABANDONED_MS = 7 * 24 * 3_600_000;

export async function temporaryName(): Promise<string> {
  return `.ds-batch-${await hostId()}-${process.pid}-${randomUUID()}.tmp`;
}

export async function removeAbandoned(folder: string): Promise<void> {
  const self = await hostId();
  for (const name of (await readdir(folder).catch(unlessInaccessible)) ?? []) {
    const [, host, pid] = NAME.exec(name) ?? [];
    if (host === undefined) continue;
    const path = join(folder, name);
    const found = await stat(path).catch(unlessInaccessible);
    if (!found?.isFile()) continue;
    if ((host === self && hasExited(Number(pid))) || Date.now() - found.mtimeMs > ABANDONED_MS) {
      await unlink(path).catch(unlessInaccessible);
    }
  }
}

/** Containers may share a host name without sharing process ids. */
async function hostId(): Promise<string> {
  const namespace = await readlink('/proc/self/ns/pid').catch(unlessInaccessible);
  return hash('sha256', `${hostname()} ${namespace}`).slice(0, 16);
}

function hasExited(pid: number): boolean {
  try {
    // Signal 0 only tests whether the process exists.
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return (error as { code?: string }).code === 'ESRCH';
  }
}

/** A file may belong to another user, or another run may have just removed it. */
function unlessInaccessible(error: unknown): undefined {
  const { code } = error as { code: string };
  if (['ENOENT', 'EACCES', 'EPERM', 'EBUSY', 'ERR_ACCESS_DENIED'].includes(code)) return undefined;
  throw error;
}
