/**
 * How two nodes find the differences in what they know, without sending everything they know.
 *
 * A document may have been edited by ten thousand replicas, of which two are active now. So a node
 * lists the few replicas with recent changes, and sends one sum for all others. If the sums differ,
 * it divides the others into parts, with about as many parts as there are replicas in a part, and
 * sends a sum for each. Then it sends everything it knows in the parts that differ.
 *
 * Invariant: equal sums mean equal knowledge, but for one chance in 2^64. Each exchange uses
 * different sums. So a difference that is missed once, by chance or because of an attack, is found
 * by the next exchange. Cost: O(replicas) of time; O(recent replicas) of bytes when nothing is
 * missing, else about O(sqrt(replicas)) for each that differs. Source: after A. Meyer, "Range-Based
 * Set Reconciliation", 2022, with parts in place of ranges; the constants of `mix` are those of C.
 * Wellons, "Prospecting for hash functions", 2018.
 */
import { ByteReader, ByteWriter, readWord, writeWord } from '../bytes.ts';
import type { ReplicaId } from '../crdt.ts';
import { malformed } from '../errors.ts';
import { readVersion, type VersionVector, writeVersion } from './version-vector.ts';

/** A short description of what a node knows, for the comparison. */
export interface Summary {
  /** Which exchange it belongs to: the sums of each are different. */
  readonly round: number;
  /** How many changes the node knows. */
  readonly changes: number;
  /** What it knows of some replicas. */
  readonly listed: VersionVector;
  /** Two numbers for each part of all other replicas; there are 2 to the power of some `bits`. */
  readonly sums: Uint32Array;
}

/** All that a node knows in some parts of the replicas. */
export interface Excerpt {
  /** The replicas are in 2 to the power of so many parts. */
  readonly bits: number;
  /** In ascending order. */
  readonly parts: readonly number[];
  readonly entries: VersionVector;
}

const LANES = 2;
const MAX_BITS = 16;

/** In how many parts to compare what is known, so that neither their number nor they are large. */
export function bitsFor(known: VersionVector): number {
  return Math.min(MAX_BITS, Math.ceil(Math.log2(known.size + 1) / 2));
}

/** In how many parts a summary tells what is known; as a power of 2. */
export function bitsOf({ sums }: Summary): number {
  return Math.log2(sums.length / LANES);
}

/** The parts in which `known` is not what the summary says. */
export function differingBuckets(known: VersionVector, summary: Summary): number[] {
  const { round, listed, sums } = summary;
  const here = sumsOf(known, round, bitsOf(summary), listed);
  const parts: number[] = [];
  for (let part = 0; part < sums.length / LANES; part += 1) {
    const at = LANES * part;
    if (here[at] !== sums[at] || here[at + 1] !== sums[at + 1]) parts.push(part);
  }
  return parts;
}

/** All of `known` that lies in some parts. */
export function excerptOf(known: VersionVector, bits: number, parts: readonly number[]): Excerpt {
  const wanted = new Set(parts);
  const entries = new Map<ReplicaId, number>();
  for (const [replica, count] of known) {
    if (wanted.has(bucketOf(replica, bits))) entries.set(replica, count);
  }
  return { bits, parts, entries };
}

export function encodeSummary({ round, changes, listed, sums }: Summary): Uint8Array {
  const writer = new ByteWriter();
  writer.integer(round);
  writer.integer(Math.min(changes, Number.MAX_SAFE_INTEGER));
  writer.integer(listed.size);
  writeVersion(writer, listed);
  for (const sum of sums) writeWord(writer, sum);
  return writer.take();
}

export function decodeSummary(bytes: Uint8Array): Summary {
  const reader = new ByteReader(bytes);
  const round = reader.integer();
  const changes = reader.integer();
  const listed = readVersion(reader, reader.atMost(reader.remaining, 'a length'));
  const length = reader.remaining / 4;
  const bits = Math.log2(length / LANES);
  if (!Number.isInteger(bits) || bits < 0 || bits > MAX_BITS)
    throw malformed('invalid bucket hashes');
  const sums = new Uint32Array(length);
  for (let at = 0; at < length; at += 1) sums[at] = readWord(reader);
  return { round, changes, listed, sums };
}

export function encodeExcerpt({ bits, parts, entries }: Excerpt): Uint8Array {
  const writer = new ByteWriter();
  writer.integer(bits);
  writer.integer(parts.length);
  let next = 0;
  for (const part of parts) {
    writer.integer(part - next);
    next = part + 1;
  }
  writeVersion(writer, entries);
  return writer.take();
}

/** @throws {CrdtError} `CRDT_MALFORMED` also for entries that lie in other parts. */
export function decodeExcerpt(bytes: Uint8Array): Excerpt {
  const reader = new ByteReader(bytes);
  const bits = reader.atMost(MAX_BITS, 'a bucket count');
  const parts: number[] = [];
  let next = 0;
  for (let rest = reader.atMost(2 ** bits, 'a bucket count'); rest > 0; rest -= 1) {
    const part = next + reader.atMost(2 ** bits - 1 - next, 'a bucket');
    parts.push(part);
    next = part + 1;
  }
  const entries = readVersion(reader);
  if (excerptOf(entries, bits, parts).entries.size < entries.size)
    throw malformed('entry outside its bucket');
  return { bits, parts, entries };
}

export function bucketOf(replica: ReplicaId, bits: number): number {
  return bits === 0 ? 0 : mix(replica) >>> (32 - bits);
}

/** Two numbers for each part, over all of `known` but what is in `except`. */
export function sumsOf(
  known: VersionVector,
  round: number,
  bits: number,
  except: VersionVector,
): Uint32Array {
  const sums = new Uint32Array(LANES << bits);
  const [first, second] = [mix(2 * round + 1), mix(2 * round + 2)];
  for (const [replica, count] of known) {
    if (except.has(replica)) continue;
    const at = LANES * bucketOf(replica, bits);
    const high = Math.floor(count / 2 ** 32);
    sums[at]! += mix(mix(mix(first ^ replica) ^ count) ^ high);
    sums[at + 1]! += mix(mix(mix(second ^ replica) ^ count) ^ high);
  }
  return sums;
}

/** Spreads 32 bits, so that each of them changes about half of the result; no two meet. */
function mix(value: number): number {
  let bits = value | 0;
  bits = Math.imul(bits ^ (bits >>> 16), 0x7feb352d);
  bits = Math.imul(bits ^ (bits >>> 15), 0x846ca68b);
  return (bits ^ (bits >>> 16)) >>> 0;
}
