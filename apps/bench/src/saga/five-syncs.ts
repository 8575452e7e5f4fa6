/** Five small writes to a file, each synced before the next: the disk's own time. */
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { inFolder } from '../folder.ts';
import { measure } from './load.ts';

await inFolder(async (folder) => {
  const file = await open(join(folder, 'log'), 'w');
  const line = new Uint8Array(100);
  const about = { name: 'five syncs', version: process.version, configuration: 'fdatasync' };
  await measure(about, async () => {
    for (let step = 0; step < 5; step += 1) {
      await file.write(line);
      await file.datasync();
    }
  });
  await file.close();
});
