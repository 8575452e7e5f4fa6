/**
 * The history of a document: commits, each with all that one transaction did.
 *
 * A commit is kept as the bytes that its author wrote, and passed on as they are. So it is applied
 * whole or not at all, and two copies can tell whether they mean the same by one name. What a
 * commit did is read again only when some of it is taken back.
 *
 * Every event has a height: how many events there are on the longest way from it to the beginning.
 * It follows from the graph and so is the same everywhere, and whoever knew an event stands higher.
 * By height, then by name, all copies put all events in one order.
 *
 * Cost: O(log commits) to find one; 8 bytes for each besides its own.
 */
import { ByteReader, ByteWriter } from '../bytes.ts';
import { malformed } from '../errors.ts';
import { readString } from '../keys.ts';
import { writeValue } from '../plain.ts';
import { EventGraph, insert, isSame, type Version } from '../text/event-graph.ts';
import { Int32Vector } from '../text/int32-vector.ts';
import { type EventId, MAX_EVENTS, MAX_REPLICA, type VersionVector } from '../text/update.ts';
import { type Names, type Operation, OperationReader, type OperationWriter } from './operation.ts';

/** What a commit says before its operations. */
export interface CommitHead extends EventId {
  /** What its author knew besides their own last event; none when that had followed on all else. */
  readonly others: readonly EventId[];
  /** Fields that its author names for the first time. */
  readonly fields: readonly string[];
  /** Stands behind the head. */
  readonly reader: ByteReader;
}

export interface Operations {
  readonly operations: readonly Operation[];
  readonly count: number;
  /** An event that is named and not known; then the operations say nothing. */
  readonly missing: EventId | undefined;
}

/** An update begins with it, in the place of the head of a commit, when a {@link BaseSnapshot} follows. */
export const BASE = 0;

/** What is left of events that were forgotten, as an update begins with it. */
export interface BaseSnapshot {
  readonly bytes: Uint8Array;
  readonly counts: VersionVector;
  /** How many events those are. */
  readonly total: number;
}

export class Commits {
  readonly graph: EventGraph;
  /** It is in the place of the commits before number `first`. */
  base: BaseSnapshot | undefined;
  first = 0;
  /** Where new commits find the events that they name; not all that is in the graph. */
  names: Names['graph'];
  /** How many events the graph has never heard of. */
  omitted = 0;
  /** Of each run of the graph, the height of its first event. */
  readonly #heights: Int32Vector = new Int32Vector();
  readonly #bytes: ByteWriter = new ByteWriter(1024);
  /** Of each commit its first event, and where its bytes begin. */
  readonly #starts: Int32Vector = new Int32Vector();
  readonly #offsets: Int32Vector = new Int32Vector();
  readonly #fields: Map<number, string[]> = new Map();

  /** @param height that of the first event of the graph, if there is one already */
  constructor(graph: EventGraph = new EventGraph(), height?: number) {
    this.graph = graph;
    this.names = graph;
    if (height !== undefined) this.#heights.push(height);
  }

  get length(): number {
    return this.#starts.length;
  }

  /** Adds events that follow on `parents`. Returns the first. */
  append(replica: number, count: number, parents: Version): number {
    const { graph } = this;
    let height = 0;
    for (const parent of parents) height = Math.max(height, this.heightOf(parent) + 1);
    const first = graph.append(replica, count, parents);
    if (graph.runs > this.#heights.length) this.#heights.push(height);
    return first;
  }

  heightOf(event: number): number {
    const run = this.graph.runOf(event);
    return this.#heights.at(run) + event - this.graph.startOf(run);
  }

  /** The fields that a replica has named, in order: its operations name them by number. */
  fieldsOf(replica: number): string[] {
    let fields = this.#fields.get(replica);
    if (fields === undefined) this.#fields.set(replica, (fields = []));
    return fields;
  }

  /** Adds fields that a replica has named: perhaps more than a call takes as arguments. */
  learn(replica: number, fields: readonly string[]): void {
    const known = this.fieldsOf(replica);
    for (const field of fields) known.push(field);
  }

  /** Keeps the bytes of the commit that began with `start`. */
  keep(start: number, bytes: Uint8Array, { replica, fields }: CommitHead): void {
    this.learn(replica, fields);
    this.#starts.push(start);
    this.#offsets.push(this.#bytes.length);
    this.#bytes.bytes(bytes);
  }

  /** Keeps a new commit, whose author knew what its `start` follows on. */
  write(start: number, { fields, bytes }: OperationWriter): void {
    const { graph } = this;
    const writer = this.#bytes;
    this.#starts.push(start);
    this.#offsets.push(writer.length);
    const replica = graph.replicaOf(start);
    writer.integer(replica);
    writer.integer(graph.sequenceOf(start));
    const others = graph.parents(start).filter((event) => graph.replicaOf(event) !== replica);
    writer.integer(2 * others.length + (fields.length > 0 ? 1 : 0));
    for (const event of others) {
      writer.integer(graph.replicaOf(event));
      writer.integer(graph.sequenceOf(event));
    }
    if (fields.length > 0) writer.integer(fields.length);
    for (const field of fields) writeValue(writer, field);
    writer.bytes(bytes.view());
  }

  /** Which commit `event` belongs to. */
  indexOf(event: number): number {
    return this.#starts.lastAtMost(event);
  }

  startOf(index: number): number {
    return this.#starts.at(index);
  }

  /** The event that comes after a commit. */
  endOf(index: number): number {
    return index + 1 < this.length ? this.#starts.at(index + 1) : this.graph.length;
  }

  /** The bytes of a commit; good until the next one is kept. */
  bytesOf(index: number): Uint8Array {
    const end = index + 1 < this.length ? this.#offsets.at(index + 1) : this.#bytes.length;
    return this.#bytes.view().subarray(this.#offsets.at(index), end);
  }

  /** The first event that is not in the base: whoever writes now knows all before it. */
  get kept(): number {
    return this.endOf(this.first - 1);
  }

  /** What a commit did. */
  operationsOf(index: number): readonly Operation[] {
    const start = this.startOf(index);
    return this.read(readHead(this.bytesOf(index)), start).operations;
  }

  /**
   * What follows after a head that was not read further, whose first event is or will be `start`.
   */
  read({ replica, sequence, fields, reader }: CommitHead, start: number): Operations {
    const known = this.fieldsOf(replica);
    const isNew = start === this.graph.length;
    const all = isNew && fields.length > 0 ? [...known, ...fields] : known;
    const source = new OperationReader(reader, all, {
      graph: isNew ? this.names : this.graph,
      replica,
      sequence,
      start,
    });
    const operations = source.readAll();
    const count = source.end - start;
    if (count === 0) throw malformed('invalid operation');
    if (sequence + count > MAX_EVENTS || start + count > MAX_EVENTS) {
      throw malformed('too many events');
    }
    return { operations, count, missing: source.missing };
  }

  /** What the events of a commit follow on, all of which is known. */
  parentsOf({ replica, others }: CommitHead): Version {
    const { graph } = this;
    const own = graph.lastOf(replica);
    const events: number[] = [];
    for (const other of others) insert(events, graph.eventOf(other.replica, other.sequence));
    const isTold = own < 0 || (events.length > 0 && isSame(events, graph.heads));
    if (!isTold && !(events.length > 0 && graph.holds(events, own))) insert(events, own);
    return events;
  }
}

/** @throws {CrdtError} `CRDT_MALFORMED` */
export function readHead(bytes: Uint8Array): CommitHead {
  const reader = new ByteReader(bytes);
  const replica = reader.atMost(MAX_REPLICA, 'a replica');
  const sequence = reader.atMost(MAX_EVENTS, 'a sequence');
  const others: EventId[] = [];
  const code = reader.atMost(2 * reader.remaining + 1, 'a length');
  for (let rest = Math.floor(code / 2); rest > 0; rest -= 1) {
    const other = reader.atMost(MAX_REPLICA, 'a replica');
    if (other === replica) throw malformed('invalid operation');
    others.push({ replica: other, sequence: reader.atMost(MAX_EVENTS, 'a sequence') });
  }
  const fields: string[] = [];
  let rest = code % 2 === 0 ? 0 : reader.atMost(reader.remaining, 'a length');
  for (; rest > 0; rest -= 1) fields.push(readString(reader, reader.byte()));
  return { replica, sequence, others, fields, reader };
}
