/**
 * Set reconciliation of version vectors: finds the differing entries without sending a full vector.
 *
 * A document may have had ten thousand writers, of which two are active. A node therefore lists the
 * recently active replicas, and sends one hash for all others. If the hashes differ, it splits the
 * others into about sqrt(n) buckets and sends a hash per bucket. The entries of the differing
 * buckets are then sent in full.
 *
 * Invariant: equal hashes imply equal entries, except with probability 2^-64. Each round salts the
 * hashes differently, so the next round finds a difference that an accidental or crafted collision
 * hid.
 * Cost: O(replicas) time. O(active replicas) bytes when in sync, else about O(sqrt(replicas)) per
 * differing entry.
 * Source: after A. Meyer, "Range-Based Set Reconciliation", 2022, with buckets instead of ranges.
 * The constants of `mix` are from C. Wellons, "Prospecting for hash functions", 2018.
 */
import { ByteReader, ByteWriter, readWord, writeWord } from '../encoding/bytes.ts';
import { malformed } from '../errors.ts';
import type { ReplicaId } from '../state-based/crdt.ts';
import { readVersion, type VersionVector, writeVersion } from './version-vector.ts';

/** A digest of a node's version vector. */
export interface Summary {
  /** The anti-entropy round, which salts the hashes. */
  readonly round: number;
  /** The total number of changes that the node has. */
  readonly changes: number;
  /** The entries of the recently active replicas. */
  readonly listed: VersionVector;
  /** Two 32-bit hashes per bucket of the unlisted replicas. The bucket count is a power of two. */
  readonly sums: Uint32Array;
}

/** A node's version vector entries in selected buckets. */
export interface Excerpt {
  /** The base-2 logarithm of the bucket count. */
  readonly bits: number;
  /** The selected buckets, in ascending order. */
  readonly parts: readonly number[];
  readonly entries: VersionVector;
}

const LANES = 2;
const MAX_BITS = 16;

/** Returns log2 of a bucket count near sqrt(n), which balances the buckets' number and size. */
export function bitsFor(known: VersionVector): number {
  return Math.min(MAX_BITS, Math.ceil(Math.log2(known.size + 1) / 2));
}

/** Returns log2 of a summary's bucket count. */
export function bitsOf({ sums }: Summary): number {
  return Math.log2(sums.length / LANES);
}

/** Returns the buckets in which the hashes of `known` differ from the summary's. */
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

/** Returns the entries of `known` that fall into the given buckets. */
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
  if (!Number.isInteger(bits) || bits < 0 || bits > MAX_BITS) {
    throw malformed('invalid bucket hashes');
  }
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

/** @throws {CrdtError} `CRDT_MALFORMED`, also for an entry outside the listed buckets. */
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
  if (excerptOf(entries, bits, parts).entries.size < entries.size) {
    throw malformed('entry outside its bucket');
  }
  return { bits, parts, entries };
}

export function bucketOf(replica: ReplicaId, bits: number): number {
  return bits === 0 ? 0 : mix(replica) >>> (32 - bits);
}

/** Computes two hashes per bucket over the entries of `known` that are not in `except`. */
export function sumsOf(
  known: VersionVector,
  round: number,
  bits: number,
  except: VersionVector,
): Uint32Array {
  const sums = new Uint32Array(LANES << bits);
  const first = mix(2 * round + 1);
  const second = mix(2 * round + 2);
  for (const [replica, count] of known) {
    if (except.has(replica)) continue;
    const at = LANES * bucketOf(replica, bits);
    const high = Math.floor(count / 2 ** 32);
    sums[at]! += mix(mix(mix(first ^ replica) ^ count) ^ high);
    sums[at + 1]! += mix(mix(mix(second ^ replica) ^ count) ^ high);
  }
  return sums;
}

/** A bijective 32-bit hash in which each input bit flips about half of the output bits. */
function mix(value: number): number {
  let bits = value | 0;
  bits = Math.imul(bits ^ (bits >>> 16), 0x7feb352d);
  bits = Math.imul(bits ^ (bits >>> 15), 0x846ca68b);
  return (bits ^ (bits >>> 16)) >>> 0;
}
