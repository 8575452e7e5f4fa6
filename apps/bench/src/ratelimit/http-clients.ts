/**
 * The clients of http.ts. Each connection sends its next request when it has the response, which fits one
 * segment. They use raw sockets, to leave the processor to the servers. The argument is the server's port.
 */
import { connect } from 'node:net';
import { KEYS } from './load.ts';

const CONNECTIONS = 64;
const REQUESTS = KEYS.map((_, user) => Buffer.from(`GET /${user} HTTP/1.1\r\nHost: api\r\n\r\n`));

let next = 0;
for (let i = 0; i < CONNECTIONS; i += 1) {
  const buffer = Buffer.alloc(1_024);
  const ask = (): boolean => {
    socket.write(REQUESTS[next++ % REQUESTS.length]!);
    return true;
  };
  const port = Number(process.argv[2]);
  const socket = connect({
    port,
    host: '127.0.0.1',
    noDelay: true,
    onread: { buffer, callback: ask },
  });
  ask();
}
