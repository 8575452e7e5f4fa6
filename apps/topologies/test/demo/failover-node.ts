/**
 * One of three processes of a single-leader store with automatic failover, with every setting at
 * its default. Arguments: its id, its directory, the members as JSON, and the cluster key.
 */
import { join } from 'node:path';
import { openCluster } from '@ds/cluster';
import { textKv } from '@ds/kv';
import { openSingleLeader } from '@ds/replication';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';

export type Request = { readonly type: 'put' | 'get'; readonly key: string };
export interface Reply {
  readonly value?: string | undefined;
  readonly error?: string;
  readonly leader: string | undefined;
  /** The leader of the Raft group that holds the lock. */
  readonly raftLeader: string | undefined;
}

const [self, directory, addresses, key] = process.argv.slice(2) as [string, string, string, string];
const members = JSON.parse(addresses) as Record<string, string>;
const cluster = await openCluster({
  name: 'failover',
  bootstrap: true,
  self,
  members,
  key,
  directory: join(directory, 'cluster'),
});
const db = await openSingleLeader({
  cluster: 'failover',
  bootstrap: true,
  transport: cluster.transport,
  store: await openLsmStore({ fileSystem: nodeFileSystem(), directory: join(directory, 'data') }),
  replicas: Object.keys(members),
});
const text = textKv(db);

async function answer({ type, key }: Request): Promise<Pick<Reply, 'value'>> {
  if (type === 'get') return { value: (await text.get(key))?.value };
  await text.put(key, key);
  return {};
}

process.on('message', async (request: Request) => {
  const outcome = await answer(request).catch((error) => ({ error: String(error) }));
  const leaders = { leader: db.status().leader, raftLeader: cluster.status().leader };
  process.send!({ ...outcome, ...leaders } satisfies Reply);
});
process.once('disconnect', () => process.exit(1));
process.send!('ready');
for (;;) await cluster.lead('leader', (lock) => db.lead(lock), { holdUntilAborted: false });
