import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import type { Entry, ListOptions, RunIndex } from '../../src/store/run-index.ts';
import { DueSagaScanner } from '../../src/workers/scheduling/due-scanner.ts';

const HEARTBEATS = 30;

/** The pages of ready sagas that a worker reads in `HEARTBEATS` heartbeats. */
async function pagesRead(backlog: number, isFull: boolean, call: 'recheck' | 'wake') {
  const clock = new ManualClock();
  const entries = Array.from({ length: backlog }, (_, atMs): Entry => {
    return { id: `${atMs}`, state: 'ready', atMs };
  });
  let pages = 0;
  const list = ({ state, after, limit }: ListOptions): Entry[] => {
    if (state !== 'ready') return [];
    pages += 1;
    const from = after ? after.atMs + 1 : 0;
    return entries.slice(from, from + limit);
  };

  const scanner = new DueSagaScanner({
    index: { list } as unknown as RunIndex<never>,
    clock,
    owners: () => undefined,
    isFull: () => isFull,
    fronts: { hasSleepers: false, async readFronts() {} },
    isCut: () => false,
    async onDue() {},
    onIdle() {},
    onError: (error) => expect.unreachable(String(error)),
  });
  for (let beat = 0; beat < HEARTBEATS; beat += 1) {
    await scanner[call]();
    await clock.run(5_000);
  }
  await scanner.close();
  return pages;
}

it.each([10, 2_500, 9_500])(
  'a full worker reads one page per heartbeat of a backlog of %i',
  async (backlog) => {
    expect(await pagesRead(backlog, true, 'recheck')).toBe(HEARTBEATS);
  },
);

it('a free slot or a takeover makes a worker scan its whole backlog', async () => {
  expect(await pagesRead(2_500, false, 'recheck')).toBe(3 * HEARTBEATS);
  expect(await pagesRead(2_500, true, 'wake')).toBe(3 * HEARTBEATS);
});
