/** Messages, and their mapping to partitions and journal records. */
import { murmur3 } from '@ds/hashring/internal';
import {
  checkOptions,
  exceedsJsonLength,
  type Fields,
  integer,
  isPlainObject,
  jsonText,
  narrowing,
  recordOf,
  required,
  type TraceContext,
  text,
  validator,
  word,
} from '@ds/internal';
import type { JournalRecord, NewRecord, StreamWrite } from '@ds/journal';
import { processed } from '../diagnostics.ts';
import { BrokerError } from '../errors.ts';

/**
 * The largest message. It leaves room for stream names and an offset commit within the 1,000,000
 * bytes that a cluster accepts in one append.
 */
const MAX_MESSAGE_BYTES = 960 * 1024;

/** A message for {@link Topic.publish}. */
export interface NewMessage<V = unknown> {
  /**
   * Messages with the same key go to the same partition, and so keep their order. Without a key,
   * `id` selects the partition; without both, partitions take turns.
   */
  readonly key?: string | null | undefined;
  /** JSON data or a Uint8Array. With key and headers, at most 960 KiB. */
  readonly value: V;
  /**
   * Event time in ms since the Unix epoch. Any finite value is stored, and none affects order,
   * replay or retention.
   * @default the time of the append
   */
  readonly timestamp?: number | undefined;
  /**
   * A deduplication id of 1 to 128 bytes. The message is dropped if its partition retains one with
   * the same id, which makes retries idempotent.
   */
  readonly id?: string;
  /** Strings that are stored and delivered with the message. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** Overrides the choice of partition. */
  readonly partition?: number | undefined;
}

/** A stored message of a topic. */
export interface Message<V = unknown> {
  /** The number of the partition, from 0. */
  readonly partition: number;
  /** Consecutive within a partition, starting at 1, except where compaction left gaps. */
  readonly offset: number;
  /** The key that it was published with, if any. */
  readonly key: string | undefined;
  /** JSON data or a Uint8Array. */
  readonly value: V;
  /** The event time in ms since the Unix epoch: the publisher's, or else the time of the append. */
  readonly timestamp: number;
  /** When the journal stored the message, in ms. Always set by a topic; not enumerable. */
  readonly appendedAt?: number;
  /** The publisher's headers, if any. */
  readonly headers: Readonly<Record<string, string>> | undefined;
}

type Metadata = Partial<Pick<Message, 'key' | 'timestamp' | 'headers'>> & { trace?: unknown };

/** The stored, unvalidated trace contexts of messages that were read while observed. */
export const storedContexts: WeakMap<Message, unknown> = /* @__PURE__ */ new WeakMap();

export class MessageEncoder {
  readonly #topic: string;
  readonly #partitions: number;
  readonly #fields: Fields<NewMessage>;
  #turn = 0;

  constructor(topic: string, partitions: number) {
    this.#topic = topic;
    this.#partitions = partitions;
    this.#fields = {
      key: validator('a string', (key) => key === null || typeof key === 'string'),
      value: required(validator('JSON data or a Uint8Array', (value) => value !== undefined)),
      timestamp: validator('a finite number of ms', Number.isFinite, 'number'),
      id: narrowing(word(128)),
      headers: recordOf(text),
      partition: integer(0, partitions - 1),
    };
  }

  /** Validates a message, and returns its partition and a record that shares no data with it. */
  encode(message: NewMessage): [number, NewRecord] {
    if (isPlainObject(message) && message.value === undefined) {
      throw new TypeError('publish: a message must have a value; pass the payload as { value }');
    }
    const checked = checkOptions('publish: a message', message, this.#fields);
    const { key, value, timestamp, id, headers } = checked;
    const metadata: Record<string, unknown> = {};
    if (key != null) metadata.key = key;
    if (timestamp !== undefined) metadata.timestamp = timestamp;
    if (headers !== undefined) metadata.headers = { ...headers };
    if (
      exceedsJsonLength(value, MAX_MESSAGE_BYTES) ||
      exceedsJsonLength(metadata, MAX_MESSAGE_BYTES)
    ) {
      throw this.#tooLarge('more');
    }
    const json = value instanceof Uint8Array ? '' : jsonText('publish: value', value);
    const isBare = key == null && timestamp === undefined && headers === undefined;
    const texts = isBare ? json : json + JSON.stringify(metadata);
    this.#checkSize(texts, value instanceof Uint8Array ? value.length : 0);
    let data = value;
    if (value instanceof Uint8Array) data = new Uint8Array(value);
    else if (typeof value === 'object') data = JSON.parse(json);
    const record = { type: 'message', data, metadata: isBare ? undefined : metadata };
    // A retry must reach the partition that knows its id.
    const routingKey = key ?? id;
    const hash = routingKey === undefined ? this.#turn++ : murmur3(routingKey.toWellFormed());
    return [
      checked.partition ?? hash % this.#partitions,
      id === undefined ? record : { ...record, id },
    ];
  }

  #checkSize(texts: string, binaryBytes: number): void {
    // A UTF-16 code unit takes at most 3 bytes in UTF-8.
    if (texts.length * 3 + binaryBytes <= MAX_MESSAGE_BYTES) return;
    const bytes = new TextEncoder().encode(texts).length + binaryBytes;
    if (bytes > MAX_MESSAGE_BYTES) throw this.#tooLarge(bytes);
  }

  #tooLarge(bytes: number | 'more'): BrokerError {
    const message = `a message must be at most ${MAX_MESSAGE_BYTES} bytes, got ${bytes}; store the payload elsewhere and publish a reference`;
    return new BrokerError('BROKER_TOO_LARGE', message, { topic: this.#topic });
  }
}

/** Returns the writes with `trace` in the metadata of every message. */
export function withContext(writes: StreamWrite[], trace: TraceContext | undefined): StreamWrite[] {
  if (trace === undefined) return writes;
  return writes.map(({ stream, records }) => ({
    stream,
    records: records.map((record) => ({ ...record, metadata: { ...record.metadata, trace } })),
  }));
}

export function decodeMessage<V>(partition: number, record: JournalRecord): Message<V> {
  const {
    key,
    timestamp = record.recordedAt,
    headers,
    trace,
  } = (record.metadata ?? {}) as Metadata;
  const message = {
    partition,
    offset: record.version,
    key,
    value: record.data as V,
    timestamp,
    headers,
  };
  // Not enumerable, so that a message prints, compares and serializes as its published fields.
  Object.defineProperty(message, 'appendedAt', { value: record.recordedAt });
  if (trace !== undefined && processed.hasSubscribers) storedContexts.set(message, trace);
  return message;
}
