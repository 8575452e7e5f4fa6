/** How many tokens a lease has and how long it lasts, which decides the number of messages. */
import { World } from '@ds/sim';
import { expect, it, onTestFinished } from 'vitest';
import { DistributedLimiter } from '../../src/distributed.ts';

/** Node a owns every key, and node b asks. */
async function twoNodes(limit: number, per: 'second' | 'hour') {
  const world = new World({ seed: 1, network: { delay: { kind: 'constant', ms: 1 } } });
  onTestFinished(() => world.close());
  const view = { epoch: 1, nodes: ['a'], ownerOf: () => ({ node: 'a' }) };
  const [a, b] = ['a', 'b'].map((id) =>
    world.addNode(id, ({ transport, clock, random }) => {
      return new DistributedLimiter({ name: 'api', limit, per, view, transport, clock, random });
    }),
  );
  await world.runFor(100);
  void a!.handle.decide('opens the owner');
  await world.runFor(1_000);
  /** Decides on node b, and returns whether that needed the owner. */
  const waits = async (key: string, pauseMs: number): Promise<boolean> => {
    const decision = b!.handle.decide(key);
    await world.runFor(pauseMs);
    expect((await decision).allowed).toBe(true);
    return decision instanceof Promise;
  };
  return { world, a: a!.handle, b: b!.handle, waits };
}

it('keys that never recur share one message, need no return, and are soon forgotten', async () => {
  const { world, b } = await twoNodes(100, 'hour');
  for (let i = 0; i < 100; i += 1) void b.decide(`key ${i}`);
  await world.runFor(10);
  expect(b.status()).toMatchObject({ keys: 100, leased: 0, messagesSent: 1 });
  await world.runFor(400);
  expect(b.status()).toMatchObject({ keys: 0, messagesSent: 1, allowedAlone: 0 });
});

it('the second call for a key gets tokens for later calls, within one round trip', async () => {
  const { waits } = await twoNodes(100, 'hour');
  expect([await waits('ada', 3), await waits('ada', 3), await waits('ada', 3)]).toEqual([
    true,
    true,
    false,
  ]);
});

it.each([
  [10_000, 'second', 'lasts'],
  [100, 'second', 'does not last'],
  [10_000, 'hour', 'does not last'],
] as const)('with a limit of %i per %s, a lease %s a second', async (limit, per, outcome) => {
  const { world, b, waits } = await twoNodes(limit, per);
  await waits('ada', 1_000);
  await waits('ada', 1_000);
  expect(await waits('ada', 10)).toBe(outcome !== 'lasts');
  await world.runFor(3_000);
  expect(b.status()).toMatchObject({ keys: 0, leased: 0 });
});

it.each([10, 1_000])('a refund %i ms into a long lease is sent on soon', async (ageMs) => {
  const { world, b, waits } = await twoNodes(10_000, 'second');
  await waits('ada', 10);
  await waits('ada', ageMs);
  void b.refund('ada', 5_000);
  await world.runFor(10);
  expect(b.status().leased).toBeGreaterThan(5_000);
  await world.runFor(400);
  expect(b.status().leased).toBeLessThan(10);
});
