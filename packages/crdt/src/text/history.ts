/**
 * All a replica knows: the events, what they did, and the text that follows from them.
 *
 * If the author of an operation knew exactly what is known here, the operation is applied as it is.
 * A concurrent operation goes through a tracker (tracker.ts). The tracker is kept while such
 * operations keep coming, and dropped afterwards.
 *
 * Invariant: the text is that of the newest version, the merge of all known events.
 */
import { malformed, PRUNED_REMEDY, prunedError } from '../errors.ts';
import type { BaseSnapshot } from './base-snapshot.ts';
import { criticalEvent } from './critical-event.ts';
import { type Changes, Tracker } from './eg-walker.ts';
import { BEGINNING, EventGraph, isSame, type Version } from './event-graph.ts';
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

/** A change of the text: at `position`, `deleted` characters give way to `inserted`. */
export interface TextChange {
  readonly position: number;
  readonly deleted: number;
  readonly inserted: string;
}

export interface NewOperation extends RunOfOperations {
  /** What it inserts; empty for a deletion. */
  readonly text: string;
}

/**
 * A promise that a replica made in `event`: it will not revert any of its edits before the
 * `first`th.
 */
export interface RevertPromise {
  readonly first: number;
  readonly event: number;
}

/**
 * A tracker that is behind by at most this many events is brought up to date; otherwise a new one
 * is made.
 */
const MAX_LAG = 2048;

export class History {
  readonly graph: EventGraph;
  readonly log: OperationLog = new OperationLog();
  readonly rope: Rope;
  /** What was forgotten: for the graph it is the beginning. */
  readonly base: BaseSnapshot | undefined;
  /** How far back reverts reach. */
  readonly reaches: RevertReach = new RevertReach();
  /** What each replica may revert. A replica without a promise may revert nothing. */
  readonly promises: Map<number, RevertPromise> = new Map();
  #tracker: Tracker | undefined;

  constructor(rope: Rope = new Rope(), base?: BaseSnapshot) {
    this.rope = rope;
    this.base = base;
    this.graph = new EventGraph(base?.counts);
  }

  /** Adds an insertion or deletion by one who knew everything that is known here. */
  append(replica: number, operation: NewOperation): void {
    const { kind, position, count, text } = operation;
    if (kind === INSERT) this.rope.insert(position, text);
    else this.rope.delete(firstOf(operation), count);
    this.#record(replica, operation, this.graph.heads);
  }

  /** Adds what a replica did knowing `parents`; tells `changed` what that does to the text. */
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
    const tracker = this.#trackerFor(parents);
    // By so much the tracker may count more characters than there are.
    const surplus = tracker.tree.newest - this.rope.length;
    tracker.moveTo(parents);
    checkPosition(operation, tracker.tree.current - surplus);
    const event = this.#record(replica, operation, parents);
    tracker.apply(event, operation, this.#changes(operation.text, changed));
  }

  /** A tracker that knows every event, and has the newest version at hand. */
  identities(): Tracker {
    if (this.#tracker === undefined || this.#tracker.base !== BEGINNING) {
      this.#tracker = this.#trackerFrom(BEGINNING);
    }
    this.#tracker.catchUp().moveTo(this.graph.heads);
    return this.#tracker;
  }

  /** The text of characters that were inserted one after the other, the first of them `id`. */
  textOf(id: number, count: number): string {
    const { log, base } = this;
    if (base !== undefined && id >= BEFORE) {
      return base.text.slice(id - BEFORE, id - BEFORE + count);
    }
    const cursor = log.cursor(id);
    cursor.take(1);
    return log.content.slice(cursor.contentStart, cursor.contentStart + count);
  }

  /** Adds a revert: nothing of it is recorded when there is nothing that it could revert. */
  #revert(
    replica: number,
    operation: NewOperation,
    parents: Version,
    changed: ((change: TextChange) => void) | undefined,
  ): void {
    const { position, count } = operation;
    if (count === 0) {
      // Nothing happens to the text; but a tracker has to have begun before all that comes later.
      if (this.#tracker !== undefined) this.#trackerFor(parents);
      this.#record(replica, operation, parents);
      return;
    }
    this.#promiseFor(replica, position);
    const ranges = this.graph.rangesOf(replica, position, count);
    const [oldest] = ranges;
    if (oldest === undefined) throw prunedError(`an undo of replica ${replica}${PRUNED_REMEDY}`);
    let tracker = this.#trackerFor(parents, oldest.start - 1);
    // Only the whole history tells the text of what was there before a tracker's first event.
    if (tracker.base !== BEGINNING && tracker.deletedEarlier(ranges)) tracker = this.identities();
    if (!tracker.canRevert(ranges)) throw malformed('invalid revert');
    tracker.moveTo(parents);
    const event = this.#record(replica, operation, parents);
    tracker.apply(event, operation, this.#changes('', changed));
  }

  /** Does to the text what a tracker says, and tells `changed`. */
  #changes(text: string, changed: ((change: TextChange) => void) | undefined): Changes {
    const { rope } = this;
    const insert = (position: number, inserted: string): void => {
      rope.insert(position, inserted);
      changed?.({ position, deleted: 0, inserted });
    };
    return {
      inserted: (position) => insert(position, text),
      shown: (position, id, count) => insert(position, this.textOf(id, count)),
      deleted(position, count) {
        rope.delete(position, count);
        changed?.({ position, deleted: count, inserted: '' });
      },
    };
  }

  #record(replica: number, operation: NewOperation, parents: Version): number {
    const { kind, position, count, text } = operation;
    if (kind === INSERT) this.log.insert(position, text);
    else if (kind === REVERT) this.log.revert(position, count);
    else this.log.delete(kind, position, count);
    const event = this.graph.append(replica, eventsOf(kind, count), parents);
    if (kind === REVERT) this.noteRevert(event, operation);
    return event;
  }

  /**
   * Notes how far back the revert `event` reaches, or what it promises.
   * @throws {CrdtError} `CRDT_MALFORMED` when that is no earlier event of the same author.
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
    // Others that learn of the revert have to see that it was allowed.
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
   * A tracker that knows all events, and was started before everything that `parents` lack, and
   * not after `latest`. Each time it has to start earlier it goes back at least twice as far, so
   * that edits which knew ever less do not cost the whole history each.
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

  /** As that of the graph, and nothing after it reverts anything before it. */
  #criticalEvent(version: Version): number {
    let event = criticalEvent(this.graph, version);
    for (;;) {
      const oldest = this.reaches.oldestAfter(event);
      if (event < oldest) return event;
      event = oldest === 0 ? BEGINNING : criticalEvent(this.graph, [oldest - 1]);
    }
  }

  #trackerFrom(event: number): Tracker {
    // The number of characters is known only for the beginning. Otherwise it uses the largest
    // possible number.
    const before = event === BEGINNING ? (this.base?.length ?? 0) : BEFORE - 1;
    return new Tracker(this.graph, this.log, event, before);
  }

  #isBehind(tracker: Tracker): boolean {
    const lag = this.graph.length - tracker.end;
    return lag > MAX_LAG && lag > tracker.replayed >> 2;
  }
}

/** As {@link TextChange} what `operation` does to the text its author saw. */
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
