/** The whole assembly of one web process. It has any name, and no disk, address or vote. */
import { ClusterCache } from '@ds/cache/cluster';
import { connectRaftGroup } from '@ds/raft';
import { connectRaftJournal } from '@ds/raft/journal';
import { connectRing, type RingClient } from '@ds/raft/ring';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { CloseStack } from '@ds/resilience';
import { openSagas, type Sagas } from '@ds/saga';
import type { WebHost } from './host.ts';
import { CACHE, LIMITER, NODES, type Stock } from './rules.ts';

export interface WebParts {
  readonly stock: Pick<Stock, 'propose' | 'query' | 'watch'>;
  readonly ring: Pick<RingClient, 'view'>;
  readonly cache: Pick<ClusterCache<number>, 'fetch' | 'delete' | 'status'>;
  readonly limiter: Pick<DistributedLimiter, 'decide'>;
  readonly sagas: Sagas<never>;
}

export type WebProcess = WebParts & Pick<CloseStack, 'close'>;

export async function openWeb(host: WebHost): Promise<WebProcess> {
  const { transport, clock, random, onProblem } = host;
  const ports = { clock, random, onProblem };
  await using parts = new CloseStack();

  // The founders are only the first to be asked. They name the current nodes.
  const nodes = { ...ports, transport, members: NODES };
  const ring = parts.use(await connectRing(nodes));
  const stock = parts.use(connectRaftGroup<Stock>({ ...nodes, name: 'stock' }));
  const journal = parts.use(connectRaftJournal({ ...nodes, name: 'orders' }));

  // The nodes own the keys, and this process holds copies and leases.
  const onRing = { ...ports, transport, view: ring.view };
  const cache = parts.use(new ClusterCache<number>({ ...onRing, ...CACHE }));
  const limiter = parts.use(new DistributedLimiter({ ...onRing, ...LIMITER }));

  // Without definitions it runs no sagas, so its death interrupts none.
  const sagas = parts.use(await openSagas({ ...ports, journal, sagas: [] }));

  return { stock, ring, cache, limiter, sagas, close: parts.move().close };
}
