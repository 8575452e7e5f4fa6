/**
 * A fixed series of batches, and the state after each. A store says how many it has applied, so a
 * reader in any process can check all its entries.
 */
import type {
  Batch,
  FileSystem,
  KeyValueStore,
  Operation,
  Reader,
  ReaderStatus,
} from '@ds/storage';

export interface Place {
  readonly directory: string;
  readonly fileSystem: FileSystem;
}

export interface Writer extends KeyValueStore {
  status(): ReturnType<KeyValueStore['status']> & { readOnlyStores: readonly ReaderStatus[] };
}

export interface Follower extends KeyValueStore {
  refresh(): boolean;
  backup(directory: string): Promise<void>;
}

/** An engine with limits so small that it reuses and removes its files all the time. */
export interface SharedEngine<Store extends Writer = Writer> {
  openWriter(place: Place): Promise<Store>;
  openReader(place: Place): Promise<Follower>;
  /** Frees all the space that no reader holds. */
  compact(store: Store): Promise<void>;
}

const KEYS = 200;
const COUNT = 'count';

const bytesOf = (text: string): Uint8Array => Buffer.from(text);
const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const keyOf = (i: number): string => `key ${String(i % KEYS).padStart(3, '0')}`;

/** The batch with the number `n`, from 1. */
export function batchOf(n: number): Batch {
  const put = (key: string, value: string): Operation => ({
    type: 'put',
    key: bytesOf(key),
    value: bytesOf(value),
  });
  const batch = [0, 1, 2].map((i) =>
    put(keyOf(n * 31 + i * 67), `${n};`.repeat(n % 11 === i ? 200 : 10)),
  );
  if (n % 3 === 0) batch.push({ type: 'delete', key: bytesOf(keyOf(n * 17)) });
  if (n % 41 === 0) batch.push({ type: 'deleteRange', prefix: bytesOf(keyOf(n).slice(0, -1)) });
  return [...batch, put(COUNT, String(n))];
}

/** How many batches the store has applied. */
export function countIn(reader: Reader): number {
  const count = reader.get(bytesOf(COUNT));
  return count === undefined ? 0 : Number(textOf(count));
}

/** @throws {Error} unless scans and lookups show the state after `count` batches */
export function checkState(reader: Reader, count: number): void {
  const expected = new Map<string, string>();
  // Every key is written within KEYS batches, so earlier ones have left no trace.
  for (let n = Math.max(1, count - KEYS); n <= count; n += 1) {
    for (const operation of batchOf(n)) {
      if (operation.type === 'put') expected.set(textOf(operation.key), textOf(operation.value));
      else if (operation.type === 'delete') expected.delete(textOf(operation.key));
      else for (let i = 0; i < 10; i += 1) expected.delete(`${textOf(operation.prefix!)}${i}`);
    }
  }

  const scanned = [...reader.range()].map(({ key, value }) => `${textOf(key)}=${textOf(value)}`);
  const wanted = [...expected].map(([key, value]) => `${key}=${value}`).sort();
  if (scanned.join() !== wanted.join()) throw new Error(`a scan is wrong after ${count} batches`);
  for (let i = 0; i < KEYS; i += 1) {
    const value = reader.get(bytesOf(keyOf(i)));
    if ((value && textOf(value)) !== expected.get(keyOf(i))) {
      throw new Error(`'${keyOf(i)}' is wrong after ${count} batches`);
    }
  }
}
