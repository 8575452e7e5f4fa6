/**
 * The server side of remote watches, which clients read page by page with long polls.
 *
 * A cursor reads at most one page ahead of its client, so backpressure reaches the store, which
 * coalesces changes. The last page is retained until the next is requested, because its response
 * may be lost.
 *
 * A replica that is cut off from its peers sees no changes, which looks like an idle store. So
 * empty pages trigger a read at the default level, and all watches end if it is unavailable.
 *
 * A late duplicate of the first poll can create a second cursor under the same watch id. Each page
 * therefore names its cursor, and the client starts again when the name changes.
 *
 * Cost: two pages per watch. A cursor expires `IDLE_MS` after its last poll.
 */
import type { Clock, Timer } from '@ds/clock';
import { byteString } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import { measurePlain } from '@ds/transport/internal';
import { KvError } from '../errors.ts';
import { asStored } from '../intents/as-stored.ts';
import type { Entry, Kv } from '../kv.ts';
import { encodeChange, type PollRequest } from './protocol.ts';

const PAGE_BYTES = 64 * 1_024;
const MAX_WAIT_MS = 5_000;
const IDLE_MS = 30_000;
const PROBE_INTERVAL_MS = 1_000;
const MAX_WATCHES = 10_000;
const PROBE_KEY = Uint8Array.of(0);

/** Encoded changes, or `null` if the client must start a new watch. */
type Page = readonly unknown[] | null;

/** Returns what a response carries instead of an entry that does not fit in it. */
export type Oversize = (entry: Entry) => unknown;

export class ServedWatches {
  readonly #kv: Kv;
  readonly #clock: Clock;
  readonly #cursors = new Map<string, Cursor>();
  readonly #instance: string;
  #cursorCount = 0;
  #nextProbeMs = Number.NEGATIVE_INFINITY;

  constructor(kv: Kv, clock: Clock, instance: string) {
    this.#instance = instance;
    this.#kv = kv;
    this.#clock = clock;
  }

  get size(): number {
    return this.#cursors.size;
  }

  async poll(
    from: NodeId,
    request: PollRequest,
    room: number,
    oversize: Oversize,
    isPlain: boolean,
  ): Promise<[cursor: string, changes: Page] | null> {
    const [, id, number, prefix, , waitMs] = request;
    const key = keyOf(from, id);
    if (number === 0 && !this.#cursors.has(key)) {
      if (this.#cursors.size >= MAX_WATCHES) {
        throw new KvError('KV_UNAVAILABLE', `the server has ${MAX_WATCHES} open watches`);
      }
      const name = `${this.#instance}.${this.#cursorCount++}`;
      const cursor = new Cursor(name, from, this.#clock, () => this.#cursors.delete(key));
      cursor.prefix = byteString(prefix);
      this.#cursors.set(key, cursor);
      void cursor.fill(this.#kv, prefix, room, oversize, isPlain);
    }
    const cursor = this.#cursors.get(key);
    // `authorize` has approved only the prefix in this poll. Refuse the poll if its watch id
    // belongs to a cursor that reads another prefix.
    if (cursor?.prefix !== byteString(prefix)) return null;
    const page = await cursor.page(number, Math.min(waitMs, MAX_WAIT_MS));
    if (page?.length === 0) void this.#probe();
    return page ? [cursor.name, page] : null;
  }

  end(from: NodeId, id: string): void {
    this.#cursors.get(keyOf(from, id))?.close();
  }

  endAll(from: NodeId): void {
    for (const cursor of this.#cursors.values()) if (cursor.client === from) cursor.close();
  }

  close(): void {
    for (const cursor of this.#cursors.values()) cursor.close();
  }

  async #probe(): Promise<void> {
    if (this.#clock.monotonic() < this.#nextProbeMs) return;
    this.#nextProbeMs = Number.POSITIVE_INFINITY;
    try {
      await this.#kv.get(PROBE_KEY);
    } catch (error) {
      // Other failures concern the probed key, or reach the clients through their watches.
      if (error instanceof KvError && error.code === 'KV_UNAVAILABLE') this.close();
    }
    this.#nextProbeMs = this.#clock.monotonic() + PROBE_INTERVAL_MS;
  }
}

function keyOf(from: NodeId, id: string): string {
  return `${id.length} ${id}${from}`;
}

class Cursor {
  readonly name: string;
  readonly client: NodeId;
  prefix = '';
  readonly #clock: Clock;
  readonly #onClose: () => void;
  readonly #closing = new AbortController();
  #changes: unknown[] = [];
  #bytes = 0;
  #failure: { readonly error: unknown } | undefined;
  #number = -1;
  #page: Promise<Page> = Promise.resolve(null);
  #idle: Timer;
  #onChange: (() => void) | undefined;
  #onTaken: (() => void) | undefined;

  constructor(name: string, client: NodeId, clock: Clock, onClose: () => void) {
    this.name = name;
    this.client = client;
    this.#clock = clock;
    this.#onClose = onClose;
    this.#idle = clock.setTimer(IDLE_MS, () => this.close());
  }

  /** Reads the store's watch into the next page, pausing while that is full. Never rejects. */
  async fill(
    kv: Kv,
    prefix: Uint8Array,
    room: number,
    oversize: Oversize,
    isPlain: boolean,
  ): Promise<void> {
    const { signal } = this.#closing;
    try {
      for await (const change of kv.watch(prefix, isPlain ? { signal } : asStored({ signal }))) {
        const encoded = encodeChange(change);
        const bytes = measurePlain(encoded);
        if (
          this.#bytes > 0 &&
          this.#bytes + bytes > Math.min(room, PAGE_BYTES) &&
          !signal.aborted
        ) {
          await new Promise<void>((resolve) => (this.#onTaken = resolve));
        }
        if (signal.aborted) return;
        const isLarge = change.type === 'put' && bytes > room;
        this.#changes.push(isLarge ? oversize(change) : encoded);
        this.#bytes += bytes;
        this.#onChange?.();
      }
      throw new KvError('KV_UNAVAILABLE', 'the served store has ended the watch');
    } catch (error) {
      this.#failure = { error };
      this.#onChange?.();
    }
  }

  /** Returns the next page, or the previous one again. */
  page(number: number, waitMs: number): Promise<Page> | null {
    if (number !== this.#number && number !== this.#number + 1) return null;
    this.#idle.cancel();
    this.#idle = this.#clock.setTimer(IDLE_MS, () => this.close());
    if (number !== this.#number) this.#page = this.#next(waitMs);
    this.#number = number;
    return this.#page;
  }

  close(): void {
    if (this.#closing.signal.aborted) return;
    this.#idle.cancel();
    this.#onClose();
    this.#closing.abort();
    this.#onChange?.();
    this.#onTaken?.();
  }

  async #next(waitMs: number): Promise<Page> {
    if (this.#changes.length === 0 && this.#failure === undefined) {
      await new Promise<void>((resolve) => {
        const timer = this.#clock.setTimer(waitMs, resolve);
        this.#onChange = () => {
          timer.cancel();
          resolve();
        };
      });
      this.#onChange = undefined;
    }
    if (this.#closing.signal.aborted) return null;
    const changes = this.#changes;
    if (changes.length === 0 && this.#failure !== undefined) {
      this.close();
      throw this.#failure.error;
    }
    this.#changes = [];
    this.#bytes = 0;
    this.#onTaken?.();
    return changes;
  }
}
