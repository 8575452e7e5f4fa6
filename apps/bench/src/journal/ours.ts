/** `@ds/journal` on `@ds/storage-lsm`, as its README has it. */
import { openJournal } from '@ds/journal';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { ownVersion } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { measure, type OrderEvent } from './load.ts';

await inFolder(async (directory) => {
  const store = await openLsmStore({ directory, fileSystem: nodeFileSystem() });
  const journal = await openJournal({ store });
  const loneStore = await openLsmStore({
    directory: `${directory}/lone`,
    fileSystem: nodeFileSystem(),
  });
  const lone = await openJournal({ store: loneStore, blockingSync: true });
  const about = {
    name: '@ds/journal',
    version: ownVersion('@ds/journal'),
    configuration: 'on storage-lsm, defaults',
  };
  const log = {
    append: (stream: string, data: OrderEvent) =>
      journal.append([{ stream, records: [{ type: 'ordered', data }] }]),
    appendBlocking: (stream: string, data: OrderEvent) =>
      lone.append([{ stream, records: [{ type: 'ordered', data }] }]),
    appendMany: (stream: string, events: readonly OrderEvent[]) =>
      journal.append([{ stream, records: events.map((data) => ({ type: 'ordered', data })) }]),
    async sumOfAmounts() {
      let sum = 0;
      for await (const page of journal.read()) {
        for (const { data } of page) sum += (data as OrderEvent).amount;
      }
      return sum;
    },
  };
  await measure(about, log, ['blocking', 'appends', 'bare groups', 'reading', 'many streams']);
  await lone.close();
  await loneStore.close();
  await journal.close();
  await store.close();
});
