import { expect, it } from 'vitest';
import { compareKeys, type Key } from '../../src/batch/keys.ts';
import { LEFT } from '../../src/batch/plan.ts';
import { mergeRange, writeIndexedRun } from '../../src/batch/sort-ranges.ts';
import { Workspace } from '../../src/batch/workspace.ts';
import { dataset } from '../../src/batch.ts';
import { collect } from './memory-objects.ts';

/** Two of these exceed a block. */
const PADDING = 'x'.repeat(17_000);
const range = (length: number): number[] => Array.from({ length }, (_, index) => index);

it.each<[string, (id: number) => Key]>([
  ['distinct', (id) => (id * 37) % 101],
  ['presorted', (id) => id],
  ['frequent and of mixed types', (id) => [null, false, 0, '', ['\ud800']][id % 5] as Key],
  ['all equal', () => null],
  ['too long for a full index', (id) => `${id % 13}${'é'.repeat(3_000)}`],
  ['too long for any index', (id) => `${id % 13}${'é'.repeat(17_000)}`],
])('a sort in ranges is stable if its keys are %s', async (_, keyOf) => {
  const ids = range(100);
  for (const descending of [false, true]) {
    const job = dataset<number>('in')
      .map((id) => ({ id, padding: PADDING }))
      .sortBy(({ id }) => keyOf(id), { descending })
      .map(({ id }) => id);
    expect((await collect(job, { in: ids }, { splitBytes: 150 })).rows).toEqual(
      ids.toSorted((a, b) => (descending ? -1 : 1) * compareKeys(keyOf(a), keyOf(b))),
    );
  }
});

it.each([2, 65])('each of two tasks reads and merges about half of %i runs', async (count) => {
  const stored: Uint8Array[] = [];
  let blocksRead = 0;
  const location = { worker: 'a', session: 'a', attempt: 0 };
  const workspace = new Workspace(location, 2 ** 20, {
    writeBlocks: async (_, blocks) => void stored.push(...blocks),
    async readBlocks({ first }) {
      blocksRead += 1;
      return [stored[first]!];
    },
  });
  const runs = range(count).map((run) => ({
    ...location,
    ...writeIndexedRun(
      workspace.writer,
      range(16).map((at) => [[at * count + run, LEFT, [PADDING]]]),
    ),
  }));
  await workspace.writer.drain();
  const keys: Key[] = [];
  for (const partition of [0, 1]) {
    blocksRead = 0;
    for await (const page of mergeRange(workspace, runs, 'ascending', {
      partition,
      partitions: 2,
    })) {
      keys.push(...page.map(([key]) => key));
    }
    expect(blocksRead).toBeLessThan(12 * count);
  }
  expect(keys).toEqual(range(16 * count));
});
