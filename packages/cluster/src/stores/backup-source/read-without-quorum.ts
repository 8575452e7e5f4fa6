/**
 * Reads a store without a quorum, from one surviving replica of each shard.
 *
 * Nothing is paused or confirmed, so a replica may lack the latest writes, and the shards are not of
 * one instant. The router cannot open without a quorum, so the keys are translated here.
 */
import { byteString } from '@ds/internal';
import { type Entry, KvError } from '@ds/kv';
import { isReservedKey } from '@ds/kv/internal';
import type { Cut } from '@ds/shard';
import type { StoreStatus } from '../../interfaces/store.ts';
import type { StoreRecord } from '../catalog-records.ts';
import type { StoreHost } from '../host/host.ts';
import { userKeyOf } from '../layered/index.ts';
import type { ReplicaReader } from './replica-readers.ts';

export const STALE_WARNING =
  'it was read without a quorum, so recent writes may be missing, and a transaction may be incomplete';

export async function staleCut(
  host: StoreHost,
  record: StoreRecord,
  status: StoreStatus,
  signal: AbortSignal,
): Promise<Cut> {
  const readers: ReplicaReader[] = [];
  const close = async (): Promise<void> => {
    await Promise.all(readers.map((reader) => reader.close()));
  };
  try {
    for (const shard of record.shards.keys()) {
      readers.push(await openSurvivor(host, record, status, shard, signal));
    }
  } catch (error) {
    await close();
    throw error;
  }

  async function* pages(): AsyncGenerator<Entry[]> {
    for (const reader of readers) {
      for (let gt: Uint8Array | undefined, more = true; more;) {
        const page = await reader.range({ gt });
        gt = page.entries.at(-1)?.key;
        more = page.more;
        yield page.entries.flatMap((entry) => {
          const key = userKeyOf(record, entry.key);
          return key === undefined ? [] : { ...entry, key };
        });
      }
    }
  }

  /** Only the records of transactions are looked up, and only once an intent has been met. */
  let transactions: Map<string, Entry> | undefined;
  async function get(key: Uint8Array): Promise<Entry | undefined> {
    if (transactions === undefined) {
      transactions = new Map();
      for await (const entries of pages()) {
        for (const entry of entries) {
          if (isReservedKey(entry.key)) transactions.set(byteString(entry.key), entry);
        }
      }
    }
    return transactions.get(byteString(key));
  }

  return { frozenMs: 0, pages, get, close, [Symbol.asyncDispose]: close } as Cut;
}

/** Prefers a leader, which has the most recent data. */
async function openSurvivor(
  { readers }: StoreHost,
  { name, id, shards }: StoreRecord,
  { replicas }: StoreStatus,
  shard: number,
  signal: AbortSignal,
): Promise<ReplicaReader> {
  const candidates = replicas
    .filter((each) => each.shard === shard && shards[shard]!.settled.includes(each.member))
    .filter(({ problems }) => problems.every(({ kind, node }) => kind !== 'stale-data' || node))
    .filter(({ role }) => !['bootstrapping', 'rebuilding'].includes(role))
    .sort((a, b) => Number(b.role === 'leader') - Number(a.role === 'leader'));
  const causes: string[] = [];
  for (const { member } of candidates) {
    try {
      return await readers.open(member, { store: name, storeId: id, shard, kind: 'stale' }, signal);
    } catch (error) {
      signal.throwIfAborted();
      causes.push((error as Error).message);
    }
  }
  const why = causes.join('; ') || 'none that has its data is up';
  const message = `no replica of shard ${shard} of store '${name}' can be backed up (${why}); start one, or back up the other stores by name`;
  throw new KvError('KV_UNAVAILABLE', message);
}
