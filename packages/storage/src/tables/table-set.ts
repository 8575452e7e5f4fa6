/** The tables of one program: all that `openTables` and a Raft member need to keep them in a store. */
import { StorageError } from '../errors.ts';
import type { TypedReader, TypedTransaction } from '../typed/reader.ts';
import type { Table } from './definition.ts';
import { type DeclaredTable, readDeclarations } from './layout.ts';
import type { CheckedTables } from './options.ts';
import { runStep, type StepContext, type TableStep } from './steps.ts';
import { Upkeep, type UpkeepParts } from './upkeep.ts';
import { readOwnLayout, TableView, type ViewOptions } from './view.ts';

type Handler = (db: never, record: unknown) => unknown;

/** What a call needs if other members, whose code may differ, share the state. */
type Sharing = Pick<ViewOptions, 'onUnfinished'> & Partial<Pick<StepContext, 'members'>>;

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

  /** The tables as of the time `now`, for one transaction or one query. */
  views(store: TypedReader, now: number, sharing: Sharing = {}): Record<string, TableView> {
    store.markTables();
    const views: Record<string, TableView> = {};
    for (const [name, table] of this.tables) {
      views[name] = new TableView(store, name, table, {
        now: this.hidesExpired(name) ? () => now : undefined,
        onUnfinished: sharing.onUnfinished,
        beforeRemovingExpired: () => this.checkMayRemoveExpired(store, name, sharing),
      });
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

  /**
   * During a deploy, a leader may lack a handler that another member's commands rely on, as to free the
   * seats of a hold. Nothing could run it later, so neither the upkeep nor a write may remove an expired
   * record. The record stays hidden, or a paused deploy would prolong every session.
   * @throws {StorageError} `STORAGE_BUSY` if only other members have the table's handler
   */
  checkMayRemoveExpired(store: TypedReader, name: string, sharing: Sharing): void {
    if (this.handlers.has(name) || sharing.members === undefined) return;
    for (const { member, tables } of readDeclarations(store)) {
      const hasHandler = tables.some((each) => each.name === name && each.hasExpiryHandler);
      if (!hasHandler || !sharing.members().includes(member)) continue;
      const message = `'${member}' has an onExpire for the table '${name}', and the leader has none, so its expired records must stay; finish the deploy`;
      const error = new StorageError('STORAGE_BUSY', message);
      sharing.onUnfinished?.(error);
      throw error;
    }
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
