/**
 * Values in MessagePack, with msgpackr's records. The content is followed by four bytes: the number
 * of shared structures at the time of writing, their checksum, and the tag of the encoding.
 */
import { messageOf, privateBytes } from '@ds/internal';
// @boundaries-ignore this package's own entry, which bundlers leave out if nothing here is used
import { createPacker, type Packer } from '@ds/storage/internal/msgpack';
import { viewOf } from '../engine/slab-copy.ts';
import { StorageError } from '../errors.ts';
import { writtenAsRawBytes } from './keys.ts';
import { packable } from './packable.ts';
import { MAX_STRUCTURES, type SharedStructures } from './shared-structures.ts';

export const MSGPACK_TAG = 0x03;
const TRAILER_BYTES = 4;

/** msgpackr creates a `DataView` for each new source, which costs more than copying a short one. */
const SCRATCH_BYTES = 2048;
/** Up to this length, a loop is faster than creating a view for the native copy. */
const LOOP_BYTES = 48;
let scratch: Uint8Array | undefined;

export class MsgpackValues {
  /** Without them, values are self-contained. */
  readonly structures: SharedStructures | undefined;
  #packer: Packer | undefined;
  /** For a view that adds no structures, and so also uses none. */
  #inlinePacker: Packer | undefined;

  constructor(structures?: SharedStructures) {
    this.structures = structures;
  }

  /** @throws {StorageError} `STORAGE_INVALID_VALUE` */
  encode(value: unknown): Uint8Array {
    const structures = this.structures?.isWritable ? this.structures : undefined;
    const packer = structures ? (this.#packer ?? this.#load(structures)) : this.#inline();
    let packed: ReturnType<Packer['pack']>;
    try {
      packed = packer.pack(packable(value));
    } catch (cause) {
      throw new StorageError('STORAGE_INVALID_VALUE', messageOf(cause), { cause });
    }
    return sealed(packed, structures);
  }

  /** @throws {StorageError} `STORAGE_WRONG_ENCODING`, or `STORAGE_CORRUPT` if it lost a structure */
  decode(bytes: Uint8Array, start: number, end: number): unknown {
    const length = end - start - TRAILER_BYTES;
    if (length <= 0) throw writtenAsRawBytes('a value');
    const count = bytes[end - 4]!;
    const checksum = bytes[end - 3]! | (bytes[end - 2]! << 8);
    let source: Uint8Array;
    if (end - start > SCRATCH_BYTES) source = viewOf(bytes, start, end);
    else {
      source = scratch ??= new Uint8Array(SCRATCH_BYTES);
      copyInto(source, bytes, start, end);
    }
    const isKnown = this.#packer !== undefined && this.structures!.checksums[count] === checksum;
    // Loading reads the store, which may reuse the memory of a borrowed value.
    if (!isKnown) source = source.slice(0, length);
    const packer = isKnown ? this.#packer! : this.#packerFor(count, checksum);
    try {
      return packer.unpack(source, length);
    } catch (cause) {
      throw writtenAsRawBytes('a value', cause);
    }
  }

  /** Reads the structures now, instead of with the first value. */
  preload(): void {
    this.#load(this.structures!);
  }

  /** Whether the structures have been read. */
  get isLoaded(): boolean {
    return this.#packer !== undefined;
  }

  #packerFor(count: number, checksum: number): Packer {
    if (count === 0 && checksum === 0) return this.#inline();
    const packer = this.structures && this.#load(this.structures);
    if (packer && this.structures!.checksums[count] === checksum) return packer;
    throw new StorageError(
      'STORAGE_CORRUPT',
      'a value needs shared structures that the store no longer has; restore a backup, or put the key again',
    );
  }

  #load(structures: SharedStructures): Packer {
    // It would not match the structures if loading them fails halfway.
    this.#packer = undefined;
    structures.load();
    this.#packer = createPacker({
      structures: [...structures.fields],
      maxStructures: MAX_STRUCTURES,
      mayShare: (fields) => structures.mayShare(fields),
      onShared: (all) => {
        for (const fields of all.slice(structures.fields.length)) structures.add(fields);
      },
    });
    return this.#packer;
  }

  #inline(): Packer {
    this.#inlinePacker ??= createPacker({
      structures: [],
      maxStructures: MAX_STRUCTURES,
      mayShare: () => false,
      onShared: () => {},
    });
    return this.#inlinePacker;
  }
}

/**
 * The number of shared structures without which a stored value cannot be decoded.
 * @private
 */
export function structuresNeededBy(stored: Uint8Array): number {
  const isMsgpack = stored.length > TRAILER_BYTES && stored.at(-1) === MSGPACK_TAG;
  return isMsgpack ? stored.at(-TRAILER_BYTES)! : 0;
}

let selfContained: MsgpackValues | undefined;

/** For values that use no shared structure. */
export function selfContainedValues(): MsgpackValues {
  selfContained ??= new MsgpackValues();
  return selfContained;
}

function copyInto(target: Uint8Array, source: Uint8Array, start: number, end: number): void {
  if (end - start === source.length) target.set(source);
  else if (end - start > LOOP_BYTES) target.set(viewOf(source, start, end));
  else for (let from = start, to = 0; from < end; from += 1, to += 1) target[to] = source[from]!;
}

/** Copies the content, and appends the trailer. */
function sealed(
  packed: ReturnType<Packer['pack']>,
  structures: SharedStructures | undefined,
): Uint8Array {
  const { start, end } = packed;
  const length = end - start;
  const stored = privateBytes(length + TRAILER_BYTES);
  copyInto(stored, packed, start, end);
  const count = structures?.fields.length ?? 0;
  const checksum = structures?.checksums[count] ?? 0;
  stored[length] = count;
  stored[length + 1] = checksum & 0xff;
  stored[length + 2] = checksum >> 8;
  stored[length + 3] = MSGPACK_TAG;
  return stored;
}
