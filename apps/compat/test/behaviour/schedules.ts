/** Probes of a schedule whose process is down at each due time, for longer than its retention. */
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { openSagas, saga } from '@ds/saga';
import { MemoryStore } from '@ds/storage/memory';
import { clockFrom } from '../formats/format.ts';
import type { Probes } from './observe.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

const noonOf = (day: number): ManualClock =>
  new ManualClock({ wallMs: Date.UTC(2026, 5, day, 12) });
const nextMidnight = (afterMs: number): number => afterMs - (afterMs % DAY_MS) + DAY_MS;

/** Runs the process for a second, and returns how many runs it has made up for. */
async function runAtNoon(store: MemoryStore, day: number): Promise<number> {
  const clock = noonOf(day);
  let runs = 0;
  const report = saga('report').step('send', { run: () => (runs += 1), compensate: null });
  const ticking = setInterval(() => clock.advance(10), 1);
  const sagas = await openSagas({ store, clock, sagas: [report], retentionMs: HOUR_MS });
  await sagas.schedule(report, 'nightly', nextMidnight);
  await sleep(clock, 1_000);
  await sagas.close();
  clearInterval(ticking);
  return runs;
}

async function runsAfterFirstStart(store: MemoryStore): Promise<number[]> {
  await runAtNoon(store, 2);
  return [await runAtNoon(store, 3), await runAtNoon(store, 4)];
}

export async function probeSchedules(probes: Probes): Promise<void> {
  await probes.result('the missed runs of a new one', () => runsAfterFirstStart(new MemoryStore()));

  // Release 0.7.0 stores only when a schedule began.
  const [store, clock] = [new MemoryStore(), clockFrom(noonOf(1).now())];
  const journal = await openJournal({ store, clock });
  const begun = { id: 'begun', type: 'begun', data: { atMs: clock.now() } };
  await journal.append([{ stream: 'saga-schedule/nightly', records: [begun] }]);
  await journal.close();
  await probes.result('the missed runs of one that 0.7.0 began', () => runsAfterFirstStart(store));
}
