/**
 * The state of a text replica: its event graph, its operation log and the resulting text.
 *
 * An operation whose parents are the current version is applied directly. A concurrent operation is
 * transformed by a tracker (eg-walker.ts). The tracker is cached while concurrent operations keep
 * arriving, and dropped afterwards.
 *
 * Invariant: the rope holds the newest version, the merge of all known events.
 */
import { malformed, PRUNED_REMEDY, prunedError } from '../errors.ts';
import type { BaseSnapshot } from './base-snapshot.ts';
import { type Changes, Tracker } from './eg-walker.ts';
import { BEGINNING, EventGraph, insert, isOnly, isSame, type Version } from './event-graph.ts';
import {
  eventsOf,
  firstOf,
  INSERT,
  OperationLog,
  REVERT,
  type RunOfOperations,
} from './operation-log.ts';
import { RevertReach } from './reverts.ts';
import { Rope } from './rope.ts';
import { BEFORE } from './span-tree.ts';

/** A change of the text: at `position`, `deleted` characters are replaced by `inserted`. */
export interface TextChange {
  /** The index of the change, in UTF-16 code units. */
  readonly position: number;
  /** The number of code units removed. */
  readonly deleted: number;
  /** The text that takes their place. Empty for a deletion. */
  readonly inserted: string;
}

export interface NewOperation extends RunOfOperations {
  /** The inserted text. Empty for other operations. */
  readonly text: string;
}

/**
 * An undo promise, made in `event`: its author will not revert any of its edits before sequence
 * `first`.
 */
export interface RevertPromise {
  readonly first: number;
  readonly event: number;
}

/** A tracker that lags by at most this many events is caught up. Otherwise it may be rebuilt. */
const MAX_LAG = 2048;

const NOT_TYPING = -1;

export class History {
  readonly graph: EventGraph;
  readonly log: OperationLog = new OperationLog();
  readonly rope: Rope;
  /** The snapshot of the pruned events, which is the root of the graph. */
  readonly base: BaseSnapshot | undefined;
  /** The oldest events that reverts refer to. */
  readonly reaches: RevertReach = new RevertReach();
  /** The latest undo promise of each replica. A replica without one may not revert anything. */
  readonly promises: Map<number, RevertPromise> = new Map();
  #tracker: Tracker | undefined;
  /** The position in the rope behind the newest event, if the tracker placed that insertion. */
  #typedEnd = NOT_TYPING;

  constructor(rope: Rope = new Rope(), base?: BaseSnapshot) {
    this.rope = rope;
    this.base = base;
    this.graph = new EventGraph(base?.counts);
  }

  /** Appends an insertion or deletion whose parents are the current version. */
  append(replica: number, operation: NewOperation): void {
    const { kind, position, count, text } = operation;
    if (kind === INSERT) this.rope.insert(position, text);
    else this.rope.delete(firstOf(operation), count);
    this.#record(replica, operation, this.graph.heads);
  }

  /**
   * Merges an operation made at version `parents`, and reports the resulting edits to `changed`.
   */
  merge(
    replica: number,
    operation: NewOperation,
    parents: Version,
    changed: ((change: TextChange) => void) | undefined,
  ): void {
    if (operation.kind === REVERT) {
      this.#revert(replica, operation, parents, changed);
      return;
    }
    if (isSame(parents, this.graph.heads)) {
      checkPosition(operation, this.rope.length);
      this.append(replica, operation);
      changed?.(changeOf(operation));
      if (this.#tracker !== undefined && this.#isBehind(this.#tracker)) this.#tracker = undefined;
      return;
    }
    if (this.#continuesTyping(operation, parents)) {
      const { count, text } = operation;
      const position = this.#typedEnd;
      this.#record(replica, operation, parents);
      this.#tracker?.type(count);
      this.rope.insert(position, text);
      this.#typedEnd = position + count;
      changed?.({ position, deleted: 0, inserted: text });
      return;
    }
    const tracker = this.#trackerFor(parents);
    // The tracker's placeholder span may count this many more characters than exist.
    const surplus = tracker.tree.newest - this.rope.length;
    tracker.moveTo(parents);
    checkPosition(operation, tracker.tree.current - surplus);
    const event = this.#record(replica, operation, parents);
    const changes = new RopeChanges(this, operation.text, changed);
    tracker.apply(event, operation, changes);
    this.#typedEnd = changes.insertedEnd;
  }

  /**
   * Whether `operation` inserts directly behind the character of the newest event, and depends on
   * nothing else. No other character can have that one as its origin, so the two are also adjacent
   * in the newest version, and nothing needs to be transformed.
   */
  #continuesTyping({ kind, position, count }: NewOperation, parents: Version): boolean {
    return (
      this.#typedEnd !== NOT_TYPING &&
      kind === INSERT &&
      isOnly(parents, this.graph.length - 1) &&
      position === this.log.end &&
      this.rope.length + count < BEFORE
    );
  }

  /** Returns a tracker that has replayed the full history and is at the newest version. */
  identities(): Tracker {
    if (this.#tracker === undefined || this.#tracker.base !== BEGINNING) {
      this.#tracker = this.#trackerFrom(BEGINNING);
    }
    this.#tracker.catchUp().moveTo(this.graph.heads);
    return this.#tracker;
  }

  /** Returns the text of `count` consecutively inserted characters, starting at `id`. */
  textOf(id: number, count: number): string {
    const { log, base } = this;
    if (base !== undefined && id >= BEFORE) {
      return base.text.slice(id - BEFORE, id - BEFORE + count);
    }
    const cursor = log.cursor(id);
    cursor.take(1);
    return log.content.slice(cursor.contentStart, cursor.contentStart + count);
  }

  /** Merges a revert or an undo promise. An invalid revert throws before it is recorded. */
  #revert(
    replica: number,
    operation: NewOperation,
    parents: Version,
    changed: ((change: TextChange) => void) | undefined,
  ): void {
    const { position, count } = operation;
    if (count === 0) {
      // A promise changes no text, but a cached tracker must still start before the promise's
      // parents.
      if (this.#tracker !== undefined) this.#trackerFor(parents);
      this.#record(replica, operation, parents);
      return;
    }
    this.#promiseFor(replica, position);
    const ranges = this.graph.rangesOf(replica, position, count);
    const [oldest] = ranges;
    if (oldest === undefined) throw prunedError(`an undo of replica ${replica}${PRUNED_REMEDY}`);
    let tracker = this.#trackerFor(parents, oldest.start - 1);
    // Restoring characters that predate the tracker needs their text, which only a full replay
    // finds.
    if (tracker.base !== BEGINNING && tracker.deletedEarlier(ranges)) tracker = this.identities();
    if (!tracker.canRevert(ranges)) throw malformed('invalid revert');
    tracker.moveTo(parents);
    const event = this.#record(replica, operation, parents);
    tracker.apply(event, operation, new RopeChanges(this, '', changed));
  }

  #record(replica: number, operation: NewOperation, parents: Version): number {
    const { kind, position, count, text } = operation;
    this.#typedEnd = NOT_TYPING;
    if (kind === INSERT) this.log.insert(position, text);
    else if (kind === REVERT) this.log.revert(position, count);
    else this.log.delete(kind, position, count);
    const event = this.graph.append(replica, eventsOf(kind, count), parents);
    if (kind === REVERT) this.noteRevert(event, operation);
    return event;
  }

  /**
   * Records the reach of the revert `event`, or its undo promise.
   * @throws {CrdtError} `CRDT_MALFORMED` if it does not refer to an earlier event of its author.
   */
  noteRevert(event: number, { position, count }: RunOfOperations): void {
    const { graph, promises } = this;
    const replica = graph.replicaOf(event);
    if (position + count > graph.sequenceOf(event)) throw malformed('invalid revert');
    if (count === 0) {
      const first = Math.max(position, promises.get(replica)?.first ?? 0);
      promises.set(replica, { first, event });
      return;
    }
    const promise = this.#promiseFor(replica, position);
    const oldest = graph.eventOf(replica, position);
    if (oldest === BEGINNING) throw malformed('revert of a pruned edit');
    // Include the promise in the reach: other replicas need it to validate the revert.
    this.reaches.add(event, Math.min(oldest, promise.event));
  }

  #promiseFor(replica: number, position: number): RevertPromise {
    const promise = this.promises.get(replica);
    if (promise === undefined || position < promise.first) {
      throw malformed(`replica ${replica} reverts an edit it must not`);
    }
    return promise;
  }

  /**
   * Returns a caught-up tracker that starts before every event missing from `parents`, and not
   * after `latest`. Each restart goes back at least twice as far, so that a series of edits with
   * ever older parents does not replay the whole history each time.
   */
  #trackerFor(parents: Version, latest: number = this.graph.length): Tracker {
    const oldest = Math.min(parents[0] ?? BEGINNING, latest);
    let tracker = this.#tracker;
    if (tracker === undefined || oldest < tracker.base || this.#isBehind(tracker)) {
      const begun = tracker?.base ?? BEGINNING;
      const further = oldest < begun ? 2 * begun - this.graph.length : latest;
      const start = Math.min(further, latest);
      const base = this.#criticalEvent(start > oldest ? parents : start < 0 ? [] : [start]);
      if (
        tracker === undefined ||
        base < tracker.base ||
        this.graph.length - base < tracker.replayed
      ) {
        tracker = this.#trackerFrom(base);
        this.#tracker = tracker;
      }
    }
    tracker.catchUp();
    return tracker;
  }

  /** Returns the newest critical event that no later revert reaches across. */
  #criticalEvent(version: Version): number {
    let event = criticalEvent(this.graph, version);
    for (;;) {
      const oldest = this.reaches.oldestAfter(event);
      if (event < oldest) return event;
      event = oldest === 0 ? BEGINNING : criticalEvent(this.graph, [oldest - 1]);
    }
  }

  #trackerFrom(event: number): Tracker {
    // The text's length is known only at the root. Elsewhere, use a placeholder of maximum length.
    const before = event === BEGINNING ? (this.base?.length ?? 0) : BEFORE - 1;
    return new Tracker(this.graph, this.log, event, before);
  }

  #isBehind(tracker: Tracker): boolean {
    const lag = this.graph.length - tracker.end;
    return lag > MAX_LAG && lag > tracker.replayed >> 2;
  }
}

/** Applies a tracker's output to the rope, and reports it to `changed`. */
class RopeChanges implements Changes {
  /** The position behind the last insertion. */
  insertedEnd = NOT_TYPING;
  readonly #history: History;
  readonly #text: string;
  readonly #changed: ((change: TextChange) => void) | undefined;

  constructor(history: History, text: string, changed: ((change: TextChange) => void) | undefined) {
    this.#history = history;
    this.#text = text;
    this.#changed = changed;
  }

  inserted(position: number, inserted: string = this.#text): void {
    this.#history.rope.insert(position, inserted);
    this.insertedEnd = position + inserted.length;
    this.#changed?.({ position, deleted: 0, inserted });
  }

  shown(position: number, id: number, count: number): void {
    this.inserted(position, this.#history.textOf(id, count));
  }

  deleted(position: number, count: number): void {
    this.#history.rope.delete(position, count);
    this.#changed?.({ position, deleted: count, inserted: '' });
  }
}

/** Converts `operation` to a {@link TextChange} of the version that its author saw. */
export function changeOf(operation: NewOperation): TextChange {
  const { kind, count, text } = operation;
  return { position: firstOf(operation), deleted: kind === INSERT ? 0 : count, inserted: text };
}

function checkPosition(operation: NewOperation, length: number): void {
  const { kind, position, count } = operation;
  const from = firstOf(operation);
  const end = kind === INSERT ? from : from + count;
  if (from < 0 || end > length) throw malformed(`an edit at ${position} of ${length} characters`);
  if (kind === INSERT && length + count >= BEFORE) throw malformed('too many events');
}

/**
 * Returns the newest critical event: one that is not concurrent with any known event or with
 * `version`, or {@link BEGINNING} if there is none. Operations after it can be transformed without
 * replaying earlier history.
 */
export function criticalEvent(graph: EventGraph, version: Version): number {
  if (version.length === 0) return BEGINNING;
  const pending = [...new Set([...graph.heads, ...version])].sort((a, b) => a - b);
  for (;;) {
    const event = pending.pop() ?? BEGINNING;
    if (event === BEGINNING || pending.length === 0) return event;
    const start = graph.startOf(graph.runOf(event));
    // Another pending event is earlier in the same run. Continue from the oldest such event.
    if ((pending.at(-1) as number) >= start) continue;
    const parents = graph.parents(start);
    for (const parent of parents.length === 0 ? [BEGINNING] : parents) insert(pending, parent);
  }
}
