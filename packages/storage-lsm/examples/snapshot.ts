/** A snapshot is a point-in-time view that later writes do not affect. */
import { MemoryFileSystem } from '@ds/storage/memory';
import { openLsm } from '@ds/storage-lsm';

await using db = await openLsm<number>('data', { fileSystem: new MemoryFileSystem() });
await db.put('balance', 100);
using before = db.snapshot();
await db.put('balance', 70, { durable: true });
console.log(`then ${before.get('balance')}, now ${db.get('balance')}`);
