/** The sagas of `golden/tenants-1.json`, which `play` generated. */
import type { StoredRecord } from './golden-jobs.ts';
import { shop } from './golden-throttles.ts';
import { sharedJournal } from './unit/shared-journal.ts';

/** Returns the journal of a worker that has sent one mail, and has closed shortly before the next. */
export async function playTenants(): Promise<StoredRecord[]> {
  const { place, join, until, journal } = await sharedJournal();
  const worker = await join(
    shop(() => {}),
    { leaseMs: 300_000 },
  );
  for (const [id, tenant] of [
    ['sent', 'big corp'],
    ['big-1', 'big corp'],
    ['big-2', 'big corp'],
    ['small', 'small'],
  ] as const) {
    await until(worker.startByName('order', id, null, { tenant }));
    await place.clock.run(100);
  }
  await place.clock.run(59_500);
  await until(worker.close());
  const records = (await Array.fromAsync(journal.read())).flat();
  return records.map(({ stream, type, data }) => ({ stream, type, data }));
}
