/**
 * Lossless compression of consecutive samples, after Gorilla (Pelkonen et al., 2015, section 4.1),
 * in whole bytes. Times are stored as differences of differences, so a regular interval takes no
 * space. Values with few decimals are stored as differences of integers, and others as the bytes
 * that differ from the previous value.
 */
import { RecordReader, RecordWriter } from '../encoding.ts';
import { corrupt } from '../errors.ts';

/** One measurement of a source. */
export interface Sample {
  /** Integer milliseconds, of at most 2^49 in magnitude. */
  readonly time: number;
  /** A finite number. */
  readonly value: number;
}

export const CHUNK_SAMPLES = 256;
/** Keeps a zigzag-encoded second difference a safe integer. About 17,800 years of milliseconds. */
export const MAX_MAGNITUDE: number = 2 ** 49;
const SCALES = [1, 10, 100, 1e3, 1e4, 1e5, 1e6];
const XOR = SCALES.length;

/** Precedes the samples, so that an aggregate over the whole chunk need not decode them. */
export interface Summary {
  readonly count: number;
  readonly first: number;
  readonly last: number;
  readonly sum: number;
  readonly min: number;
  readonly max: number;
}

/** `samples` must not be empty, and must ascend by time. */
export function encodeChunk(samples: readonly Sample[]): Uint8Array {
  const writer = new RecordWriter(1_024);
  const times = samples.map(({ time }) => time);
  const values = samples.map(({ value }) => value);
  writer.integer(samples.length);
  writer.signed(times[0]!);
  writer.integer(times.at(-1)! - times[0]!);
  writer.float(values.reduce((sum, value) => sum + value, 0));
  writer.float(Math.min(...values));
  writer.float(Math.max(...values));
  writeDifferences(
    writer,
    times.slice(1).map((time, at) => time - times[at]!),
  );
  const mode = SCALES.findIndex((scale) => values.every((value) => isExact(value, scale)));
  writer.byte(mode < 0 ? XOR : mode);
  if (mode < 0) writeXors(writer, values);
  else
    writeDifferences(
      writer,
      values.map((value) => Math.round(value * SCALES[mode]!)),
    );
  return writer.take();
}

function isExact(value: number, scale: number): boolean {
  const scaled = Math.round(value * scale);
  return Math.abs(scaled) <= MAX_MAGNITUDE && scaled / scale === value && !Object.is(value, -0);
}

export function readSummary(reader: RecordReader): Summary {
  const count = reader.integer();
  if (count === 0 || count > CHUNK_SAMPLES) throw corrupt(`a chunk has ${count} samples`);
  const first = reader.signed();
  const last = first + reader.integer();
  return { count, first, last, sum: reader.float(), min: reader.float(), max: reader.float() };
}

/** Continues after {@link readSummary}. */
export function readSamples(reader: RecordReader, { count, first }: Summary): Sample[] {
  const intervals = readDifferences(reader, count - 1);
  const mode = reader.byte();
  if (mode > XOR) throw corrupt(`a chunk has the unknown encoding ${mode}`);
  const values = mode === XOR ? readXors(reader, count) : readDifferences(reader, count);
  reader.finish();
  const scale = SCALES[mode] ?? 1;
  let time = first;
  return values.map((value, at) => {
    if (at > 0) time += intervals[at - 1]!;
    return { time, value: value / scale };
  });
}

export function decodeChunk(bytes: Uint8Array): Sample[] {
  const reader = new RecordReader(bytes);
  return readSamples(reader, readSummary(reader));
}

/**
 * Writes each number as its difference from the previous one. Runs of zeros are compressed: a
 * difference of zero is followed by the count of further zeros.
 */
function writeDifferences(writer: RecordWriter, numbers: readonly number[]): void {
  for (let at = 0, previous = 0; at < numbers.length;) {
    const difference = numbers[at]! - previous;
    previous = numbers[at++]!;
    writer.signed(difference);
    if (difference !== 0) continue;
    const start = at;
    while (at < numbers.length && numbers[at] === previous) at += 1;
    writer.integer(at - start);
  }
}

function readDifferences(reader: RecordReader, count: number): number[] {
  const numbers: number[] = [];
  for (let previous = 0; numbers.length < count;) {
    const difference = reader.signed();
    previous += difference;
    const length = difference === 0 ? 1 + reader.integer() : 1;
    if (numbers.length + length > count) throw corrupt('a chunk has a run past its end');
    for (let done = 0; done < length; done += 1) numbers.push(previous);
  }
  return numbers;
}

/**
 * Writes each float as its XOR with the previous one. First comes a mask byte, with one bit for
 * each of the float's 8 bytes that has changed. Then come only those bytes of the XOR.
 */
function writeXors(writer: RecordWriter, values: readonly number[]): void {
  const view = new DataView(new ArrayBuffer(16));
  const xorAt = (at: number): number => view.getUint8(at) ^ view.getUint8(at + 8);
  for (const value of values) {
    view.setFloat64(0, value);
    let changed = 0;
    for (let at = 0; at < 8; at += 1) if (xorAt(at) !== 0) changed |= 1 << at;
    writer.byte(changed);
    for (let at = 0; at < 8; at += 1) if (xorAt(at) !== 0) writer.byte(xorAt(at));
    view.setFloat64(8, value);
  }
}

function readXors(reader: RecordReader, count: number): number[] {
  const view = new DataView(new ArrayBuffer(8));
  return Array.from({ length: count }, () => {
    const changed = reader.byte();
    for (let at = 0; at < 8; at += 1) {
      if (changed & (1 << at)) view.setUint8(at, view.getUint8(at) ^ reader.byte());
    }
    return view.getFloat64(0);
  });
}
