/** etcd through the `etcd3` package, connected to the leader, which is etcd's cheapest path. */
import { peer, peerVersion } from '../contender.ts';
import { report, whenReady } from '../kv/load.ts';
import { etcdVersion, leaderPort, startEtcd } from '../kv-store/etcd-servers.ts';
import { measure, STATES } from './load.ts';

interface Client {
  put(key: string): { value(text: string): { exec(): Promise<unknown> } };
  get(key: string): { string(): Promise<unknown> };
  close(): void;
}

const { Etcd3 } = await peer<{ Etcd3: new (options: { hosts: string }) => Client }>('etcd3');
const { servers, clients } = await startEtcd();
try {
  const port = await whenReady(servers, () => leaderPort(clients));
  const etcd = new Etcd3({ hosts: `127.0.0.1:${port}` });
  const figures = await measure(servers, {
    put: (key, value) => etcd.put(key).value(value).exec(),
    get: (key) => etcd.get(key).string(),
  });
  etcd.close();

  // Both kinds of state are compared with the same measurement.
  const configuration = `3 processes, etcd3 ${peerVersion('etcd3')} without TLS, fsync on`;
  report(
    { name: 'etcd', version: etcdVersion() ?? 'unknown', configuration },
    STATES.map((state) => [state, figures]),
  );
} finally {
  await servers.stop();
}
