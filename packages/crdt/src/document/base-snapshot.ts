/**
 * The base is what a document keeps of events that it has forgotten: what they led to, and the
 * names by which later events may speak of it.
 *
 * Written down it is two commits that nobody ever made (docs/format.md draws them): one makes all
 * that is left, the other takes off what is only a name, and puts the marks on. Beside them are the
 * names of the events that they stand for, and the order of the elements of each list and text.
 *
 * Invariants: everything forgotten came before the last event of the base or is it; all that is not
 * forgotten follows on that. So the base can serve as the beginning.
 */
import { ByteWriter } from '../bytes.ts';
import { malformed } from '../errors.ts';
import { writeString } from '../keys.ts';
import { BEGINNING, EventGraph } from '../text/event-graph.ts';
import type { CharacterRun, VersionVector } from '../text/update.ts';
import type { Commits } from './commits.ts';
import type { State } from './state.ts';

/** A document as one copy has it. */
export interface ReplicaState {
  readonly commits: Commits;
  readonly state: State;
}

/** In the scratch graph of a base, who makes what is left, and who what was done to it. */
export const MAKER = 0;
export const FINISHER = 1;

/** Nobody's name: all events of the base are one run of this author, for the graph. */
const SNAPSHOT_REPLICA = -2;

/** The events since a base, and before them those that are left in it. */
export class SnapshotEventGraph extends EventGraph {
  readonly #counts: VersionVector;
  readonly #total: number;
  /** How many events are left in the base, and who made the last. */
  readonly #size: number;
  readonly #lastReplica: number;
  /** The names of events that are left, and by their author the places in this list, in order. */
  readonly #runs: readonly (CharacterRun & { readonly start: number })[];
  readonly #runsOf: Map<number, number[]> = new Map();

  /** @param unnamed how many events come first that have no name */
  constructor(
    counts: VersionVector,
    lastReplica: number,
    names: readonly CharacterRun[],
    unnamed: number,
  ) {
    super(counts);
    this.#counts = counts;
    this.#total = totalOf(counts);
    this.#lastReplica = lastReplica;
    let start = unnamed;
    this.#runs = names.map(({ replica, sequence, count }, index) => {
      const runs = this.#runsOf.get(replica);
      const before = names[runs?.at(-1) ?? -1];
      // All events are in their one order, in which those of one author follow each other.
      if (before && before.sequence + before.count > sequence)
        throw malformed('event ids out of order');
      if (runs) runs.push(index);
      else this.#runsOf.set(replica, [index]);
      start += count;
      return { replica, sequence, count, start: start - count };
    });
    this.#size = start;
    super.append(SNAPSHOT_REPLICA, start, []);
  }

  override counts(after = 0): VersionVector {
    const counts = new Map(super.counts(after < this.#total ? 0 : after + this.#size));
    counts.delete(SNAPSHOT_REPLICA);
    return counts;
  }

  override lastOf(replica: number): number {
    const last = super.lastOf(replica);
    return last === BEGINNING && replica === this.#lastReplica ? this.#size - 1 : last;
  }

  override replicaOf(event: number): number {
    return event < this.#size ? this.#runAt(event).replica : super.replicaOf(event);
  }

  override sequenceOf(event: number): number {
    if (event >= this.#size) return super.sequenceOf(event);
    const { sequence, start } = this.#runAt(event);
    return sequence + event - start;
  }

  override contiguous(event: number): number {
    if (event >= this.#size) return super.contiguous(event);
    const { start, count } = this.#runAt(event);
    return start + count - event;
  }

  override eventOf(replica: number, sequence: number): number {
    if (sequence >= (this.#counts.get(replica) ?? 0)) return super.eventOf(replica, sequence);
    const runs = this.#runsOf.get(replica) ?? [];
    let low = 0;
    let high = runs.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#run(runs[middle]).sequence <= sequence) low = middle + 1;
      else high = middle;
    }
    if (low === 0) return BEGINNING;
    const { start, count, sequence: first } = this.#run(runs[low - 1]);
    return sequence < first + count ? start + sequence - first : BEGINNING;
  }

  #run(index = -1): CharacterRun & { readonly start: number } {
    return this.#runs[index] as CharacterRun & { readonly start: number };
  }

  #runAt(event: number): CharacterRun & { readonly start: number } {
    let low = 0;
    let high = this.#runs.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#run(middle).start <= event) low = middle + 1;
      else high = middle;
    }
    return this.#run(low - 1);
  }
}

export function totalOf(counts: VersionVector): number {
  let total = 0;
  for (const count of counts.values()) total += count;
  return total;
}

/** Elements that stand one behind the other, in a list or text. */
export interface ElementRun {
  readonly start: number;
  readonly count: number;
  /** Whether the first is a child of the element before it. */
  readonly isChild: boolean;
}

export interface SnapshotContent {
  /**
   * An update with the first event of replica 0, by which documents can be told apart
   * (../rooms/document-identity.ts); empty when there is none.
   */
  readonly origin: Uint8Array;
  readonly counts: VersionVector;
  readonly fieldsOf: (replica: number) => readonly string[];
  /** Who made the last event, and its height. */
  readonly lastReplica: number;
  readonly height: number;
  /** How many events have no name; they come first. */
  readonly unnamed: number;
  readonly names: readonly CharacterRun[];
  /** Of each list and text, in the order in which the commits speak of them. */
  readonly order: readonly (readonly ElementRun[])[];
  readonly commits: readonly Uint8Array[];
}

export function encodeSnapshot(content: SnapshotContent): Uint8Array {
  const writer = new ByteWriter(4096);
  const { origin, counts, fieldsOf, lastReplica, height, unnamed, names, order, commits } = content;
  writer.integer(origin.length);
  writer.bytes(origin);
  const fields = [...new Set([...counts.keys()].flatMap((replica) => [...fieldsOf(replica)]))];
  const numbers = new Map(fields.map((field, index) => [field, index]));
  writer.integer(fields.length);
  for (const field of fields) writeString(writer, field);
  const replicas = [...counts.keys()];
  writer.integer(replicas.length);
  for (const replica of replicas) {
    writer.integer(replica);
    writer.integer(counts.get(replica) as number);
    const own = fieldsOf(replica);
    writer.integer(own.length);
    for (const field of own) writer.integer(numbers.get(field) as number);
  }
  writer.integer(replicas.indexOf(lastReplica));
  writer.integer(height);
  writer.integer(unnamed);
  const indexes = new Map(replicas.map((replica, index) => [replica, index]));
  const expected = new Map<number, number>();
  writer.integer(names.length);
  for (const { replica, sequence, count } of names) {
    writer.integer(indexes.get(replica) as number);
    writer.signed(sequence - (expected.get(replica) ?? 0));
    writer.integer(count);
    expected.set(replica, sequence + count);
  }
  let next = 0;
  writer.integer(order.length);
  for (const pieces of order) {
    writer.integer(pieces.length);
    for (const { start, count, isChild } of pieces) {
      writer.signed(start - next);
      writer.integer(2 * count + (isChild ? 1 : 0));
      next = start + count;
    }
  }
  for (const bytes of commits) {
    writer.integer(bytes.length);
    writer.bytes(bytes);
  }
  return writer.take();
}
