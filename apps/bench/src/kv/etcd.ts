/** etcd through the `etcd3` package, connected to the leader, which is etcd's cheapest path. */
import { peer, peerVersion } from '../contender.ts';
import { etcdVersion, leaderPort, startEtcd } from '../kv-store/etcd-servers.ts';
import { VALUE } from '../kv-store/store.ts';
import { type Figures, measure, report, selected, type Topology, whenReady } from './load.ts';

interface Transaction {
  get(key: string): { buffer(): Promise<unknown> };
  put(key: string): { value(bytes: Buffer): PromiseLike<unknown> };
}

interface Client {
  put(key: string): { value(bytes: Buffer): { exec(): Promise<unknown> } };
  stm(): { transact(body: (tx: Transaction) => Promise<void>): Promise<unknown> };
  close(): void;
}

const { Etcd3 } = await peer<{ Etcd3: new (options: { hosts: string }) => Client }>('etcd3');
const TRANSACTIONS: Topology = 'cluster.store transactions';

// All rows of puts are compared with the same measurement.
const results: [Topology, Figures][] = [];
const ofPuts = selected().filter((topology) => topology !== TRANSACTIONS);
if (ofPuts.length > 0) {
  const figures = await measureFresh((etcd, key) => etcd.put(key).value(VALUE).exec());
  for (const topology of ofPuts) results.push([topology, figures]);
}
if (selected().includes(TRANSACTIONS)) results.push([TRANSACTIONS, await measureFresh(transact)]);
const configuration = `3 processes, etcd3 ${peerVersion('etcd3')} without TLS, fsync on`;
report({ name: 'etcd', version: etcdVersion() ?? 'unknown', configuration }, results);

function transact(etcd: Client, key: string): Promise<unknown> {
  return etcd.stm().transact(async (tx) => {
    await Promise.all([tx.get(key).buffer(), tx.get(`to/${key}`).buffer()]);
    await tx.put(key).value(VALUE);
    await tx.put(`to/${key}`).value(VALUE);
  });
}

async function measureFresh(
  call: (etcd: Client, key: string) => Promise<unknown>,
): Promise<Figures> {
  const { servers, clients } = await startEtcd();
  try {
    const etcd = new Etcd3({
      hosts: `127.0.0.1:${await whenReady(servers, () => leaderPort(clients))}`,
    });
    const figures = await measure(servers, (key) => call(etcd, key));
    etcd.close();
    return figures;
  } finally {
    await servers.stop();
  }
}
