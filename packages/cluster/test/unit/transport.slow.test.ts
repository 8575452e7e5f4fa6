/** `openCluster` on the caller's transport, here an in-memory network. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { type OpenClusterOptions, openCluster } from '../../src/index.ts';
import { ClusterMetrics } from '../../src/metrics.ts';
import { type Join, setUp, transportScenarios } from '../transport-scenarios.ts';

function newNetwork(): Join {
  const network = new MemoryNetwork();
  return (self) => network.join(self);
}

transportScenarios(newNetwork);

it.each([
  [{ key: 'k'.repeat(32) }, 'key cannot be combined with transport'],
  [{ token: 't'.repeat(32) }, 'token cannot be combined with transport'],
  [{ tls: { cert: 'a.crt', key: 'a.key' } }, 'tls cannot be combined with transport'],
  [{ listen: { port: 0 } }, 'listen cannot be combined with transport'],
  [{ self: 'b' }, "self must be the transport's node id, 'a', got 'b'"],
  [{ members: undefined }, "members must be an array of all members' node ids"],
  [{ members: { a: 'ws://127.0.0.1:7100' } }, "members must be an array of all members' node ids"],
  [{ members: ['a', 7] }, "members must be an array of all members' node ids"],
  [{ members: [] }, "members must include the transport's node id, 'a', got []"],
  [{ transport: undefined }, 'members is an array, which has no addresses'],
  [{ transport: Promise.resolve() }, 'transport must be an open Transport'],
])('%o is rejected before the directory is created', async (change, message) => {
  const directory = join(setUp(newNetwork()).data, 'a');
  const transport = new MemoryNetwork().join('a');
  const options = { name: 'shop', directory, transport, members: ['a', 'b'], ...change };
  const opening = openCluster(options as unknown as OpenClusterOptions);
  await expect(opening).rejects.toThrow(TypeError);
  await expect(opening).rejects.toThrow(message);
  expect(existsSync(directory)).toBe(false);
});

it.each([8_192, 65_537, Number.POSITIVE_INFINITY])(
  'members work on a transport whose maxMessageBytes is %d',
  async (maxMessageBytes) => {
    const network = new MemoryNetwork();
    const limit = { value: maxMessageBytes };
    const { open } = setUp((self) =>
      Object.defineProperty(network.join(self), 'maxMessageBytes', limit),
    );
    const [a, b] = await Promise.all([open('a', ['a', 'b']), open('b', ['a', 'b'])]);
    await a.put('colour', 'green');
    expect(await b.get('colour')).toBe('green');
  },
);

it('a second cluster on one transport fails, and leaves the first running', async () => {
  const { open } = setUp(newNetwork());
  const first = await open('a', ['a']);
  await expect(open('a', ['a'], 'other')).rejects.toMatchObject({
    code: 'TRANSPORT_CHANNEL_IN_USE',
  });
  await first.put('colour', 'green');
  expect(await first.get('colour')).toBe('green');
});

it('close frees every channel, so that the member can reopen on the same transport', async () => {
  const { open } = setUp(newNetwork());
  for (const round of [1, 2]) {
    const cluster = await open('a', ['a']);
    await cluster.kv.put(`round/${round}`, new Uint8Array(1));
    await cluster.lock('job', () => cluster.put(`round/${round}`, round));
    expect(await cluster.entries('round/')).toHaveLength(round);
    await cluster.close();
  }
});

it('a member whose transport was closed first stops with the cause, and can still close', async () => {
  const { open } = setUp(newNetwork());
  const [a, b] = await Promise.all([open('a', ['a', 'b']), open('b', ['a', 'b'])]);
  await a.put('colour', 'green');
  await a.transport.close();
  expect(a.status().isHealthy).toBe(false);
  // The node stops at its next message.
  await expect.poll(() => a.status().problem, { timeout: 60_000 }).toBe('the transport is closed');
  await expect(a.put('colour', 'red')).rejects.toMatchObject({ code: 'TRANSPORT_CLOSED' });
  await Promise.all([a.close(), b.close()]);
  await expect(open('a', ['a', 'b'])).rejects.toMatchObject({ code: 'TRANSPORT_CLOSED' });
});

it("metrics export a transport's rejection counts, and skip its other fields", async () => {
  const transport = new MemoryNetwork().join('a');
  const status = { ...transport.status(), refused: { forged: 2, last: 'b' } };
  const { open } = setUp(() => Object.assign(transport, { status: () => status }));
  using metrics = new ClusterMetrics(await open('a', ['a']));
  expect(await metrics.text()).toContain('ds_raft_refused_total{reason="forged"} 2');
});
