/**
 * A read model as a projection changes it, and as everybody else reads it.
 *
 * The changes of one commit are gathered first: an entry that a thousand events change is read and
 * written once.
 */
import {
  argument,
  callable,
  frozenCopy,
  requireSync,
  type Validator,
  validator,
} from '@ds/internal';
import { decodeJson, encodeJson } from './keys.ts';

/** What a projection changes. Keys are strings, values what JSON can hold; they come frozen. */
export interface Model<Value> {
  get(key: string): Value | undefined;
  put(key: string, value: Value): void;
  /** Puts what `change` makes of the entry, or of `initialValue` where there is none. */
  update(key: string, change: (value: Value) => Value): void;
  delete(key: string): void;
}

export const entryKey: Validator<string> = validator(
  'a string of whole characters',
  (value) => typeof value === 'string' && value.isWellFormed(),
  'string',
);

/** One key with its new value; without one it is deleted. */
export interface Change {
  readonly key: string;
  readonly value: Uint8Array | undefined;
}

export class WriteSet<Value> implements Model<Value> {
  readonly #initialValue: Value;
  readonly #read: (key: string) => Uint8Array | undefined;
  /** What was read or changed, by key. */
  readonly #values = new Map<string, Value | undefined>();
  readonly #changed = new Set<string>();
  readonly #maxKeyBytes: number;

  constructor(
    initialValue: Value,
    maxKeyBytes: number,
    read: (key: string) => Uint8Array | undefined,
  ) {
    this.#initialValue = initialValue;
    this.#maxKeyBytes = maxKeyBytes;
    this.#read = read;
  }

  get(key: string): Value | undefined {
    argument('get: the key', key, entryKey);
    if (this.#values.has(key)) return this.#values.get(key);
    const stored = this.#read(key);
    const value = stored && frozenCopy('the read model', decodeJson(stored) as Value);
    this.#values.set(key, value);
    return value;
  }

  put(key: string, value: Value): void {
    argument('put: the key', key, entryKey);
    if (value === undefined) throw new TypeError('put: the value is missing; delete removes a key');
    this.#set(key, frozenCopy(`put: the value of '${key}'`, value));
  }

  update(key: string, change: (value: Value) => Value): void {
    argument('update: the change', change, callable);
    const advice = 'a projection can only use its events';
    const before = this.get(key);
    const value = requireSync(
      'update',
      change(before === undefined ? this.#initialValue : before),
      advice,
    );
    if (value === undefined) {
      throw new TypeError(`update: the function has returned nothing for '${key}'`);
    }
    this.#set(key, frozenCopy(`update: the value of '${key}'`, value));
  }

  delete(key: string): void {
    argument('delete: the key', key, entryKey);
    this.#set(key, undefined);
  }

  /** All that was changed. */
  *list(): Iterable<Change> {
    for (const key of this.#changed) {
      const value = this.#values.get(key);
      yield { key, value: value === undefined ? undefined : encodeJson(value) };
    }
  }

  #set(key: string, value: Value | undefined): void {
    // No character takes more than 3 bytes for each of its units.
    if (key.length * 3 > this.#maxKeyBytes && bytesIn(key) > this.#maxKeyBytes) {
      throw new RangeError(`a key of this store has at most ${this.#maxKeyBytes} bytes`);
    }
    this.#values.set(key, value);
    this.#changed.add(key);
  }
}

function bytesIn(text: string): number {
  return new TextEncoder().encode(text).length;
}
