/** A table in SQLite: a row and a commit for each event, and groups made by hand. */

import { inFolder } from '../folder.ts';
import { openSqlite } from '../sqlite.ts';
import { measure, type OrderEvent } from './load.ts';

await inFolder(async (folder) => {
  const { database, name, version, ...table } = await openSqlite(folder, {
    create: 'CREATE TABLE events (position INTEGER PRIMARY KEY, stream TEXT, type TEXT, data TEXT)',
    insert: 'INSERT INTO events (stream, type, data) VALUES (?, ?, ?)',
  });
  const select = database.prepare('SELECT * FROM events ORDER BY position');
  const appendInGroup = (stream: string, event: OrderEvent): Promise<void> =>
    table.insertInGroup(stream, 'ordered', JSON.stringify(event));
  const log = {
    append: (stream: string, event: OrderEvent) =>
      table.insert(stream, 'ordered', JSON.stringify(event)),
    appendInGroup,
    appendMany: (stream: string, events: readonly OrderEvent[]) =>
      Promise.all(events.map((event) => appendInGroup(stream, event))),
    async sumOfAmounts() {
      let sum = 0;
      for (const { data } of select.iterate() as Iterable<{ readonly data: string }>) {
        sum += (JSON.parse(data) as OrderEvent).amount;
      }
      return sum;
    },
  };
  const configuration = 'WAL, synchronous FULL, no index by stream';
  const figures = ['blocking', 'appends', 'bare groups', 'reading', 'many streams'] as const;
  await measure({ name, version, configuration }, log, figures);
  database.close();
});
