/** What closing a cache, a limiter or the ring does on a node. simulation/deploy-scenario.ts has whole deploys. */
import { ClusterCache } from '@ds/cache/cluster';
import { openRing, type RingOptions } from '@ds/raft/ring';
import { DistributedLimiter, serveLimiters } from '@ds/ratelimit/distributed';
import { type NodeEnvironment, World } from '@ds/sim';
import { expect, it, onTestFinished } from 'vitest';

const members = ['a', 'b', 'c'];

async function startNodes(tuning: Partial<RingOptions> = {}) {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  const open = async ({ transport, fileSystem, clock, random }: NodeEnvironment) => {
    const ports = { transport, clock, random, onProblem() {} };
    const disk = { fileSystem, directory: 'ring', segmentBytes: 4_096 };
    const ring = await openRing({
      ...ports,
      ...disk,
      members,
      bootstrap: true,
      heartbeatIntervalMs: 200,
      ...tuning,
    });
    const onRing = { ...ports, view: ring.view };
    const openCache = () => new ClusterCache<number>({ ...onRing, maxEntries: 10 });
    const openLimiter = () =>
      new DistributedLimiter({ ...onRing, name: 'api', limit: 5, per: 'minute' });
    return { ring, onRing, openCache, openLimiter, cache: openCache(), limiter: openLimiter() };
  };
  for (const id of members) world.addNode(id, open);
  const on = (id: string) => world.node<Awaited<ReturnType<typeof open>>>(id).handle;

  async function timed<T>(call: T | Promise<T>): Promise<{ result: T; tookMs: number }> {
    const startMs = world.now;
    let isSettled = false;
    void Promise.allSettled([call]).then(() => (isSettled = true));
    await world.runUntil(() => isSettled, { withinMs: 30_000 });
    return { result: await call, tookMs: world.now - startMs };
  }
  await world.runFor(100);
  const { result: view } = await timed(on('a').ring.ready());
  await world.runFor(5_000);
  const key = Array.from({ length: 50 }, (_, n) => `${n}`).find(
    (it) => view.ownerOf(it).node === 'a',
  )!;
  /** Throws while the channel is in use. */
  const probe = (channel: string) => on('a').onRing.transport.channel(channel, Number).close();
  return { world, on, timed, key, probe };
}

it('closing a cache and a limiter moves no keys, and they can be opened again', async () => {
  const { on, timed, key } = await startNodes();
  const { epoch } = on('a').ring.status();
  await timed(on('b').limiter.decide(key, 5));
  expect((await timed(Promise.all([on('a').cache.close(), on('a').limiter.close()]))).tookMs).toBe(
    0,
  );

  await timed(on('b').cache.fetch(key, () => 1));
  expect(on('b').cache.get(key)).toBe(1);
  expect(on('a').cache.get(key)).toBeUndefined();

  // The new cache knows nothing of the lease that the closed one has just granted.
  const cache = on('a').openCache();
  await timed(cache.delete(key));
  expect(on('b').cache.get(key)).toBeUndefined();
  expect((await timed(on('a').openLimiter().decide(key))).result.allowed).toBe(false);
  expect(on('a').ring.status().epoch).toBe(epoch);
});

it('closed parts free their channels when the ring has closed', async () => {
  const { on, timed, probe } = await startNodes();
  const { cache, limiter, ring, onRing } = on('a');
  await serveLimiters(onRing).close();
  for (const part of [serveLimiters(onRing), cache, limiter, ring]) await timed(part.close());
  for (const name of ['cache', 'ratelimit/api', 'ratelimit:names'])
    expect(() => probe(name)).not.toThrow();
});

it('a closed cache that nobody asks frees its channel after a minute', async () => {
  const { world, on, probe } = await startNodes({
    heartbeatIntervalMs: 1_000,
    electionTimeoutMs: 3_000,
  });
  await on('a').cache.close();
  expect(() => probe('cache')).toThrow();
  await world.runFor(61_000);
  expect(() => probe('cache')).not.toThrow();
});

it('the signal of any call of close ends the handover', async () => {
  const { world, on, timed } = await startNodes();
  const { ring } = on('a');
  const first = ring.close();
  await world.runFor(200);
  expect(ring.view()).toBeDefined();
  const { tookMs } = await timed(Promise.all([first, ring.close({ signal: AbortSignal.abort() })]));
  expect(tookMs).toBeLessThan(100);
});

it('a node that closes as soon as another is ready delays no call by a second', async () => {
  const { world, on, timed } = await startNodes();
  await timed(on('a').ring.close());
  world.crash('a');
  world.restart('a');
  await world.runUntil(() => world.node('a').state === 'running', { withinMs: 30_000 });
  await timed(on('a').ring.ready());

  const closing = on('b').ring.close();
  for (let nth = 0; nth < 30; nth += 1) {
    const { cache, limiter } = on('c');
    const { tookMs } = await timed(Promise.all([cache.delete(`${nth}`), limiter.decide(`${nth}`)]));
    expect(tookMs).toBeLessThan(1_000);
    await world.runFor(100);
  }
  await timed(closing);
});

it('a node without a majority closes after a second', async () => {
  const { world, on, timed } = await startNodes();
  const follower = members.find((id) => on(id).ring.status().raft.role === 'follower')!;
  for (const id of members) if (id !== follower) world.crash(id);
  expect((await timed(on(follower).ring.close())).tookMs).toBeLessThan(1_100);
});

it('a long election timeout gives no keys back to a node that has stopped', async () => {
  const { world, on, timed } = await startNodes({ electionTimeoutMs: 3_000 });
  const [follower, other] = members.filter((id) => on(id).ring.status().raft.role === 'follower');
  const { epoch } = on(other!).ring.status();
  await timed(on(follower!).ring.close());
  await world.runFor(10_000);
  expect(on(other!).ring.status()).toMatchObject({ epoch: epoch + 1, down: [follower] });
});
