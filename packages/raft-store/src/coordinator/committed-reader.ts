/**
 * Reads what users see: no expired key, and nothing of the transactions of old clients.
 *
 * A linearizable read that meets an overdue key has it deleted through the log before it reports it
 * absent. So a leader whose clock is behind cannot bring the key back, and a follower whose clock
 * is ahead cannot hide it.
 */
import { isReservedKey, peekStored } from '@ds/kv/intents';
import { type Item, isOverdue } from '../format/items.ts';
import { type Key, userKeyOf } from '../format/keys.ts';
import type { Level } from '../format/messages.ts';
import type { Committer } from './committer.ts';
import type { Found, ItemReader, Row, Scan, Scanned } from './item-reader.ts';
import type { Call } from './router.ts';

export class CommittedReader {
  readonly #items: ItemReader;
  readonly #committer: Committer;
  readonly #isLegacy: boolean;

  /** @param isLegacy for an old client, which reads its own intents and reserved keys */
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
      if (!this.#isUnsettled(item, nowMs)) return found;
      if (isWeak(level)) return { ...found, item: weakView(key, item, nowMs) };
      const settlement = await this.#committer.settle(key, item, call);
      // After the first round the item was written during this call, and so was live during it.
      if (settlement === 'kept' || (settlement === 'replaced' && round > 0)) return found;
    }
  }

  /**
   * A transaction must validate what it has read, so it scans again after settling. Keys that
   * become overdue meanwhile are still there for it.
   */
  async scan(given: Scan, level: Level, call: Call): Promise<Scanned> {
    /** The versions of the expired keys that are known to be deleted. */
    const expired = new Map<Key, number>();
    const accepts = (row: Row): boolean =>
      (this.#isLegacy || !isReserved(row.key)) &&
      (!isWeak(level) || weakView(row.key, row.item, row.nowMs) !== undefined || this.#isLegacy) &&
      (given.accepts?.(row) ?? true);
    for (let round = 0; ; round += 1) {
      const scanned = await this.#items.scan({ ...given, accepts }, level, call);
      const unsettled = scanned.rows.filter(({ item, nowMs }) => this.#isUnsettled(item, nowMs));
      if (unsettled.length === 0) return scanned;
      if (isWeak(level)) return { ...scanned, rows: scanned.rows.flatMap(weakRow) };
      const hasIntent = unsettled.some(({ item }) => item.isLegacyIntent);
      if (level === 'leader' && round > 0 && !hasIntent) return scanned;
      await Promise.all(
        unsettled.map(async ({ key, item }) => {
          const settlement = await this.#committer.settle(key, item, call);
          if (settlement === 'removed') expired.set(key, item.version);
        }),
      );
      const rows = scanned.rows.filter(({ key, item }) => expired.get(key) !== item.version);
      // Under a steady stream of expiries, another scan would only find further ones.
      const isUsable = !hasIntent && level !== 'leader' && round > 0;
      if (isUsable && (rows.length > 0 || !scanned.mayContinue)) return { ...scanned, rows };
    }
  }

  #isUnsettled(item: Item, nowMs: number): boolean {
    return item.isLegacyIntent ? !this.#isLegacy : isOverdue(item, nowMs);
  }
}

export function isReserved(key: Key): boolean {
  return key.includes('\0') && isReservedKey(userKeyOf(key));
}

/** What a read without a quorum, or a watch, makes of an item. */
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
