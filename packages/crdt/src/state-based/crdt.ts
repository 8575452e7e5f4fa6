/**
 * The interface of the state-based CRDTs: a join-semilattice with delta mutators.
 *
 * `join` is associative, commutative and idempotent, so states may be delayed, duplicated and
 * reordered. A mutator leaves the state unchanged and returns a delta: a small state with only the
 * change. Join it into the local state and send it to the other replicas. A receiver treats a
 * delta, a join of deltas and a full state alike. For operation-based use, send each delta once.
 *
 * Source: P. Almeida, A. Shoker, C. Baquero, "Delta state replicated data types", 2018.
 */
import { argument, bytes as bytesKind } from '@ds/internal';
import { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { CrdtError } from '../errors.ts';
import { lattice } from './validators.ts';

/** Identifies a writer: an integer below 2^32 that no two replicas may use concurrently. */
export type ReplicaId = number;

export function readReplica(reader: ByteReader): ReplicaId {
  return reader.atMost(2 ** 32 - 1, 'a replica');
}

/** A join-semilattice with a binary encoding. */
export interface Lattice<State, Value = unknown> {
  /** Identifies the type in the first byte of its encoding. */
  readonly tag: number;
  /** Returns the bottom state, the identity of `join`. */
  initial(): State;
  /** Returns what the application reads from a state, such as a number or a set. */
  value(state: State): Value;
  /** Returns the least upper bound of two states, without mutating them. */
  join(left: State, right: State): State;
  /** Joins `delta` into `state` in place. */
  absorb(state: State, delta: State): void;
  /** Appends the encoding of a state or delta. Equal states must give equal bytes. */
  write(writer: ByteWriter, state: State): void;
  /** Decodes what `write` appended. The input is untrusted. */
  read(reader: ByteReader): State;
}

/** A lattice with delta mutators, which take a state and a replica id. */
export interface Crdt<State, Value, Mutators> extends Lattice<State, Value> {
  /**
   * The operations. Each leaves the state unchanged and returns a delta, to be joined into the
   * local state and sent to the other replicas.
   */
  readonly mutators: Mutators;
}

const FORMAT = 1;

/** Encodes a state or delta. Equal states have equal encodings. */
export function encode<State>(type: Lattice<State>, state: State): Uint8Array {
  argument('encode: the first argument', type, lattice);
  const writer = new ByteWriter(32);
  writer.byte(type.tag * 8 + FORMAT);
  try {
    type.write(writer, state);
  } catch (cause) {
    if (cause instanceof RangeError) throw cause;
    throw new TypeError('encode takes a type, and a state of that type', { cause });
  }
  return writer.take();
}

/**
 * Decodes a state or delta. Safe on untrusted input.
 * @throws {CrdtError} `CRDT_FORMAT` for another type or format, `CRDT_MALFORMED` for corrupt data.
 */
export function decode<State>(type: Lattice<State>, bytes: Uint8Array): State {
  argument('decode: the first argument', type, lattice);
  const reader = new ByteReader(argument('decode: the second argument', bytes, bytesKind));
  const head = reader.byte();
  if (head !== type.tag * 8 + FORMAT) {
    throw new CrdtError('CRDT_FORMAT', `bytes of another type, or of format ${head % 8}`);
  }
  const state = type.read(reader);
  reader.finish();
  return state;
}
