/**
 * Translates an operation from its author's version of the document into the present version.
 *
 * The tracker replays events since a critical one. Its tree knows each character in two ways: as
 * the version at hand shows it, in which positions of operations are meant, and as the newest
 * version shows it, in which positions of changes are. To read a concurrent operation, the tree is
 * first moved to the author's version: events that the author did not know are taken back, and
 * events that the author knew are applied. Then insertions find their place by the rule of
 * FugueMax.
 *
 * A character stands where its insertion is in force and no deletion of it is. An author may take
 * back earlier edits, and put them in force again. Nobody else may, so those decisions have one
 * order, and no two can contradict each other.
 *
 * Invariant: everything up to `base` is known to everything after it, and nothing after it reverts
 * anything of that.
 * Cost: O(log n) per operation, plus the events by which its version differs from the last one's.
 * Source: J. Gentle and M. Kleppmann, "Collaborative Text Editing with Eg-walker", section 3; the
 * order: M. Weidner and M. Kleppmann, "The Art of the Fugue", 2023, as FugueMax.
 */
import { malformed } from '../errors.ts';
import {
  BEGINNING,
  type EventGraph,
  type EventRange,
  isSame,
  type Version,
} from './event-graph.ts';
import {
  DELETE,
  eventsOf,
  firstOf,
  INSERT,
  type OperationLog,
  REVERT,
  type RunOfOperations,
} from './operation-log.ts';
import { RevertStates } from './reverts.ts';
import { BEFORE, NO_ID, type SpanCursor } from './span-tree.ts';
import { TrackedSpans } from './tracked-spans.ts';

/** The changes of the newest version. Positions are valid after the changes before them. */
export interface Changes {
  inserted(position: number): void;
  deleted(position: number, count: number): void;
  /** Characters with consecutive ids from `id` on stand again. */
  shown(position: number, id: number, count: number): void;
}

export class Tracker {
  readonly base: number;
  readonly tree: TrackedSpans;
  readonly #graph: EventGraph;
  readonly #log: OperationLog;
  readonly #reverted: RevertStates;
  /** What each deletion of more than one character deleted: ids and counts, by turns. */
  readonly #deleted: Map<number, Int32Array> = new Map();
  /** Events from here on have not been replayed. */
  #end: number;
  #version: Version;

  /** Replays what came after `base`, a critical event, when `before` characters were there. */
  constructor(graph: EventGraph, log: OperationLog, base: number, before: number) {
    this.#graph = graph;
    this.#log = log;
    this.base = base;
    this.#end = base + 1;
    this.#version = base === BEGINNING ? [] : [base];
    this.tree = new TrackedSpans(base + 1, before);
    this.#reverted = new RevertStates(base + 1);
  }

  get end(): number {
    return this.#end;
  }

  /** How many events it has replayed. */
  get replayed(): number {
    return this.#end - this.base - 1;
  }

  /** Replays all known events up to, not including, `until`. */
  catchUp(until: number = this.#graph.length): this {
    const graph = this.#graph;
    while (this.#end < until) {
      let isThere = false;
      const end = Math.min(until, this.#end + graph.contiguous(this.#end));
      const cursor = this.#log.cursor(this.#end);
      while (this.#end < end) {
        cursor.take(end - this.#end);
        // A promise changes nothing, so the tree need not move to its version.
        const isPromise = cursor.kind === REVERT && cursor.count === 0;
        if (isPromise) this.#notePromise(this.#end);
        else {
          if (!isThere) this.moveTo(graph.parents(this.#end));
          this.apply(this.#end, cursor, undefined);
        }
        isThere = !isPromise;
      }
    }
    return this;
  }

  /** Makes `version` the one at hand. */
  moveTo(version: Version): void {
    if (isSame(version, this.#version)) return;
    const { left, right } = this.#graph.difference(this.#version, version);
    for (const range of left) this.#change(range, -1);
    for (let index = right.length - 1; index >= 0; index -= 1) {
      this.#change(right[index] as EventRange, 1);
    }
    this.#version = version;
  }

  /**
   * Applies an operation, whose first event is `event`, to the version at hand, and tells `changes`
   * what it does to the newest one.
   */
  apply(event: number, operation: RunOfOperations, changes: Changes | undefined): void {
    const { kind, position, count } = operation;
    const { tree } = this;
    if (kind === REVERT) {
      this.#revert(event, operation, changes);
      return;
    }
    const from = firstOf(operation);
    const end = kind === INSERT ? from : from + count;
    if (from < 0 || end > tree.current) throw malformed(`an edit at ${position}`);
    const next = event + eventsOf(kind, count);
    if (kind === INSERT) this.#insert(event, operation, changes);
    else if (kind === DELETE && count > 1) {
      const deleted: number[] = [];
      this.#delete(from, count, changes, (id, taken) => deleted.push(id, taken));
      this.#deleted.set(event, Int32Array.from(deleted));
      tree.noteOther(event);
    } else {
      // The last of these events deleted the first of the characters.
      let last = next;
      this.#delete(from, count, changes, (id, taken) => {
        for (let each = id; each < id + taken; each += 1) tree.noteDeleted((last -= 1), each);
      });
    }
    this.#finish(next);
  }

  /** Whether the events `ranges` are all in force, or all not, and none is a revert itself. */
  canRevert(ranges: readonly EventRange[]): boolean {
    return ranges.length > 0 && this.#reverted.isUniform(ranges);
  }

  /** Whether the events `ranges` deleted characters whose insertions lie before `base`. */
  deletedEarlier(ranges: readonly EventRange[]): boolean {
    return this.#some(ranges, false, (start, end) => {
      for (let event = start; event < end; event += 1) {
        const deleted = this.#deleted.get(event) ?? [this.tree.deletedBy(event)];
        for (let at = 0; at < deleted.length; at += 2) {
          if ((deleted[at] as number) >= BEFORE) return true;
        }
      }
      return false;
    });
  }

  #finish(end: number): void {
    this.#end = end;
    this.#version = [end - 1];
  }

  #notePromise(event: number): void {
    this.tree.noteOther(event);
    this.#reverted.flip(event, []);
    this.#end = event + 1;
  }

  #revert(event: number, { position, count }: RunOfOperations, changes: Changes | undefined): void {
    this.tree.noteOther(event);
    this.#finish(event + 1);
    const ranges = this.#graph.rangesOf(this.#graph.replicaOf(event), position, count);
    if (count > 0 && !this.canRevert(ranges)) throw malformed('invalid revert');
    this.#flip(ranges, this.#reverted.flip(event, ranges), true, changes);
  }

  /**
   * Takes the events `ranges` back when `sign` is 1, puts them in force again when it is -1. What
   * hides characters goes first, so that none is shown only to vanish.
   */
  #flip(
    ranges: readonly EventRange[],
    sign: number,
    isNew: boolean,
    changes: Changes | undefined,
  ): void {
    for (const delta of [1, -1]) {
      this.#some(ranges, delta === sign, (start, end) => {
        for (let event = start; event < end; ) {
          event += this.#changeEvents(event, end - event, delta, isNew, changes);
        }
        return false;
      });
    }
  }

  /** Whether `test` is true of any run of insertions, or else of deletions, among `ranges`. */
  #some(
    ranges: readonly EventRange[],
    insertions: boolean,
    test: (start: number, end: number) => boolean,
  ): boolean {
    for (const { start, end } of ranges) {
      const cursor = this.#log.cursor(start);
      for (let event = start; event < end; event += cursor.events) {
        cursor.take(end - event);
        if ((cursor.kind === INSERT) !== insertions) continue;
        if (test(event, event + cursor.events)) return true;
      }
    }
    return false;
  }

  #insert(event: number, { position, count }: RunOfOperations, changes: Changes | undefined): void {
    const { tree } = this;
    tree.seekBehind(position);
    const left = position === 0 ? NO_ID : tree.idHere(-1);
    let right = NO_ID;
    if (tree.offset < tree.lengthHere && tree.isHere && tree.offset > 0) {
      // Inside a span: the character behind was typed after the one before.
      right = tree.idHere();
    } else right = this.#place(event, left);
    tree.insert(event, count, left, right);
    if (changes !== undefined) changes.inserted(tree.newestBefore());
  }

  /**
   * Seeks where a character goes whose left neighbour is before the seek position, among what the
   * version at hand does not know. Returns its right parent: the next character that this version
   * knows, if that has the same left neighbour.
   */
  #place(event: number, left: number): number {
    const { tree } = this;
    const start = tree.cursor();
    let seat = start;
    let right = NO_ID;
    let there = start.offset > 0 ? tree.nextSpan() : tree.isHere;
    if (there) {
      const first = tree.cursor(0);
      const unknown = tree.stateHere === 0;
      while (there && tree.stateHere === 0) there = tree.nextSpan();
      if (there && tree.leftHere === left) right = tree.idHere();
      if (unknown) seat = this.#scan(event, left, right, first, start);
    }
    tree.seek(seat);
    return right;
  }

  /** The rule of FugueMax among the spans from `first` on; returns the place to insert at. */
  #scan(
    event: number,
    left: number,
    right: number,
    first: SpanCursor,
    start: SpanCursor,
  ): SpanCursor {
    const { tree } = this;
    let place = start;
    let scanning = false;
    for (let here = first; ; here = tree.cursor()) {
      tree.seek(here);
      if (!tree.isHere || tree.stateHere !== 0) return place;
      const id = tree.idHere();
      const { leftHere, rightHere, lengthHere } = tree;
      if (leftHere === left) {
        if (rightHere === right) {
          if (this.#graph.compareIds(event, id) < 0) return place;
          scanning = false;
        } else scanning = tree.isBefore(rightHere, right);
      } else if (left !== NO_ID && (leftHere === NO_ID || tree.isBefore(leftHere, left))) {
        return place;
      }
      tree.seek(here);
      if (!scanning) place = tree.cursor(lengthHere);
      if (!tree.nextSpan()) return place;
    }
  }

  /** Deletes `count` characters from `from` on, and tells `note` which, in runs. */
  #delete(
    from: number,
    count: number,
    changes: Changes | undefined,
    note: (id: number, taken: number) => void,
  ): void {
    const { tree } = this;
    for (let done = 0; done < count; ) {
      tree.seekAt(from);
      const taken = tree.isolate(count - done);
      note(tree.idHere(), taken);
      if (changes !== undefined && tree.visibleHere) changes.deleted(tree.newestBefore(), taken);
      tree.changeState(1, 1);
      done += taken;
    }
  }

  /** Adds `delta` to the states of what the events inserted, deleted or reverted. */
  #change({ start, end }: EventRange, delta: number): void {
    for (let event = start; event < end; ) {
      if (!this.tree.isOther(event) || this.#deleted.has(event)) {
        event += this.#changeEvents(event, end - event, delta);
      } else {
        const cursor = this.#log.cursor(event);
        cursor.take(1);
        const replica = this.#graph.replicaOf(event);
        const ranges = this.#graph.rangesOf(replica, cursor.position, cursor.count);
        this.#flip(ranges, delta * this.#reverted.signOf(event), false, undefined);
        event += 1;
      }
    }
  }

  /**
   * Adds `delta` to the states of what the next of the events from `event` on, at most `most`,
   * inserted or deleted. Returns how many of them that were.
   */
  #changeEvents(
    event: number,
    most: number,
    delta: number,
    isNew = false,
    changes?: Changes,
  ): number {
    const id = this.tree.deletedBy(event);
    if (id === NO_ID) return this.#changeSpan(event, most, delta, isNew, changes);
    const deleted = this.#deleted.get(event);
    if (deleted === undefined) {
      return this.#changeDeleted(event, most, id, delta, isNew, changes);
    }
    for (let at = 0; at < deleted.length; at += 2) {
      const first = deleted[at] as number;
      const count = deleted[at + 1] as number;
      for (let done = 0; done < count; ) {
        done += this.#changeSpan(first + done, count - done, delta, isNew, changes);
      }
    }
    return 1;
  }

  /** Of the events from `event` on as many as deleted neighbours; returns how many. */
  #changeDeleted(
    event: number,
    most: number,
    id: number,
    delta: number,
    isNew = false,
    changes?: Changes,
  ): number {
    const { tree } = this;
    let count = 1;
    while (count < most && tree.deletedBy(event + count) === id + count) count += 1;
    let first = id;
    if (count === 1) {
      // Down to the first character there can be: what follows on that is nobody.
      const least = Math.min(most, id + 1);
      while (count < least && tree.deletedBy(event + count) === id - count) count += 1;
      first = id - count + 1;
    }
    for (let done = 0; done < count; ) {
      done += this.#changeSpan(first + done, count - done, delta, isNew, changes);
    }
    return count;
  }

  /**
   * Of the characters from `id` on as many as are one span; returns how many. A new change concerns
   * the newest version, too.
   */
  #changeSpan(id: number, most: number, delta: number, isNew = false, changes?: Changes): number {
    const { tree } = this;
    tree.seekId(id);
    const count = tree.isolate(most);
    const hidden = tree.hiddenHere;
    if (isNew && changes !== undefined) {
      if (hidden === 0) changes.deleted(tree.newestBefore(), count);
      else if (hidden + delta === 0) changes.shown(tree.newestBefore(), id, count);
    }
    tree.changeState(delta, isNew ? delta : 0);
    return count;
  }
}
