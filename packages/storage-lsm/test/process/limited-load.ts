/** Compacts two overlapping tables in the directory of its argument, and prints the threads started. */
import { openLsm } from '../../src/index.ts';
import { workerCompactor } from '../../src/node.ts';

let threads = 0;
process.on('worker', () => {
  threads += 1;
});
const program = new URL('./compaction-worker.mjs', import.meta.url);
const compactor = workerCompactor({ program, minJobBytes: 0 });
const db = await openLsm(process.argv[2]!, { compactor });
for (const value of ['first', 'second']) {
  await db.put('key', value);
  await db.compactRange();
}
await db.close();
process.stdout.write(String(threads));
