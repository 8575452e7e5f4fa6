/**
 * Export and import of an embedded journal, with all other keys of its store.
 *
 * An import takes many commits. Until the last one, the key that normally holds the journal's last
 * position holds an "import in progress" marker, so a partly imported journal cannot be opened. An
 * import that fails removes what it wrote. If the process crashes instead, the next import does so.
 */
import { systemClock } from '@ds/clock';
import { fromBase64, toBase64 } from '@ds/internal';
import type { KeyValueStore, Operation } from '@ds/storage';
import { compareBytes, getU64 } from '@ds/storage/internal';
import { Appender, IMPORT_MARKER, readEnd } from '../embedded/appender.ts';
import { encodeCheckpoint } from '../embedded/checkpoints.ts';
import { isReservedKey, JOURNAL_KEY, nameKey, RESERVED_KEYS, SPACE } from '../embedded/keys.ts';
import { lastUsedPosition, skipLostPositions } from '../embedded/lost-positions.ts';
import { openJournal } from '../embedded/open-journal.ts';
import { prepare } from '../embedded/prepared-write.ts';
import { CATEGORY, decodeList, encodeList, readList } from '../embedded/stream-index.ts';
import type { Journal } from '../journal.ts';
import { atLine, type Item, NOT_EMPTY, type State, versionOf } from './export-format.ts';
import type { StateOptions, Target } from './target.ts';

const MAX_COMMIT_ITEMS = 2_000;
const MAX_COMMIT_BYTES = 2 ** 21;
const PERSON_KEYS = nameKey(SPACE.person, '');

export function storeTarget(store: KeyValueStore): Target {
  let journal: Journal | undefined;
  return {
    async open() {
      journal = await openJournal({ store });
      return { journal: journal as Journal<never>, state: (options) => stateOf(store, options) };
    },
    restore: (items) => restore(store, items),
    async close() {
      await journal?.close();
      await store.close();
    },
  };
}

function* stateOf(store: KeyValueStore, { withKeys, warn }: StateOptions): Iterable<State> {
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
  const { removed, forgotten } = readEnd(store);
  const position = lastUsedPosition(store);
  if (removed + forgotten > 0) yield { watermarks: { position, removed, forgotten } };
  for (const { key, value } of store.range({ prefix: nameKey(SPACE.category, '') })) {
    const { removed, forgotten } = decodeList(CATEGORY, value);
    const category = text(key.subarray(3));
    if (removed + forgotten > 0) yield { watermarks: { category, removed, forgotten } };
  }
  for (const { key, value } of store.range({ prefix: nameKey(SPACE.consumer, '') })) {
    const consumer = text(key.subarray(3));
    const category = text(value.subarray(8)) || undefined;
    yield { checkpoint: { consumer, position: getU64(value, 0), category } };
  }
  if (!withKeys && [...store.range({ prefix: PERSON_KEYS, limit: 1 })].length > 0) {
    warn('the encryption keys of sealed fields are not exported; pass --with-keys to include them');
  }
  const rest = { gte: withKeys ? PERSON_KEYS : RESERVED_KEYS.behind };
  for (const bounds of [{ lt: RESERVED_KEYS.first }, rest]) {
    for (const { key, value } of store.range(bounds)) {
      yield { entry: { key: toBase64(key), value: toBase64(value) } };
    }
  }
}

async function restore(store: KeyValueStore, items: AsyncIterable<Item>): Promise<void> {
  await rollBack(store);
  if (readEnd(store).position > 0) throw new Error(NOT_EMPTY);
  const wasEmpty = [...store.range({ limit: 1 })].length === 0;
  const writer = new ImportWriter(store);
  const marker = Uint8Array.of(IMPORT_MARKER, Number(wasEmpty));
  await store.write([{ type: 'put', key: JOURNAL_KEY, value: marker }], { durable: true });
  try {
    for await (const item of items) {
      // Watermarks change index lists, which must be in the store by then.
      if (writer.isFull || 'watermarks' in item) await writer.commit();
      atLine(item.line, () => writer.add(item));
    }
    await writer.finish();
  } catch (error) {
    // If the rollback fails too, the "import in progress" marker stays in the store, so the journal
    // cannot be opened. The caller gets the first error, which explains more.
    await Promise.allSettled([rollBack(store, writer.addedKeys)]);
    throw error;
  }
  // Purges the streams that the file has deleted.
  await (await openJournal({ store })).close();
}

/** Removes an unfinished import, if there is one. */
async function rollBack(store: KeyValueStore, added: readonly Uint8Array[] = []): Promise<void> {
  const [format, wasEmpty] = store.get(JOURNAL_KEY) ?? [];
  if (format !== IMPORT_MARKER) return;
  const written = wasEmpty
    ? { gte: Uint8Array.of(0) }
    : { gte: RESERVED_KEYS.first, lt: PERSON_KEYS };
  const deletions = added.map((key): Operation => ({ type: 'delete', key }));
  await store.write([...deletions, { type: 'deleteRange', ...written }], { durable: true });
}

class ImportWriter {
  /** The imported keys outside the journal, if the store had others before. */
  readonly addedKeys: Uint8Array[] = [];
  readonly #store: KeyValueStore;
  readonly #appender: Appender;
  readonly #isShared: boolean;
  #operations: Operation[] = [];
  #bytes = 0;
  /** The value that replaces the marker. */
  #end: Uint8Array | undefined;

  constructor(store: KeyValueStore) {
    this.#store = store;
    this.#isShared = [...store.range({ limit: 1 })].length > 0;
    const keys = {
      get: store.get.bind(store),
      range: store.range.bind(store),
      put: (key: Uint8Array, value: Uint8Array) => this.#put(key, value),
      delete: (key: Uint8Array) => this.#operations.push({ type: 'delete', key }),
    };
    this.#appender = new Appender(keys, readEnd(store), store.maxValueBytes);
  }

  get isFull(): boolean {
    const count = this.#operations.length + this.#appender.added;
    return count >= MAX_COMMIT_ITEMS || this.#bytes >= MAX_COMMIT_BYTES;
  }

  add(item: Item): void {
    const appender = this.#appender;
    if ('record' in item) {
      const { record } = item;
      const { stream } = record;
      const write = prepare({ stream, records: [record] }, this.#store.maxValueBytes);
      appender.restore(write, {
        ...record,
        version: versionOf(record, appender.versionOf(stream)),
      });
    } else if ('checkpoint' in item) {
      const { consumer, position, category } = item.checkpoint;
      const value = encodeCheckpoint({ from: 0, to: position, category });
      this.#put(nameKey(SPACE.consumer, consumer), value);
    } else if ('watermarks' in item) {
      const { category, position = 0, removed, forgotten } = item.watermarks;
      const list = category === undefined ? undefined : readList(this.#store, CATEGORY, category);
      appender.clearCache();
      appender.skipTo(position);
      appender.remove({ removed, forgotten });
      if (list === undefined) return;
      const value = encodeList(CATEGORY, { ...list, removed, forgotten });
      this.#put(nameKey(SPACE.category, category!), value);
    } else if ('entry' in item) this.#addEntry(item.entry.key, item.entry.value);
    else {
      throw new Error(
        'the file has the saga index of a PostgreSQL database, which a store cannot hold; import it into PostgreSQL, or pass --journal-only to import the histories without resuming their sagas',
      );
    }
  }

  async commit(): Promise<void> {
    this.#appender.finish();
    const operations = this.#operations;
    [this.#operations, this.#bytes] = [[], 0];
    await this.#store.write(operations);
  }

  async finish(): Promise<void> {
    await this.commit();
    if (this.#end) {
      // The file may be a backup, whose journal has had later records.
      const get = (key: Uint8Array) => (key === JOURNAL_KEY ? this.#end : undefined);
      skipLostPositions({ get, put: this.#put.bind(this) }, { id: 0, nowMs: systemClock.now() });
      await this.commit();
    }
    const [key, value] = [JOURNAL_KEY, this.#end];
    const last: Operation = value ? { type: 'put', key, value } : { type: 'delete', key };
    await this.#store.write([last], { durable: true });
  }

  #addEntry(keyText: string, valueText: string): void {
    const key = fromBase64(keyText);
    const value = fromBase64(valueText);
    if (isReservedKey(key) && key[2] !== SPACE.person) {
      throw new RangeError(`the key ${keyText} is reserved for the journal`);
    }
    const stored = this.#isShared ? this.#store.get(key) : undefined;
    if (stored !== undefined && compareBytes(stored, value) !== 0) {
      throw new Error(`the store has another value for the key ${keyText}; import into a new one`);
    }
    if (this.#isShared && stored === undefined) this.addedKeys.push(key);
    this.#put(key, value);
  }

  #put(key: Uint8Array, value: Uint8Array): void {
    if (key === JOURNAL_KEY) this.#end = value;
    else this.#operations.push({ type: 'put', key, value });
    this.#bytes += value.length;
  }
}
