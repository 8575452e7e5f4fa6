/** One node's process. Its argument is its settings, as JSON. */
import { ClusterCache } from '@ds/cache/cluster';
import { openRaftMember } from '@ds/raft';
import { openRaftJournal } from '@ds/raft/journal';
import { openRing } from '@ds/raft/ring';
import { openSagas, saga } from '@ds/saga';
import { openLsmStore } from '@ds/storage-lsm';
import { openWebSocketTransport } from '@ds/transport-ws';

const { self, peers, secret, directory } = JSON.parse(process.argv[2]!);
const listen = { host: '127.0.0.1', port: Number(new URL(peers[self]).port) };
const transport = await openWebSocketTransport({ self, peers, listen, key: Buffer.from(secret) });
const members = Object.keys(peers);

const ring = await openRing({
  members,
  transport,
  bootstrap: true,
  directory: `${directory}/ring`,
});
new ClusterCache({ name: 'users', transport, view: ring.view, maxEntries: 10_000 });
await openRaftMember({
  ring,
  directory: `${directory}/settings`,
  initial: { value: '' },
  execute: (state, value: string) => void (state.value = value),
  query: (state) => state.value,
});
const journal = await openRaftJournal({
  ring,
  name: 'orders',
  directory: `${directory}/orders`,
  openStore: openLsmStore,
});
await openSagas({ journal, sagas: [saga('order', (ctx) => ctx.receive('paid'))] });
