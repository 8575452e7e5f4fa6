import { peerVersion } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { definitions } from './datasets.ts';
import { Fts5Table } from './fts5-table.ts';
import { measureText, report } from './workload.ts';

await inFolder(async (folder) => {
  const figures = await measureText(definitions, new Fts5Table(`${folder}/index.db`));
  report(
    'SQLite FTS5',
    `in better-sqlite3 ${peerVersion('better-sqlite3')}`,
    'better-sqlite3, WAL, one sync per 1,000 documents',
    figures,
  );
});
