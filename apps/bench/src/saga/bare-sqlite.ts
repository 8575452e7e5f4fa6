/**
 * Plain rows in SQLite with group commit: no retries, recovery or compensation. Each saga writes
 * four times, as ours does.
 */

import { inFolder } from '../folder.ts';
import { openSqlite } from '../sqlite.ts';
import { measure } from './load.ts';

await inFolder(async (folder) => {
  const { database, name, version, insertInGroup } = await openSqlite(folder, {
    create: 'CREATE TABLE history (saga TEXT, step INTEGER, data TEXT, PRIMARY KEY (saga, step))',
    insert: 'INSERT INTO history VALUES (?, ?, ?)',
  });
  const configuration = 'WAL, synchronous FULL, group commit, bare rows';
  await measure({ name, version, configuration }, async (id) => {
    for (let step = 0; step < 4; step += 1) await insertInGroup(id, step, '"done"');
  });
  database.close();
});
