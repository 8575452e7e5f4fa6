/** The stores under test, behind one interface. Reads return the number of value bytes. */
import type { FileSystem, KeyValueStore } from '@ds/storage';
import { openOpfsFileSystem } from '@ds/storage/browser';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';

export interface Put {
  readonly type: 'put';
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface Subject {
  write(batch: Put[], durable: boolean): unknown;
  get(keys: Uint8Array[]): number | Promise<number>;
  scan(): number | Promise<number>;
  close(): unknown;
}

/** Loads the library's code, which is not timed, and returns the function that opens its store. */
type Prepare = () => Promise<() => Promise<Subject>>;

const load = <T>(url: string): Promise<{ default: T }> => import(url);

function engine(
  open: (options: { fileSystem: FileSystem; directory: string }) => Promise<KeyValueStore>,
): Prepare {
  return async () => async () => {
    const fileSystem = await openOpfsFileSystem({ name: 'bench' });
    const store = await open({ fileSystem, directory: 'store' });
    return {
      write: (batch, durable) => store.write(batch, { durable }),
      get: (keys) => keys.reduce((bytes, key) => bytes + store.get(key)!.length, 0),
      scan() {
        let bytes = 0;
        for (const { value } of store.range({})) bytes += value.length;
        return bytes;
      },
      close: () => store.close().then(() => fileSystem.close()),
    };
  };
}

interface Statement {
  bind(values: unknown[]): Statement;
  step(): boolean;
  stepReset(): void;
  getBlob(column: number): Uint8Array;
  reset(): void;
}
interface Database {
  exec(sql: string): void;
  prepare(sql: string): Statement;
  transaction(run: () => void): void;
  close(): void;
}
interface Pool {
  OpfsSAHPoolDb: new (path: string) => Database;
  pauseVfs(): void;
  unpauseVfs(): Promise<unknown>;
}

const sqlite: Prepare = async () => {
  type Start = () => Promise<{ installOpfsSAHPoolVfs(options: object): Promise<Pool> }>;
  const pool = await (await (await load<Start>('/index.mjs')).default()).installOpfsSAHPoolVfs({});
  return async () => {
    // Acquires the access handles again, as opening our file system does.
    await pool.unpauseVfs();
    const db = new pool.OpfsSAHPoolDb('/store');
    db.exec(`PRAGMA locking_mode = exclusive; PRAGMA journal_mode = wal; PRAGMA cache_size = -32000;
      PRAGMA synchronous = normal;
      CREATE TABLE IF NOT EXISTS kv (key BLOB PRIMARY KEY, value BLOB) WITHOUT ROWID`);
    const put = db.prepare('INSERT OR REPLACE INTO kv VALUES (?, ?)');
    const get = db.prepare('SELECT value FROM kv WHERE key = ?');
    const all = db.prepare('SELECT key, value FROM kv ORDER BY key');
    let isDurable = false;
    return {
      write(batch, durable) {
        if (durable !== isDurable) db.exec(`PRAGMA synchronous = ${durable ? 'full' : 'normal'}`);
        isDurable = durable;
        db.transaction(() => {
          for (const { key, value } of batch) put.bind([key, value]).stepReset();
        });
      },
      get(keys) {
        let bytes = 0;
        for (const key of keys) {
          get.bind([key]).step();
          bytes += get.getBlob(0).length;
          get.reset();
        }
        return bytes;
      },
      scan() {
        let bytes = 0;
        while (all.step()) {
          all.getBlob(0);
          bytes += all.getBlob(1).length;
        }
        all.reset();
        return bytes;
      },
      close() {
        db.close();
        pool.pauseVfs();
      },
    };
  };
};

interface Level {
  open(): Promise<void>;
  batch(batch: Put[]): Promise<void>;
  getMany(keys: Uint8Array[]): Promise<Uint8Array[]>;
  iterator(): { all(): Promise<[Uint8Array, Uint8Array][]> };
  close(): Promise<void>;
}

const level: Prepare = async () => {
  type Exports = { BrowserLevel: new (name: string, options: object) => Level };
  const { BrowserLevel } = (await load<Exports>('/level.js')).default;
  return async () => {
    const db = new BrowserLevel('store', { keyEncoding: 'view', valueEncoding: 'view' });
    await db.open();
    return {
      write: (batch) => db.batch(batch),
      get: async (keys) =>
        (await db.getMany(keys)).reduce((bytes, { length }) => bytes + length, 0),
      scan: async () =>
        (await db.iterator().all()).reduce((bytes, [, { length }]) => bytes + length, 0),
      close: () => db.close(),
    };
  };
};

export const SUBJECTS: Readonly<Record<string, Prepare>> = {
  btree: engine(openBtreeStore),
  lsm: engine(openLsmStore),
  sqlite,
  level,
};
