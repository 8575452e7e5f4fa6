/**
 * Per-person encryption keys, and field encryption with them (AES-256-GCM).
 *
 * Invariants: a key is durable before any ciphertext made with it is returned, and is gone from the
 * store and its files when `erase` resolves. Its ciphertexts then decrypt to `null` in every copy of the journal.
 * Each ciphertext carries the key's fingerprint, which distinguishes erasure from corruption.
 */
import { createCipheriv, createDecipheriv, createHash } from 'node:crypto';
import {
  argument,
  callable,
  checkJson,
  checkOptions,
  isPlainObject,
  keyValueStore,
  required,
  sharedByCopies,
  withByteStore,
} from '@ds/internal';
import type { KeyValueStore, WithTypedView } from '@ds/storage';
import { nameKey, SPACE } from '../embedded/keys.ts';
import { JournalError } from '../errors.ts';
import { shortWord } from '../validate.ts';

/** Options of {@link openKeyVault}. */
export interface KeyVaultOptions {
  /** Holds the keys; may be the journal's store. Back the keys up separately from the journal. */
  readonly store: KeyValueStore;
  /** `randomBytes` of `node:crypto`. */
  readonly randomBytes: (length: number) => Uint8Array;
}

/** An encrypted field as stored in a record. */
export interface Sealed {
  /** The person's id. It stays in plaintext, so use an opaque id, not a name. */
  readonly $person: string;
  /** The encrypted value, as text. */
  readonly $sealed: string;
}

/**
 * Encrypts each person's data with a key of their own (AES-256-GCM), so that deleting the key
 * erases the data in every copy of the journal.
 */
export interface KeyVault {
  /** Encrypts a value for a field of `data` or `metadata`. Creates the person's key if needed. */
  seal(person: string, value: unknown): Promise<Sealed>;
  /** Returns `data` with all sealed fields decrypted. Fields of erased people become `null`. */
  open<T = unknown>(data: unknown): T;
  /**
   * Deletes the person's key, and removes its bytes from the store's files.
   * @throws {StorageError} `STORAGE_BUSY` if an older snapshot, scan or read-only store stays open
   *   for 30 seconds. The key is deleted by then; repeat the call to remove its bytes.
   */
  erase(person: string): Promise<void>;
}

/**
 * For each store, the promise of the last queued key operation. All vaults on a store share this
 * queue. Without it, two concurrent `seal` calls for a new person would each create a key, one
 * would overwrite the other, and the data encrypted with the overwritten key would be lost.
 */
const LAST = /* @__PURE__ */ sharedByCopies(
  'journal/key-vault-writes',
  () => new WeakMap<KeyValueStore, Promise<unknown>>(),
);

const KEY_BYTES = 32;
const FINGERPRINT_BYTES = 8;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/**
 * Opens the vault whose keys are in `store`.
 *
 * @example
 * ```ts
 * const vault = openKeyVault({ store, randomBytes });
 * const data = { buyer: await vault.seal('customer-7', { name: 'Ada' }) };
 * await vault.erase('customer-7');
 * vault.open(data); // { buyer: null }
 * ```
 */
export function openKeyVault(options: WithTypedView<KeyVaultOptions>): KeyVault {
  const given = withByteStore(
    checkOptions('openKeyVault', options, {
      store: required(keyValueStore('sync')),
      randomBytes: required(callable),
    }),
  );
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
    // Outside the queue, because it is slow, and leaves a key that was created meanwhile alone.
    await this.#store.purge?.(key);
  }

  #serialized<T>(run: () => Promise<T>): Promise<T> {
    const result = (LAST.get(this.#store) ?? Promise.resolve()).then(run);
    // Drops the result, which may be a key.
    const ended = (): void => {};
    LAST.set(this.#store, result.then(ended, ended));
    return result;
  }

  async #keyOf(person: string): Promise<Uint8Array> {
    const key = nameKey(SPACE.person, person);
    const known = this.#store.get(key);
    if (known !== undefined) return known;
    const value = new Uint8Array(this.#randomBytes(KEY_BYTES));
    if (value.length !== KEY_BYTES)
      throw new TypeError('randomBytes must return the requested number of bytes');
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
      const message = `a sealed field of '${person}' failed authentication: it was changed after encryption`;
      throw new JournalError('JOURNAL_CORRUPT', message, { cause });
    }
  }
}

/** Distinguishes successive keys of one person without revealing the key. */
function fingerprintOf(key: Uint8Array): Buffer {
  return createHash('sha256').update('mark').update(key).digest().subarray(0, FINGERPRINT_BYTES);
}
