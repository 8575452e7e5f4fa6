/** `@ds/broker` on the embedded journal, and on PostgreSQL if it is installed. */
import { type Broker, openBroker } from '@ds/broker';
import { openJournal } from '@ds/journal';
import { openPostgresJournal } from '@ds/journal/postgres';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { type Measurements, ownVersion } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { findPrograms } from '../saga/postgres.ts';
import { withDatabase } from './database.ts';
import { EMBEDDED, ON_POSTGRES, type RowNames } from './names.ts';
import { IN_FLIGHT, isSelected, measure, measurements } from './workload.ts';

const about = {
  name: '@ds/broker',
  version: ownVersion('@ds/broker'),
  configuration: 'defaults, embedded on storage-lsm or on PostgreSQL, concurrency 64',
};

async function measurementsOf<Tx>(names: RowNames, broker: Broker<Tx>): Promise<Measurements> {
  const queue = await broker.queue('bench');
  return measurements(names, {
    add: (data) => queue.add(data),
    addMany: (all) => queue.addMany(all.map((data) => ({ data }))),
    work: (handler) => void queue.work(handler, { concurrency: IN_FLIGHT }),
    acknowledged: async () => (await queue.counts()).completed,
  });
}

await inFolder(async (directory) => {
  const store = await openLsmStore({ directory, fileSystem: nodeFileSystem() });
  const journal = await openJournal({ store });
  const broker = await openBroker({ journal });
  const embedded = await measurementsOf(EMBEDDED, broker);
  if (findPrograms() === undefined || !isSelected(ON_POSTGRES)) await measure(about, embedded);
  else {
    await withDatabase('journal', async ({ pool }) => {
      const journal = await openPostgresJournal({ pool });
      const broker = await openBroker({ journal });
      await measure(about, { ...embedded, ...(await measurementsOf(ON_POSTGRES, broker)) });
      await broker.close();
      await journal.close();
    });
  }
  await broker.close();
  await journal.close();
  await store.close();
});
