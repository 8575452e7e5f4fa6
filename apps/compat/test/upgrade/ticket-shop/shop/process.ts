/** A node or a web process, assembled as in the tutorial of 0.16.0. Both answer calls over HTTP. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { connectRaftGroup, type RaftMember } from '@ds/raft';
import { connectRaftJournal, openRaftJournal } from '@ds/raft/journal';
import { connectRing, openRing, type Ring } from '@ds/raft/ring';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { CloseStack } from '@ds/resilience';
import { openSagas, type SagaError } from '@ds/saga';
import { openLsmStore } from '@ds/storage-lsm';
import type { Transport } from '@ds/transport';
import { type Call, type Checkout, checkoutSaga, type Db } from './checkout.ts';
import { openTransport, settings } from './network.ts';
import { VISITOR_LIMIT } from './rules.ts';

/** What differs between the versions of the shop. */
export interface Version {
  openShop(group: { ring: Ring; name: string; directory: string }): Promise<unknown>;
  readonly hasTenants: boolean;
  readonly screens: boolean;
}

type Calls = Record<string, (argument: never) => Promise<unknown>>;

const { self, peers, founders, bootstrap, httpPort, providerUrl } = settings;
/** A starved machine may delay a call or a close, but must not fail it. */
const PATIENCE_MS = 120_000;

function openLimiter(transport: Transport, view: Ring['view'], parts: CloseStack): Calls {
  const limit = { name: 'visitors', limit: VISITOR_LIMIT, per: 'day' } as const;
  const limiter = parts.use(new DistributedLimiter({ ...limit, transport, view }));
  return { visit: async (visitor: string) => (await limiter.decide(visitor)).allowed };
}

async function openNode(transport: Transport, version: Version, parts: CloseStack): Promise<Calls> {
  const group = (name: string) => ({ name, directory: `data/${self}/${name}` });
  const host = { transport, address: peers[self]!, bootstrap, members: founders };
  const ring = parts.use(await openRing({ ...host, ...group('ring') }));
  const shop = await version.openShop({ ring, ...group('shop') });
  const db = parts.use(shop as Db & Pick<RaftMember, 'close' | 'readIndex' | 'status'>);
  const journal = parts.use(
    await openRaftJournal({ ring, ...group('sagas'), openStore: openLsmStore }),
  );
  const limiterCalls = openLimiter(transport, ring.view, parts);
  parts.use(await openSagas({ journal, sagas: [checkoutSaga(db, providerUrl, version)] }));
  await ring.ready();

  return {
    ...limiterCalls,
    audit: () => db.query(['audit']),
    retire: (id: string) => ring.remove(id),
    async status() {
      await Promise.all([db.readIndex(), journal.member.readIndex()]);
      return { members: db.status().members.toSorted(), leader: db.status().leader };
    },
  };
}

async function openWeb(transport: Transport, version: Version, parts: CloseStack): Promise<Calls> {
  const nodes = { transport, members: Object.keys(peers) };
  const { view } = parts.use(await connectRing(nodes));
  const db = parts.use(connectRaftGroup<Db>({ ...nodes, name: 'shop' }));
  const journal = parts.use(connectRaftJournal({ ...nodes, name: 'sagas' }));
  const limiterCalls = openLimiter(transport, view, parts);
  const sagas = parts.use(await openSagas({ journal, sagas: [] }));

  return {
    ...limiterCalls,
    propose: (command: Call) => db.propose(command),
    async checkout(input: Checkout) {
      const options = version.hasTenants ? { tenant: input.hold.account } : {};
      await sagas.startByName('checkout', input.hold.id, input, options);
    },
    outcome: (id: string) =>
      sagas.result(id).catch((error: SagaError) => {
        if (error.code !== 'SAGA_COMPENSATED') throw error;
        return 'compensated';
      }),
  };
}

/** Serves until SIGTERM. */
export async function run(version: Version): Promise<void> {
  await using transport = await openTransport();
  await using parts = new CloseStack();
  const calls = await (self in peers ? openNode : openWeb)(transport, version, parts);

  const terminated = once(process, 'SIGTERM');
  const server = createServer(async (request, response) => {
    try {
      const result = await calls[request.url!.slice(1)]!((await json(request)) as never);
      response.end(JSON.stringify({ result }));
    } catch (error) {
      response.end(JSON.stringify({ error: `${Object(error).code}: ${error}` }));
    }
  });
  server.keepAliveTimeout = PATIENCE_MS;
  server.listen(httpPort, '127.0.0.1', () => process.send!('ready', () => process.disconnect!()));

  await terminated;
  server.close();
  await parts.close({ signal: AbortSignal.timeout(PATIENCE_MS) });
  server.closeAllConnections();
}
