/**
 * Binary encodings of the clocks, specified in docs/format.md. Interval tree clocks are in
 * interval-tree-codec.ts, and hybrid timestamps in hybrid-timestamp.ts.
 *
 * These are functions instead of methods so that bundlers can drop them. Each value has one
 * canonical encoding. Decoders are safe on untrusted input and throw `CLOCK_MALFORMED` for anything
 * else. The first byte holds the kind in its high nibble and the version in its low nibble.
 */
import { assertArgument } from '@ds/internal';
import { ClockReader, ClockWriter } from './bytes.ts';
import { CausalContext, checkContext, MAX_LOOSE_DOTS } from './logical/causal-context.ts';
import { compareDots, type Dot } from './logical/dot.ts';
import { checkVersion, DottedVersionVector } from './logical/dotted-version-vector.ts';
import { checkLamport, type LamportTimestamp } from './logical/lamport-clock.ts';
import {
  checkSiblings,
  MAX_SIBLINGS,
  type SiblingEntry,
  SiblingSet,
} from './logical/sibling-set.ts';
import { checkVector, VersionVector } from './logical/version-vector.ts';
import { checkCounter, checkReplicaId, MAX_ID_BYTES, MAX_REPLICAS } from './replica-id.ts';

const VERSION_VECTOR = 0x11;
const LAMPORT_TIMESTAMP = 0x21;
const DOTTED_VERSION_VECTOR = 0x41;
const SIBLING_SET = 0x51;
const CAUSAL_CONTEXT = 0x61;

/** Returns the canonical [encoding](../docs/format.md): equal values have equal bytes. */
export function encodeVersionVector(vector: VersionVector): Uint8Array {
  checkVector(vector);
  const writer = new ClockWriter(VERSION_VECTOR);
  writer.integer(vector.size);
  for (const [id, counter] of vector) {
    writer.string(id);
    writer.integer(counter);
  }
  return writer.take();
}

/**
 * Inverts {@link encodeVersionVector}.
 *
 * @throws {ClockError} `CLOCK_MALFORMED` unless `bytes` is a canonical encoding
 */
export function decodeVersionVector(bytes: Uint8Array): VersionVector {
  const reader = new ClockReader(bytes, VERSION_VECTOR);
  const entries: [string, number][] = [];
  let last = '';
  for (let left = reader.count(MAX_REPLICAS, 3); left > 0; left -= 1) {
    const id = reader.stringAfter(last, MAX_ID_BYTES);
    const counter = reader.integer();
    if (counter === 0) reader.fail('an entry without updates');
    entries.push([id, counter]);
    last = id;
  }
  reader.finish();
  return VersionVector.from(entries);
}

/** Returns the canonical [encoding](../docs/format.md): equal values have equal bytes. */
export function encodeLamport(timestamp: LamportTimestamp): Uint8Array {
  const { time, id } = checkLamport(timestamp);
  const writer = new ClockWriter(LAMPORT_TIMESTAMP);
  writer.integer(checkCounter(time));
  writer.string(checkReplicaId(id));
  return writer.take();
}

/**
 * Inverts {@link encodeLamport}.
 *
 * @throws {ClockError} `CLOCK_MALFORMED` unless `bytes` is a canonical encoding
 */
export function decodeLamport(bytes: Uint8Array): LamportTimestamp {
  const reader = new ClockReader(bytes, LAMPORT_TIMESTAMP);
  const timestamp = { time: reader.integer(), id: reader.string(MAX_ID_BYTES) };
  reader.finish();
  return timestamp;
}

/** Returns the canonical [encoding](../docs/format.md): equal values have equal bytes. */
export function encodeDottedVersionVector(version: DottedVersionVector): Uint8Array {
  checkVersion(version);
  const writer = new ClockWriter(DOTTED_VERSION_VECTOR);
  writer.string(version.dot.id);
  writer.integer(version.dot.counter);
  writer.blob(encodeVersionVector(version.context));
  return writer.take();
}

/**
 * Inverts {@link encodeDottedVersionVector}.
 *
 * @throws {ClockError} `CLOCK_MALFORMED` unless `bytes` is a canonical encoding
 */
export function decodeDottedVersionVector(bytes: Uint8Array): DottedVersionVector {
  const reader = new ClockReader(bytes, DOTTED_VERSION_VECTOR);
  const dot = { id: reader.string(MAX_ID_BYTES), counter: reader.integer() };
  const context = decodeVersionVector(reader.blob(bytes.length));
  if (context.covers(dot.id, dot.counter)) reader.fail('a dot that its context covers');
  reader.finish();
  return DottedVersionVector.from(dot, context);
}

/**
 * Returns the canonical [encoding](../docs/format.md): equal values have equal bytes.
 *
 * @param encodeValue serializes one value
 */
export function encodeSiblingSet<V>(
  set: SiblingSet<V>,
  encodeValue: (value: V) => Uint8Array,
): Uint8Array {
  checkSiblings(set);
  assertArgument(typeof encodeValue === 'function', 'encodeValue must be a function');
  const writer = new ClockWriter(SIBLING_SET);
  writer.integer(set.entries.length);
  for (const { id, counter, values } of set.entries) {
    writer.string(id);
    writer.integer(counter);
    writer.integer(values.length);
    for (const value of values) writer.blob(encodeValue(value));
  }
  return writer.take();
}

/**
 * Inverts {@link encodeSiblingSet}.
 *
 * @param decodeValue parses one value from a view of its bytes, and throws if they are invalid
 * @throws {ClockError} `CLOCK_MALFORMED` unless `bytes` is a canonical encoding
 */
export function decodeSiblingSet<V>(
  bytes: Uint8Array,
  decodeValue: (bytes: Uint8Array) => V,
): SiblingSet<V> {
  assertArgument(typeof decodeValue === 'function', 'decodeValue must be a function');
  const reader = new ClockReader(bytes, SIBLING_SET);
  const entries: SiblingEntry<V>[] = [];
  let last = '';
  let siblings = 0;
  for (let left = reader.count(MAX_REPLICAS, 4); left > 0; left -= 1) {
    const id = reader.stringAfter(last, MAX_ID_BYTES);
    const counter = reader.integer();
    const count = reader.count(Math.min(counter, MAX_SIBLINGS - siblings), 1);
    if (counter === 0) reader.fail('an entry without writes');
    const values = Array.from({ length: count }, () => decodeValue(reader.blob(bytes.length)));
    entries.push({ id, counter, values });
    last = id;
    siblings += count;
  }
  reader.finish();
  return SiblingSet.from(entries);
}

/** Returns the canonical [encoding](../docs/format.md): equal values have equal bytes. */
export function encodeCausalContext(context: CausalContext): Uint8Array {
  checkContext(context);
  const { vector } = context;
  const loose = new Map<string, Dot[]>();
  for (const dot of [...context.loose()].sort(compareDots)) {
    const dots = loose.get(dot.id);
    if (dots) dots.push(dot);
    else loose.set(dot.id, [dot]);
  }
  const writer = new ClockWriter(CAUSAL_CONTEXT);
  writer.blob(encodeVersionVector(vector));
  writer.integer(loose.size);
  for (const id of [...loose.keys()].sort()) {
    const dots = loose.get(id) ?? [];
    writer.string(id);
    writer.integer(dots.length);
    let last = vector.get(id);
    for (const { counter } of dots) {
      writer.integer(counter - last - 1);
      last = counter;
    }
  }
  return writer.take();
}

/**
 * Inverts {@link encodeCausalContext}.
 *
 * @throws {ClockError} `CLOCK_MALFORMED` unless `bytes` is a canonical encoding
 */
export function decodeCausalContext(bytes: Uint8Array): CausalContext {
  const reader = new ClockReader(bytes, CAUSAL_CONTEXT);
  const vector = decodeVersionVector(reader.blob(bytes.length));
  const context = new CausalContext(vector);
  let last = '';
  let left = MAX_LOOSE_DOTS;
  for (let ids = reader.count(MAX_REPLICAS, 4); ids > 0; ids -= 1) {
    const id = reader.stringAfter(last, MAX_ID_BYTES);
    last = id;
    const dots = reader.count(left, 1);
    if (dots === 0) reader.fail('an id without dots');
    let counter = vector.get(id);
    for (let i = 0; i < dots; i += 1) {
      const gap = reader.integer();
      counter += gap + 1;
      if (i + gap === 0 || counter > Number.MAX_SAFE_INTEGER) {
        reader.fail('a dot that is not loose');
      }
      context.add(id, counter);
    }
    left -= dots;
  }
  reader.finish();
  return context;
}
