/** The pace of retention, and removals that are interrupted. */
import { ManualClock } from '@ds/clock/memory';
import { Shutdown } from '@ds/internal';
import { expect, it, vi } from 'vitest';
import { saga } from '../../src/index.ts';
import { type RetentionOptions, RetentionSweeps } from '../../src/store/retention-sweeps.ts';
import type { Entry, ListOptions } from '../../src/store/run-index.ts';
import { sharedJournal } from './shared-journal.ts';

/** `count` expired sagas, whose removals take `removalMs`. The end of each is its number. */
function setUp(count: number, removalMs: number, mayGo = (_atMs: number): boolean => true) {
  const clock = new ManualClock();
  const left = new Set<Entry>();
  for (let atMs = 0; atMs < count; atMs += 1) left.add({ id: `${atMs}`, state: 'ended', atMs });
  const list = ({ after, limit }: ListOptions) =>
    [...left].filter(({ atMs }) => atMs > (after?.atMs ?? -1)).slice(0, limit);
  const histories = { recordError: vi.fn() };
  const shutdown = new Shutdown({ clock, error: (message) => new Error(message) });
  const options = { clock, shutdown, histories, index: { list }, retentionMs: 0, owners() {} };

  const inFlight = { now: 0, most: 0 };
  let commit: Promise<void> | undefined;
  const sweeps = new RetentionSweeps(
    options as unknown as RetentionOptions<never>,
    async (entry) => {
      inFlight.most = Math.max(inFlight.most, ++inFlight.now);
      await (commit ??= new Promise((resolve) => clock.setTimer(removalMs, resolve)));
      commit = undefined;
      inFlight.now -= 1;
      return mayGo(entry.atMs) && left.delete(entry);
    },
  );
  return { clock, left, sweeps, inFlight, histories, shutdown };
}

it('opening waits for one batch, and the sweep removes the rest one slice at a time', async () => {
  const { clock, left, sweeps, inFlight } = setUp(3_100, 100);
  const leftAtOpen = sweeps.open().then(() => left.size);
  await clock.run(2_000);
  expect([await leftAtOpen, left.size, inFlight.most]).toEqual([2_100, 0, 250]);
});

it.each([
  ['finishes the batch in progress', 100, 2_000],
  ['begins no slice after a second', 600, 2_500],
])('closing %s', async (_, removalMs, expected) => {
  const { clock, left, sweeps, shutdown } = setUp(3_000, removalMs);
  void sweeps.sweep();
  const leftAtClose = shutdown.wait(sweeps.close()).then(() => left.size);
  await clock.run(60_000);
  expect([await leftAtClose, left.size]).toEqual([expected, expected]);
});

it('sagas that must be kept or cannot be removed hold up no others', async () => {
  const damaged = new Error('damaged');
  const { clock, left, sweeps, histories } = setUp(2_500, 100, (atMs) => {
    if (atMs === 1_300) throw damaged;
    return atMs >= 1_200;
  });
  void sweeps.sweep();
  await clock.run(5_000);
  expect(left.size).toBe(1_201);
  expect(histories.recordError.mock.calls).toEqual([[damaged]]);
});

const order = saga('order', (ctx) => ctx.receive('paid'));
const STREAMS = ['saga-receipt/inbox/o', 'saga-receipt/cursor/o', 'saga:o', 'saga-index/o'];

it.each(STREAMS)(
  'a removal that fails at %s leaves nothing once it is repeated',
  async (failing) => {
    const { journal, join, place, until } = await sharedJournal();
    const options = { retentionMs: 1_000, leaseMs: 60_000 };
    const worker = await join([order], options);
    const client = await join([], options);
    const run = await until(worker.start(order, 'o'));
    await until(client.signal('o', 'paid'));
    await until(run.result());

    const sweep = async (id: string): Promise<void> => {
      await place.clock.run(60_000);
      await until(worker.start(order, id));
      await place.clock.run(100);
    };
    const deleteStream = journal.deleteStream.bind(journal);
    const deletions = vi.spyOn(journal, 'deleteStream').mockImplementation(async (stream) => {
      if (stream === failing) throw new Error('connection lost');
      await deleteStream(stream);
    });
    await sweep('first');
    expect(deletions).toHaveBeenLastCalledWith(failing, expect.anything());

    deletions.mockRestore();
    await sweep('second');
    expect(await Promise.all(STREAMS.map((stream) => journal.head(stream)))).toEqual([0, 0, 0, 0]);
    await until(Promise.all([worker.close(), client.close()]));
  },
);
