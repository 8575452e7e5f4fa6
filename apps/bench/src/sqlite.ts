/** A durable SQLite table, with a commit per row or hand-written group commit. */
import { join } from 'node:path';
import { peer, peerVersion } from './contender.ts';

interface Statement {
  run(...values: readonly unknown[]): unknown;
  iterate(): Iterable<object>;
}

interface Database {
  pragma(text: string): unknown;
  exec(sql: string): unknown;
  prepare(sql: string): Statement;
  transaction(run: () => void): () => void;
  close(): void;
}

export interface SqliteTable {
  readonly database: Database;
  readonly name: string;
  readonly version: string;
  /** Adds a row by a commit of its own. */
  insert(...row: readonly unknown[]): unknown;
  /** Adds a row. Rows submitted during one commit share the next. */
  insertInGroup(...row: readonly unknown[]): Promise<void>;
}

/** @param insert the statement that adds a row */
export async function openSqlite(
  folder: string,
  { create, insert }: { readonly create: string; readonly insert: string },
): Promise<SqliteTable> {
  const { default: open } = await peer<{ default: new (file: string) => Database }>(
    'better-sqlite3',
  );
  const database = new open(join(folder, 'bench.db'));
  database.pragma('journal_mode = WAL');
  database.pragma('synchronous = FULL');
  database.exec(create);
  const statement = database.prepare(insert);
  let waiting: { readonly row: readonly unknown[]; readonly resolve: () => void }[] = [];
  const commit = (): void => {
    const group = waiting;
    waiting = [];
    database.transaction(() => {
      for (const { row } of group) statement.run(...row);
    })();
    for (const { resolve } of group) resolve();
  };
  return {
    database,
    name: 'better-sqlite3',
    version: peerVersion('better-sqlite3'),
    insert: (...row) => statement.run(...row),
    insertInGroup: (...row) =>
      new Promise((resolve) => {
        if (waiting.length === 0) setImmediate(commit);
        waiting.push({ row, resolve });
      }),
  };
}
