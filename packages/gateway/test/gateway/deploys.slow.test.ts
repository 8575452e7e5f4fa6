/** What restarts and reloads do to callers' counts and open requests, over real sockets. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { freePorts } from '@ds/demo';
import { expect, it } from 'vitest';
import type { Gateway, Settings } from '../../src/index.ts';
import { until } from '../support/deployment.ts';
import { backend, listen, open, settingsFor } from '../support/fixtures.ts';
import { callerOf, PROTOCOLS, tlsGateways } from '../support/protocols.ts';

function keyed(names: readonly string[], limit = 1_000): Pick<Settings, 'plans' | 'callers'> {
  const callers = names.map((name) => [name, { plan: 'daily', keyHash: hash('sha256', name) }]);
  return { plans: { daily: { limit, per: 'day' } }, callers: Object.fromEntries(callers) };
}

it.each([2, 3])('a rolling restart of %i gateways renews no daily limit', async (count) => {
  const callers = ['ada', 'ben', 'cy', 'di', 'eve', 'fay'];
  const ports = await freePorts(count);
  const addresses = ports.map((port) => ({ listen: '127.0.0.1:0', internal: `127.0.0.1:${port}` }));
  const gateways = Object.fromEntries(addresses.map((each, nth) => [`g${nth}`, each]));
  const shop = [await backend('ok')];
  const settings = settingsFor(shop, { public: false }, { ...keyed(callers, 3), gateways });
  const start = (nth: number) => open(settings, { self: `g${nth}`, key: new Uint8Array(32) });
  const running: Gateway[] = [];
  for (let nth = 0; nth < count; nth += 1) running.push(await start(nth));

  const allowed = callers.map(() => 0);
  const askAll = ({ url }: Gateway) =>
    Promise.all(
      callers.map(async (name, nth) => {
        for (let status = 200; status === 200;) {
          const response = await fetch(url, { headers: { 'x-api-key': name } });
          await response.text();
          status = response.status;
          if (status === 200) allowed[nth]! += 1;
          else expect(status).toBe(429);
        }
      }),
    );
  await askAll(running[0]!);
  for (let nth = 0; nth < count; nth += 1) {
    await running[nth]!.close();
    await askAll(running[(nth + 1) % count]!);
    running[nth] = await start(nth);
    await askAll(running[nth]!);
  }
  expect(allowed).toEqual(callers.map(() => 3));
});

it.each(PROTOCOLS)('a reload ends the requests of a removed key, over %s', async (protocol) => {
  const responses = new Map<string, ServerResponse>();
  const shop = await backend(({ url, headers }, response) => {
    responses.set(`${headers['x-caller']} ${url}`, response);
    if (url === '/events') response.setHeader('content-type', 'text/event-stream').write('first ');
  });
  const gateways = tlsGateways();
  const settingsOf = (...names: string[]) =>
    settingsFor([shop], { public: false }, { ...keyed(names), gateways });
  const gateway = await open(settingsOf('ada', 'ben'));
  const caller = callerOf(protocol, gateway.url);
  const begin = (name: string, path: string) => {
    const { upload, answer } = caller.begin({ path, headers: { 'x-api-key': name } });
    upload.end();
    return answer;
  };
  const streams = [await begin('ada', '/events'), await begin('ben', '/events')];
  const answers = [...streams.map(({ body }) => text(body)), begin('ada', '/poll')];
  const outcomes = Promise.allSettled(answers);
  await until(() => responses.size === 3);

  // Requests are found also after a reload that has kept their key.
  await gateway.reload(settingsOf('ada', 'ben', 'cy'));
  await gateway.reload(settingsOf('ben'));
  await until(() => responses.get('ada /events')!.closed && responses.get('ada /poll')!.closed);
  responses.get('ben /events')!.end('last');
  expect(await outcomes).toMatchObject([
    { status: 'rejected' },
    { value: 'first last' },
    { status: 'rejected' },
  ]);
});

it('a reload ends the WebSockets of a key that it replaces', async () => {
  const UPGRADE = 'Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n';
  const server = createServer((_, response) => response.end());
  server.on('upgrade', (_, socket) => {
    socket.write(`HTTP/1.1 101 Switching Protocols\r\n${UPGRADE}`);
    socket.pipe(socket);
  });
  const shop = [`http://127.0.0.1:${await listen(server)}`];
  const settings = settingsFor(shop, { public: false }, keyed(['ada', 'ben']));
  const gateway = await open(settings);
  const upgrade = async (name: string) => {
    const socket = connect(Number(new URL(gateway.url).port), '127.0.0.1').setEncoding('latin1');
    socket.write(`GET / HTTP/1.1\r\nHost: shop\r\nX-Api-Key: ${name}\r\n${UPGRADE}`);
    expect((await once(socket, 'data'))[0]).toMatch(/^HTTP\/1.1 101/);
    return socket;
  };
  const [ada, ben] = [await upgrade('ada'), await upgrade('ben')];

  const closed = once(ada, 'close');
  const callers = { ...settings.callers, ada: { plan: 'daily', keyHash: hash('sha256', 'new') } };
  await gateway.reload({ ...settings, callers });
  await closed;
  ben.write('echo');
  expect(await once(ben, 'data')).toEqual(['echo']);
  ben.destroy();
});
