/**
 * A backup to a file and back.
 *
 * Invariants: a file of the given name is always a whole backup, read back and checked; nothing in
 * the store is changed before all of the file has been checked.
 */
import { createReadStream, createWriteStream } from 'node:fs';
import { realpath, rename, rm, stat } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { readBackup } from '../backup-format.ts';
import type { KvClient, KvEntry, KvOperation } from '../client.ts';
import { KvError } from '../errors.ts';
import { entryFromJson } from '../json-codec.ts';
import { InputError } from './exit-codes.ts';
import { writeOut } from './output.ts';

/** What is written in one request; a larger value goes alone. As JSON it may take six times more. */
const BATCH_BYTES = 128 * 1024;
const BATCH_OPERATIONS = 500;
const BATCHES_IN_FLIGHT = 8;

export async function runBackup(
  client: KvClient,
  file: string,
  signal: AbortSignal,
): Promise<void> {
  const target = await targetOf(file);
  const part = `${target}.part`;
  try {
    const lines = await client.backup({ signal });
    // Other people on this machine have no business with the data.
    await pipeline(lines, createWriteStream(part, { flush: true, mode: 0o600 }), { signal });
    const entries = await checkFile(part);
    await rename(part, target);
    await writeOut(`${file} holds all ${entries} entries, and its digest matches\n`);
  } catch (error) {
    await rm(part, { force: true });
    throw asInputError(file, error);
  }
}

/** Where the file is. A backup takes its place, which must not happen to /dev/null. */
async function targetOf(file: string): Promise<string> {
  const there = await stat(file).catch(() => undefined);
  if (file === '-' || there?.isFile() === false) {
    const text = 'a backup is read back and checked, so it goes to a file of its own';
    throw new InputError(`${text}, and '${file}' is none`);
  }
  return there === undefined ? file : realpath(file);
}

export interface RestoreOptions {
  readonly replace?: true;
}

export async function runRestore(
  client: KvClient,
  file: string,
  { replace }: RestoreOptions,
  signal: AbortSignal,
): Promise<void> {
  const entries = await checkFile(file);
  if (!replace && !(await isEmpty(client, signal))) {
    const text = 'the store holds data, and nothing was changed';
    throw new InputError(`${text}: with --replace it is made what ${file} holds, no more, no less`);
  }
  const all = (): AsyncGenerator<Difference> => differences(client, file, signal);
  // First what is too much: a store at its quota takes nothing but deletions.
  if (replace) await writeAll(client, deletions(all(), 'others'), signal);
  try {
    await writeAll(client, all(), signal);
  } catch (error) {
    if (!(replace && error instanceof KvError && error.code === 'KV_QUOTA')) throw error;
    // Larger values under the same keys take the room.
    await writeAll(client, deletions(all(), 'different'), signal);
    await writeAll(client, all(), signal);
  }
  // Whatever is left to do now, somebody else has done meanwhile.
  for await (const { key } of all()) {
    const text = `'${Buffer.from(key)}' was written by somebody else during the restore`;
    throw new KvError('KV_CONFLICT', `${text}: stop all writers, then run it again with --replace`);
  }
  await writeOut(`the store holds the ${entries} entries of ${file}, no more and no less\n`);
}

/** How many entries a backup holds, all of which were read. */
async function checkFile(file: string): Promise<number> {
  let entries = 0;
  try {
    for await (const _ of readBackup(createReadStream(file))) entries += 1;
    return entries;
  } catch (error) {
    throw asInputError(file, error);
  }
}

function asInputError(file: string, error: unknown): unknown {
  const { code, message } = error as { code?: string; message: string };
  if (error instanceof KvError && code === 'KV_PROTOCOL')
    return new InputError(`${file}: ${message}`);
  return /^E[A-Z]+$/.test(code ?? '') ? new InputError(message) : error;
}

async function isEmpty(client: KvClient, signal: AbortSignal): Promise<boolean> {
  for await (const _ of client.scan({ pageSize: 1, signal })) return false;
  return true;
}

type Difference = KvOperation & { readonly isThere: boolean };

/** Deletes keys that are not in the file, or also those that have another value there. */
async function* deletions(
  all: AsyncIterable<Difference>,
  which: 'others' | 'different',
): AsyncGenerator<KvOperation, void, undefined> {
  for await (const { type, key, isThere } of all) {
    if (type === 'delete' || (which === 'different' && isThere)) yield { type: 'delete', key };
  }
}

/**
 * What has to be written for the store to hold what the file holds: both are in order. A key that
 * belongs to a lease is different also with the same value, since it would go with its owner.
 */
async function* differences(
  client: KvClient,
  file: string,
  signal: AbortSignal,
): AsyncGenerator<Difference, void, undefined> {
  const wanted = readBackup(createReadStream(file));
  const there = client.scan({ signal });
  const nextWanted = async (): Promise<KvEntry | undefined> => {
    const next = await wanted.next();
    return next.done ? undefined : entryFromJson(JSON.parse(next.value.toString()));
  };
  const nextThere = async (): Promise<KvEntry | undefined> => {
    const next = await there.next();
    return next.done ? undefined : next.value;
  };
  const lasting = readBackup(await client.backup({ signal }));
  const lasts = keysIn(lasting);
  let [ours, theirs] = [await nextWanted(), await nextThere()];
  try {
    while (ours !== undefined || theirs !== undefined) {
      const order = compare(ours, theirs);
      const isSame =
        order === 0 && Buffer.compare(ours!.value, theirs!.value) === 0 && (await lasts(ours!.key));
      if (order > 0) yield { type: 'delete', key: theirs!.key, isThere: true };
      else if (!isSame) yield { type: 'put', ...contentOf(ours!), isThere: order === 0 };
      if (order <= 0) ours = await nextWanted();
      if (order >= 0) theirs = await nextThere();
    }
  } finally {
    // Its connection is free again.
    await lasting.return();
  }
}

const contentOf = ({ key, value }: KvEntry) => ({ key, value });

/**
 * Says which keys are in a backup, when they are asked for in their order: in the store's own are
 * those that belong to no lease.
 */
function keysIn(backup: AsyncGenerator<Buffer>): (key: Uint8Array) => Promise<boolean> {
  let latest: Uint8Array | undefined = new Uint8Array(0);
  return async (key) => {
    while (latest !== undefined && Buffer.compare(latest, key) < 0) {
      const next = await backup.next();
      latest = next.done ? undefined : entryFromJson(JSON.parse(next.value.toString())).key;
    }
    return latest !== undefined && Buffer.compare(latest, key) === 0;
  };
}

/** Whose key comes first; the end comes last. */
function compare(ours: KvEntry | undefined, theirs: KvEntry | undefined): number {
  if (ours === undefined) return 1;
  return theirs === undefined ? -1 : Buffer.compare(ours.key, theirs.key);
}

/** Writes many at a time, and resolves with how many there were. */
async function writeAll(
  client: KvClient,
  operations: AsyncIterable<KvOperation>,
  signal: AbortSignal,
): Promise<number> {
  const failure = new AbortController();
  const stop = AbortSignal.any([signal, failure.signal]);
  const inFlight = new Set<Promise<void>>();
  const send = async (batch: readonly KvOperation[]): Promise<void> => {
    const [first] = batch;
    try {
      if (first?.type === 'put' && batch.length === 1) {
        await client.put(first.key, first.value, { signal: stop });
      } else if (batch.length > 0) await client.batch(batch, { signal: stop });
    } catch (error) {
      failure.abort(error);
    }
  };
  const begin = async (batch: readonly KvOperation[]): Promise<void> => {
    const sending: Promise<void> = send(batch).finally(() => inFlight.delete(sending));
    inFlight.add(sending);
    if (inFlight.size >= BATCHES_IN_FLIGHT) await Promise.race(inFlight);
    stop.throwIfAborted();
  };
  let count = 0;
  let batch: KvOperation[] = [];
  let bytes = 0;
  for await (const operation of operations) {
    const size = operation.key.length + (operation.type === 'put' ? operation.value.length : 0);
    if (bytes + size > BATCH_BYTES || batch.length === BATCH_OPERATIONS) {
      await begin(batch);
      batch = [];
      bytes = 0;
    }
    batch.push(operation);
    bytes += size;
    count += 1;
  }
  await begin(batch);
  await Promise.all(inFlight);
  stop.throwIfAborted();
  return count;
}
