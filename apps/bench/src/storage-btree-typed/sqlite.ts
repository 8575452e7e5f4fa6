/** Node's own SQLite, with a table of JSON text. */
import { peer } from '../contender.ts';
import { type Customer, END_OF_USERS, runTyped, textKey } from './workload.ts';

interface Statement {
  run(...values: string[]): unknown;
  get(key: string): { v: string } | undefined;
  all(start: string, limit: number): { v: string }[];
  iterate(start: string, end: string): Iterable<{ v: string }>;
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
  configuration: 'journal_mode wal, synchronous full or normal',
  open(path, { durable }) {
    const db = new DatabaseSync(path);
    db.exec(`pragma journal_mode = wal; pragma synchronous = ${durable ? 'full' : 'normal'}`);
    db.exec('create table if not exists kv (k text primary key, v text) without rowid');
    const insert = db.prepare('insert or replace into kv values (?, ?)');
    const select = db.prepare('select v from kv where k = ?');
    const page = db.prepare('select k, v from kv where k >= ? order by k limit ?');
    const scan = db.prepare('select k, v from kv where k >= ? and k < ? order by k');
    const put = (user: number, value: Customer): unknown =>
      insert.run(textKey(user), JSON.stringify(value));
    return {
      put,
      batch(rows) {
        db.exec('begin');
        for (const [user, value] of rows) put(user, value);
        db.exec('commit');
      },
      get(user) {
        const row = select.get(textKey(user));
        return row && JSON.parse(row.v);
      },
      page: (start, limit) =>
        page.all(textKey(start), limit).reduce((sum, { v }) => sum + JSON.parse(v).age, 0),
      scan() {
        let sum = 0;
        for (const { v } of scan.iterate(textKey(0), textKey(END_OF_USERS)))
          sum += JSON.parse(v).age;
        return sum;
      },
      close: () => db.close(),
    };
  },
});
