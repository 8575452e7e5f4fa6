/** How many requests each node gets: by weight, by speed, and after changes. */
import { describe, expect, it } from 'vitest';
import { type Balancer, LeastResponseTime, type Request, RoundRobin } from '../../src/index.ts';
import { balancers } from '../balancers.ts';

/** Counts each node's requests, with `concurrent` always in flight. */
function share(
  balancer: Balancer,
  requests: number,
  concurrent: number,
  elapsedMs: (node: string) => number = () => 10,
): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const { node } of balancer.status()) counts[node] = 0;
  const under: Request[] = [];
  const end = (request: Request): void => request.end({ elapsedMs: elapsedMs(request.node) });
  for (let i = 0; i < requests; i += 1) {
    const request = balancer.begin(`key-${i}`);
    counts[request.node]! += 1;
    under.push(request);
    if (under.length > concurrent) end(under.shift()!);
  }
  for (const request of under) end(request);
  return counts;
}

const even = { epoch: 1, nodes: ['a', 'b'] };
const uneven = { epoch: 2, nodes: ['a', { id: 'b', weight: 3 }] };

describe.each(Object.entries(balancers))('%s', (_, make) => {
  it('honours weights, including changed ones', () => {
    for (const balancer of [make(uneven), make(even)]) {
      if (balancer.epoch === 1) balancer.update(uneven);
      const { a, b } = share(balancer, 4_000, 40);
      expect(b! / a!).toBeGreaterThan(2.5);
      expect(b! / a!).toBeLessThan(3.5);
    }
  });

  it('sends nothing to a node of weight 0, not even when the others are out', () => {
    const balancer = make({ epoch: 1, nodes: ['a', { id: 'z', weight: 0 }] });
    expect(share(balancer, 20, 5)).toEqual({ a: 20, z: 0 });
    balancer.leaveOut('a');
    expect(() => balancer.begin('key')).toThrow('all nodes are left out');
  });

  it('serves weights of any size', () => {
    const nodes = [
      { id: 'a', weight: 16_384e6 },
      { id: 'b', weight: 32_768e6 },
    ];
    const { a, b } = share(make({ epoch: 1, nodes }), 3_000, 30);
    expect(b! / a!).toBeGreaterThan(1.7);
    expect(b! / a!).toBeLessThan(2.3);
  });

  it('an error passed to `end` is a failure, and an invalid argument still ends the request', () => {
    const balancer = make({ epoch: 1, nodes: ['a'] });
    const refused = Object.assign(new Error('refused'), { errno: -111 });
    balancer.begin('key').end(refused);
    balancer.begin('key').end(new DOMException('too late', 'TimeoutError'));
    expect(balancer.status()).toMatchObject([{ failures: 2, outstanding: 0 }]);
    const { end } = balancer.begin('key');
    expect(() => end({ status: 200 } as object)).toThrow("end has no option 'status'");
    expect(balancer.status()).toMatchObject([{ failures: 2, outstanding: 0 }]);
  });
});

describe('round robin', () => {
  it('sends no burst when a heavy node becomes light or is left out', () => {
    const heavy = ['a', 'b'].map((id) => ({ id, weight: 100 }));
    const lightened = new RoundRobin({ epoch: 1, nodes: heavy });
    lightened.begin();
    lightened.update({ epoch: 2, nodes: ['a', 'b'] });
    expect(share(lightened, 100, 1).a).toBeGreaterThan(45);

    const drained = new RoundRobin({ epoch: 1, nodes: [{ id: 'a', weight: 1_000 }, 'b', 'c'] });
    for (let i = 0; i < 700; i += 1) drained.begin();
    drained.leaveOut('a');
    expect(share(drained, 100, 1).b).toBeGreaterThan(45);
    drained.leaveOut('a', false);
    expect(share(drained, 1_002, 1).a).toBeGreaterThan(990);
  });
});

describe('least outstanding', () => {
  it('two choices picks the less loaded of two random nodes', () => {
    const balancer = balancers.TwoChoices!({ epoch: 1, nodes: ['a', 'b', 'c', 'd'] });
    for (let i = 0; i < 400; i += 1) balancer.begin();
    for (const { outstanding } of balancer.status()) {
      expect(Math.abs(outstanding - 100)).toBeLessThan(10);
    }
  });
});

describe('least response time', () => {
  const nodes = ['a', 'b', 'c'];

  it('a node that takes ten times as long gets a small part', () => {
    const balancer = new LeastResponseTime({ epoch: 1, nodes });
    const { a } = share(balancer, 4_000, 20, (node) => (node === 'a' ? 50 : 5));
    expect(a).toBeLessThan(800);
    expect(a).toBeGreaterThan(0);
  });

  it('after it was left out a node gets its share, as does a new one meanwhile', () => {
    const balancer = new LeastResponseTime({ epoch: 1, nodes });
    share(balancer, 300, 30);
    balancer.leaveOut('c');
    share(balancer, 20_000, 30);
    balancer.update({ epoch: 2, nodes: [...nodes, 'd'] });
    const { d } = share(balancer, 300, 300);
    expect(Math.abs(d! - 100)).toBeLessThan(20);
    balancer.leaveOut('c', false);
    const { c } = share(balancer, 400, 400);
    expect(Math.abs(c! - 100)).toBeLessThan(20);
  });

  it('a node that responds within a clock tick does not get every request', () => {
    const balancer = new LeastResponseTime({ epoch: 1, nodes });
    share(balancer, 30, 1, (node) => (node === 'a' ? 0 : 1));
    const { a } = share(balancer, 1_000, 1_000);
    expect(a).toBeLessThan(600);
  });
});
