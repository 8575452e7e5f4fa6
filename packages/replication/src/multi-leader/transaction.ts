/** One group of changes, and the engine batch that stores them with their log segments. */
import type { Operation } from '@ds/storage';
import { binaryText } from '../conflicts/version.ts';
import {
  applyChange,
  type Change,
  joinVectors,
  type Origin,
  originOf,
  type Value,
  type Vector,
} from './causality.ts';
import {
  BlockWriter,
  DATA,
  decodeBlock,
  decodeValues,
  encodeValues,
  LOG,
  type Metadata,
  numberedKey,
} from './format.ts';
import type { Settings } from './options.ts';

/** The new values of a key. */
export interface Update {
  readonly key: Uint8Array;
  readonly existed: boolean;
  readonly values: readonly Value[];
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
  readonly vector: Map<number, Origin>;
  readonly updates: Map<string, Update> = new Map();
  readonly #settings: Settings;
  readonly #segments: Uint8Array[] = [];
  readonly #block = new BlockWriter();

  constructor(settings: Settings, vector: Vector) {
    this.#settings = settings;
    this.vector = new Map(vector);
  }

  get(key: Uint8Array, id: string = binaryText(key)): readonly Value[] {
    return this.updates.get(id)?.values ?? decodeValues(this.#settings.store.get(key));
  }

  /** Applies and logs `change`. If `check` throws for the resulting values, nothing changes. */
  add(change: Change, check: (key: Uint8Array, values: readonly Value[]) => void): void {
    const { key } = change;
    const id = binaryText(key);
    const before = this.get(key, id);
    const values = applyChange(before, change);
    if (change.value !== undefined) check(key, values);
    const existed = this.updates.get(id)?.existed ?? before.length > 0;
    this.updates.set(id, { key, existed, values });
    this.vector.set(change.writer, originOf(change));
    this.#block.add(change);
    if (this.#block.length >= this.#settings.batchBytes) this.#segments.push(this.#block.take());
  }

  /** The operations on the log, which is trimmed to `maxLogBytes`, and the metadata after them. */
  finish(metadata: Metadata): [Operation[], Metadata] {
    const { store, maxLogBytes } = this.#settings;
    if (this.#block.length > 0) this.#segments.push(this.#block.take());
    let { logStart, logEnd, logBytes, floor } = metadata;
    const batch: Operation[] = [];
    for (const value of this.#segments) {
      batch.push({ type: 'put', key: numberedKey(LOG, logEnd++), value });
      logBytes += value.length;
    }
    for (; logBytes > maxLogBytes; logStart += 1) {
      const key = numberedKey(LOG, logStart);
      const segment = this.#segments[logStart - metadata.logEnd] ?? store.get(key);
      floor = [...joinVectors(new Map(), [...floor, ...decodeBlock(segment)]).values()];
      logBytes -= segment!.length;
      batch.push({ type: 'delete', key });
    }
    const vector = [...this.vector.values()];
    return [batch, { ...metadata, vector, floor, logStart, logEnd, logBytes }];
  }
}
