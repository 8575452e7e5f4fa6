/** The TCP transport of docs/custom-transport.md, on real sockets. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { transportConformance } from '@ds/transport/conformance';
import { describe, expect, it, onTestFinished } from 'vitest';
import { openTcpTransport } from '../../examples/tcp-transport.ts';
import { tcpNetwork } from './tcp-network.ts';

transportConformance({ describe, it, expect, create: tcpNetwork });

it('the guide shows the transport that is tested', () => {
  const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');
  expect(read('../../docs/custom-transport.md')).toContain(read('../../examples/tcp-transport.ts'));
});

it.each([
  ['another protocol', 'GET / HTTP/1.1\r\n\r\n'],
  ['an undecodable frame', '\0\0\0\x02no'],
])('a connection with %s is closed and reported', async (_, bytes) => {
  const errors: string[] = [];
  const host = '127.0.0.1';
  const node = await openTcpTransport({
    self: 'a',
    listen: { host, port: 0 },
    dial: [],
    onSocketError: (error) => errors.push(error.message),
  });
  onTestFinished(() => node.close());

  const socket = connect({ host, port: node.port }).resume();
  socket.write(bytes);
  await once(socket, 'close');
  expect(errors).toEqual(['the peer sent an invalid frame']);
  expect([...node.peers()]).toEqual([]);
});
