/** Node's own SQLite, with a table of JSON text. */
import { peer } from '../contender.ts';
import { type Customer, runTyped } from './workload.ts';

interface Statement {
  run(...values: string[]): unknown;
  get(key: string): { v: string } | undefined;
  all(start: string, limit: number): { v: string }[];
}

interface Sqlite {
  exec(sql: string): void;
  prepare(sql: string): Statement;
  close(): void;
}

const { DatabaseSync } = await peer<{ DatabaseSync: new (path: string) => Sqlite }>('node:sqlite');

await runTyped({
  name: 'node:sqlite',
  version: process.versions.sqlite ?? process.version,
  // With its default journal, it would sync each put, which the other contenders do not wait for.
  configuration: 'journal_mode wal, synchronous normal',
  open(path) {
    const db = new DatabaseSync(path);
    db.exec('pragma journal_mode = wal; pragma synchronous = normal');
    db.exec('create table kv (k text primary key, v text) without rowid');
    const insert = db.prepare('insert or replace into kv values (?, ?)');
    const select = db.prepare('select v from kv where k = ?');
    const scan = db.prepare('select k, v from kv where k >= ? order by k limit ?');
    const put = (key: string, value: Customer): unknown => insert.run(key, JSON.stringify(value));
    return {
      put,
      batch(rows) {
        db.exec('begin');
        for (const [key, value] of rows) put(key, value);
        db.exec('commit');
      },
      get(key) {
        const row = select.get(key);
        return row && JSON.parse(row.v);
      },
      page: (start, limit) =>
        scan.all(start, limit).reduce((sum, { v }) => sum + JSON.parse(v).age, 0),
      close: () => db.close(),
    };
  },
});
