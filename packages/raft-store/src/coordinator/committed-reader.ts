/**
 * Reads the data as users see it. It hides expired keys, and the intents (uncommitted writes) and
 * bookkeeping records of legacy transactions.
 *
 * A linearizable read that meets an overdue key has it deleted through the log before it reports it
 * absent. So a leader whose clock is behind cannot bring the key back, and a follower whose clock
 * is ahead cannot hide it.
 */
import { isReservedKey, peekStored } from '@ds/kv/internal';
import { type Item, isOverdue } from '../format/items.ts';
import { type Key, userKeyOf } from '../format/keys.ts';
import type { Level } from '../format/messages.ts';
import type { Committer } from './committer.ts';
import type { Found, ItemReader, Row, Scan, Scanned } from './item-reader.ts';
import type { Call } from './router.ts';

/** A short scan that meets expired keys looks this far ahead, to delete many in one round trip. */
const MAX_LOOKAHEAD = 1_000;

export class CommittedReader {
  readonly #items: ItemReader;
  readonly #committer: Committer;
  readonly #isLegacy: boolean;

  /** @param isLegacy for a handle of a legacy store, which reads its own intents and reserved keys */
  constructor(items: ItemReader, committer: Committer, isLegacy: boolean) {
    this.#items = items;
    this.#committer = committer;
    this.#isLegacy = isLegacy;
  }

  async get(key: Key, level: Level, call: Call): Promise<Found> {
    for (let round = 0; ; round += 1) {
      const found = await this.#items.get(key, level, call);
      const { item, nowMs } = found;
      if (item === undefined) return found;
      if (!this.#isLegacy && isReserved(key)) return { ...found, item: undefined };
      // An item is *unsettled* if it has expired but is not deleted yet, or is a legacy intent.
      // A strong read must have the log decide its fate before it answers.
      if (!this.#isUnsettled(item, nowMs)) return found;
      if (isWeak(level)) return { ...found, item: weakView(key, item, nowMs) };
      const settlement = await this.#committer.settle(key, item, call);
      // Return the item if the leader says that it has not expired. Also return a replaced item
      // after the first round: it was written during this call, so it was live at some instant of
      // the call.
      if (settlement === 'kept' || (settlement === 'replaced' && round > 0)) return found;
    }
  }

  /**
   * If a strong scan finds expired keys or legacy intents, it has them removed and scans again.
   * Filtering them out would not do, because a transaction validates the rows that are stored.
   *
   * The loop ends even if keys keep expiring: a key that expires after the first scan was live
   * during the call, and is returned.
   */
  async scan(given: Scan, level: Level, call: Call): Promise<Scanned> {
    const accepts = (row: Row): boolean =>
      (this.#isLegacy || !isReserved(row.key)) &&
      (!isWeak(level) || weakView(row.key, row.item, row.nowMs) !== undefined || this.#isLegacy) &&
      (given.accepts?.(row) ?? true);
    /** The keys that had not expired by their leader's clock, or were written during this call. */
    const live = new Set<Key>();
    /** Keys that expire after this time were live during the call. */
    let cutoffMs = 0;
    const isUnsettled = ({ key, item, nowMs }: Row): boolean =>
      this.#isUnsettled(item, live.has(key) ? 0 : Math.min(nowMs, cutoffMs));
    let nextLevel = level;
    for (let limit = given.limit; ; limit = Math.max(limit, Math.min(8 * limit, MAX_LOOKAHEAD))) {
      const isLinearizable = nextLevel === 'linearizable';
      const scanned = await this.#items.scan({ ...given, limit, accepts }, nextLevel, call);
      const { rows } = scanned;
      if (isWeak(level)) return this.#weakScan(scanned);
      cutoffMs ||= rows.reduce((latest, row) => Math.max(latest, row.nowMs), 0);
      const first = rows.findIndex(isUnsettled);
      if (first < 0 || first >= given.limit) {
        if (rows.length <= given.limit) return scanned;
        return { ...scanned, rows: rows.slice(0, given.limit), mayContinue: true };
      }
      await Promise.all(
        rows.filter(isUnsettled).map(async ({ key, item }) => {
          const settlement = await this.#committer.settle(key, item, call);
          // A leader's unconfirmed read may be stale, and then the other write may predate this call.
          if (settlement === 'replaced' && !isLinearizable) nextLevel = 'linearizable';
          else if (settlement !== 'removed') live.add(key);
          // The replica that answered has a clock that is ahead.
          if (settlement === 'kept') cutoffMs = Math.min(cutoffMs, item.expiresAtMs - 1);
        }),
      );
    }
  }

  #weakScan(scanned: Scanned): Scanned {
    const isSettled = scanned.rows.every(({ item, nowMs }) => !this.#isUnsettled(item, nowMs));
    return isSettled ? scanned : { ...scanned, rows: scanned.rows.flatMap(weakRow) };
  }

  #isUnsettled(item: Item, nowMs: number): boolean {
    return item.isLegacyIntent ? !this.#isLegacy : isOverdue(item, nowMs);
  }
}

export function isReserved(key: Key): boolean {
  return key.includes('\0') && isReservedKey(userKeyOf(key));
}

/**
 * The item as a stale or session read, or a watch, sees it. An expired item is absent, and an
 * legacy intent shows the value from before its transaction.
 */
export function weakView(key: Key, item: Item, nowMs: number): Item | undefined {
  if (!item.isLegacyIntent) return isOverdue(item, nowMs) ? undefined : item;
  const stored = peekStored(userKeyOf(key), item.value);
  const value = stored.type === 'intent' ? stored.before : undefined;
  return value && { ...item, isLegacyIntent: false, value };
}

function weakRow({ key, item, nowMs }: Row): Row[] {
  const visible = weakView(key, item, nowMs);
  return visible ? [{ key, item: visible, nowMs }] : [];
}

function isWeak(level: Level): boolean {
  return level === 'stale' || level === 'session';
}
