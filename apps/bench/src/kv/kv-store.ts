/** `apps/kv-store` through its binary client, with all clients connected to the leader. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { untilLed } from '../kv-store/load.ts';
import { CLIENT, KV_STORE_DIST, openKvStore } from '../kv-store/our-cluster.ts';
import { VALUE } from '../kv-store/store.ts';
import { KEY_BYTES, RAFT, report, type Subject } from './load.ts';

interface BinaryClientModule {
  openBinaryClient(options: object): {
    put(key: Uint8Array, value: Uint8Array): Promise<unknown>;
    close(): Promise<void>;
  };
}

await report(
  {
    name: 'apps/kv-store',
    version: 'workspace',
    configuration: '3 processes, its binary client with default options, fsync on',
  },
  { [RAFT]: start },
);

async function start(): Promise<Subject> {
  const store = await openKvStore([]);
  // Loaded from the app's build, so that other benchmarks do not have to build the app.
  const url = pathToFileURL(join(KV_STORE_DIST, 'binary-client.js')).href;
  const { openBinaryClient } = (await import(url)) as BinaryClientModule;
  const leader = await untilLed(store);
  const nodes = { [`n${leader + 1}`]: `ws://127.0.0.1:${store.native.ports[leader]}` };
  return {
    servers: store.servers,
    connect(i) {
      const name = `${CLIENT.name}/client${i}`;
      const client = openBinaryClient({ nodes, name, token: CLIENT.secret, discover: false });
      return { put: (key) => client.put(KEY_BYTES[key]!, VALUE), close: () => client.close() };
    },
  };
}
