/**
 * What copies of a document tell each other: commits, one after the other, as their authors wrote
 * them (docs/format.md).
 *
 * Two copies may use one replica id, as after duplicating a tab or restoring a backup. Then they
 * give one name to different events. So a commit that is known here already has to have the same
 * bytes, and before a new one there may be a sum of the commits that it follows on, which have to
 * be those that are here. Invariant: nothing is applied that follows on events of one copy where
 * those of another are known.
 */
import { crc32, varintBytes } from '@ds/internal';
import { ByteReader, ByteWriter, readWord, writeWord } from '../bytes.ts';
import { type IdConflict, malformed, PRUNED_REMEDY, prunedError, replicaTaken } from '../errors.ts';
import { exceeds } from '../sync/version-vector.ts';
import { BEGINNING, EventGraph, isSame } from '../text/event-graph.ts';
import { PendingUpdates } from '../text/pending-updates.ts';
import type { EventId, VersionVector } from '../text/update.ts';
import { type CommitHead, type Commits, readHead } from './commits.ts';
import { type Operation, OperationReader, REVERT } from './operation.ts';
import type { State } from './state.ts';

interface Sent {
  readonly bytes: Uint8Array;
  /** A sum of what it follows on, for a receiver that has that. */
  readonly past: number | undefined;
}

interface Bounds {
  /** Only commits of which it counts everything. */
  readonly until?: VersionVector;
  readonly maxBytes?: number | undefined;
  /** So many events, in the order in which they became known here, need not be looked at. */
  readonly after?: number | undefined;
}

/** The commits of which `known` lacks something. */
export function updateFor(
  commits: Commits,
  known: VersionVector,
  { until, maxBytes = Number.POSITIVE_INFINITY, after = 0 }: Bounds = {},
): Uint8Array {
  const writer = new ByteWriter(256);
  let next: EventId | undefined;
  const { base, graph, omitted } = commits;
  if (after - omitted >= graph.length) return writer.take();
  if (base && after < base.total) {
    if (until && exceeds(base.counts, until)) throw prunedError('an earlier version');
    if (exceeds(base.counts, known)) writer.bytes(base.bytes);
    if (writer.length >= maxBytes) return writer.take();
  }
  let index = Math.max(commits.first, commits.indexOf(after - omitted));
  for (; index < commits.length; index += 1) {
    const bytes = commits.bytesOf(index);
    const head = readHead(bytes);
    const { replica, sequence } = head;
    const end = sequence + commits.endOf(index) - commits.startOf(index);
    if (end <= (known.get(replica) ?? 0) || end > (until?.get(replica) ?? (until ? 0 : end))) {
      continue;
    }
    const events = dependenciesOf(head);
    const isThere = events.some((each) => each.sequence < (known.get(each.replica) ?? 0));
    const past = isThere ? dependencyChecksum(commits, events) : undefined;
    const goesOn = next?.replica === replica && next.sequence === sequence;
    writeSent(writer, { bytes, past }, goesOn ? varintBytes(replica) + varintBytes(sequence) : 0);
    next = { replica, sequence: end };
    if (writer.length >= maxBytes) break;
  }
  return writer.take();
}

/** Some commits as an update, without what tells of two copies with one id. */
export function updateOf(...commits: readonly Uint8Array[]): Uint8Array {
  const writer = new ByteWriter(64);
  for (const bytes of commits) writeSent(writer, { bytes, past: undefined }, 0);
  return writer.take();
}

const HAS_CHECKSUM = 1;
/** It is by the author of the commit before it, and comes after that: its name is left out. */
const CONTINUES = 2;

function writeSent(writer: ByteWriter, { bytes, past }: Sent, nameLength: number): void {
  const flags = (past === undefined ? 0 : HAS_CHECKSUM) + (nameLength > 0 ? CONTINUES : 0);
  writer.integer(4 * (bytes.length - nameLength) + flags);
  if (past !== undefined) writeWord(writer, past);
  writer.bytes(bytes.subarray(nameLength));
}

/** The events that a commit follows on. */
function dependenciesOf({ replica, sequence, others }: CommitHead): readonly EventId[] {
  return sequence === 0 ? others : [{ replica, sequence: sequence - 1 }, ...others];
}

/** A sum of the commits that hold known `events`; undefined when not all are known. */
function dependencyChecksum(commits: Commits, events: readonly EventId[]): number | undefined {
  const sums = new ByteWriter(16);
  for (const { replica, sequence } of events) {
    const index = commits.indexOf(commits.graph.eventOf(replica, sequence));
    if (index < 0) return undefined;
    writeWord(sums, crc32(commits.bytesOf(index)));
  }
  return crc32(sums.view());
}

export class Inbox {
  /** Whether this copy has made changes: then nobody else knows more of its replica. */
  hasEdited = false;
  /** The first event of this copy whose name another copy has given to a different one. */
  conflictAt: number | undefined;
  readonly #commits: Commits;
  readonly #state: State;
  readonly #replica: number;
  readonly #pending: PendingUpdates<Sent>;
  /** Of one update: up to where the commits of each replica were the same here, and which id is
   * used twice. */
  #agreed: Map<number, number> = new Map();
  #conflicts: Map<number, IdConflict> = new Map();
  /** The event that comes after the commit that was read last. */
  #next: EventId | undefined;

  constructor(commits: Commits, state: State, replica: number, maxPendingBytes: number) {
    this.#commits = commits;
    this.#state = state;
    this.#replica = replica;
    this.#pending = new PendingUpdates(
      maxPendingBytes,
      ({ bytes }) => bytes.length,
      (a, b) => a.past === b.past && isSame(a.bytes, b.bytes),
    );
  }

  get pending(): number {
    return this.#pending.size;
  }

  /** Applies an update. Returns up to which event of each replica it told. */
  receive(update: Uint8Array): VersionVector {
    const reader = new ByteReader(update);
    this.#agreed = new Map();
    this.#conflicts = new Map();
    this.#next = undefined;
    while (reader.remaining > 0) {
      const head = reader.integer();
      const past = head % 2 === HAS_CHECKSUM ? readWord(reader) : undefined;
      const bytes = reader.bytes(Math.floor(head / 4));
      this.#take({ bytes: head % 4 < CONTINUES ? bytes : named(bytes, this.#next), past });
    }
    const conflicts = [...this.#conflicts.values()];
    const own = conflicts.find(({ replica }) => replica === this.#replica);
    const foremost = own ?? conflicts[0];
    if (own) this.conflictAt = Math.min(own.sequence, this.conflictAt ?? own.sequence);
    if (foremost) throw replicaTaken(foremost);
    return this.#agreed;
  }

  #take(sent: Sent): void {
    const grown = this.#apply(sent);
    const next = this.#next;
    if (grown === undefined || this.#pending.size === 0) return;
    // What it was awaited by may be awaited itself.
    const all = [grown];
    for (let replica = all.pop(); replica !== undefined; replica = all.pop()) {
      for (;;) {
        const woken = this.#pending.take(replica, this.#commits.graph.count(replica));
        if (woken === undefined) break;
        const other = this.#apply(woken);
        if (other !== undefined) all.push(other);
      }
    }
    this.#next = next;
  }

  /** Applies a commit if it is new and all that it names is here. Returns whose it was then. */
  #apply(sent: Sent): number | undefined {
    const commits = this.#commits;
    const { graph } = commits;
    const { bytes } = sent;
    const head = readHead(bytes);
    const { replica, sequence } = head;
    const start = graph.length;
    // Whether it can be read has to be known before anything else depends on it.
    const { operations, count, missing } = commits.read(head, start);
    this.#next = { replica, sequence: sequence + count };
    const conflict = this.#findConflict(head, sent);
    if (conflict !== undefined) {
      if (!this.#conflicts.has(replica)) this.#conflicts.set(replica, conflict);
      return undefined;
    }
    this.#agreed.set(replica, sequence + count);
    if (sequence < graph.count(replica)) return undefined;
    const awaited =
      dependenciesOf(head).find((each) => each.sequence >= graph.count(each.replica)) ?? missing;
    if (awaited !== undefined) {
      if (awaited.sequence < graph.count(awaited.replica))
        throw prunedError(`an edit${PRUNED_REMEDY}`);
      this.#pending.add({ ...sent, bytes: bytes.slice() }, awaited);
      return undefined;
    }
    const parents = commits.parentsOf(head);
    const { kept } = commits;
    const isLate =
      (parents[0] ?? BEGINNING) < kept - 1 ||
      operations.some(({ kind, ranges }) => kind === REVERT && ranges.some((r) => r.start < kept));
    if (isLate) throw prunedError(`an edit${PRUNED_REMEDY}`);
    commits.append(replica, count, parents);
    // No loop here, for the reason that `readAll` gives.
    operations.forEach((operation) => void this.#state.apply(operation));
    commits.keep(start, bytes, head);
    return replica;
  }

  /** Where two copies with one id parted, if this commit is of the other or follows on it. */
  #findConflict(head: CommitHead, { bytes, past }: Sent): IdConflict | undefined {
    const { replica, sequence, others } = head;
    const commits = this.#commits;
    const { graph } = commits;
    const before = this.#conflicts.get(replica) ?? this.#inheritedConflict(others);
    if (before !== undefined) return before;
    const known = graph.count(replica);
    if (sequence < known) {
      const index = commits.indexOf(graph.eventOf(replica, sequence));
      const isAnother = index >= 0 && !isSame(commits.bytesOf(index), bytes);
      return isAnother ? this.#conflictAt(replica, sequence) : undefined;
    }
    const events = dependenciesOf(head);
    if (past !== undefined && (dependencyChecksum(commits, events) ?? past) !== past) {
      const conflicting = events.find((each) => each.replica === this.#replica) ?? events[0];
      const { replica: taken, sequence: nth } = conflicting as EventId;
      return { replica: taken, sequence: nth, isFirst: nth === 0 };
    }
    return this.hasEdited && replica === this.#replica
      ? this.#conflictAt(replica, known)
      : undefined;
  }

  /** What of `others` is of another copy, and came with the same update. */
  #inheritedConflict(others: readonly EventId[]): IdConflict | undefined {
    for (const { replica, sequence } of this.#conflicts.size > 0 ? others : []) {
      const conflict = this.#conflicts.get(replica);
      if (conflict?.replica === replica && sequence >= conflict.sequence) return conflict;
    }
    return undefined;
  }

  #conflictAt(replica: number, sequence: number): IdConflict {
    const isFirst = sequence === 0 || sequence === this.#agreed.get(replica);
    return { replica, sequence, isFirst };
  }
}

/** A commit whose name, `next`, follows from that of the commit before it. */
function named(bytes: Uint8Array, next: EventId | undefined): Uint8Array {
  if (next === undefined) throw malformed('invalid operation');
  const writer = new ByteWriter(bytes.length + 10);
  writer.integer(next.replica);
  writer.integer(next.sequence);
  writer.bytes(bytes);
  return writer.view();
}

/** Calls `visit` with all that an update does, and the name of each commit; keeps nothing. */
export function eachOperation(
  update: Uint8Array,
  visit: (commit: EventId, operation: Operation) => void,
): void {
  const reader = new ByteReader(update);
  const graph = new EventGraph();
  let next: EventId | undefined;
  while (reader.remaining > 0) {
    const head = reader.integer();
    if (head % 2 === HAS_CHECKSUM) readWord(reader);
    const bytes = reader.bytes(Math.floor(head / 4));
    const commit = readHead(head % 4 < CONTINUES ? bytes : named(bytes, next));
    const { replica, sequence } = commit;
    const source = new OperationReader(commit.reader, [], { graph, replica, sequence, start: 0 });
    while (commit.reader.remaining > 0) visit(commit, source.read());
    next = { replica, sequence: sequence + source.end };
  }
}
