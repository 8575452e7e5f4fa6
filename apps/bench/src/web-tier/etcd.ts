/** etcd through the `etcd3` package. All clients connect to the leader, which is etcd's fastest path. */
import { isSelected, peer, peerVersion } from '../contender.ts';
import { whenReady } from '../kv/load.ts';
import { etcdVersion, leaderPort, startEtcd } from '../kv-store/etcd-servers.ts';
import { IDLE_CLIENTS, IDLE_RINGS, IDLE_WEB, idleCores } from './load.ts';
import { measureWatches, type Watchable } from './watches.ts';

interface Watcher {
  on(event: 'put', listener: (record: { value: Buffer }) => void): unknown;
  cancel(): Promise<void>;
}

interface Client {
  put(key: string): { value(text: string): { exec(): Promise<unknown> } };
  watch(): { key(key: string): { create(): Promise<Watcher> } };
  close(): void;
}

const { Etcd3 } = await peer<{ Etcd3: new (options: object) => Client }>('etcd3');
const { servers, clients } = await startEtcd();
try {
  await using stack = new AsyncDisposableStack();
  const port = await whenReady(servers, () => leaderPort(clients));
  // Without this option, gRPC gives all clients of a process one connection.
  const grpcOptions = { 'grpc.use_local_subchannel_pool': 1 };
  const connect = (stack: AsyncDisposableStack): Watchable => {
    const etcd = new Etcd3({ hosts: `127.0.0.1:${port}`, grpcOptions });
    stack.defer(() => etcd.close());
    return {
      write: (value) => etcd.put('setting').value(value).exec(),
      async watch(onValue) {
        const watcher = await etcd.watch().key('setting').create();
        watcher.on('put', ({ value }) => onValue(value.toString()));
        stack.defer(() => watcher.cancel());
      },
    };
  };

  const figures = await measureWatches(connect);
  if (isSelected(IDLE_RINGS, IDLE_WEB)) {
    // A watch is the nearest that etcd has to either kind of client.
    for (let i = 0; i < IDLE_CLIENTS; i += 1) await connect(stack).watch(() => {});
    const cores = await idleCores(servers, { warmUpMs: 500, measureMs: 3_000 });
    Object.assign(figures, { [IDLE_RINGS]: cores, [IDLE_WEB]: cores });
  }

  const configuration = `3 processes, etcd3 ${peerVersion('etcd3')} without TLS, fsync on`;
  console.log(
    JSON.stringify({ name: 'etcd', version: etcdVersion() ?? 'unknown', configuration, figures }),
  );
} finally {
  await servers.stop();
}
