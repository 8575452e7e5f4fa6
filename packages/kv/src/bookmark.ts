import {
  argument,
  fromBase64,
  hasMethods,
  integer,
  name,
  show,
  text as string,
  toBase64Url,
} from '@ds/internal';
import { toBytes } from './bytes.ts';
import { KvError } from './errors.ts';

/** A point in the history of one source, such as a leader or a shard. */
export interface Position {
  /** The source's generation, such as a leader's term. It is compared first. */
  readonly epoch: number;
  /** The offset within the source's history. */
  readonly position: number;
}

const FORMAT_VERSION = 1;
const MAX_LENGTH = 4096;
const count = /* @__PURE__ */ integer(0);

/**
 * A session token that gives read-your-writes and monotonic reads across nodes. Pass it to every
 * call, which advances it, and read with `consistency: 'session'`. Keep one bookmark per store.
 *
 * Its text is safe in a cookie, header or URL. The text is not signed, so stores treat it as
 * untrusted.
 *
 * @example
 * ```ts
 * const bookmark = new Bookmark(cookies.session);
 * await leader.put('cart', 'tea', { bookmark });
 * await follower.get('cart', { bookmark, consistency: 'session' }); // sees the put
 * cookies.session = bookmark.toString();
 * ```
 */
export class Bookmark {
  #store: string | undefined;
  readonly #positions = new Map<string, Position>();

  /**
   * Starts a session, or continues one.
   *
   * @param text the result of `toString()`; absent or empty for a new session
   */
  constructor(text?: string) {
    if (text === undefined || argument('Bookmark: the text', text, string) === '') return;
    try {
      this.#parse(text);
    } catch (cause) {
      const message = 'the bookmark is malformed; discard it and start a new session';
      throw new KvError('KV_INVALID_BOOKMARK', message, { cause });
    }
  }

  /**
   * Returns the text from which `new Bookmark(text)` continues the session.
   *
   * @throws {KvError} `KV_TOO_LARGE` above 4 KiB; 32 sources with ids of 48 ASCII letters fit
   */
  toString(): string {
    if (this.#store === undefined) return '';
    const fields: unknown[] = [FORMAT_VERSION, this.#store];
    for (const source of [...this.#positions.keys()].sort()) {
      const { epoch, position } = this.#positions.get(source)!;
      fields.push(source, epoch, position);
    }
    const text = toBase64Url(toBytes('the bookmark', JSON.stringify(fields)));
    if (text.length <= MAX_LENGTH) return text;
    const message = `the bookmark of ${this.#positions.size} sources exceeds ${MAX_LENGTH} bytes; start a new session`;
    throw new KvError('KV_TOO_LARGE', message);
  }

  /** The same text as {@link toString}. */
  toJSON(): string {
    return this.toString();
  }

  /** Adds everything that `other` has seen. */
  merge(other: Bookmark): void {
    if (!isBookmark(other)) {
      throw new TypeError(`merge: the argument must be a Bookmark, got ${show(other)}`);
    }
    const { store } = other;
    if (store === undefined) return;
    for (const [source, at] of other.positions(store)) this.advance(store, source, at);
  }

  /** For implementers: the store that the bookmark belongs to; undefined in a new session. */
  get store(): string | undefined {
    return this.#store;
  }

  /** For implementers: the positions seen, by source. Rejects a bookmark of another store. */
  positions(store: string): ReadonlyMap<string, Position> {
    this.#checkStore(store);
    return this.#positions;
  }

  /** For implementers: records a position. Keeps the maximum, comparing epochs first. */
  advance(store: string, source: string, at: Position): void {
    this.#checkStore(store);
    argument('advance: the source', source, string);
    const epoch = argument('advance: epoch', at?.epoch, count);
    const position = argument('advance: position', at.position, count);
    this.#store = store;
    const seen = this.#positions.get(source);
    if (seen && (epoch - seen.epoch || position - seen.position) <= 0) return;
    this.#positions.set(source, { epoch, position });
  }

  /**
   * For implementers: removes a source from the bookmark if it is still exactly at `at`. Use it to
   * keep a bookmark small when you are about to record a position that implies this one.
   * `connectKv` removes the same sources from the client's bookmark.
   */
  forget(store: string, source: string, at: Position): void {
    this.#checkStore(store);
    const seen = this.#positions.get(argument('forget: the source', source, string));
    const epoch = argument('forget: epoch', at?.epoch, count);
    const position = argument('forget: position', at.position, count);
    if (seen?.epoch === epoch && seen.position === position) this.#positions.delete(source);
  }

  #checkStore(store: string): void {
    argument('Bookmark: the store', store, name);
    if (this.#store === undefined || this.#store === store) return;
    const message = 'the bookmark belongs to another store; keep one bookmark per store';
    throw new KvError('KV_INVALID_BOOKMARK', message);
  }

  #parse(text: string): void {
    if (text.length > MAX_LENGTH) throw new RangeError(`longer than ${MAX_LENGTH} characters`);
    const bytes = fromBase64(text);
    const fields = JSON.parse(new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes));
    if (!Array.isArray(fields)) throw new TypeError('not a list of fields');
    for (let i = 2; i < fields.length; i += 3) {
      this.advance(fields[1], fields[i], { epoch: fields[i + 1], position: fields[i + 2] });
    }
    // Each bookmark has one encoding, so this also checks the format version.
    if (this.toString() !== text) throw new RangeError('unknown format');
  }
}

/** True also for a bookmark of another copy of this package. */
export function isBookmark(value: unknown): boolean {
  return value instanceof Bookmark || hasMethods(value, 'positions', 'advance', 'forget');
}
