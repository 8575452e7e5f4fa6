/**
 * Makes a document forget the changes that nobody can take back or be unaware of any more: those
 * before a stable event (../text/causal-stability.ts). A base (base.ts) replaces them.
 *
 * It is passed as an option, so a program whose documents do not forget does not contain this code.
 *
 * Invariant: a document that has forgotten and one that has not show the same after the same
 * updates. Cost: O(n log n) for all that a copy has heard.
 */
import { argument } from '@ds/internal';
import { ByteReader, ByteWriter } from '../bytes.ts';
import { PRUNED_REMEDY, prunedError } from '../errors.ts';
import { exceeds } from '../sync/version-vector.ts';
import { stableCut } from '../text/causal-stability.ts';
import { BEGINNING, type EventGraph } from '../text/event-graph.ts';
import type { RevertPromise } from '../text/history.ts';
import { RevertReach } from '../text/reverts.ts';
import { type EventId, reportMap, type VersionVector } from '../text/update.ts';
import { encodeSnapshot, type ReplicaState, SnapshotEventGraph, totalOf } from './base-snapshot.ts';
import { BASE, type BaseSnapshot, Commits, readHead } from './commits.ts';
import { type Cooperative, runToCompletion, runYielding, YIELD_EVERY } from './cooperative.ts';
import { type Names, NONE, type Operation, REVERT } from './operation.ts';
import { countsOf, type LoadedSnapshot, type MakeState, readSnapshot } from './read-snapshot.ts';
import { State } from './state.ts';
import { snapshotAt } from './write-snapshot.ts';

/** The functions by which a document forgets, and works with others that do. Only it calls them. */
export interface Pruning {
  /**
   * Gives `commits` a base in the place of what is stable by `reports`. `own` is the first event of
   * this copy that it may still revert. Returns how many events that has replaced.
   */
  forget(commits: Commits, reports: ReadonlyMap<number, VersionVector>, own: EventId): number;
  /**
   * Takes the base off an update. `copy` is what to go on with, for one who lacks something that it
   * stands for.
   */
  receive(
    update: Uint8Array,
    known: VersionVector,
  ): {
    readonly copy: ReplicaState | undefined;
    readonly counts: VersionVector;
    readonly rest: Uint8Array;
  };
}

export const pruning: Pruning = {
  forget: (commits, reports, own) => runToCompletion(prune(commits, reports, own)),
  receive: (update, known) => receive(update, known),
};

/** {@link Pruning.receive}, for a copy whose state is made by `make`. */
export function receive(
  update: Uint8Array,
  known: VersionVector,
  make?: MakeState,
): ReturnType<Pruning['receive']> {
  const { content, framed, rest } = split(update);
  const counts = countsOf(content);
  if (!exceeds(counts, known)) return { copy: undefined, counts, rest };
  if (exceeds(known, counts)) {
    throw prunedError(`a local edit at the sender${PRUNED_REMEDY}`);
  }
  return { copy: runToCompletion(readSnapshot(content, framed.slice(), make)), counts, rest };
}

/** {@link Pruning.prune} in slices. Between them the document may be changed. */
export function* prune(
  commits: Commits,
  reports: ReadonlyMap<number, VersionVector>,
  own: EventId,
): Cooperative<number> {
  argument('prune: the reports', reports, reportMap);
  const { length, base, graph } = commits;
  const kept = yield* undoConstraints(commits, reports, own);
  const cut = stableCut({ graph, ...kept }, reports, own.replica);
  const index = commits.indexOf(cut);
  if (cut === BEGINNING || index < 0 || commits.endOf(index) !== cut + 1) return 0;
  const counts = countsAt(commits, cut);
  const total = totalOf(counts);
  const more = total - (base?.total ?? 0);
  if (more <= 0) return 0;
  const content = yield* snapshotAt(yield* copyAt(commits, index));
  if (dependsOnPruned(commits, length, cut)) return 0;
  const { lastReplica, names, unnamed } = content;
  const bytes = encodeSnapshot(content);
  const writer = new ByteWriter(bytes.length + 8);
  writer.byte(BASE);
  writer.integer(bytes.length);
  writer.bytes(bytes);
  commits.base = { bytes: writer.take(), counts, total };
  commits.first = index + 1;
  const left = new SnapshotEventGraph(counts, lastReplica, names, unnamed);
  commits.names = namesLeft(graph, commits.base, left);
  return more;
}

/** Whether a commit from number `first` on needs something before the event `cut`. */
function dependsOnPruned(commits: Commits, first: number, cut: number): boolean {
  for (let index = first; index < commits.length; index += 1) {
    const [oldest = BEGINNING] = commits.graph.parents(commits.startOf(index));
    const isLate = ({ kind, ranges }: Operation): boolean =>
      kind === REVERT && ranges.some(({ start }) => start <= cut);
    if (oldest < cut || commits.operationsOf(index).some(isLate)) return true;
  }
  return false;
}

/** Whether an update would put a base in the place of what somebody has who knows `known`. */
export function replacesHistory(update: Uint8Array, known: VersionVector): boolean {
  return update[0] === BASE && exceeds(countsOf(split(update).content), known);
}

/** An update that begins with a base, as that and the rest. */
export function split(update: Uint8Array): {
  content: Uint8Array;
  framed: Uint8Array;
  rest: Uint8Array;
} {
  const reader = new ByteReader(update, 1);
  const content = reader.bytes(reader.integer());
  const end = update.length - reader.remaining;
  return { content, framed: update.subarray(0, end), rest: update.subarray(end) };
}

/**
 * Finds events as a copy does that has only the base: what is refused there has to be refused here,
 * or nobody could load what is saved here.
 */
function namesLeft(graph: EventGraph, { counts }: BaseSnapshot, left: EventGraph): Names['graph'] {
  const isLeft = (replica: number, sequence: number, count: number): boolean => {
    const old = Math.min(count, (counts.get(replica) ?? 0) - sequence);
    return old <= 0 || left.rangesOf(replica, sequence, old).length > 0;
  };
  return {
    eventOf: (replica, sequence) =>
      isLeft(replica, sequence, 1) ? graph.eventOf(replica, sequence) : BEGINNING,
    rangesOf: (replica, sequence, count) =>
      isLeft(replica, sequence, count) ? graph.rangesOf(replica, sequence, count) : [],
  };
}

/** What living copies may still take back, and how far back that which was taken back reaches. */
function* undoConstraints(
  commits: Commits,
  reports: ReadonlyMap<number, VersionVector>,
  own: EventId,
): Cooperative<{ reaches: RevertReach; promises: Map<number, RevertPromise> }> {
  const { base, graph } = commits;
  const reaches = new RevertReach();
  const promises = new Map<number, RevertPromise>();
  for (const replica of reports.keys()) {
    promises.set(replica, { event: 0, first: base?.counts.get(replica) ?? 0 });
  }
  for (let index = commits.first; index < commits.length; index += 1) {
    if (index % YIELD_EVERY === 0) yield;
    for (const { kind, event, item, key, value, ranges } of commits.operationsOf(index)) {
      // Commits are forgotten whole.
      if (kind === REVERT && ranges.length > 0) {
        const oldest = ranges.reduce((least, { start }) => Math.min(least, start), event);
        reaches.add(event, commits.startOf(commits.indexOf(oldest)));
      }
      const promise = item === NONE && key === '' && typeof value === 'number' ? value : 0;
      const replica = graph.replicaOf(event);
      const before = promises.get(replica);
      if (before && promise > before.first) promises.set(replica, { event, first: promise });
    }
  }
  promises.set(own.replica, { event: 0, first: own.sequence });
  return { reaches, promises };
}

/** How many events of each replica there are up to `cut`. */
function countsAt({ graph, base }: Commits, cut: number): VersionVector {
  const counts = new Map(base?.counts);
  for (let index = 0; index < graph.runs && graph.startOf(index) <= cut; index += 1) {
    const { start, end, replica, sequence } = graph.run(index);
    if (replica >= 0) counts.set(replica, sequence + Math.min(end - 1, cut) - start + 1);
  }
  return counts;
}

/** The document as it was after commit number `last`, with all that led to it. */
function* copyAt(all: Commits, last: number): Cooperative<LoadedSnapshot> {
  const fresh = new Commits();
  const opened = all.base
    ? yield* readSnapshot(split(all.base.bytes).content, all.base.bytes)
    : { origin: new Uint8Array(0), commits: fresh, state: new State(fresh), operations: [] };
  const { origin, commits, state } = opened;
  const operations: Operation[] = [...opened.operations];
  for (let index = all.first; index <= last; index += 1) {
    const bytes = all.bytesOf(index).slice();
    const head = readHead(bytes);
    const start = commits.graph.length;
    const done = commits.read(head, start);
    commits.append(head.replica, done.count, commits.parentsOf(head));
    yield* runYielding(done.operations, (each) => {
      state.apply(each);
      operations.push(each);
    });
    commits.keep(start, bytes, head);
    if (index % YIELD_EVERY === 0) yield;
  }
  return { origin, commits, state, operations };
}
