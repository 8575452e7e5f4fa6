import { HashRing } from '@ds/hashring';
import { World } from '@ds/sim';
import { expect, it, onTestFinished } from 'vitest';
import { DistributedLimiter, serveLimiters } from '../../src/distributed.ts';

async function start() {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  const view = new HashRing({ epoch: 1, nodes: ['a'] });
  const problems: string[] = [];
  const onProblem = (problem: string) => void problems.push(problem);
  const [node, web] = ['a', 'web'].map((id) =>
    world.addNode(id, ({ transport, clock, random }) => ({
      transport,
      clock,
      random,
      view,
      onProblem,
    })),
  );
  await world.runFor(100);
  const service = serveLimiters(node!.handle);
  await world.runFor(1_000);

  const open = (name: string, at = web!) =>
    new DistributedLimiter({ ...at.handle, name, limit: 10, per: 'minute' });
  async function outcomes(limiters: DistributedLimiter[], cost: number, waitMs = 2_000) {
    const seen: Record<string, number> = {};
    const count = (outcome: unknown) => (seen[`${outcome}`] = (seen[`${outcome}`] ?? 0) + 1);
    for (const limiter of limiters) {
      Promise.resolve(limiter.decide('acme', cost)).then(
        ({ allowed }) => count(allowed),
        ({ code }) => count(code),
      );
    }
    await world.runFor(waitMs);
    return seen;
  }
  return { world, node: node!, service, problems, open, outcomes };
}

it("a count survives the node's own opening and closing of its name", async () => {
  const { node, open, outcomes } = await start();
  const remote = open('api');
  expect(await outcomes([remote], 10, 200)).toEqual({ true: 1 });
  const own = open('api', node);
  expect(() => open('api', node)).toThrow();
  expect(await outcomes([own], 5)).toEqual({ false: 1 });
  await own.close();
  expect(await outcomes([remote], 5)).toEqual({ false: 1 });
});

it("closing the service leaves the node's own limiters, and another can start", async () => {
  const { node, service, open, outcomes } = await start();
  open('opened', node);
  const limiters = [open('opened'), open('only served')];
  expect(() => serveLimiters(node.handle)).toThrow('only once');
  await service.close();
  expect(await outcomes(limiters, 1)).toEqual({ true: 1, RATELIMIT_UNAVAILABLE: 1 });

  serveLimiters(node.handle);
  await outcomes(limiters, 1);
  expect(await outcomes(limiters, 1)).toEqual({ true: 2 });
});

it('beyond 1,000 names, a node refuses further ones until some are idle', async () => {
  const { world, problems, open, outcomes } = await start();
  const many = (prefix: string, length: number) =>
    Array.from({ length }, (_, nth) => open(`${prefix} ${nth}`));
  const busy = open('busy');
  await outcomes([busy], 10);
  expect(await outcomes(many('first', 1_002), 1)).toEqual({ true: 999, RATELIMIT_UNAVAILABLE: 3 });
  expect(problems).toEqual([expect.stringContaining('1000 names of limiters are in use')]);

  await world.runFor(12_000);
  expect(await outcomes(many('later', 3), 1)).toEqual({ true: 3 });
  expect(await outcomes([busy], 10)).toEqual({ false: 1 });
});

it('a burst of calls that alternate between two limits takes a few round trips', async () => {
  const { world, open } = await start();
  const limiter = open('api');
  const decisions = Promise.all(
    Array.from({ length: 400 }, (_, nth) => limiter.decide('acme', { limit: nth % 2 ? 50 : 300 })),
  );
  await world.runFor(100);
  expect(limiter.status().messagesSent).toBeLessThan(10);

  const answers = await decisions;
  const allowedOf = (parity: number) =>
    answers.filter(({ allowed }, nth) => allowed && nth % 2 === parity).length;
  expect(allowedOf(0)).toBe(200);
  expect(allowedOf(1)).toBeLessThan(50);
});
