/**
 * Copies one shard of 0.4.0 into its store's successor while it serves, and seals it.
 *
 * It follows the shard's changes from before it reads the first page. Pages and changes are imported
 * in turn, so a page is never older than a change before it. A change may be older than a page, but
 * is then followed by a newer one.
 *
 * An old shard has no change log. So a driver that resumes reads the copied part again, and imports
 * only what has changed: the entries with later versions, and the deletes of the keys that are gone.
 *
 * Every write of a driver is a compare-and-set of the shard's lock. That fences the late writes of
 * an earlier driver, and when the watch has shown it, it has shown all changes before it.
 */
import type { Clock } from '@ds/clock';
import { byteString, fromBase64, toBase64 } from '@ds/internal';
import {
  Bookmark,
  type Condition,
  type Entry,
  type KeyChange,
  type Kv,
  KvError,
  type Write,
} from '@ds/kv';
import {
  dataKey,
  encodeItem,
  type Key,
  LEGACY,
  NOTHING,
  type StoredItem,
} from '@ds/raft-store/internal';
import { compareBytes } from '@ds/storage/internal';
import { pause } from '../../member/polling.ts';
import type { CopyPosition } from '../alteration.ts';
import type { OldShard } from './old-layout.ts';
import { isKey, LOCK, SEAL } from './seal.ts';

export interface CopyParts {
  readonly kv: Kv;
  readonly layout: OldShard;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  importItems(items: readonly StoredItem[]): Promise<void>;
}

/** Longer than a failover. */
const WATCH_MS = 5_000;
const WATCH_POLL_MS = 2;

export class OldShardCopy {
  /** Has seen the latest write of the lock. */
  readonly bookmark: Bookmark = new Bookmark();
  /** The version of that write, which is above those of all earlier writes. */
  lockVersion = 0;
  hasMorePages = true;
  readonly #parts: CopyParts;
  #lastKey: Uint8Array | undefined;
  /** See `CopyPosition`. */
  #copied: { version: number; key: Uint8Array } = { version: 0, key: NOTHING };
  readonly #changes = new Map<Key, StoredItem>();
  /** The latest version of the lock that the watch has shown. Undefined until it has begun. */
  #watchedVersion: number | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(parts: CopyParts) {
    this.#parts = parts;
  }

  /**
   * Takes the lock, and lifts the seal of an earlier attempt.
   * @param confirm rejects unless the caller is the driver. A deposed one has then read the lock
   *   before its successor wrote it.
   */
  async takeOver(confirm: () => Promise<void>): Promise<void> {
    const { kv, signal } = this.#parts;
    this.lockVersion = Number((await kv.get(LOCK, { signal }))?.version ?? 0);
    await confirm();
    await this.#write({ type: 'delete', key: SEAL });
  }

  get position(): Omit<CopyPosition, 'epoch'> {
    return { version: this.#copied.version, key: toBase64(this.#copied.key) };
  }

  /**
   * Resolves when no later change can be missed.
   * @param from where an earlier driver has stopped
   */
  async startFollowing(from: CopyPosition | undefined): Promise<void> {
    this.#follow().catch((error) => {
      this.#failure = { error };
    });
    await this.#watched(0);
    await this.#write();
    await this.#watched(this.lockVersion);
    // The pages will show these. From a lagging replica, one could overwrite a copied entry.
    this.#changes.clear();
    this.#copied = from
      ? { version: from.version, key: fromBase64(from.key) }
      : { version: this.lockVersion, key: NOTHING };
  }

  /** Of these keys of the successor, deletes those that this shard no longer has. */
  async dropDeleted(keys: readonly Uint8Array[]): Promise<void> {
    const { kv, layout, signal, importItems } = this.#parts;
    await this.#importChanges();
    let unchecked = keys.flatMap((key) => layout.storedKeyOf(key) ?? []).sort(compareBytes);
    while (unchecked.length > 0) {
      const bounds = { gte: unchecked[0]!, lte: unchecked.at(-1)! };
      const { entries, more } = await kv.range(bounds, { signal });
      const last = more ? entries.at(-1)!.key : bounds.lte;
      const checked = unchecked.filter((key) => compareBytes(key, last) <= 0);
      const present = new Set(entries.map(({ key }) => byteString(key)));
      const deleted = checked.filter((key) => !present.has(byteString(key)));
      await importItems(deleted.flatMap((key) => this.#itemOf({ type: 'delete', key }) ?? []));
      unchecked = unchecked.slice(checked.length);
    }
  }

  /** Imports the changes so far, and then the next page, if any. Returns the number of its keys. */
  async step(): Promise<number> {
    const { kv, signal, importItems } = this.#parts;
    await this.#importChanges();
    if (!this.hasMorePages) return 0;
    const { entries, more } = await kv.range({ gt: this.#lastKey }, { signal });
    const missing = entries.filter((entry) => !this.#isCopied(entry));
    await importItems(missing.flatMap((entry) => this.#itemOf({ type: 'put', ...entry }) ?? []));
    this.#lastKey = entries.at(-1)?.key;
    if (this.#lastKey && compareBytes(this.#lastKey, this.#copied.key) > 0) {
      this.#copied.key = this.#lastKey;
    }
    this.hasMorePages = more;
    return entries.length;
  }

  /** Imports every change that was committed before the call. */
  async catchUp(): Promise<void> {
    await this.#write();
    await this.#watched(this.lockVersion);
    await this.#importChanges();
  }

  /** Afterwards the successor has the shard's final state. */
  async seal(): Promise<void> {
    await this.#write({ type: 'put', key: SEAL, value: NOTHING });
    await this.#watched(this.lockVersion);
    await this.#importChanges();
  }

  #isCopied({ key, version }: Entry): boolean {
    return Number(version) <= this.#copied.version && compareBytes(key, this.#copied.key) <= 0;
  }

  async #importChanges(): Promise<void> {
    if (this.#failure) throw this.#failure.error;
    const items = [...this.#changes.values()];
    this.#changes.clear();
    await this.#parts.importItems(items);
  }

  async #write(...others: Write[]): Promise<void> {
    const { kv, signal } = this.#parts;
    const unchanged: Condition =
      this.lockVersion === 0 ? 'absent' : { version: String(this.lockVersion) };
    const lock: Write = { type: 'put', key: LOCK, value: NOTHING, if: unchanged };
    this.lockVersion = Number(
      await kv.batch([lock, ...others], { signal, bookmark: this.bookmark }),
    );
  }

  async #watched(version: number): Promise<void> {
    const { clock, signal } = this.#parts;
    const endsAtMs = clock.monotonic() + WATCH_MS;
    while ((this.#watchedVersion ?? -1) < version) {
      if (this.#failure) throw this.#failure.error;
      if (clock.monotonic() >= endsAtMs) throw interrupted();
      await pause(clock, signal, WATCH_POLL_MS);
    }
  }

  async #follow(): Promise<void> {
    const { kv, signal } = this.#parts;
    for await (const change of kv.watch(LOCK, { signal })) {
      if (change.type === 'reset') break;
      if (change.type === 'current') this.#watchedVersion = 0;
      else if (change.type === 'put' && isKey(change.key, LOCK)) {
        this.#watchedVersion = Number(change.version);
      } else {
        const item = this.#itemOf(change);
        if (item) this.#changes.set(item.key, item);
      }
    }
    throw interrupted();
  }

  /** An intent keeps its version too, so its transaction can finish in the successor. */
  #itemOf(change: KeyChange): StoredItem | undefined {
    if (isKey(change.key, LOCK) || isKey(change.key, SEAL)) return undefined;
    const { layout } = this.#parts;
    const userKey = layout.keyOf(change.key);
    const key = dataKey(userKey);
    if (change.type === 'delete') return { key, stored: NOTHING };
    const written = layout.valueOf(change.key, change.value);
    const { type, value } = LEGACY.mutationOf({ type: 'put', key: userKey, value: written }, key);
    if (type === 'delete') return { key, stored: NOTHING };
    const version = Number(change.version);
    const isLegacyIntent = type === 'legacy-intent';
    return { key, stored: encodeItem({ version, expiresAtMs: 0, isLegacyIntent, value }) };
  }
}

function interrupted(): KvError {
  return new KvError('KV_UNAVAILABLE', 'the changes of a shard were interrupted; resuming');
}
