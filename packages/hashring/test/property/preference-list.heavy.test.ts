/** Lists of the nodes that hold copies of a key. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { holderOf, Ketama, nextView, preferenceList, Slots } from '../../src/index.ts';
import { consistent, keys, names, placements } from '../placements.ts';

const members = fc.uniqueArray(
  fc.record({
    id: fc.integer({ min: 0, max: 9 }).map(String),
    zone: fc.constantFrom('x', 'y', 'z'),
  }),
  { selector: ({ id }) => id, minLength: 1, maxLength: 8 },
);
const fewKeys = keys.slice(0, 20);

describe.each(Object.entries(placements))('%s', (name, make) => {
  it('gives different nodes, the owner first, over as many zones as there are', async () => {
    await fc.assert(
      fc.property(members, fc.integer({ min: 1, max: 5 }), (nodes, count) => {
        const view = make({ epoch: 1, nodes });
        const zoneOf = new Map(nodes.map(({ id, zone }) => [id, zone]));
        const zones = new Set(zoneOf.values()).size;
        for (const key of fewKeys) {
          const list = preferenceList(view, key, count);
          expect(list[0]).toBe(view.ownerOf(key).node);
          expect(new Set(list).size).toBe(Math.min(count, nodes.length));
          expect(new Set(list.map((id) => zoneOf.get(id))).size).toBe(Math.min(zones, list.length));
        }
      }),
      { numRuns: 25 },
    );
  });

  it('shares the copies out evenly over zones, and gives none to a node of weight 0', () => {
    const even = Array.from({ length: 8 }, (_, i) => ({ id: `${i}`, zone: `${i % 2}` }));
    const view = make({ epoch: 1, nodes: [...even, { id: 'none', weight: 0, zone: '2' }] });
    for (const key of keys.slice(0, 50)) {
      const zones = preferenceList(view, key, 4).map((id) => Number(id) % 2);
      expect(zones.sort()).toEqual([0, 0, 1, 1]);
      expect(preferenceList(view, key, 9).sort()).toEqual(even.map(({ id }) => id));
    }
  });

  it('changes at most one entry when a node is removed, with or without zones', async () => {
    if (!(name in consistent)) return;
    await fc.assert(
      fc.property(members, fc.integer({ min: 1, max: 4 }), fc.nat(), (nodes, count, pick) => {
        fc.pre(nodes.length > 1);
        const before = make({ epoch: 1, nodes });
        const gone = nodes[pick % nodes.length]!;
        const after = nextView(before, { epoch: 2, nodes: nodes.filter((node) => node !== gone) });
        for (const key of fewKeys) {
          const [old, now] = [before, after].map((view) => preferenceList(view, key, count));
          const lost = old!.filter((id) => !now!.includes(id));
          expect(lost.length).toBeLessThanOrEqual(1);
          if (!old!.includes(gone.id)) expect(now).toEqual(old);
        }
      }),
      { numRuns: 25 },
    );
  });
});

describe('when the owner of a key is gone', () => {
  it.each(Object.entries(consistent))(
    '%s: with more copies than zones, the new has one',
    async (_, make) => {
      await fc.assert(
        fc.property(members, (nodes) => {
          fc.pre(nodes.length > 1);
          const before = make({ epoch: 1, nodes });
          const copies = new Set(nodes.map(({ zone }) => zone)).size + 1;
          for (const key of fewKeys) {
            const held = preferenceList(before, key, copies);
            const staying = nodes.filter(({ id }) => id !== held[0]);
            const after = nextView(before, { epoch: 2, nodes: staying });
            expect(held).toContain(after.ownerOf(key).node);
          }
        }),
        { numRuns: 25 },
      );
    },
  );

  it.each(Object.entries(placements))('%s: a remaining replica is found', async (_, make) => {
    await fc.assert(
      fc.property(members, fc.integer({ min: 1, max: 4 }), members, (nodes, copies, others) => {
        const before = make({ epoch: 1, nodes });
        const after = nextView(before, { epoch: 2, nodes: others });
        for (const key of fewKeys) {
          const left = preferenceList(before, key, copies).filter((id) =>
            others.some((other) => other.id === id),
          );
          const holder = holderOf(before, after, key, copies);
          const owner = after.ownerOf(key);
          if (left.length === 0) expect(holder).toBeUndefined();
          else if (left.includes(owner.node)) expect(holder).toEqual(owner);
          else expect(holder).toEqual({ node: left[0], epoch: 2 });
        }
      }),
      { numRuns: 25 },
    );
  });
});

it('slots of a node that is gone go to those with copies, as far as fair shares allow', () => {
  const before = new Slots({ epoch: 1, nodes: names(9) });
  let bare = 0;
  for (const gone of names(9)) {
    const after = nextView(before, { epoch: 2, nodes: names(9).filter((id) => id !== gone) });
    const lost = keys.filter((key) => before.ownerOf(key).node === gone);
    bare += lost.filter(
      (key) => !preferenceList(before, key, 3).includes(after.ownerOf(key).node),
    ).length;
    // Until the next view, its load spreads over all other nodes.
    const heirs = new Set(lost.map((key) => preferenceList(before, key, 2)[1]));
    expect(heirs.size).toBeGreaterThan(5);
  }
  expect(bare / keys.length).toBeLessThan(0.15);
});

describe('without zones the second node takes over from the first, and has the data', () => {
  it.each(Object.entries(consistent))('%s', (_, make) => {
    const before = make({ epoch: 1, nodes: ['a', 'b', 'c', 'd', 'e'] });
    for (const key of keys) {
      const [first, second] = preferenceList(before, key, 2);
      const nodes = before.nodes.filter(({ id }) => id !== first);
      expect(nextView(before, { epoch: 2, nodes }).ownerOf(key).node).toBe(second);
    }
  });
});

it('leaves out a node that Ketama gives no point, and lists all others', () => {
  const large = ['a', 'b', 'c'].map((id) => ({ id, zone: id === 'c' ? 'y' : 'x' }));
  const small = { id: 'small', weight: 0.001, zone: 'z' };
  const view = new Ketama({ epoch: 1, nodes: [...large, small] });
  for (const key of fewKeys) {
    for (const count of [3, 4, 9]) {
      expect(preferenceList(view, key, count).sort()).toEqual(['a', 'b', 'c']);
    }
  }
});
