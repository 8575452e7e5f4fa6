/** IndexedDB and `localStorage` as globals, loaded from and saved to a JSON dump. */
import { IDBFactory, IDBKeyRange } from 'fake-indexeddb';
import { vi } from 'vitest';
import { type Files, fromHex, hex } from './format.ts';

interface StoreDump {
  readonly name: string;
  readonly autoIncrement: boolean;
  readonly records: readonly (readonly [key: IDBValidKey, hex: string])[];
}

interface DatabaseDump {
  readonly name: string;
  readonly version: number;
  readonly stores: readonly StoreDump[];
}

interface Dump {
  readonly databases: readonly DatabaseDump[];
  readonly localStorage: Record<string, string>;
}

export interface BrowserStorage {
  /** Ends the page right after `lastEdit`, before another IndexedDB transaction can commit. */
  endPage(lastEdit: () => unknown): Promise<void>;
  close(): Promise<void>;
}

const FILE = 'browser.json';

export async function openBrowserStorage(files: Files): Promise<BrowserStorage> {
  const dump = files.has(FILE) ? files.getJson<Dump>(FILE) : { databases: [], localStorage: {} };
  const factory = new IDBFactory();
  for (const database of dump.databases) await restore(factory, database);
  const items: Record<string, string> = Object.create({
    getItem: (key: string) => items[key] ?? null,
    setItem: (key: string, value: string) => Reflect.set(items, key, value),
    removeItem: (key: string) => Reflect.deleteProperty(items, key),
  });
  Object.assign(items, dump.localStorage);
  const window = Object.assign(new EventTarget(), { document: new EventTarget() });
  const globals = { indexedDB: factory, IDBKeyRange, localStorage: items, window };
  for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value);
  let ended: Dump | undefined;
  return {
    async endPage(lastEdit) {
      const databases = await dumpAll(factory);
      lastEdit();
      window.dispatchEvent(new Event('pagehide'));
      ended = { databases, localStorage: { ...items } };
    },
    async close() {
      files.setJson(FILE, ended ?? { databases: await dumpAll(factory), localStorage: items });
      vi.unstubAllGlobals();
    },
  };
}

async function restore(factory: IDBFactory, dump: DatabaseDump): Promise<void> {
  const request = factory.open(dump.name, dump.version);
  request.onupgradeneeded = () => {
    for (const { name, autoIncrement, records } of dump.stores) {
      const store = request.result.createObjectStore(name, { autoIncrement });
      for (const [key, value] of records) store.add(fromHex(value), key);
    }
  };
  (await resultOf(request)).close();
}

async function dumpAll(factory: IDBFactory): Promise<DatabaseDump[]> {
  const dumps: DatabaseDump[] = [];
  for (const info of await factory.databases()) {
    const database = await resultOf(factory.open(info.name!));
    const stores: StoreDump[] = [];
    for (const name of Array.from(database.objectStoreNames)) {
      const store = database.transaction(name).objectStore(name);
      const [keys, values] = await Promise.all([
        resultOf(store.getAllKeys()),
        resultOf(store.getAll()),
      ]);
      const records = keys.map((key, n) => [key, hex(values[n])] as const);
      stores.push({ name, autoIncrement: store.autoIncrement, records });
    }
    dumps.push({ name: database.name, version: database.version, stores });
    database.close();
  }
  return dumps;
}

function resultOf<Result>(request: IDBRequest<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}
