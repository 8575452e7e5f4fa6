/**
 * Keys of people, and what is sealed with them (AES-256-GCM).
 *
 * Invariants: a key is durable before anything that it seals is handed out; after `erase` has
 * resolved no store has it. What it sealed then opens as `null`, and so does it in every copy of
 * the journal. Damage is told from that by the key's mark, which stands beside what it sealed.
 */
import { createCipheriv, createDecipheriv, createHash } from 'node:crypto';
import {
  argument,
  callable,
  checkJson,
  checkOptions,
  isPlainObject,
  object,
  required,
} from '@ds/internal';
import type { KeyValueStore } from '@ds/storage';
import { nameKey, SPACE } from '../embedded/keys.ts';
import { JournalError } from '../errors.ts';
import { shortWord } from '../validate.ts';

export interface KeyVaultOptions {
  /** Keeps the keys; it may be the one of the journal. Back it up apart from the journal. */
  readonly store: KeyValueStore;
  /** `randomBytes` of `node:crypto`. */
  readonly randomBytes: (length: number) => Uint8Array;
}

/** A field as it stands in a record. */
export interface Sealed {
  /** Whose it is: stays readable, so take a number, not a name. */
  readonly $person: string;
  readonly $sealed: string;
}

export interface KeyVault {
  /** Seals a value, for a field of `data` or `metadata`. A new person gets a key. */
  seal(person: string, value: unknown): Promise<Sealed>;
  /** `data` with all that is sealed in it opened; `null` for what is about who was erased. */
  open<T = unknown>(data: unknown): T;
  /** Throws the person's key away. The store still has it in old files until it has merged them. */
  erase(person: string): Promise<void>;
}

/**
 * What was last done to the keys of a store. One after the other, whoever has opened them: two that
 * begin with a person at once would make two keys, and what one of them seals would be lost.
 */
const LAST = new WeakMap<KeyValueStore, Promise<unknown>>();

const KEY_BYTES = 32;
const FINGERPRINT_BYTES = 8;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

export function openKeyVault(options: KeyVaultOptions): KeyVault {
  const given = checkOptions('openKeyVault', options, {
    store: required(object<KeyValueStore>('a KeyValueStore', 'get', 'range', 'write', 'sync')),
    randomBytes: required(callable),
  });
  return new StoreKeyVault(given);
}

class StoreKeyVault implements KeyVault {
  readonly #store: KeyValueStore;
  readonly #randomBytes: (length: number) => Uint8Array;

  constructor({ store, randomBytes }: KeyVaultOptions) {
    this.#store = store;
    this.#randomBytes = randomBytes;
  }

  async seal(person: string, value: unknown): Promise<Sealed> {
    argument('seal: the person', person, shortWord);
    checkJson('seal: the value', value);
    const text = JSON.stringify(value);
    const key = await this.#serialized(() => this.#keyOf(person));
    const nonce = this.#randomBytes(NONCE_BYTES);
    const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(Buffer.from(person));
    const sealed = [cipher.update(text, 'utf8'), cipher.final()];
    const parts = [fingerprintOf(key), nonce, ...sealed, cipher.getAuthTag()];
    return { $person: person, $sealed: Buffer.concat(parts).toString('base64') };
  }

  open<T>(data: unknown): T {
    return this.#opened(data) as T;
  }

  async erase(person: string): Promise<void> {
    argument('erase: the person', person, shortWord);
    const key = nameKey(SPACE.person, person);
    await this.#serialized(() => this.#store.write([{ type: 'delete', key }], { durable: true }));
  }

  #serialized<T>(run: () => Promise<T>): Promise<T> {
    const result = (LAST.get(this.#store) ?? Promise.resolve()).then(run);
    // Not the result itself, which may be a key.
    const ended = (): void => {};
    LAST.set(this.#store, result.then(ended, ended));
    return result;
  }

  async #keyOf(person: string): Promise<Uint8Array> {
    const key = nameKey(SPACE.person, person);
    const known = this.#store.get(key);
    if (known !== undefined) return known;
    const value = new Uint8Array(this.#randomBytes(KEY_BYTES));
    if (value.length !== KEY_BYTES) throw new TypeError('randomBytes has to give what it is asked');
    await this.#store.write([{ type: 'put', key, value }], { durable: true });
    return value;
  }

  #opened(value: unknown): unknown {
    if (Array.isArray(value)) return value.map((each) => this.#opened(each));
    if (!isPlainObject(value)) return value;
    const { $person, $sealed } = value as Partial<Sealed>;
    if (typeof $person === 'string' && typeof $sealed === 'string') {
      return this.#unsealed($person, Buffer.from($sealed, 'base64'));
    }
    return Object.fromEntries(
      Object.entries(value).map(([name, field]) => [name, this.#opened(field)]),
    );
  }

  #unsealed(person: string, sealed: Buffer): unknown {
    const key = this.#store.get(nameKey(SPACE.person, person));
    if (key === undefined || !fingerprintOf(key).equals(sealed.subarray(0, FINGERPRINT_BYTES)))
      return null;
    const textAt = FINGERPRINT_BYTES + NONCE_BYTES;
    try {
      const opening = createDecipheriv(
        'aes-256-gcm',
        key,
        sealed.subarray(FINGERPRINT_BYTES, textAt),
      )
        .setAAD(Buffer.from(person))
        .setAuthTag(sealed.subarray(-TAG_BYTES));
      const text = [opening.update(sealed.subarray(textAt, -TAG_BYTES)), opening.final()];
      return JSON.parse(Buffer.concat(text).toString());
    } catch (cause) {
      const message = `what was sealed for '${person}' has been changed since`;
      throw new JournalError('JOURNAL_CORRUPT', message, { cause });
    }
  }
}

/** Tells a key from another one of the same person, and says nothing about it. */
function fingerprintOf(key: Uint8Array): Buffer {
  return createHash('sha256').update('mark').update(key).digest().subarray(0, FINGERPRINT_BYTES);
}
