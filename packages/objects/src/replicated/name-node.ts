/**
 * The name node: the store's metadata, in a linearizable `Kv`. It is a library, not a process, so it
 * fails over when the `Kv` does.
 *
 * ```
 *          begin              publish                replace, delete          collect
 * (none) ─────────▶ open ──────────────▶ live ─────────────────────▶ dead ───────────▶ (none)
 *                    └───────────────── abandon ──────────────────────▲
 * ```
 *
 * Each arrow is one conditional batch. An open blob has an upload record, a live one a manifest, and
 * a dead one a tombstone.
 *
 * Invariants: a blob only moves forward. Publishing and abandoning both delete the upload record, so
 * exactly one of them succeeds, whatever any clock says. A chunk's record exists before its blob is
 * live, and lists only durable copies.
 */
import { type Clock, deadline, sleep } from '@ds/clock';
import { backoffMs } from '@ds/internal';
import { type BatchOptions, type Bounds, type Entry, type Kv, scan, type Write } from '@ds/kv';
import { assertCondition, hasCode, ObjectsError, uncertain } from '../errors.ts';
import { afterPrefix, type Seek, summaryOf } from '../listing.ts';
import type { Condition } from '../object-store.ts';
import {
  CHUNK,
  type Chunk,
  type ChunkRecord,
  chunkId,
  decodeRecord,
  IDENTITY,
  MANIFEST,
  type Manifest,
  randomId,
  TOMBSTONE,
} from './records.ts';

const FORMAT = 1;
const RETRY_DELAY_MS = 100;
/** A put that loses the race for its key more often than this backs off. */
const IMMEDIATE_RETRIES = 2;
const FIRST_BACKOFF_MS = 16;
const MAX_BACKOFF_MS = 2_000;

export interface NameNodeOptions {
  readonly kv: Kv;
  readonly prefix: string;
  readonly clock: Clock;
  readonly random: () => number;
  /** How long to retry while the `Kv` is unavailable. */
  readonly timeoutMs: number;
  /** Only a name node that never writes may read `'stale'` records. @default 'linearizable' */
  readonly consistency?: 'linearizable' | 'stale';
}

export interface NewChunk {
  readonly id: string;
  readonly record: ChunkRecord;
}

/** A blob's id and the version of its upload record or tombstone. */
export interface BlobRecord {
  readonly blob: string;
  readonly version: string;
}

/** The key spaces: objects, uploads, chunks and garbage. */
type Space = 'o' | 'u' | 'c' | 'g';

export class NameNode {
  readonly #options: NameNodeOptions;
  readonly #identityKey: string;

  constructor(options: NameNodeOptions) {
    this.#options = options;
    this.#identityKey = `${options.prefix}id`;
  }

  /** The store's id, or `undefined` before the store is created. */
  async identity(signal: AbortSignal): Promise<string | undefined> {
    const entry = await this.#get(this.#identityKey, signal);
    if (entry === undefined) return undefined;
    const { format, id } = decodeRecord<{ format: number; id: string }>(entry, IDENTITY);
    if (format === FORMAT) return id;
    const message = `${this.#identityKey} has format ${format}; this release reads ${FORMAT}`;
    throw new ObjectsError('OBJECTS_FOREIGN', message);
  }

  /** Creates the store, unless another node is first, and returns its id. */
  async create(signal: AbortSignal): Promise<string> {
    const identity = { format: FORMAT, id: randomId(this.#options.random) };
    await this.#retry(signal, () =>
      this.#tryBatch([put(this.#identityKey, identity, 'absent')], signal),
    );
    return (await this.identity(signal))!;
  }

  async manifest(key: string, signal: AbortSignal): Promise<Manifest | undefined> {
    return (await this.#current(key, signal))?.manifest;
  }

  /** Seeks among the objects whose keys start with `prefix`. */
  seek(prefix: string, signal: AbortSignal): Seek {
    const space = Buffer.from(this.#key('o', ''));
    const { maxKeyBytes } = this.#options.kv.guarantees;
    const bound = (position: string): Buffer =>
      Buffer.concat([space, Buffer.from(position, 'latin1')]);
    return async (position, limit) => {
      // The `Kv` rejects a range bound that is longer than its longest key. Cutting the bound to
      // that length selects the same keys, because no key sorts between the cut and the full bound.
      const [from, to] = [bound(position), bound(afterPrefix(prefix))];
      const lower =
        from.length > maxKeyBytes ? { gt: from.subarray(0, maxKeyBytes) } : { gte: from };
      const upper = to.length > maxKeyBytes ? { lte: to.subarray(0, maxKeyBytes) } : { lt: to };
      const { entries, more } = await this.#range({ ...lower, ...upper, limit }, signal);
      const objects = entries.map((entry) =>
        summaryOf({ ...decodeRecord<Manifest>(entry, MANIFEST), key: this.#nameIn(entry) }),
      );
      return { objects, more };
    };
  }

  /** Opens a new blob. No chunk may be sent before this has resolved. */
  begin(key: string, signal: AbortSignal): Promise<string> {
    this.#assertFits(key);
    return this.#retry(signal, async () => {
      // A new id for each attempt: an earlier attempt may still apply, and then expires unused.
      const blob = randomId(this.#options.random);
      const exists: Write = { type: 'check', key: this.#identityKey, if: 'exists' };
      if (await this.#tryBatch([exists, put(this.#key('u', blob), { key })], signal)) return blob;
      const message = `the Kv no longer has ${this.#identityKey}; restore its data, and reopen`;
      throw new ObjectsError('OBJECTS_FOREIGN', message);
    });
  }

  /** Gives the upload record a new version, which tells collectors that the writer is alive. */
  async heartbeat(blob: string, key: string, signal: AbortSignal): Promise<void> {
    await this.#tryBatch([put(this.#key('u', blob), { key }, 'exists')], signal);
  }

  addChunk(blob: string, chunk: NewChunk, signal: AbortSignal): Promise<void> {
    const isOpen: Write = { type: 'check', key: this.#key('u', blob), if: 'exists' };
    return this.#retry(signal, async () => {
      // The batch fails if the upload is no longer open, or if the chunk's record exists. If the
      // upload is still open, an earlier attempt of this call has already added the record.
      if (!(await this.#tryBatch([isOpen, this.#newChunk(chunk)], signal))) {
        await this.#assertOpen(blob, signal);
      }
    });
  }

  /**
   * Makes the blob the current version of `key`, and its predecessor garbage. If that fails, the blob
   * becomes garbage, unless the error is `OBJECTS_UNCERTAIN`.
   */
  async publish(
    key: string,
    manifest: Manifest,
    lastChunk: NewChunk | undefined,
    condition: Condition | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const { blob } = manifest;
    let mayHaveApplied = false;
    const attempt = async (): Promise<void> => {
      for (let conflicts = 0; ; conflicts += 1) {
        if (conflicts > IMMEDIATE_RETRIES) await this.#backOff(conflicts, signal);
        const current = await this.#current(key, signal);
        if (current?.manifest.blob === blob) return;
        assertCondition(key, condition, current?.manifest.version);
        const writes: Write[] = [
          { type: 'delete', key: this.#key('u', blob), if: 'exists' },
          put(this.#key('o', key), manifest, current ? { version: current.version } : 'absent'),
          ...(lastChunk ? [this.#newChunk(lastChunk)] : []),
          ...(current ? [this.#tombstone(current.manifest.blob, true)] : []),
        ];
        try {
          if (await this.#tryBatch(writes, signal)) return;
        } catch (error) {
          mayHaveApplied ||= hasCode(error, 'KV_UNCERTAIN');
          throw error;
        }
        await this.#assertOpen(blob, signal);
      }
    };
    try {
      await this.#retry(signal, attempt);
    } catch (error) {
      if (!mayHaveApplied) await this.discard(blob);
      else if (await this.#resolve(key, blob)) return;
      throw error;
    }
  }

  /**
   * Marks a blob as garbage, for a put that failed before it tried to publish the blob. It uses its
   * own deadline, so it works even if the put was aborted. The write is unconditional, so it also
   * covers chunks that were sent after a collector had expired the upload.
   */
  async discard(blob: string): Promise<void> {
    using limit = deadline(this.#options.clock, this.#options.timeoutMs);
    const writes: Write[] = [
      { type: 'delete', key: this.#key('u', blob) },
      this.#tombstone(blob, false),
    ];
    // The put fails with its own error. If this fails too, the upload expires instead.
    await this.#tryBatch(writes, limit.signal, true).catch(() => {});
  }

  async delete(key: string, condition: Condition | undefined, signal: AbortSignal): Promise<void> {
    let doubt: { readonly error: unknown; readonly version: string } | undefined;
    const attempt = async (): Promise<void> => {
      for (;;) {
        const current = await this.#current(key, signal);
        if (doubt && current?.version !== doubt.version) {
          // Either the earlier attempt applied, or another writer came first.
          if (current === undefined && condition === undefined) return;
          throw new Error('another write followed');
        }
        assertCondition(key, condition, current?.manifest.version);
        if (current === undefined) return;
        const { version, manifest } = current;
        const remove: Write = { type: 'delete', key: this.#key('o', key), if: { version } };
        try {
          const writes = [remove, this.#tombstone(manifest.blob, true)];
          if (await this.#tryBatch(writes, signal, true)) return;
        } catch (error) {
          if (hasCode(error, 'KV_UNCERTAIN')) doubt = { error, version };
          throw error;
        }
      }
    };
    try {
      await this.#retry(signal, attempt);
    } catch (error) {
      throw doubt ? uncertain(key, doubt.error) : error;
    }
  }

  async chunk(id: string, signal: AbortSignal): Promise<Chunk | undefined> {
    const entry = await this.#get(this.#key('c', id), signal);
    return entry && this.#chunkOf(entry);
  }

  /** The records of a blob's chunks from `index` on, at most `limit`. */
  async chunksOf(
    blob: string,
    index: number,
    limit: number,
    signal: AbortSignal,
  ): Promise<Chunk[]> {
    const bounds = {
      prefix: this.#key('c', blob),
      gte: this.#key('c', chunkId(blob, index)),
      limit,
    };
    return (await this.#range(bounds, signal)).entries.map((entry) => this.#chunkOf(entry));
  }

  /** Every chunk record, in the order of ids. */
  async *chunks(signal: AbortSignal): AsyncGenerator<Chunk> {
    for await (const entry of this.#scan('c', signal)) yield this.#chunkOf(entry);
  }

  /** Starts a later generation of `chunk`. Returns false if its record has changed. */
  setReplicas(
    chunk: Chunk,
    change: Pick<ChunkRecord, 'generation' | 'replicas'>,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { id, version, ...record } = chunk;
    const next: ChunkRecord = { ...record, ...change };
    return this.#tryBatch([put(this.#key('c', id), next, { version })], signal);
  }

  /** The open blobs (`'u'`) or the dead ones (`'g'`). */
  async *blobs(space: 'u' | 'g', signal: AbortSignal): AsyncGenerator<BlobRecord> {
    for await (const entry of this.#scan(space, signal)) {
      yield { blob: this.#nameIn(entry), version: entry.version };
    }
  }

  /** Up to `limit` blobs that died before `beforeMs`. A tombstone may lack its time. */
  async deadBefore(beforeMs: number, limit: number, signal: AbortSignal): Promise<BlobRecord[]> {
    const dead: BlobRecord[] = [];
    for await (const entry of this.#scan('g', signal)) {
      const { atMs } = decodeRecord<{ atMs?: unknown }>(entry, TOMBSTONE);
      if (typeof atMs !== 'number' || atMs >= beforeMs) continue;
      if (dead.push({ blob: this.#nameIn(entry), version: entry.version }) === limit) break;
    }
    return dead;
  }

  /** Abandons an upload, unless it has ended or sent a heartbeat since `version`. */
  expire({ blob, version }: BlobRecord, signal: AbortSignal): Promise<boolean> {
    return this.#abandon(blob, { version }, signal);
  }

  /** Deletes the chunk records of a dead blob, and with `tombstone` also that. */
  async forget(blob: string, tombstone: string | undefined, signal: AbortSignal): Promise<void> {
    const limit = Math.min(this.#options.kv.guarantees.maxBatchWrites, 100) - 1;
    for (let more = true; more;) {
      const page = await this.#range({ prefix: this.#key('c', blob), limit }, signal);
      const writes = page.entries.map(({ key }): Write => ({ type: 'delete', key }));
      more = page.more;
      if (!more && tombstone !== undefined) {
        writes.push({ type: 'delete', key: this.#key('g', blob), if: { version: tombstone } });
      }
      if (writes.length > 0) await this.#tryBatch(writes, signal, true);
    }
  }

  /**
   * Returns a blob's state. It reads the upload record, the chunks and the tombstone in the order
   * in which a blob passes through those states, so a concurrent change cannot make it miss all
   * three.
   */
  async stateOf(blob: string, signal: AbortSignal): Promise<'open' | 'live' | 'dead' | 'unknown'> {
    if (await this.#get(this.#key('u', blob), signal)) return 'open';
    const hasChunks = (await this.chunksOf(blob, 0, 1, signal)).length > 0;
    if (await this.#get(this.#key('g', blob), signal)) return 'dead';
    return hasChunks ? 'live' : 'unknown';
  }

  /** Finds out whether an interrupted publish applied, and ensures that it cannot apply later. */
  async #resolve(key: string, blob: string): Promise<boolean> {
    using limit = deadline(this.#options.clock, this.#options.timeoutMs);
    const { signal } = limit;
    try {
      if (await this.#retry(signal, () => this.#abandon(blob, 'exists', signal))) return false;
      if ((await this.manifest(key, signal))?.blob === blob) return true;
      const tombstone = await this.#get(this.#key('g', blob), signal);
      if (tombstone === undefined) throw new Error('its records were already collected');
      return decodeRecord<{ published: boolean }>(tombstone, TOMBSTONE).published;
    } catch (cause) {
      throw uncertain(key, cause);
    }
  }

  #abandon(
    blob: string,
    condition: 'exists' | { version: string },
    signal: AbortSignal,
  ): Promise<boolean> {
    const close: Write = { type: 'delete', key: this.#key('u', blob), if: condition };
    return this.#tryBatch([close, this.#tombstone(blob, false)], signal, true);
  }

  async #assertOpen(blob: string, signal: AbortSignal): Promise<void> {
    if (await this.#get(this.#key('u', blob), signal)) return;
    const message = 'the upload sent no heartbeat for uploadTimeoutMs and expired; put it again';
    throw new ObjectsError('OBJECTS_UNAVAILABLE', message);
  }

  async #current(
    key: string,
    signal: AbortSignal,
  ): Promise<{ manifest: Manifest; version: string } | undefined> {
    this.#assertFits(key);
    const entry = await this.#get(this.#key('o', key), signal);
    return entry && { manifest: decodeRecord<Manifest>(entry, MANIFEST), version: entry.version };
  }

  #assertFits(key: string): void {
    const { maxKeyBytes } = this.#options.kv.guarantees;
    const excess = Buffer.byteLength(this.#key('o', key)) - maxKeyBytes;
    if (excess > 0) {
      const most = Buffer.byteLength(key) - excess;
      const message = `the key has ${most + excess} bytes, and this store's Kv allows ${most}`;
      throw new ObjectsError('OBJECTS_REJECTED', message);
    }
  }

  #newChunk({ id, record }: NewChunk): Write {
    return put(this.#key('c', id), record, 'absent');
  }

  #tombstone(blob: string, published: boolean): Write {
    return put(this.#key('g', blob), { published, atMs: Math.floor(this.#options.clock.now()) });
  }

  #chunkOf(entry: Entry): Chunk {
    const record = decodeRecord<ChunkRecord>(entry, CHUNK);
    return { ...record, id: this.#nameIn(entry), version: entry.version };
  }

  #key(space: Space, name: string): string {
    return `${this.#options.prefix}${space}/${name}`;
  }

  #nameIn(entry: Entry): string {
    return Buffer.from(entry.key).toString('utf8', Buffer.byteLength(this.#key('o', '')));
  }

  #get(key: string, signal: AbortSignal): Promise<Entry | undefined> {
    const { kv, consistency = 'linearizable' } = this.#options;
    return this.#retry(signal, () => kv.get(key, { consistency, signal }));
  }

  #range(bounds: Bounds, signal: AbortSignal): Promise<{ entries: Entry[]; more: boolean }> {
    const { kv, consistency = 'linearizable' } = this.#options;
    return this.#retry(signal, () => kv.range(bounds, { consistency, signal }));
  }

  #scan(space: Space, signal: AbortSignal): AsyncIterable<Entry> {
    const bounds = { prefix: this.#key(space, '') };
    return scan(this.#options.kv, bounds, { consistency: 'linearizable', signal });
  }

  /**
   * Returns false if a condition failed.
   * @param freesSpace lets the batch use the reserve of a full `Kv`
   */
  async #tryBatch(writes: Write[], signal: AbortSignal, freesSpace = false): Promise<boolean> {
    const { kv } = this.#options;
    const { acks } = kv.guarantees;
    // A failover must not undo a write after chunks were removed because of it.
    const ack = (['quorum', 'all'] as const).find((level) => acks.includes(level));
    const options: BatchOptions = { ack, signal, ...(freesSpace && { useReserve: true }) };
    try {
      await kv.batch(writes, options);
      return true;
    } catch (error) {
      if (hasCode(error, 'KV_CONFLICT')) return false;
      throw error;
    }
  }

  /**
   * Waits a random time after a conflict. Of concurrent puts of one key, only one wins each round,
   * so if all retried immediately, n puts would cost n²/2 batches.
   */
  #backOff(conflicts: number, signal: AbortSignal): Promise<void> {
    const { clock, random } = this.#options;
    const limitMs = backoffMs(conflicts - IMMEDIATE_RETRIES - 1, FIRST_BACKOFF_MS, MAX_BACKOFF_MS);
    return sleep(clock, random() * limitMs, signal);
  }

  /** Rides out a failover of the `Kv`. `attempt` must be safe to repeat. */
  async #retry<T>(signal: AbortSignal, attempt: () => Promise<T>): Promise<T> {
    const { clock, timeoutMs } = this.#options;
    const giveUpAt = clock.monotonic() + timeoutMs;
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        const isTransient = hasCode(error, 'KV_UNAVAILABLE', 'KV_UNCERTAIN');
        if (!isTransient || clock.monotonic() >= giveUpAt) throw error;
      }
      await sleep(clock, RETRY_DELAY_MS, signal);
    }
  }
}

function put(key: string, record: object, condition?: Write['if']): Write {
  return { type: 'put', key, value: JSON.stringify(record), ...(condition && { if: condition }) };
}
