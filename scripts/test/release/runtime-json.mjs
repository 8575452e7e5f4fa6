// Reads records often enough for a store to decode them with generated code, where the host allows it.
import { typedStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';

export async function readRecords() {
  const db = typedStore(new MemoryStore());
  const recordOf = (id) => ({ id, name: `Zoë ${id}`, address: { zip: -id / 8 }, tags: [null] });
  for (let id = 1; id <= 10; id += 1) await db.put(id, recordOf(id));
  for (let count = 0; count < 13_000; count += 1) {
    const id = 1 + (count % 10);
    const json = JSON.stringify(db.get(id));
    if (json !== JSON.stringify(recordOf(id))) throw new Error(`record ${id} is ${json}`);
  }
}
