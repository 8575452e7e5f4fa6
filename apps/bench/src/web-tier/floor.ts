/** What the sockets alone allow: one process relays each write to the watchers (relay.ts). */
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@ds/demo';
import { WebSocket } from 'ws';
import { whenReady } from '../kv/load.ts';
import { Servers } from '../kv-store/servers.ts';
import { measureWatches, type Watchable } from './watches.ts';

const [port] = await freePorts(1);
const servers = new Servers('relay');
servers.start([[process.execPath, fileURLToPath(new URL('relay.js', import.meta.url)), `${port}`]]);
try {
  const figures = await measureWatches((stack) => whenReady(servers, () => connect(stack)));
  const configuration = 'one process, bare WebSockets, no disk';
  console.log(JSON.stringify({ name: 'floor', version: '', configuration, figures }));
} finally {
  await servers.stop();
}

async function connect(stack: AsyncDisposableStack): Promise<Watchable> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}`);
  await once(socket, 'open');
  stack.defer(() => socket.close());
  socket.setMaxListeners(0);
  return {
    write: async (value) => socket.send(value),
    async watch(onValue) {
      socket.send('');
      await once(socket, 'message');
      socket.on('message', (value: Buffer) => onValue(value.toString()));
    },
  };
}
