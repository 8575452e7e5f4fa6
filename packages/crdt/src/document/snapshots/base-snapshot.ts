/**
 * The base snapshot that replaces a document's pruned events. It holds the resulting state and the
 * event ids that later operations may reference.
 *
 * It is encoded as two synthetic commits (docs/format.md). The first creates all retained content.
 * The second removes the tombstones among it and applies the marks. The original event ids and the
 * element order of each list and text are stored beside them.
 *
 * Invariants: every pruned event is the snapshot's last event or precedes it, and every later event
 * follows it. The snapshot can therefore serve as the root of the event graph.
 */

import { countWhile } from '@ds/internal';
import { ByteWriter } from '../../encoding/bytes.ts';
import { writeString } from '../../encoding/keys.ts';
import { malformed } from '../../errors.ts';
import { totalOf } from '../../sync/version-vector.ts';
import { BEGINNING, EventGraph } from '../../text/event-graph.ts';
import type { CharacterRun, VersionVector } from '../../text/update.ts';
import type { Commits } from '../history/commits.ts';
import type { State } from '../state/state.ts';

/** The history and materialized state of one replica. */
export interface ReplicaState {
  readonly commits: Commits;
  readonly state: State;
}

/**
 * Replica ids of the synthetic commits: `MAKER` creates content, `FINISHER` removes and marks it.
 */
export const MAKER = 0;
export const FINISHER = 1;

/**
 * Placeholder author: the underlying graph stores all snapshot events as one run of this replica.
 */
const SNAPSHOT_REPLICA = -2;

/** An event graph that starts with the events retained in a base snapshot. */
export class SnapshotEventGraph extends EventGraph {
  readonly #counts: VersionVector;
  readonly #total: number;
  /** The number of events retained in the snapshot, and the author of the last one. */
  readonly #size: number;
  readonly #lastReplica: number;
  /** The id runs of the retained events, and for each author the indexes of its runs in order. */
  readonly #runs: readonly (CharacterRun & { readonly start: number })[];
  readonly #runsOf: Map<number, number[]> = new Map();

  /** @param unnamed the number of leading synthetic events, which have no id */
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
      // Events are stored in the total order, in which each author's sequence numbers ascend.
      if (before && before.sequence + before.count > sequence) {
        throw malformed('event ids out of order');
      }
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
    const begun = countWhile(runs, (index) => this.#run(index).sequence <= sequence);
    if (begun === 0) return BEGINNING;
    const { start, count, sequence: first } = this.#run(runs[begun - 1]);
    return sequence < first + count ? start + sequence - first : BEGINNING;
  }

  #run(index = -1): CharacterRun & { readonly start: number } {
    return this.#runs[index] as CharacterRun & { readonly start: number };
  }

  #runAt(event: number): CharacterRun & { readonly start: number } {
    return this.#run(countWhile(this.#runs, ({ start }) => start <= event) - 1);
  }
}

/** A run of adjacent elements in a list or text. */
export interface ElementRun {
  readonly start: number;
  readonly count: number;
  /** Whether the first element is a child of the preceding element in the Fugue tree. */
  readonly isChild: boolean;
}

export interface SnapshotContent {
  /**
   * An update with the first event of replica 0, which identifies the document
   * (../../rooms/document-identity.ts). Empty if there is none.
   */
  readonly origin: Uint8Array;
  readonly counts: VersionVector;
  readonly fieldsOf: (replica: number) => readonly string[];
  /** The author and the height of the last event. */
  readonly lastReplica: number;
  readonly height: number;
  /** The number of leading synthetic events, which have no id. */
  readonly unnamed: number;
  readonly names: readonly CharacterRun[];
  /**
   * The element order of each list and text, in the order in which the commits first mention them.
   */
  readonly order: readonly (readonly ElementRun[])[];
  readonly commits: readonly Uint8Array[];
}

export function encodeSnapshot(content: SnapshotContent): Uint8Array {
  const writer = new ByteWriter(4096);
  const { origin, counts, fieldsOf, lastReplica, height, unnamed, names, order, commits } = content;
  writer.integer(origin.length);
  writer.bytes(origin);

  // Each field key is written once, and the replicas' tables refer to it by number.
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

  // Ids and elements mostly follow on from the previous run, so both are written as differences.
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
