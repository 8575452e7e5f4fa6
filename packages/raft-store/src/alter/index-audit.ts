/**
 * Compares every index of a store with its records, and on request repairs it, while the store serves.
 *
 * 1. Each entry must name a record that has it. Otherwise it is an orphan.
 * 2. Each entry that a record should have must exist and name it. If it names another record that
 *    also has it, the two are duplicates in a unique index, and only the application can choose.
 *
 * An entry and its record are read at different times, so a write in between looks like a fault. A
 * suspect therefore counts only if what was read first has the same version afterwards: both states
 * then held at one instant. A repair is conditional in the same way.
 *
 * Cost: one read of every entry and of its record, and the same from the records' side.
 */
import { KvError, MAX_PAGE_BYTES } from '@ds/kv';
import type { IndexPart } from '@ds/shard';
import { checkOfRead, type Row } from '../coordinator/item-reader.ts';
import type { Call } from '../coordinator/router.ts';
import type { IndexConfig, Layout } from '../format/config.ts';
import type { Item } from '../format/items.ts';
import { after, type Key, restOf, type Span, spanOf, userKeyOf } from '../format/keys.ts';
import type { Sweep } from '../format/operations.ts';
import { shardOf, shardSpansOf } from '../format/placement.ts';
import {
  entryPrefix,
  type IndexEntry,
  indexKeyOf,
  recordPrefix,
  storedEntriesOf,
} from '../indexes/entries.ts';
import { recordOf } from '../indexes/global-entries.ts';
import { Pacer } from '../pacer.ts';
import type { RaftStore } from '../raft-store.ts';
import { indexedValueOf } from '../replica/shard-state.ts';

/** A difference between an index and a record. */
export interface IndexProblem {
  /** The name of the index. */
  readonly index: string;
  /**
   * - `'orphan'`: the index has an entry that the record does not have.
   * - `'missing'`: the index lacks an entry of the record.
   * - `'duplicate'`: another record has the same key in a unique index. Change one of them.
   */
  readonly kind: 'orphan' | 'missing' | 'duplicate';
  /** The key of the record. */
  readonly key: Uint8Array;
  /** The values of the index's fields in the entry. */
  readonly indexKey: IndexPart[];
  /** Whether the check has repaired it. */
  readonly isRepaired: boolean;
}

/** The result of a check of a store's indexes. */
export interface IndexReport {
  /** The number of entries that were compared with their records. */
  readonly entries: number;
  /** The number of problems that were found. */
  readonly found: number;
  /** The number of those that were repaired. */
  readonly repaired: number;
  /** The first 100 problems. */
  readonly problems: readonly IndexProblem[];
}

const ROWS_PER_STEP = 250;
const MAX_LISTED_PROBLEMS = 100;

/** Only a member may repair a local index. Rejects if an index is dropped meanwhile. */
export async function auditIndexes(
  store: RaftStore,
  repairs: boolean,
  signal: AbortSignal | undefined,
): Promise<IndexReport> {
  const report: Tally = { entries: 0, found: 0, repaired: 0, problems: [] };
  await store.router.describe(0);
  for (const index of store.router.config.indexes.filter(({ isReady }) => isReady)) {
    await new Audit(store, index, repairs, report, signal).run();
  }
  return report;
}

interface Tally {
  entries: number;
  found: number;
  repaired: number;
  readonly problems: IndexProblem[];
}

class Audit {
  readonly #store: RaftStore;
  readonly #index: IndexConfig;
  readonly #repairs: boolean;
  readonly #tally: Tally;
  readonly #signal: AbortSignal | undefined;

  constructor(
    store: RaftStore,
    index: IndexConfig,
    repairs: boolean,
    tally: Tally,
    signal: AbortSignal | undefined,
  ) {
    this.#store = store;
    this.#index = index;
    this.#repairs = repairs;
    this.#tally = tally;
    this.#signal = signal;
  }

  /** Orphans come first, because one may occupy the place of a missing entry. */
  async run(): Promise<void> {
    await this.#visit(spanOf(entryPrefix(this.#index)), (row) => this.#checkEntry(row));
    await this.#visit(spanOf(recordPrefix(this.#index)), async (row) => {
      for (const entry of this.#entriesOf(row.key, row.item)) await this.#checkRecord(row, entry);
    });
  }

  async #visit(whole: Span, check: (row: Row) => Promise<void>): Promise<void> {
    const { router, items } = this.#store;
    const pacer = new Pacer(router.clock, this.#signal);
    for (let span = whole; ; await pacer.rest()) {
      const spans = (layout: Layout) => this.#spansOf(layout, span);
      const scan = { spans, limit: ROWS_PER_STEP, reverse: false, maxBytes: MAX_PAGE_BYTES };
      const { rows, mayContinue } = await items.scan(scan, 'linearizable', this.#call());
      await Promise.all(rows.map(check));
      if (!mayContinue) return;
      span = restOf(span, after(rows.at(-1)!.key));
    }
  }

  async #checkEntry(entry: Row): Promise<void> {
    const record = recordOf(entry);
    this.#tally.entries += 1;
    const item = await this.#record(record);
    if (this.#has(record, item, entry.key)) return;
    if ((await this.#entry(entry.key, record))?.version !== entry.item.version) return;
    await this.#report('orphan', entry.key, record, async () => {
      if (this.#index.scope === 'local') return this.#rewriteLocal(entry.key, record);
      await this.#store.committer.removeOrphan(entry.key, record, item, this.#call());
      return (await this.#entry(entry.key, record))?.version !== entry.item.version;
    });
  }

  async #checkRecord({ key: record, item }: Row, entry: IndexEntry): Promise<void> {
    const stored = await this.#entry(entry.key, record);
    const holder = stored && recordOf({ item: stored });
    if (holder === record) return;
    const isTaken =
      holder !== undefined && this.#has(holder, await this.#record(holder), entry.key);
    const found = await this.#store.items.get(record, 'linearizable', this.#call());
    if (found.item?.version !== item.version) return;
    if (isTaken) return this.#report('duplicate', entry.key, record, async () => false);
    await this.#report('missing', entry.key, record, async () => {
      if (this.#index.scope === 'local') return this.#rewriteLocal(entry.key, record);
      const plan = {
        checks: [checkOfRead(record, found)],
        writes: [],
        backfill: [{ entry, record }],
      };
      try {
        return (await this.#store.committer.commit(plan, this.#call())).status === 'committed';
      } catch (error) {
        // Two records lacked the same entry, and the other has received it.
        if (error instanceof KvError && error.code === 'KV_DUPLICATE') return false;
        throw error;
      }
    });
  }

  async #report(
    kind: IndexProblem['kind'],
    entry: Key,
    record: Key,
    repair: () => Promise<boolean>,
  ): Promise<void> {
    // The entries of a dropped index disappear, which is no fault.
    await this.#store.router.describe(0);
    this.#checkStillDefined();
    const isRepaired = this.#repairs && (await repair());
    const tally = this.#tally;
    tally.found += 1;
    if (isRepaired) tally.repaired += 1;
    if (tally.problems.length === MAX_LISTED_PROBLEMS) return;
    const { name: index } = this.#index;
    tally.problems.push({
      index,
      kind,
      key: userKeyOf(record),
      indexKey: indexKeyOf(entry),
      isRepaired,
    });
  }

  /** Deletes a local entry, and in the same batch has the shard derive those of its record again. */
  async #rewriteLocal(entry: Key, record: Key): Promise<boolean> {
    const { router } = this.#store;
    const { epoch, layout } = router.config;
    const { batcher } = router.route(shardOf(layout, record));
    const { deadlineMs } = this.#call();
    // No signal may end the repair between its two steps.
    const sweep = (task: Sweep['task'], argument: number, lower: Key) =>
      batcher.submit(
        { type: 'sweep', task, argument, epoch, lower, upper: after(lower) },
        deadlineMs,
      );
    const outcomes = await Promise.all([
      sweep('drop-entries', 1, entry),
      sweep('backfill', this.#index.id, record),
    ]);
    return outcomes.every(({ status }) => status === 'swept');
  }

  async #record(key: Key): Promise<Item | undefined> {
    return (await this.#store.items.get(key, 'linearizable', this.#call())).item;
  }

  /** A local entry is on the shard of its record, and can be read only by a scan. */
  async #entry(key: Key, record: Key): Promise<Item | undefined> {
    if (this.#index.scope === 'global') return this.#record(key);
    const spans = (layout: Layout) =>
      this.#spansOf(layout, { lower: key, upper: after(key) }).filter(
        ({ shard }) => shard === shardOf(layout, record),
      );
    const scan = { spans, limit: 1, reverse: false };
    return (await this.#store.items.scan(scan, 'linearizable', this.#call())).rows[0]?.item;
  }

  #entriesOf(record: Key, item: Item | undefined): readonly IndexEntry[] {
    return storedEntriesOf([this.#index], record, indexedValueOf(item));
  }

  #has(record: Key, item: Item | undefined, entry: Key): boolean {
    return this.#entriesOf(record, item).some(({ key }) => key === entry);
  }

  #spansOf(layout: Layout, span: Span) {
    this.#checkStillDefined();
    return shardSpansOf(layout, span);
  }

  #checkStillDefined(): void {
    const { name: store, config } = this.#store.router;
    const { id, name } = this.#index;
    if (config.indexes.some((index) => index.id === id && index.isReady)) return;
    const problem = `index '${name}' of store '${store}' was dropped or replaced during the check`;
    throw new KvError('KV_UNAVAILABLE', `${problem}; repeat the check`);
  }

  #call(): Call {
    return this.#store.router.begin(this.#signal);
  }
}
