/** `@ds/eventstore` on `@ds/storage-lsm`, as its README has it. */
import { join } from 'node:path';
import { aggregate, openEventStore, projection } from '@ds/eventstore';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { ownVersion, runContender } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { commands } from './load.ts';
import { openMillion } from './million.ts';

const account = aggregate('account', {
  initialState: { balance: 0 },
  decide: ({ amount }: { readonly amount: number }) => ({ type: 'deposited', amount }),
  evolve: ({ balance }, { amount }) => ({ balance: balance + amount }),
});

/** One entry for each account. */
const balances = projection('balances', {
  of: account,
  initialValue: 0,
  project: (model, { amount }, { id }) => model.update(id, (balance) => balance + amount),
});

/** Returns the duration in seconds, and reports progress on stderr. */
async function rebuild(folder: string): Promise<number> {
  const { store, journal, ...million } = await openMillion(folder);
  const events = await openEventStore({ store, journal, projections: [balances] });
  await events.model(balances, { after: 1_000_000 });
  const startMs = performance.now();
  let shown = 0;
  await events.rebuild(balances, {
    onProgress: ({ records, end }) => {
      if (records < shown) return;
      console.error(`rebuilding: ${records} of ${end}`);
      shown += 250_000;
    },
  });
  const seconds = (performance.now() - startMs) / 1_000;
  await events.close();
  await million[Symbol.asyncDispose]();
  return seconds;
}

await inFolder(async (folder) => {
  const directory = join(folder, 'commands');
  const store = await openLsmStore({ directory, fileSystem: nodeFileSystem() });
  const events = await openEventStore({ store });
  let rebuilt: Promise<number> | undefined;
  await runContender(
    {
      name: '@ds/eventstore',
      version: ownVersion('@ds/eventstore'),
      configuration: 'on storage-lsm, defaults',
    },
    {
      ...commands((id) => events.execute(account, id, { amount: 1 })),
      // Run once: its first half serves as the warm-up.
      'd. a projection rebuilt over 1M events': () => {
        rebuilt ??= rebuild(join(folder, 'million'));
        return rebuilt;
      },
    },
    { warmUpMs: 1_000, durationMs: 3_000 },
  );
  await events.close();
  await store.close();
});
