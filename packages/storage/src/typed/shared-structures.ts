/**
 * The shared structures of a MessagePack store. A *structure* is the list of an object's field
 * names. Values refer to it by number, which makes them smaller and faster to decode.
 *
 * 1. Structures are numbered in the order of their first use, and never change or disappear.
 * 2. Each batch with a put carries the structures that no completed write has stored yet. So no
 *    value is stored without its structures, whichever writes are rejected or lost in a crash.
 * 3. Each structure is stored twice, before and after all typed keys. One corrupt block or table
 *    therefore makes no value in another unreadable, before or after a salvage.
 * 4. A value records how many structures there were, and their checksum. If both copies of one are
 *    lost, and its number is used again, the old values fail and do not get wrong field names.
 */
import { hashKey } from '../engine/key-hash.ts';
import { StorageError } from '../errors.ts';
import type { Operation, Reader } from '../key-value-store.ts';
import { HIGH, LOW } from './reserved-keys.ts';

/** Part of the format. Further structures are defined inline, in each value that uses them. */
export const MAX_STRUCTURES = 255;
/** An object with more fields, or longer names, is probably a dictionary whose keys never recur. */
const MAX_FIELDS = 128;
const MAX_STRUCTURE_BYTES = 4096;

const NAME = 'msgpack';

const encoder = /* @__PURE__ */ new TextEncoder();
const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

type Put = Extract<Operation, { type: 'put' }>;

/** @private */
export interface UnsavedStructures {
  readonly puts: readonly Put[];
  /** To be called once a write with `puts` has resolved. */
  onSaved(): void;
}

export class SharedStructures {
  /** The field names of each structure. */
  readonly fields: (readonly string[])[] = [];
  /** The 16-bit checksum of the first n structures, for each n. */
  readonly checksums: number[] = [0];
  readonly #reader: Reader;
  readonly #maxBytes: number;
  /** The structures before this one are known to have both copies in the store. */
  #saved = 0;

  /** @param maxValueBytes that of the store, if structures may be added to it */
  constructor(reader: Reader, maxValueBytes = 0) {
    this.#reader = reader;
    this.#maxBytes = Math.min(maxValueBytes, MAX_STRUCTURE_BYTES);
  }

  get isWritable(): boolean {
    return this.#maxBytes > 0;
  }

  /**
   * Reads the stored structures that are not known yet.
   * @throws {StorageError} `STORAGE_CORRUPT` if neither copy of one can be read
   */
  load(): void {
    for (let number = this.fields.length; number < MAX_STRUCTURES; number += 1) {
      const copies = [LOW, HIGH].map((end) => this.#read(structureKey(end, number)));
      const intact = copies.filter((copy) => copy instanceof Uint8Array);
      if (intact[0] === undefined) {
        // Both copies are written together, so one that is absent shows that there is none.
        if (copies.includes(undefined)) return;
        throw copies[0];
      }
      // With one copy, it counts as unsaved, so that the next put restores the other.
      if (intact.length === 2 && this.#saved === number) this.#saved += 1;
      this.add(JSON.parse(decoder.decode(intact[0])));
    }
  }

  mayShare(fields: readonly string[]): boolean {
    return fields.length <= MAX_FIELDS && bytesOf(fields).length <= this.#maxBytes;
  }

  add(fields: readonly string[]): void {
    const bytes = bytesOf(fields);
    this.fields.push(fields);
    this.checksums.push(hashKey(bytes, 0, bytes.length, this.checksums.at(-1)) & 0xffff);
  }

  unsaved(): UnsavedStructures | undefined {
    const count = this.fields.length;
    if (this.#saved === count || !this.isWritable) return undefined;
    const puts: Put[] = [];
    for (let number = this.#saved; number < count; number += 1) {
      const value = bytesOf(this.fields[number]!);
      for (const end of [LOW, HIGH])
        puts.push({ type: 'put', key: structureKey(end, number), value });
    }
    const onSaved = (): void => {
      this.#saved = Math.max(this.#saved, count);
    };
    return { puts, onSaved };
  }

  /** Returns the error if the copy is in a corrupt block. */
  #read(key: Uint8Array): Uint8Array | StorageError | undefined {
    try {
      return this.#reader.get(key);
    } catch (error) {
      if (error instanceof StorageError && error.code === 'STORAGE_CORRUPT') return error;
      throw error;
    }
  }
}

export function isStructureKey(key: Uint8Array): boolean {
  const isAtEnd = key[0] === LOW || key[0] === HIGH;
  return isAtEnd && key.length === NAME.length + 2 && decoder.decode(key.subarray(1, -1)) === NAME;
}

function structureKey(end: number, number: number): Uint8Array {
  return Uint8Array.of(end, ...encoder.encode(NAME), number);
}

function bytesOf(fields: readonly string[]): Uint8Array {
  return encoder.encode(JSON.stringify(fields));
}
