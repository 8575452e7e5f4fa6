/** Balance of the key distribution. */
import { describe, expect, it } from 'vitest';
import { HashRing, Jump, Maglev, MultiProbe, Rendezvous, type View } from '../../src/index.ts';
import { type Make, names } from '../placements.ts';

const KEYS = 100_000;

/** Each node's key count relative to its fair share. */
function shares(view: View): number[] {
  const counts = new Map(view.nodes.map(({ id }) => [id, 0]));
  for (let i = 0; i < KEYS; i += 1) {
    const { node } = view.ownerOf(`key-${i}`);
    counts.set(node, counts.get(node)! + 1);
  }
  const total = view.nodes.reduce((sum, { weight }) => sum + weight, 0);
  return view.nodes.map(({ id, weight }) => (counts.get(id)! * total) / (KEYS * weight));
}

describe('a ring spreads as theory says', () => {
  it.each([40, 160, 1_000])('%i points a node', (points) => {
    const count = 50;
    let squares = 0;
    for (let seed = 0; seed < 20; seed += 1) {
      const ring = new HashRing({ epoch: 1, nodes: names(count), points, seed: 10_000 * seed });
      const arcs = names(count).map(() => 0);
      let last = 0;
      for (const position of ring.borders()) {
        arcs[ring.locate(position)]! += position - last;
        last = position;
      }
      for (const arc of arcs) squares += ((arc * count) / 2 ** 32 - 1) ** 2;
    }
    const theory = Math.sqrt((1 - 1 / count) / points);
    expect(Math.sqrt(squares / (20 * count)) / theory).toBeCloseTo(1, 0.7);
  });
});

describe('weights are kept', () => {
  const nodes = names(8).map((id, i) => ({ id, weight: 1 + i }));
  it.each([
    ['HashRing', (options) => new HashRing({ points: 2_000, ...options }), 0.08],
    ['Rendezvous', (options) => new Rendezvous(options), 0.04],
    ['Jump', (options) => new Jump(options), 0.04],
    ['Maglev', (options) => new Maglev(options), 0.04],
  ] satisfies [string, Make, number][])('%s', (_, make, tolerance) => {
    for (const share of shares(make({ epoch: 1, nodes }))) {
      expect(Math.abs(share - 1)).toBeLessThan(tolerance);
    }
  });

  it('a weight of a million leaves one of 1 its millionth, and one of 0 nothing', () => {
    const weights = { a: 1e6, b: 1, c: 0 };
    const view = new Rendezvous({
      epoch: 1,
      nodes: Object.entries(weights).map(([id, weight]) => ({ id, weight })),
    });
    const [a = 0, b = 0] = shares(view);
    expect(a).toBeCloseTo(1, 4);
    expect(b * KEYS).toBeLessThan(5 * 1e6);
    expect(() => new HashRing({ epoch: 1, nodes: view.nodes })).toThrow(
      'a ring needs 1 to 2097152 whole points: scale the weights',
    );
  });
});

it('a ring keeps the proportions of weights, or rejects them', () => {
  const ring = (...weights: number[]): HashRing =>
    new HashRing({ epoch: 1, nodes: weights.map((weight, i) => ({ id: `${i}`, weight })) });
  const probed = (points: number, ...weights: number[]): MultiProbe =>
    new MultiProbe({ ...ring(...weights), kind: 'MultiProbe', points });
  for (const make of [
    () => ring(0.001, 0.001, 0.001),
    () => ring(0.01, 1, 1),
    () => probed(1, 0.1, 0.2, 0.3),
    () => probed(1, 1.5, 1, 1),
  ]) {
    expect(make).toThrow('whole points: scale the weights');
  }
  const points = (view: View): number => [...view.borders!()].length;
  expect(points(ring(0.1, 0.05, 0))).toBe(16 + 8);
  expect(points(ring(1 / 160, 3 / 160, 1.001))).toBe(1 + 3 + 160);
  for (const view of [probed(10, 0.1, 0.2, 0.3), probed(2, 1.5, 1, 1)]) {
    for (const share of shares(view)) expect(Math.abs(share - 1)).toBeLessThan(0.15);
  }
});

describe('multi-probe', () => {
  it.each([
    [5, 1.25],
    [21, 1.05],
  ])(
    'with %i probes the busiest node has %d times the mean, and the noise of its keys',
    (probes, most) => {
      const view = new MultiProbe({ epoch: 1, nodes: names(100), probes });
      const noise = 4 / Math.sqrt(KEYS / 100);
      expect(Math.max(...shares(view))).toBeLessThan(most + noise);
    },
  );
});
