/** The tables of one program: all that `openTables` and a Raft member need to keep them in a store. */
import type { StorageError } from '../errors.ts';
import type { TypedReader, TypedTransaction } from '../typed/reader.ts';
import type { Table } from './definition.ts';
import type { DeclaredTable } from './layout.ts';
import type { CheckedTables } from './options.ts';
import { runStep, type StepContext, type TableStep } from './steps.ts';
import { Upkeep, type UpkeepParts } from './upkeep.ts';
import { readOwnLayout, TableView } from './view.ts';

type Handler = (db: never, record: unknown) => unknown;

/** Tables are properties of an object, which must not become a promise or get another prototype. */
const RESERVED_NAMES = ['', 'then', '__proto__'];

/** @private */
export class TableSet {
  readonly tables: ReadonlyMap<string, Table>;
  readonly handlers: ReadonlyMap<string, Handler>;
  /** What this program stores as its declaration. */
  readonly declared: readonly DeclaredTable[];

  constructor(who: string, { tables, onExpire = {} }: CheckedTables) {
    this.tables = new Map(Object.entries(tables));
    this.handlers = new Map(Object.entries(onExpire) as [string, Handler][]);
    for (const name of RESERVED_NAMES) {
      if (this.tables.has(name)) throw new TypeError(`${who}: a table cannot be named '${name}'`);
    }
    for (const name of this.handlers.keys()) {
      if (this.tables.get(name)?.expires !== undefined) continue;
      throw new TypeError(`${who}: onExpire has '${name}', which is no table with expires`);
    }

    this.declared = Array.from(this.tables, ([name, { key, indexes }]) => {
      return { name, key, indexes, hasExpiryHandler: this.handlers.has(name) };
    });
  }

  /**
   * The tables as of the time `now`, for one transaction or one query.
   * @param onUnfinished see `ViewOptions`
   */
  views(
    store: TypedReader,
    now: number,
    onUnfinished?: (error: StorageError) => void,
  ): Record<string, TableView> {
    store.markTables();
    const views: Record<string, TableView> = {};
    for (const [name, table] of this.tables) {
      const options = { now: this.hidesExpired(name) ? () => now : undefined, onUnfinished };
      views[name] = new TableView(store, name, table, options);
    }
    return views;
  }

  /**
   * Whether a record is absent as soon as its time has come. With a handler it exists until that has
   * committed, so that it always agrees with what the handler maintains, such as a count.
   */
  hidesExpired(name: string): boolean {
    return this.tables.get(name)!.expires !== undefined && !this.handlers.has(name);
  }

  /** @throws {StorageError} `STORAGE_FORMAT` if a table is stored under another key */
  checkKeys(store: TypedReader): void {
    for (const [name, table] of this.tables) readOwnLayout(store, name, table);
  }

  /** If it throws, the transaction must be discarded. */
  runStep(store: TypedTransaction, step: TableStep, context: StepContext): unknown {
    return runStep(this, store, step, context);
  }

  upkeep(parts: UpkeepParts): Upkeep {
    return new Upkeep(this, parts);
  }
}
