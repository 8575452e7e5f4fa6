/** Opens the engine as `openLsm` does, for workloads of raw bytes. */
import { openLsm } from '@ds/storage-lsm';
import { type EngineOptions, engineOf, type OpenEngine } from './workload.ts';

export async function openOurs(
  directory: string,
  { compressed = true, cacheBytes }: EngineOptions = {},
): Promise<OpenEngine> {
  const db = await openLsm(directory, {
    ...(!compressed && { compression: false }),
    ...(cacheBytes !== undefined && { blockCacheBytes: cacheBytes }),
  });
  // `openLsm` reopens only a store whose first entry is typed. This key precedes all records.
  if (db.get(-Number.MAX_VALUE) === undefined) await db.put(-Number.MAX_VALUE, 0);
  return engineOf(db.store, { gte: Buffer.from('00') });
}
