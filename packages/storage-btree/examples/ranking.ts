/** A leaderboard. Keys start with the score, so rank queries map between players and positions. */
import { MemoryFileSystem } from '@ds/storage/memory';
import { openBtree } from '@ds/storage-btree';

await using db = await openBtree<string>('data', { fileSystem: new MemoryFileSystem() });
const scores = { ada: 310, grace: 290, edsger: 305, barbara: 340 };
for (const [name, points] of Object.entries(scores)) await db.put([points, name], name);
const above = db.countRange({ gt: [305, 'edsger'] });
console.log(`edsger has ${above} above him; second last is ${db.at(1)?.value}`);
