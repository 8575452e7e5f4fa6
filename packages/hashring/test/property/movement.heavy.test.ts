/** Key movement over random histories of membership changes. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { HashRing, Jump, Maglev, nextView, Rendezvous, Slots, type View } from '../../src/index.ts';
import { consistent, keys, type Make, names, placements } from '../placements.ts';

/** Sequences of arbitrary node sets. */
const histories = fc.array(fc.uniqueArray(fc.integer({ min: 0, max: 9 }), { minLength: 1 }), {
  minLength: 2,
  maxLength: 6,
});

const nodesOf = (members: readonly number[]): { id: string; weight: number }[] =>
  members.map((member) => ({ id: `node-${member}`, weight: 1 + (member % 3) }));

function follow(make: Make, history: readonly (readonly number[])[]): View[] {
  const views = [make({ epoch: 0, nodes: nodesOf(history[0]!) })];
  for (const [i, members] of history.slice(1).entries()) {
    views.push(nextView(views[i]!, { epoch: i + 1, nodes: nodesOf(members) }));
  }
  return views;
}

describe('no key moves between nodes that stay', () => {
  it.each(Object.entries(consistent))('%s', async (_, make) => {
    await fc.assert(
      fc.property(histories, (history) => {
        const views = follow(make, history);
        for (const [i, after] of views.slice(1).entries()) {
          const before = views[i]!;
          const stays = (id: string): boolean =>
            [before, after].every(({ nodes }) => nodes.some((node) => node.id === id));
          for (const key of keys) {
            const [from, to] = [before.ownerOf(key).node, after.ownerOf(key).node];
            if (from !== to && stays(from) && stays(to))
              throw new Error(`${key}: ${from} to ${to}`);
          }
        }
      }),
      { numRuns: 40 },
    );
  });
});

describe('placement is deterministic', () => {
  it.each(Object.entries(placements))('%s: regardless of node order', async (_, make) => {
    const nodes = nodesOf([0, 1, 2, 3, 4, 5]);
    await fc.assert(
      fc.property(fc.shuffledSubarray(nodes, { minLength: 6 }), fc.nat(), (shuffled, epoch) => {
        const [one, other] = [make({ epoch, nodes }), make({ epoch, nodes: shuffled })];
        expect(JSON.stringify(other)).toBe(JSON.stringify(one));
        for (const key of keys) expect(other.ownerOf(key)).toEqual(one.ownerOf(key));
      }),
      { numRuns: 10 },
    );
  });

  it.each(Object.entries(placements))('%s: after serialization', async (_, make) => {
    await fc.assert(
      fc.property(histories, (history) => {
        const view = follow(make, history).at(-1)!;
        const sent = make(JSON.parse(JSON.stringify(view)));
        for (const key of keys) expect(sent.ownerOf(key)).toEqual(view.ownerOf(key));
      }),
      { numRuns: 10 },
    );
  });
});

describe('on average a new node takes its share, and no other keys move', () => {
  const many = Array.from({ length: 2_000 }, (_, i) => `key-${i}`);
  /** The keys that move when 10 nodes become 11, relative to the minimum of one eleventh. */
  const movement = (make: Make, seeds: number): number => {
    let moved = 0;
    for (let i = 0; i < seeds; i += 1) {
      // Neighbouring seeds share points of a ring.
      const before = make({ epoch: 1, nodes: names(10), seed: 1_000 * i });
      const after = nextView(before, { epoch: 2, nodes: names(11) });
      for (const key of many) if (after.ownerOf(key).node !== before.ownerOf(key).node) moved += 1;
    }
    return (moved * 11) / (many.length * seeds);
  };

  it.each([
    ['HashRing', (options) => new HashRing(options)],
    ['Rendezvous', (options) => new Rendezvous(options)],
    ['Jump', (options) => new Jump(options)],
  ] satisfies [string, Make][])('%s: within 2 percent', (_, make) => {
    expect(Math.abs(movement(make, 200) - 1)).toBeLessThan(0.02);
  });

  it('Maglev: within 10%, when the table is long', () => {
    expect(movement((options) => new Maglev({ tableSize: 2 ** 16, ...options }), 20)).toBeLessThan(
      1.1,
    );
  });
});

describe('slots', () => {
  it('stay balanced, and as few as possible move', async () => {
    await fc.assert(
      fc.property(histories, (history) => {
        const views = follow(
          (options) => new Slots({ slots: 1_000, ...options }),
          history,
        ) as Slots[];
        const held = views.map(countSlots);
        for (const [i, { nodes, slots }] of views.entries()) {
          const total = nodes.reduce((sum, { weight }) => sum + weight, 0);
          for (const { id, weight } of nodes) {
            expect(Math.abs(held[i]!.get(id)! - (slots * weight) / total)).toBeLessThan(1);
          }
          if (i === 0) continue;
          const gained = nodes.map(({ id }) => held[i]!.get(id)! - (held[i - 1]!.get(id) ?? 0));
          const least = gained.reduce((sum, count) => sum + Math.max(0, count), 0);
          const [before, after] = [ownersOfSlots(views[i - 1]!), ownersOfSlots(views[i]!)];
          expect(after.filter((owner, slot) => owner !== before[slot]).length).toBe(least);
        }
      }),
      { numRuns: 30 },
    );
  });

  const ownersOfSlots = (view: Slots): string[] =>
    Array.from({ length: view.slots }, (_, slot) => view.nodes[view.locate(slot)]!.id);
  const countSlots = (view: Slots): Map<string, number> => {
    const counts = new Map<string, number>();
    for (const id of ownersOfSlots(view)) counts.set(id, (counts.get(id) ?? 0) + 1);
    return counts;
  };
});
