/** Three fresh nodes, each with a ring, a cache, a group and a saga worker. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { ClusterCache } from '@ds/cache/cluster';
import { freePorts } from '@ds/demo';
import { connectRaftGroup, type RaftCalls, type RaftGroupClient } from '@ds/raft';
import { connectRaftJournal } from '@ds/raft/journal';
import { connectRing, type RingClient } from '@ds/raft/ring';
import { openSagas } from '@ds/saga';
import type { Transport } from '@ds/transport';
import { openWebSocketTransport } from '@ds/transport-ws';
import { recordOf } from '../cache-redis/load.ts';
import { isSelected, ownVersion } from '../contender.ts';
import { Servers } from '../kv-store/servers.ts';
import {
  type Figures,
  IDLE_CLIENTS,
  IDLE_RINGS,
  IDLE_WEB,
  idleCores,
  KEYS,
  MANY_READERS,
  measureReads,
  ONE_READER,
} from './load.ts';
import { measureWatches, type Watchable } from './watches.ts';

type Settings = RaftCalls<string, void, void, string>;

const NODE = fileURLToPath(new URL('node.js', import.meta.url));
const ports = await freePorts(3);
const peers = Object.fromEntries(ports.map((port, i) => [`n${i}`, `ws://127.0.0.1:${port}`]));
const members = Object.keys(peers);
const secret = randomUUID();

const servers = new Servers('web-tier');
servers.start(
  members.map((self) => {
    const settings = { self, peers, secret, directory: join(servers.folder, self) };
    return [process.execPath, NODE, JSON.stringify(settings)];
  }),
);

try {
  const figures = {
    ...(isSelected(ONE_READER, MANY_READERS) && (await cachedReads())),
    ...(await measureWatches(connect)),
    ...(isSelected(IDLE_RINGS, IDLE_WEB) && (await idle())),
  };
  const configuration = '3 processes, WebSockets without TLS, fsync on';
  console.log(
    JSON.stringify({ name: '@ds/raft', version: ownVersion('@ds/raft'), configuration, figures }),
  );
} finally {
  await servers.stop();
}

async function openTransport(stack: AsyncDisposableStack): Promise<Transport> {
  const self = `web-${randomUUID()}`;
  return stack.use(await openWebSocketTransport({ self, peers, key: Buffer.from(secret) }));
}

function openCache(transport: Transport, { view }: RingClient): ClusterCache<{ key: string }> {
  return new ClusterCache({ name: 'users', transport, view, maxEntries: 10_000 });
}

function connectSettings(
  stack: AsyncDisposableStack,
  transport: Transport,
): RaftGroupClient<Settings> {
  return stack.use(connectRaftGroup<Settings>({ members, transport }));
}

/** Resolves once the watch has its first answer. It ends with the stack. */
async function watch(
  stack: AsyncDisposableStack,
  group: RaftGroupClient<Settings>,
  onValue: (value: string) => void,
): Promise<void> {
  const { promise: hasBegun, resolve } = Promise.withResolvers<void>();
  void (async () => {
    for await (const value of group.watch()) {
      onValue(value);
      resolve();
    }
  })().catch((error: unknown) => {
    if (!stack.disposed) throw error;
  });
  await hasBegun;
}

async function cachedReads(): Promise<Figures> {
  await using stack = new AsyncDisposableStack();
  const transport = await openTransport(stack);
  const cache = stack.use(
    openCache(transport, stack.use(await connectRing({ members, transport }))),
  );
  const read = (key: string) => cache.fetch(key, () => recordOf(key) as { key: string });
  // New nodes let nobody cache a value for their first second.
  while (cache.status().entries < KEYS.length) await Promise.all([...KEYS.map(read), sleep(200)]);
  return await measureReads(read);
}

async function connect(stack: AsyncDisposableStack): Promise<Watchable> {
  const group = connectSettings(stack, await openTransport(stack));
  return { write: group.propose, watch: (onValue) => watch(stack, group, onValue) };
}

/** The clients start one after another, so that their timers do not fire together. */
async function idle(): Promise<Figures> {
  await using stack = new AsyncDisposableStack();
  const starting: Promise<[Transport, RingClient]>[] = [];
  for (let i = 0; i < IDLE_CLIENTS; i += 1) {
    const transport = await openTransport(stack);
    starting.push(connectRing({ members, transport }).then((ring) => [transport, stack.use(ring)]));
    await sleep(3);
  }
  const clients = await Promise.all(starting);
  // An idle node runs its code so rarely that Node takes seconds to compile it.
  const ofRings = await idleCores(servers, { warmUpMs: 5_000, measureMs: 3_000 });
  if (!isSelected(IDLE_WEB)) return { [IDLE_RINGS]: ofRings };

  for (const [transport, ring] of clients) {
    stack.use(openCache(transport, ring));
    await watch(stack, connectSettings(stack, transport), () => {});
    const journal = stack.use(connectRaftJournal({ members, transport, name: 'orders' }));
    stack.use(await openSagas({ journal, sagas: [] }));
  }
  // Each watch renews its request every ten seconds, so a shorter time would see all renewals or none.
  const ofWeb = await idleCores(servers, { warmUpMs: 500, measureMs: 10_000 });
  return { [IDLE_RINGS]: ofRings, [IDLE_WEB]: ofWeb };
}
