import { expect, it } from 'vitest';
import { byPosition, type Position } from '../../src/core/rank.ts';
import { type InLine, Line } from '../../src/workers/lines/line.ts';

const LENGTH = 8;

it.each([
  ['many ranks', 1_000],
  ['one rank', 1],
])('a line with %s forgets no saga, and keeps only its front', async (_, ranks) => {
  const stored = new Map<string, Position>();
  const join = (saga: Position): void => line.join({ ...saga, isStored: true });
  const line: Line<InLine> = new Line(() => LENGTH, {
    onForgotten: (id) => expect(stored.has(id)).toBe(true),
    async read(after, limit) {
      const later = [...stored.values()].filter((each) => !after || byPosition(each, after) > 0);
      const page = later.sort(byPosition).slice(0, limit);
      // Sagas join and leave while the page is on its way.
      for (let hops = Math.random() * 10; hops > 0; hops -= 1) await undefined;
      return page.map(({ id, rankMs }) => ({
        id,
        state: 'ready',
        atMs: 0,
        rank: { name: '', rankMs },
      }));
    },
    onPage(page) {
      for (const { id } of page) if (stored.has(id)) join(stored.get(id)!);
    },
  });
  const serve = (): void => {
    const id = line.first?.id;
    if (id !== undefined && stored.delete(id)) line.remove(id);
  };

  // UTF-16 and UTF-8 order these two characters differently.
  for (let n = 0; n < 1_500; n += 1) {
    const saga = {
      id: `${['\uffff', '😀'][n % 2]}${n}`,
      rankMs: Math.floor(Math.random() * ranks),
    };
    stored.set(saga.id, saga);
    join(saga);
    if (Math.random() < 0.6) serve();
    if (Math.random() < 0.02) void line.reread(Math.random() < 0.5);
    expect(line.size).toBeLessThanOrEqual(2 * LENGTH + 1);
    await undefined;
  }
  while (line.size > 0 || line.isCut) await serve();
  expect(stored.size).toBe(0);
});

it('sagas that are not stored are never forgotten, and equal ranks keep the order in which they came', () => {
  const line = new Line<InLine>(() => LENGTH, undefined);
  const ids = Array.from({ length: 100 }, (_, n) => `${100 - n}`);
  for (const id of [...ids, ...ids.toReversed()]) line.join({ id, rankMs: 0 });
  expect(line.firstOnes(100, () => true).map(({ id }) => id)).toEqual(ids);
});
