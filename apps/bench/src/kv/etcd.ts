/** etcd, with all clients connected to its leader. */
import { Connection } from '../kv-store/connection.ts';
import { openEtcd } from '../kv-store/etcd-cluster.ts';
import { etcdVersion } from '../kv-store/etcd-servers.ts';
import { untilLed } from '../kv-store/load.ts';
import { keyName } from '../kv-store/store.ts';
import { LEADERLESS, report, type Subject } from './load.ts';

await report(
  {
    name: 'etcd',
    version: etcdVersion() ?? 'unknown',
    configuration: '3 processes, gRPC without TLS from a minimal client, fsync on',
  },
  { [LEADERLESS]: start },
);

async function start(): Promise<Subject> {
  const store = await openEtcd();
  const { servers, native } = store;
  const port = native.ports[await untilLed(store)]!;
  return {
    servers,
    async connect() {
      const connection = await Connection.open(port, native.protocol());
      return {
        put: (key) => connection.ask(native.put(keyName(key))),
        close: () => connection.close(),
      };
    },
  };
}
