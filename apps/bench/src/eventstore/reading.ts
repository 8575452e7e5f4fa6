/** The journal alone: reads a million events, and does nothing with them. */
import { ownVersion, runContender } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { openMillion } from './million.ts';

await inFolder(async (folder) => {
  const { journal, ...million } = await openMillion(folder);
  await runContender(
    {
      name: 'reading alone',
      version: ownVersion('@ds/journal'),
      configuration: 'the same journal',
    },
    {
      'd. a projection rebuilt over 1M events': async () => {
        const startMs = performance.now();
        let count = 0;
        for await (const page of journal.read({ category: 'account' })) count += page.length;
        if (count !== 1_000_000) throw new Error(`read ${count} events`);
        return (performance.now() - startMs) / 1_000;
      },
    },
  );
  await million[Symbol.asyncDispose]();
});
