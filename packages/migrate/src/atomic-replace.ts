/**
 * Replaces old files by staged files, atomically across several directories.
 *
 *  1. The staged files are synced and moved next to the originals, under pending names.
 *  2. The plan is written to each directory, the first directory last. That is the commit point.
 *  3. The pending files are renamed and the old files deleted. This step is idempotent.
 *  4. The plans are deleted, the first directory's last.
 *
 * Each step is durable before the next begins. After a crash, a plan is completed if the first
 * directory has it too, and is discarded otherwise. The engines refuse a directory that contains a
 * plan. A rename across directories is not atomic under power loss, so it precedes the commit.
 */
import { posix } from 'node:path';
import { readWholeFile } from '@ds/storage/internal';
import type { Claim } from './converter.ts';
import { MigrateError } from './errors.ts';
import { child, type Host } from './host.ts';

/** The staging directory's name, and the prefix of every other name that a migration uses. */
export const STAGING = '.ds-migrate';
/** `openDirectory` of `@ds/storage` looks for this name. */
export const PLAN = '.ds-migrate.json';
const PENDING = '.ds-migrate-pending-';

/** The changes to one directory. */
export interface Replacement {
  readonly path: string;
  readonly lock?: string | undefined;
  /** The final names of the pending files, by index. */
  readonly install: readonly string[];
  readonly remove: readonly string[];
}

export interface Plan {
  readonly kind: string;
  readonly directories: readonly Replacement[];
}

/** Step 1 for one directory. */
export async function prepare(host: Host, { path, files, lock }: Claim): Promise<Replacement> {
  const { fileSystem } = host;
  const staging = child(path, STAGING);
  const install = host.list(staging).files;
  const present = fileSystem.list(path);
  for (const [index, name] of install.entries()) {
    if (present.includes(name) && !files.includes(name)) {
      const message = `${child(path, name)} is not part of the old data and would be overwritten. Move it away and run ds-migrate again`;
      throw new MigrateError('MIGRATE_UNSUPPORTED', message, { path });
    }
    const staged = child(staging, name);
    const original = files.includes(name) ? name : files[0];
    const file = fileSystem.open(staged, { mode: 'write' });
    try {
      if (original !== undefined) host.copyAccess(child(path, original), staged);
      await file.datasync();
    } finally {
      file.close();
    }
    fileSystem.rename(staged, child(path, `${PENDING}${index}`));
  }
  await fileSystem.syncDirectory(staging);
  host.removeTree(staging);
  await fileSystem.syncDirectory(path);
  return { path, lock, install, remove: files.filter((name) => !install.includes(name)) };
}

/**
 * Writes the plan, which lists the files to rename and delete, into each directory (step 2 above).
 * Its paths are relative to that directory, so the plan stays valid if the whole tree is moved.
 */
export async function writePlan({ fileSystem }: Host, plan: Plan): Promise<void> {
  for (const { path } of plan.directories.toReversed()) {
    const directories = plan.directories.map((each) => ({
      ...each,
      path: posix.relative(path, each.path),
    }));
    const text = JSON.stringify({ version: 1, kind: plan.kind, directories });
    const draft = child(path, `${PENDING}plan`);
    const file = fileSystem.open(draft, { mode: 'create' });
    try {
      file.write(0, new TextEncoder().encode(text));
      await file.datasync();
    } finally {
      file.close();
    }
    fileSystem.rename(draft, child(path, PLAN));
    await fileSystem.syncDirectory(path);
  }
}

/**
 * Renames and deletes the files that the plan lists, and then deletes the plan (steps 3 and 4
 * above). A directory that no longer has the plan is skipped: it is complete, and may be in use
 * again.
 */
export async function applyPlan({ fileSystem }: Host, plan: Plan): Promise<void> {
  // After `kill -9`, the commit point may still be only in the page cache.
  for (const { path } of plan.directories) await fileSystem.syncDirectory(path);
  const open = plan.directories.filter(({ path }) => fileSystem.list(path).includes(PLAN));
  for (const { path, install, remove } of open) {
    const present = new Set(fileSystem.list(path));
    for (const [index, name] of install.entries()) {
      const pending = `${PENDING}${index}`;
      if (present.has(pending)) fileSystem.rename(child(path, pending), child(path, name));
    }
    for (const name of remove) if (present.has(name)) fileSystem.remove(child(path, name));
    await fileSystem.syncDirectory(path);
  }
  for (const { path } of open.toReversed()) {
    fileSystem.remove(child(path, PLAN));
    await fileSystem.syncDirectory(path);
  }
}

/** Deletes what an uncommitted migration has left in a directory. */
export async function discard(host: Host, directory: string): Promise<void> {
  const { fileSystem } = host;
  for (const name of fileSystem.list(directory)) {
    if (name === STAGING) host.removeTree(child(directory, name));
    else if (name === PLAN || name.startsWith(PENDING)) fileSystem.remove(child(directory, name));
  }
  await fileSystem.syncDirectory(directory);
}

/** The plan in `directory`, if it has one. */
export function readPlan({ fileSystem }: Host, directory: string): Plan | undefined {
  if (!fileSystem.list(directory).includes(PLAN)) return undefined;
  const path = child(directory, PLAN);
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(
    readWholeFile(fileSystem, path),
  );
  try {
    const { version, kind, directories } = JSON.parse(text) as Plan & { version: unknown };
    if (version !== 1) throw new Error(`unknown version ${version}`);
    const names = directories.flatMap(({ install, remove }) => [...install, ...remove]);
    if (names.some((name) => name.includes('/'))) throw new Error('a file name contains a slash');
    return {
      kind,
      directories: directories.map((each) => ({ ...each, path: posix.join(directory, each.path) })),
    };
  } catch (cause) {
    const message = `${path} is not a valid migration plan (${(cause as Error).message}). Use the ds-migrate that wrote it, or restore the directory from a backup`;
    throw new MigrateError('MIGRATE_CORRUPT', message, { path, cause });
  }
}

/** Whether `plan`, found in `directory`, has reached its commit point. */
export function isCommitted(host: Host, directory: string, plan: Plan): boolean {
  const first = readPlan(host, plan.directories[0]!.path);
  return first?.directories.some(({ path }) => path === directory) ?? false;
}
