/** A cron job opens the sagas, runs one and closes them, long before its first heartbeat. */
import { openJournal } from '@ds/journal';
import { expect, it } from 'vitest';
import { saga } from '../../src/index.ts';
import { wakeUpWrite } from '../../src/store/wake-ups.ts';
import { distant } from '../simulation/distant-journal.ts';
import { Fixture } from './fixture.ts';

const LIVES = process.env.DS_EXTENDED ? 200 : 50;
const MINUTE_MS = 60_000;
const report = saga('report', (ctx) => ctx.step('send', { run: () => 'sent' }));

async function deployment(retentionMs?: number) {
  const place = new Fixture({ sagas: [report], retentionMs });
  const { store, clock } = place;
  const journal = await openJournal({ store, clock });
  const open = () =>
    place.openBeside({
      journal: { ...distant(journal, { clock, random: () => 0.5 }), store: null },
    });
  const count = async (filter = {}): Promise<number> => {
    let records = 0;
    for await (const page of journal.read(filter))
      records += page.filter(({ type }) => type !== '$deleted').length;
    return records;
  };
  return { place, journal, open, count };
}

it.each([
  { periodMs: 5 * MINUTE_MS, retentionMs: 5 * MINUTE_MS, hasWork: true, keptLives: 4 },
  { periodMs: 5 * MINUTE_MS, retentionMs: undefined, hasWork: true, keptLives: LIVES },
  { periodMs: 0, retentionMs: undefined, hasWork: true, keptLives: LIVES },
  // Its streams are compacted before they may be deleted.
  { periodMs: 10_000, retentionMs: undefined, hasWork: false, keptLives: 10 },
])(
  'short lives leave a few records for each that is still needed: %o',
  async ({ periodMs, retentionMs, hasWork, keptLives }) => {
    const { place, open, count } = await deployment(retentionMs);
    for (let life = 0; life < LIVES; life += 1) {
      const sagas = await open();
      if (hasWork) await place.until(sagas.start(report, `${life}`).then((run) => run.result()));
      await place.until(sagas.close());
      expect(sagas.status().trouble).toBeUndefined();
      await place.clock.run(periodMs);
    }
    // A saga has seven records, and its worker at most ten.
    expect(await count()).toBeLessThan(17 * keptLives);
  },
);

it('short lives work off a backlog of workers and wake-ups, and each closes in bounded time', async () => {
  const { place, journal, open, count } = await deployment();
  const records = [
    { type: 'joined', data: { sagas: [] } },
    { type: 'left', data: {} },
  ];
  const workers = Array.from({ length: 300 }, (_, at) => ({
    stream: `saga-program/${at}`,
    records,
  }));
  const wakeUps = Array.from({ length: 2_000 }, (_, at) =>
    wakeUpWrite('report', `${at}`, undefined),
  );
  const backlog = { stream: wakeUps[0]!.stream, records: wakeUps.flatMap((each) => each.records) };
  await place.until(journal.append([...workers, backlog]));

  for (let life = 0; life < 8; life += 1) {
    const sagas = await open();
    const beganMs = place.clock.monotonic();
    await place.until(sagas.close());
    expect(place.clock.monotonic() - beganMs).toBeLessThan(1_500);
    await place.clock.run(5 * MINUTE_MS);
  }
  expect(await count({ category: 'saga-program' })).toBeLessThan(10);
  expect(await count({ stream: backlog.stream })).toBeLessThanOrEqual(256);
});
