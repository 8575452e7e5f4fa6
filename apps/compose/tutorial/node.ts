import { ClusterCache } from '@ds/cache/cluster';
import type { Clock } from '@ds/clock';
import { openRaftMember } from '@ds/raft';
import { openRaftJournal } from '@ds/raft/journal';
import { openRing, type RingOptions } from '@ds/raft/ring';
import { serveLimiters } from '@ds/ratelimit/distributed';
import { CloseStack } from '@ds/resilience';
import { openSagas } from '@ds/saga';
import { openLsmStore as openStore } from '@ds/storage-lsm';
import type { Transport } from '@ds/transport';
import { checkoutSaga } from './checkout.ts';
import type { Payments } from './payments.ts';
import { rules } from './rules.ts';

export const founders = ['a', 'b', 'c'];
export const pageCache = { name: 'pages', maxEntries: 10_000, ttlMs: 60_000 };

export type Ports = { transport: Transport; clock: Clock; random: () => number };
type Host = Pick<RingOptions, 'fileSystem' | 'address' | 'bootstrap'>;

export async function openNode(ports: Ports, host: Host, payments: Payments) {
  const { transport, clock, random } = ports;
  const group = (name: string) => ({ name, directory: `data/${transport.self}/${name}` });
  await using parts = new CloseStack();
  const ring = parts.use(
    await openRing({ ...ports, ...host, ...group('ring'), members: founders }),
  );
  const db = parts.use(await openRaftMember({ ring, ...group('shop'), openStore, ...rules }));
  const journal = parts.use(await openRaftJournal({ ring, ...group('sagas'), openStore }));
  const pages = parts.use(new ClusterCache({ ...ports, ...pageCache, view: ring.view }));
  parts.use(serveLimiters({ ...ports, view: ring.view }));
  const checkout = checkoutSaga(db, payments);
  const sagas = parts.use(await openSagas({ journal, sagas: [checkout], clock, random }));
  await ring.ready();
  return { ring, db, journal, pages, sagas, close: parts.move().close };
}
