/** A node over TLS that appends to its journal without pause. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterCache } from '@ds/cache/cluster';
import { openRaftMember } from '@ds/raft';
import { openRaftJournal } from '@ds/raft/journal';
import { openRing } from '@ds/raft/ring';
import { openLsmStore } from '@ds/storage-lsm';
import { openWebSocketTransport } from '@ds/transport-ws';

export interface Settings {
  readonly self: string;
  readonly peers: Readonly<Record<string, string>>;
  readonly directory: string;
  readonly bootstrap: boolean;
  readonly tls: { readonly cert: string; readonly key: string };
}

const { self, peers, directory, bootstrap, tls }: Settings = JSON.parse(process.argv[2]!);
const address = peers[self]!;
const onProblem = (problem: unknown) => void process.send!({ problem: String(problem) });
const transport = await openWebSocketTransport({
  ...{ self, peers, key: Buffer.alloc(32, 1), ca: tls.cert, onProblem },
  listen: { port: Number(new URL(address).port), tls: () => tls },
});
const common = { members: Object.keys(peers), transport, address, bootstrap, onProblem };
const group = (name: string) => ({
  ...common,
  name,
  directory: `${directory}/${name}`,
  segmentBytes: 2 ** 16,
});

const ring = await openRing(group('ring'));
new ClusterCache({ name: 'counts', transport, view: ring.view, maxEntries: 10, onProblem });
await openRaftMember({
  ...{ ...group('counter'), ring, initial: { count: 0 } },
  execute: (state) => ++state.count,
  query: (state) => state.count,
});
const journal = await openRaftJournal({
  ring,
  name: 'orders',
  directory: `${directory}/orders`,
  segmentBytes: 2 ** 16,
  openStore: openLsmStore,
});

process.on('message', async () => {
  const records = (await Array.fromAsync(journal.read())).flat();
  process.send!({ ids: records.map(({ data }) => data) });
});
for (let count = 0; ; count += 1) {
  const id = `${process.pid}/${count}`;
  await journal.append([{ stream: 'ids', records: [{ type: 'id', data: id }] }]);
  process.send!({ id });
  await sleep(50);
}
