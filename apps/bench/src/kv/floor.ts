/** The cost of the runtime alone; see floor-node.ts. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@ds/demo';
import { Servers } from '../kv-store/servers.ts';
import { VALUE } from '../kv-store/store.ts';
import { measure, report, selected, whenReady } from './load.ts';

const NODE = fileURLToPath(new URL('floor-node.js', import.meta.url));
const KEY_BYTES = 16;
const RECORD_BYTES = KEY_BYTES + VALUE.length;

const servers = new Servers('floor');
const ports = await freePorts(3);
try {
  servers.start(
    ports.map((port, i) => {
      const followers = i === 0 ? ports.slice(1) : [];
      const settings = {
        port,
        followers,
        file: join(servers.folder, `${i}`),
        recordBytes: RECORD_BYTES,
      };
      return [process.execPath, NODE, JSON.stringify(settings)];
    }),
  );
  const socket = await whenReady(servers, async () => {
    const socket = connect(ports[0]!, '127.0.0.1').setNoDelay(true);
    await once(socket, 'connect');
    return socket;
  });
  const waiting: (() => void)[] = [];
  socket.on('data', (acks: Buffer) => {
    for (const resolve of waiting.splice(0, acks.length)) resolve();
  });
  const put = (key: string): Promise<void> =>
    new Promise((resolve) => {
      const record = Buffer.alloc(RECORD_BYTES);
      record.write(key);
      VALUE.copy(record, KEY_BYTES);
      waiting.push(resolve);
      if (!socket.writableCorked) {
        socket.cork();
        process.nextTick(() => socket.uncork());
      }
      socket.write(record);
    });
  const figures = await measure(servers, put);
  socket.destroy();
  const configuration = '3 processes, TCP, one append and fdatasync per batch, no protocol';
  report(
    { name: 'floor', version: process.version, configuration },
    selected().map((topology) => [topology, figures]),
  );
} finally {
  await servers.stop();
}
