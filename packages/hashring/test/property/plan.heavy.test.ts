/** Executing a migration plan places the data as the new view specifies. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Move,
  nextView,
  planMigration,
  preferenceList,
  type Region,
  Slots,
  type View,
} from '../../src/index.ts';
import { keys, placements } from '../placements.ts';

const members = fc.uniqueArray(
  fc.record({ id: fc.integer({ min: 0, max: 6 }).map(String), zone: fc.constantFrom('x', 'y') }),
  { selector: ({ id }) => id, minLength: 1, maxLength: 6 },
);
const copies = fc.integer({ min: 1, max: 3 });

/** The holders of a key after its moves, once every node has dropped the data it does not own. */
function carryOut(
  [before, after]: readonly [View, View],
  key: string,
  count: number,
  moves: readonly Move<unknown>[],
): void {
  const old = preferenceList(before, key, count);
  const now = preferenceList(after, key, count);
  const holders = new Set(old);
  for (const { from, to } of moves) {
    expect(old).toContain(from);
    expect(holders).not.toContain(to);
    holders.add(to);
  }
  expect([...holders].filter((id) => now.includes(id) || !old.includes(id)).sort()).toEqual(
    now.sort(),
  );
}

it('adjacent regions move as one', () => {
  const before = new Slots({ epoch: 1, nodes: ['a', 'b'], owners: [[0, 'a']] });
  const owners = [
    [0, 'a'],
    [100, 'b'],
    [200, 'a'],
    [16_000, 'b'],
  ] as const;
  expect(planMigration(before, nextView(before, { epoch: 2, owners }))).toEqual([
    { from: 'a', to: 'b', parts: [{ start: 100, end: 200 }, { start: 16_000 }] },
  ]);
});

describe.each(Object.entries(placements))('%s', (name, make) => {
  it('by keys, and nothing moves twice', async () => {
    await fc.assert(
      fc.property(members, members, copies, (nodes, others, count) => {
        const before = make({ epoch: 1, nodes });
        const after = nextView(before, { epoch: 2, nodes: others });
        const moves = planMigration(before, after, { keys: keys.slice(0, 50), copies: count });
        for (const key of keys.slice(0, 50)) {
          carryOut(
            [before, after],
            key,
            count,
            moves.filter(({ parts }) => parts.includes(key)),
          );
        }
      }),
      { numRuns: 15 },
    );
  });

  it('by regions, for those that have them', async () => {
    const view = make({ epoch: 1, nodes: ['a', 'b'] });
    if (!view.borders) {
      expect(() => planMigration(view, nextView(view, { epoch: 2 }))).toThrow(
        `${name} and ${name}`,
      );
      return;
    }
    await fc.assert(
      fc.property(members, members, copies, (nodes, others, count) => {
        const before = make({ epoch: 1, nodes });
        const after = nextView(before, { epoch: 2, nodes: others });
        const moves = planMigration(before, after, { copies: count });
        for (const key of keys.slice(0, 50)) {
          const place = name === 'KeyRanges' ? key : before.positionOf(key);
          const holds = ({ start, end }: Region): boolean =>
            start <= place && (end === undefined || place < end);
          carryOut(
            [before, after],
            key,
            count,
            moves.filter(({ parts }) => parts.some(holds)),
          );
        }
      }),
      { numRuns: 10 },
    );
  });
});
