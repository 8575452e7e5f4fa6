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
  return engineOf(db.store);
}
