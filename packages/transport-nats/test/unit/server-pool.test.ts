import type { NatsConnection, Server } from '@nats-io/transport-node';
import { expect, it } from 'vitest';
import { resolveOptions } from '../../src/options.ts';
import { ServerPool } from '../../src/server-pool.ts';
import { KEY } from '../memory-bus.ts';

const serverAt = (hostname: string) =>
  ({ hostname, listen: `${hostname}:1`, src: `${hostname}:1` }) as Server;

/** A pool whose clients connected to `nats.test` and were told each list of addresses in turn. */
function poolAfter(connect: object, ...advertised: string[][]): ServerPool {
  const servers = ['nats.test:1', '127.0.0.1:1'];
  const pool = new ServerPool(
    resolveOptions({ self: 'a', cluster: 'c', key: KEY, servers, connect }),
  );
  for (const connect_urls of advertised) {
    const client = {
      info: { connect_urls },
      getServer: () => 'nats.test:1',
      getServers: () => [serverAt('nats.test')],
    };
    pool.update(client as unknown as NatsConnection);
  }
  return pool;
}

it('a new client gets only the addresses that are still advertised, once each', () => {
  const lists = [['127.0.0.2:1'], ['127.0.0.1:1', '127.0.0.3:1']];
  const serversWith = (connect: object) => poolAfter(connect, ...lists).clientOptions().servers;
  expect(serversWith({})).toEqual(['nats.test:1', '127.0.0.1:1', '127.0.0.3:1']);
  expect(serversWith({ ignoreClusterUpdates: true })).toEqual(['nats.test:1', '127.0.0.1:1']);
});

it.each([
  ['nats.test', 'DNS:nats.test'],
  ['127.0.0.1', 'IP Address:127.0.0.1'],
  ['127.0.0.2', 'DNS:nats.test'],
])('the certificate of %s must hold %s', (host, expected) => {
  const { reconnectToServer, tls } = poolAfter({ tls: {} }, ['127.0.0.2:1']).clientOptions();
  const { checkServerIdentity } = tls as { checkServerIdentity(...args: unknown[]): unknown };
  reconnectToServer!([serverAt(host)], null);
  const accepted = ['DNS:localhost', 'DNS:nats.test', 'IP Address:127.0.0.1'].filter(
    (subjectaltname) => !checkServerIdentity('localhost', { subject: {}, subjectaltname }),
  );
  expect(accepted).toEqual([expected]);
});
