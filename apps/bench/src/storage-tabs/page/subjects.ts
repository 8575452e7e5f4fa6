/** The calls that each library's README shows, behind one interface. */
import type { TabStore } from '@ds/storage-btree/tabs';

export interface User {
  readonly name: string;
  readonly email: string;
  readonly age: number;
  readonly tags: readonly string[];
}

type Found = User | undefined;

export interface Subject {
  get(key: string): Promise<Found>;
  put(key: string, value: User): Promise<unknown>;
  getMany(keys: string[]): Promise<Found[]>;
  putMany(entries: [string, User][]): Promise<unknown>;
  /** idb-keyval has no ranges. */
  page?(from: string, limit: number): Promise<unknown[]>;
}

type Connect = (name: string, options: { durable: boolean }) => Promise<TabStore<User, string>>;

async function ours(library: { connectBtree?: Connect; connectLsm?: Connect }): Promise<Subject> {
  // Chromium's IndexedDB does not wait for the disk by default either.
  const db = await (library.connectBtree ?? library.connectLsm)!('bench', { durable: false });
  return {
    get: (key) => db.get(key),
    put: (key, value) => db.put(key, value),
    getMany: (keys) => db.getMany(keys),
    putMany: (entries) => db.write(entries.map(([key, value]) => ({ type: 'put', key, value }))),
    page: (gte, limit) => db.range({ gte, limit }),
  };
}

interface Dexie {
  version(number: number): { stores(schema: object): void };
  readonly users: {
    get(key: string): Promise<Found>;
    put(value: User, key: string): Promise<unknown>;
    bulkGet(keys: string[]): Promise<Found[]>;
    bulkPut(values: User[], keys: string[]): Promise<unknown>;
    where(index: string): {
      aboveOrEqual(key: string): { limit(count: number): { toArray(): Promise<User[]> } };
    };
  };
}

async function dexie(library: { Dexie: new (name: string) => Dexie }): Promise<Subject> {
  const db = new library.Dexie('bench');
  db.version(1).stores({ users: '' });
  const { users } = db;
  return {
    get: (key) => users.get(key),
    put: (key, value) => users.put(value, key),
    getMany: (keys) => users.bulkGet(keys),
    putMany: (entries) =>
      users.bulkPut(
        entries.map(([, value]) => value),
        entries.map(([key]) => key),
      ),
    page: (from, limit) => users.where(':id').aboveOrEqual(from).limit(limit).toArray(),
  };
}

type Keyval = Pick<Subject, 'get' | 'getMany'> & {
  set: Subject['put'];
  setMany: Subject['putMany'];
};

async function keyval({ get, set, getMany, setMany }: Keyval): Promise<Subject> {
  return { get, getMany, put: set, putMany: setMany };
}

/** Each takes the exports of its library. */
export const SUBJECTS: Readonly<Record<string, (library: never) => Promise<Subject>>> = {
  ours,
  dexie,
  'idb-keyval': keyval,
};
