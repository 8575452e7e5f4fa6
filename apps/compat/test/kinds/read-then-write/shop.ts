/** One cluster in memory for all rows, each of which uses keys of its own. */
import type { MemberHandle, StoreHandle } from '@ds/cluster';
import { type MemoryCluster, openMemoryCluster } from '@ds/cluster/memory';
import { afterAll } from 'vitest';

let opening: Promise<MemoryCluster> | undefined;
afterAll(async () => (await opening)?.close());

export async function member(): Promise<MemberHandle> {
  opening ??= openMemoryCluster({ members: ['a'] });
  return (await opening).members.a!;
}

export async function shop(): Promise<StoreHandle<number>> {
  return (await member()).store<number>('shop', { topology: 'raft' }, { encoding: 'json' });
}
