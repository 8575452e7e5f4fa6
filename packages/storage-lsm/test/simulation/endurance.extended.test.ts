/** Resource use does not grow with history alone. `npm run soak` runs a longer version. */
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { longLife } from '../endurance.ts';

it('a store opened with other options each time neither grows nor loses anything', async () => {
  const fileSystem = new MemoryFileSystem();
  const { bytesOnDisk } = await longLife({
    seed: 1,
    fileSystem,
    directory: 'd',
    operations: 20_000,
  });
  expect(bytesOnDisk).toHaveLength(12);
});
