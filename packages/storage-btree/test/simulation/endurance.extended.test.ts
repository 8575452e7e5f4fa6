/** Resource use does not grow with history. `npm run soak` runs this for longer. */
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { longLife } from '../endurance.ts';

it('a store reopened with varying options neither grows nor loses data', async () => {
  const fileSystem = new MemoryFileSystem();
  const { bytesOnDisk } = await longLife({
    seed: 1,
    fileSystem,
    directory: 'd',
    operations: 20_000,
  });
  expect(bytesOnDisk).toHaveLength(12);
});
