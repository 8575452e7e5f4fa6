/**
 * One group of changes, and the engine batch that stores them with their log segments.
 *
 * Invariant: nothing outside the transaction changes until its batch is durable.
 */
import { byteString } from '@ds/internal';
import type { Operation } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import {
  applyChange,
  type Change,
  type Origin,
  type Value,
  type Vector,
  vectorOf,
} from './causality.ts';
import {
  BlockWriter,
  CHECKPOINT_KEY,
  DATA,
  decodeBlock,
  decodeValues,
  encodeValues,
  LOG,
  type Metadata,
  numberedKey,
} from './format.ts';
import type { Settings } from './options.ts';
import type { VectorEntry } from './version-vector.ts';

/** The new values of a key. */
export interface Update {
  readonly key: Uint8Array;
  readonly existed: boolean;
  readonly values: readonly Value[];
}

/** What a commit stores besides the values of keys. */
export interface Commit {
  readonly metadata: Metadata;
  readonly batch?: readonly Operation[];
  /** The entries that change. */
  readonly vector?: readonly VectorEntry[];
  readonly floor?: readonly Origin[];
  /** Whether it may use the engine's reserve on a full disk. */
  readonly useReserve?: boolean;
}

export function operationOf({ key, values }: Update): Operation {
  if (values.length === 0) return { type: 'delete', key };
  return { type: 'put', key, value: encodeValues(values) };
}

export function keysAfter(keys: number, updates: readonly Update[]): number {
  let count = keys;
  for (const { key, existed, values } of updates) {
    if (key[0] === DATA) count += Number(values.length > 0) - Number(existed);
  }
  return count;
}

export class Transaction {
  readonly vector: Vector;
  readonly updates: Map<string, Update> = new Map();
  readonly #settings: Settings;
  readonly #entries = new Map<number, VectorEntry>();
  readonly #segments: Uint8Array[] = [];
  readonly #block = new BlockWriter();

  constructor(settings: Settings, vector: Vector) {
    this.#settings = settings;
    this.vector = { get: (writer) => this.#entries.get(writer) ?? vector.get(writer) };
  }

  get(key: Uint8Array, id: string = byteString(key)): readonly Value[] {
    return this.updates.get(id)?.values ?? decodeValues(this.#settings.store.get(key));
  }

  /** Applies and logs `change`. If `check` throws for the resulting values, nothing changes. */
  add(change: Change, check: (key: Uint8Array, values: readonly Value[]) => void): void {
    const { key } = change;
    const id = byteString(key);
    const before = this.get(key, id);
    const values = applyChange(before, change);
    if (change.value !== undefined) check(key, values);
    const existed = this.updates.get(id)?.existed ?? before.length > 0;
    this.updates.set(id, { key, existed, values });
    if (compareBytes(key, CHECKPOINT_KEY) === 0) this.#archive(change);
    this.#setEntry(change, false);
    this.#block.add(change);
    if (this.#block.length >= this.#settings.batchBytes) this.#segments.push(this.#block.take());
  }

  /** Appends the changes to the log, and trims it to `maxLogBytes`. */
  finish(metadata: Metadata, maxLogBytes: number): Commit {
    if (this.#block.length > 0) this.#segments.push(this.#block.take());
    let { logStart, logEnd, logBytes } = metadata;
    const batch: Operation[] = [];
    for (const value of this.#segments) {
      batch.push({ type: 'put', key: numberedKey(LOG, logEnd++), value });
      logBytes += value.length;
    }
    const trimmed: Origin[] = [];
    for (; logBytes > maxLogBytes; logStart += 1) {
      const key = numberedKey(LOG, logStart);
      const segment = this.#segments[logStart - metadata.logEnd] ?? this.#settings.store.get(key);
      trimmed.push(...vectorOf(decodeBlock(segment)).values());
      logBytes -= segment!.length;
      batch.push({ type: 'delete', key });
    }
    return {
      metadata: { ...metadata, logStart, logEnd, logBytes },
      batch,
      vector: [...this.#entries.values()],
      floor: trimmed,
    };
  }

  /** A checkpoint implies the entries that it names, unless their writers have advanced since. */
  #archive(checkpoint: Change): void {
    for (const { writer, stamp } of checkpoint.replaces) {
      const entry = this.vector.get(writer);
      if (entry?.stamp === stamp) this.#setEntry(entry, true);
    }
  }

  #setEntry({ writer, replica, sequence, stamp }: Origin, isArchived: boolean): void {
    this.#entries.set(writer, { writer, replica, sequence, stamp, isArchived });
  }
}
