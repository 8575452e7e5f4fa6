// A gateway between a backend and its callers, for runtimes.test.ts. It exits with 0 if all is well.
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:http2';
import { request } from 'node:https';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { openGateway } from '@ds/gateway';

const backend = createServer(async (asked, response) => {
  const { socket } = asked;
  const body = await buffer(asked);
  response.end(body, () => socket.end());
});
await once(backend.listen(0, '127.0.0.1'), 'listening');
const gateway = await openGateway({
  settings: {
    gateways: {
      edge: { listen: '127.0.0.1:0', tls: { certFile: 'cert.pem', keyFile: 'key.pem' } },
    },
    services: {
      echo: { backends: [`http://127.0.0.1:${backend.address().port}`], healthCheck: false },
    },
    routes: { '/': { service: 'echo', public: true } },
  },
});
const tls = { ca: readFileSync('cert.pem', 'utf8'), servername: 'localhost' };
const sent = Buffer.alloc(500_000, 'abcdefg');

async function expectEcho(status, body) {
  const parts = [];
  for await (const part of body) {
    parts.push(part);
    await sleep(1);
  }
  const received = Buffer.concat(parts);
  assert.deepEqual([status, received.length, received.equals(sent)], [200, sent.length, true]);
}

const options = { ...tls, method: 'PUT', agent: false };
const [response] = await once(request(gateway.url, options).end(sent), 'response');
await expectEcho(response.statusCode, response);

const session = connect(gateway.url, tls);
const stream = session.request({ ':method': 'PUT' });
stream.end(sent);
await expectEcho((await once(stream, 'response'))[0][':status'], stream);
// Bun's native server would close the connection after 10 to 12 s.
if (globalThis.Bun) await sleep(13_000);
const oversized = session.request({ cookie: `a=${'x'.repeat(20_000)}` }).resume();
assert.equal((await once(oversized, 'response'))[0][':status'], 431);
session.close();

await gateway.close();
backend.close();
