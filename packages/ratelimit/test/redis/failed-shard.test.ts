/** A Redis Cluster of three primaries, one of which has failed. */
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '@ds/clock/memory';
import { hashSlot } from '@ds/internal/hash-slot';
import { importPatched } from '@ds/internal/planted';
import { beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the cache's tests know how to start Redis deployments
import { type Deployment, startCluster } from '../../../cache/test/redis/deployments.ts';
import { NestThrottlerStorage } from '../../src/nestjs.ts';
import { type RedisClient, RedisLimiter, type RedisLimiterOptions } from '../../src/redis.ts';
import { testBlocksInOutages, testOutages } from '../conformance/outage-suite.ts';
import { CLIENTS } from './clients.ts';
import { describeWithRedis } from './server.ts';

type Module = typeof import('../../src/redis.ts');
const MODULE = new URL('../../src/redis.ts', import.meta.url);

/** Once the others give a primary without a replica up, the whole cluster refuses commands. */
const CLUSTER = { replicas: false, settings: ['--cluster-node-timeout', '3600000'] };
const POLICY = { name: 'api', limit: 3, per: 'day', onProblem() {} } as const;
const LABEL = 'ratelimit:api:label:b86400000';
const USERS = Array.from({ length: 30 }, (_, nth) => `user ${nth}`);

/** Wraps a real client, so that simulated time stands still while a healthy shard is answering. */
function simulate(real: RedisClient, isOnFailingShard: (key: string) => boolean) {
  const clock = new ManualClock();
  const unanswered = new Map<Promise<unknown>, string>();
  let hasFailed = false;

  const client = new Proxy(real, {
    get(_, name) {
      const value = Reflect.get(real, name);
      if (!/^eval/.test(String(name))) return value;
      return (...given: [string, number | { keys: string[] }, string]) => {
        const reply: Promise<unknown> = value.apply(real, given);
        unanswered.set(reply, typeof given[1] === 'number' ? given[2] : given[1].keys[0]!);
        return reply.finally(() => unanswered.delete(reply));
      };
    },
  });
  async function untilAnswered(): Promise<void> {
    for (;;) {
      await setImmediate();
      const due = [...unanswered].filter(([, key]) => !(hasFailed && isOnFailingShard(key)));
      if (due.length === 0) return;
      await Promise.allSettled(due.map(([reply]) => reply));
    }
  }

  return {
    ports: { client, clock },
    untilAnswered,
    setFailed: (isFailed: boolean) => void (hasFailed = isFailed),
    async run<T>(call: Promise<T>): Promise<T> {
      let isSettled = false;
      void Promise.allSettled([call]).then(() => (isSettled = true));
      for (await untilAnswered(); !isSettled; await untilAnswered()) clock.advance(50);
      return call;
    },
  };
}

async function flush({ nodes }: Deployment): Promise<void> {
  await Promise.all(nodes.map((node) => node.call('FLUSHALL')));
}

describeWithRedis('the outage suite, on the failed shard of a cluster', () => {
  // The third primary has nearly all slots, and so the keys of the suite.
  const isOnThird = (key: string): boolean => hashSlot(key) >= 20;
  const bystander = Array.from({ length: 20_000 }, (_, nth) => `${nth}`).find(
    (key) => !isOnThird(key),
  )!;
  let cluster: Deployment;
  beforeAll(async () => {
    cluster = await startCluster({ ...CLUSTER, firstSlots: [0, 10, 20] });
    return () => cluster.close();
  }, 120_000);
  beforeEach(() => flush(cluster));

  describe.each(Object.entries(CLIENTS))('with %s', (_, connect) => {
    async function open(options: Omit<RedisLimiterOptions, 'client' | 'name'>) {
      const [real, close] = await connect(cluster);
      const link = simulate(real, isOnThird);
      const limiter = new RedisLimiter({
        ...POLICY,
        ...options,
        ...link.ports,
        whenUnavailable: 'local',
      });
      await link.run(limiter.peek('reads the label'));
      await link.run(limiter.decide(bystander));

      async function resume(): Promise<void> {
        cluster.nodes[2]!.thaw();
        link.setFailed(false);
        await link.untilAnswered();
      }
      onTestFinished(async () => {
        await resume();
        await close();
      });
      return {
        limiter,
        resume,
        pass: (ms: number) => link.ports.clock.run(ms),
        stall() {
          link.setFailed(true);
          void cluster.nodes[2]!.freeze();
        },
        /** Only the server knows of the bystander's one request. */
        async run<T>(call: Promise<T>): Promise<T> {
          await Promise.allSettled([link.run(call)]);
          expect((await link.run(limiter.peek(bystander))).remaining).toBe(2);
          return call;
        },
      };
    }

    testOutages(open);
    testBlocksInOutages(open);
  });
});

describeWithRedis('a cluster whose shard with the label has failed', () => {
  const shardOf = (key: string): number => Math.min(2, Math.floor(hashSlot(key) / 5_461));
  let cluster: Deployment;
  beforeAll(async () => {
    cluster = await startCluster(CLUSTER);
    return () => cluster.close();
  }, 120_000);
  beforeEach(() => flush(cluster));

  describe.each(Object.entries(CLIENTS))('with %s', (_, connect) => {
    async function start({ deployment = cluster, keyPrefix = '' } = {}) {
      const [real, close] = await connect(deployment, keyPrefix);
      const shard = shardOf(keyPrefix + LABEL);
      const node = deployment.nodes[shard]!;
      const link = simulate(real, (key) => shardOf(keyPrefix + key) === shard);
      onTestFinished(async () => {
        node.thaw();
        await close();
      });
      return {
        ...link,
        node,
        async fail(how: 'freeze' | 'kill' = 'freeze') {
          link.setFailed(true);
          await node[how]();
        },
        /** What each user has left after a request, one after another. */
        async outcomesOf(decide: (key: string) => Promise<{ remaining: number }>) {
          const outcomes = [];
          for (const key of USERS) {
            const deciding = decide(key).then(
              ({ remaining }) => remaining,
              ({ code }) => code,
            );
            outcomes.push(await link.run(deciding));
          }
          return outcomes;
        },
        /** The outcomes if only the failed shard's own keys are unavailable. */
        expected: (remaining: number, keyOf = (key: string) => key) =>
          USERS.map((key) => (shardOf(keyOf(key)) === shard ? 'RATELIMIT_UNAVAILABLE' : remaining)),
      };
    }

    async function checkOtherShards(module: Module, how: 'freeze' | 'kill', options = {}) {
      const { ports, fail, outcomesOf, expected } = await start(options);
      const running = new module.RedisLimiter({ ...POLICY, ...ports });
      await outcomesOf((key) => running.decide(key));
      await fail(how);

      expect(await outcomesOf((key) => running.decide(key))).toEqual(expected(1));
      expect(running.status()).toMatchObject({ isAway: true, problem: expect.any(String) });
      const deployed = new module.RedisLimiter({ ...POLICY, ...ports, limit: 10 });
      expect(await outcomesOf((key) => deployed.decide(key))).toEqual(expected(7));
    }

    it.each(['', 'shop:'])(
      'running and new limiters keep counting on the other shards (key prefix "%s")',
      (keyPrefix) => checkOtherShards({ RedisLimiter } as Module, 'freeze', { keyPrefix }),
    );

    it('they also do so if that shard was killed', async () => {
      const deployment = await startCluster(CLUSTER);
      onTestFinished(() => deployment.close());
      await checkOtherShards({ RedisLimiter } as Module, 'kill', { deployment });
    }, 120_000);

    it.each([
      [
        'all shards share an outage',
        'shards.ts',
        'this.isCluster ? undefined : createGuard()',
        'createGuard()',
      ],
      ['the label has no copies', 'label.ts', 'isCluster ? TAGS_OF_COPIES', 'isCluster ? []'],
      ['a new limiter guesses the label', 'label.ts', 'this.#adopt(copy)', 'this.#adopt([10, 10])'],
    ])('catches the bug: %s', async (_, file, find, replace) => {
      const patch = { file: `packages/ratelimit/src/redis/${file}`, find, replace };
      const checking = checkOtherShards(await importPatched<Module>(MODULE, patch), 'freeze');
      await expect(checking).rejects.toMatchObject({ name: 'AssertionError' });
    });

    it("Nest's storage keeps counting on the other shards", async () => {
      const { ports, fail, outcomesOf, expected } = await start();
      const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      const storage = new NestThrottlerStorage({ ...ports, name: 'api' });
      const hit = async (key: string) => {
        const { totalHits } = await storage.increment(key, 1e9, 3, 0, 'day');
        return { remaining: 3 - totalHits };
      };
      await outcomesOf(hit);
      await fail();
      expect(await outcomesOf(hit)).toEqual(expected(1, (key) => `day:${key}`));
    });

    it('a limiter that finds no copy waits for the label, and then stores the copies', async () => {
      const { ports, node, fail, setFailed, untilAnswered, outcomesOf } = await start();
      await node.call('SET', LABEL, '5/4');
      await fail();
      const limiter = new RedisLimiter({ ...POLICY, ...ports });
      const decide = (key: string) => limiter.decide(key);
      expect(await outcomesOf(decide)).toEqual(USERS.map(() => 'RATELIMIT_UNAVAILABLE'));

      node.thaw();
      setFailed(false);
      await untilAnswered();
      expect(await outcomesOf(decide)).toEqual(USERS.map(() => 2));
      expect(limiter.status().isAway).toBe(false);
      for (const key of ['a', 'b', 'c', 'd'].map((tag) => `${LABEL}:{${tag}}`)) {
        expect(await cluster.nodes[shardOf(key)]!.call('GET', key)).toBe('5/4');
      }
    });
  });
});

it('the outage of a primary ends when the client learns of its successor', async () => {
  const slots = Array.from({ length: 16_384 }, () => ['old']);
  const evaluate = async (_: string, __: number, key: string) => {
    if (key === LABEL) return [[3, 3]];
    if (slots[0]![0] === 'old') throw new Error('the connection was closed');
    return [0];
  };
  const client = { isCluster: true, slots, eval: evaluate, evalsha: evaluate };
  const limiter = new RedisLimiter({ ...POLICY, client, clock: new ManualClock() });
  await expect(limiter.decide('ada')).rejects.toMatchObject({ code: 'RATELIMIT_UNAVAILABLE' });

  slots.fill(['new']);
  expect((await limiter.decide('ada')).allowed).toBe(true);
  expect(limiter.status().isAway).toBe(false);
});
