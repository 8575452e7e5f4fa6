/** etcd through the `etcd3` package. All clients connect to the leader, which is etcd's fastest path. */
import { isSelected, peer, peerVersion } from '../contender.ts';
import { whenReady } from '../kv/load.ts';
import { etcdVersion, leaderPort, startEtcd } from '../kv-store/etcd-servers.ts';
import {
  type Figures,
  IDLE_CLIENTS,
  IDLE_RINGS,
  IDLE_WEB,
  idleCores,
  WATCH_DELAY,
  WATCHERS,
  WatchDelay,
} from './load.ts';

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
  const connect = (): Client =>
    stack.adopt(new Etcd3({ hosts: `127.0.0.1:${port}`, grpcOptions }), (etcd) => etcd.close());

  const delay = new WatchDelay();
  const addWatchers = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i += 1) {
      const watcher = await connect().watch().key('setting').create();
      watcher.on('put', ({ value }) => delay.onValue(Number(value.toString())));
      stack.defer(() => watcher.cancel());
    }
  };

  const figures: Figures = {};
  await addWatchers(WATCHERS);
  if (isSelected(WATCH_DELAY)) {
    const writer = connect();
    figures[WATCH_DELAY] = await delay.medianMs((value) =>
      writer.put('setting').value(`${value}`).exec(),
    );
  }
  if (isSelected(IDLE_RINGS, IDLE_WEB)) {
    // A watch is the nearest that etcd has to either kind of client.
    await addWatchers(IDLE_CLIENTS - WATCHERS);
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
