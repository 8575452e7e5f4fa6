import { ClusterCache } from '@ds/cache/cluster';
import { connectRaftGroup } from '@ds/raft';
import { connectRaftJournal } from '@ds/raft/journal';
import { connectRing } from '@ds/raft/ring';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { CloseStack } from '@ds/resilience';
import { openSagas } from '@ds/saga';
import { type Ports, pageCache } from './node.ts';
import { type Db, plans } from './rules.ts';

export async function openWeb(ports: Ports, members: string[]) {
  const { clock, random } = ports;
  await using parts = new CloseStack();
  const { view } = parts.use(await connectRing({ ...ports, members }));
  const db = parts.use(connectRaftGroup<Db>({ ...ports, members, name: 'shop' }));
  const journal = parts.use(connectRaftJournal({ ...ports, members, name: 'sagas' }));
  const pages = parts.use(new ClusterCache({ ...ports, ...pageCache, view }));
  const limit = { name: 'api', limit: plans.free, per: 'hour' } as const;
  const limiter = parts.use(new DistributedLimiter({ ...ports, ...limit, view }));
  const sagas = parts.use(await openSagas({ journal, sagas: [], clock, random }));
  return { db, pages, limiter, sagas, close: parts.move().close };
}
