/** Where requests go, over random histories of requests that begin, end and fail. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BoundedLoad, type Request, RoundRobin } from '../../src/index.ts';
import { balancers } from '../balancers.ts';

const nodes = ['a', 'b', 'c', 'd'];

describe.each(Object.entries(balancers))('%s', (_, make) => {
  it('a node that is left out gets nothing, and the last one all', () => {
    const balancer = make({ epoch: 3, nodes });
    for (const out of ['a', 'c', 'd']) balancer.leaveOut(out);
    for (let i = 0; i < 50; i += 1)
      expect(balancer.begin(`${i}`)).toMatchObject({ node: 'b', epoch: 3 });
    balancer.leaveOut('b');
    expect(() => balancer.ownerOf('x')).toThrow(
      expect.objectContaining({ code: 'HASHRING_NO_NODES' }),
    );
    balancer.leaveOut('c', false);
    expect(balancer.ownerOf('x').node).toBe('c');
  });

  // valyala/fasthttp#865: quick failures made a broken server look idle.
  it('a node that fails fast gets few requests, and its share again after it recovers', () => {
    const balancer = make({ epoch: 1, nodes });
    const under: Request[] = [];
    const run = (count: number, isBroken: boolean): number => {
      let toBroken = 0;
      for (let i = 0; i < count; i += 1) {
        const request = balancer.begin(`key-${i}`);
        if (request.node === 'b') toBroken += 1;
        if (request.node === 'b' && isBroken) request.end({ failed: true, elapsedMs: 0 });
        else under.push(request);
        if (under.length > 8) under.shift()!.end({ elapsedMs: 10 });
      }
      return toBroken / count;
    };
    run(100, false);
    expect(run(4_000, true)).toBeLessThan(0.02);
    run(1_000, false);
    expect(run(4_000, false)).toBeGreaterThan(0.15);
  });

  it('continues after a membership change, and drops removed nodes', () => {
    const balancer = make({ epoch: 1, nodes });
    const request = balancer.begin('x');
    balancer.update({ epoch: 2, nodes: ['e', request.node] });
    expect(
      balancer
        .status()
        .map(({ outstanding }) => outstanding)
        .sort(),
    ).toEqual([0, 1]);
    request.end();
    request.end({ failed: true });
    expect(
      balancer.status().every(({ outstanding, failures }) => outstanding + failures === 0),
    ).toBe(true);
    expect(() => balancer.update({ epoch: 2, nodes })).toThrow('above 2');
  });
});

describe('round robin', () => {
  it('is smooth: the order that nginx gives for the weights 5, 1 and 1', () => {
    const weights = { a: 5, b: 1, c: 1 };
    const balancer = new RoundRobin({
      epoch: 1,
      nodes: Object.entries(weights).map(([id, weight]) => ({ id, weight })),
    });
    const order = Array.from({ length: 14 }, () => balancer.ownerOf().node);
    expect(order.join('')).toBe('aabacaaaabacaa');
  });
});

// haproxy/haproxy#1282: each reload began with the first server again, and it got most requests.
it('a membership update does not restart the rotation', () => {
  const balancer = new RoundRobin({ epoch: 0, nodes });
  const counts = new Map<string, number>();
  for (let epoch = 1; epoch <= 100; epoch += 1) {
    const { node } = balancer.ownerOf();
    counts.set(node, (counts.get(node) ?? 0) + 1);
    balancer.update({ epoch, nodes });
  }
  expect([...counts.values()]).toEqual([25, 25, 25, 25]);
});

describe('a bounded load', () => {
  const steps = fc.array(fc.record({ key: fc.nat(20), ends: fc.nat(3) }), { maxLength: 150 });
  const factors = fc.constantFrom(1, 1.1, 1.25, 2);
  // Tochemey/goakt#1009: a cluster that grew had "not enough room".
  it('is never above its bound, and places every request, also while the cluster grows', async () => {
    await fc.assert(
      fc.property(steps, factors, fc.integer({ min: 1, max: 8 }), (history, factor, count) => {
        const all = Array.from({ length: count }, (_, i) => ({ id: `${i}`, weight: 1 + (i % 3) }));
        const balancer = new BoundedLoad({ epoch: 0, nodes: all.slice(0, 1), factor });
        const under: Request[] = [];
        for (const [i, { key, ends }] of history.entries()) {
          if (i < count && i > 0) balancer.update({ epoch: i, nodes: all.slice(0, i + 1) });
          const request = balancer.begin(`hot-${key}`);
          under.push(request);
          const servers = balancer.status();
          const weights = servers.reduce((sum, { weight }) => sum + weight, 0);
          const { outstanding, weight } = servers.find(({ node }) => node === request.node)!;
          const share = (under.length * weight) / weights;
          expect(outstanding).toBeLessThanOrEqual(Math.ceil(factor * share));
          if (ends === 0) under.splice(key % under.length, 1)[0]!.end();
        }
      }),
      { numRuns: 200 },
    );
  });

  it('keeps a key on its owner while that has capacity', () => {
    const balancer = new BoundedLoad({ epoch: 1, nodes });
    const { node } = balancer.ownerOf('warm');
    for (let i = 0; i < 20; i += 1) {
      const request = balancer.begin('warm');
      expect(request.node).toBe(node);
      request.end();
    }
  });
});
