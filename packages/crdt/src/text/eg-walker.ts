/**
 * Eg-walker: transforms an operation from its author's version to the newest version.
 *
 * The tracker replays the events since a critical event. Its span tree holds each character's state
 * in two versions: the current (prepare) version, in which operation positions are interpreted, and
 * the newest (effect) version, in which changes are reported. For a concurrent operation, the tree
 * first moves to the author's version by retreating the events that the author had not seen and
 * advancing those it had. FugueMax (fugue-max-order.ts) then orders concurrent insertions.
 *
 * A character is visible if its insertion is active and none of its deletions is. Only an edit's
 * author can revert or restore it, so those toggles are totally ordered and cannot conflict.
 *
 * Invariant: every event after `base` follows it, and none reverts an event up to `base`.
 * Cost: O(log n) per operation, plus the events by which its version differs from the previous one.
 * Source: J. Gentle and M. Kleppmann, "Collaborative Text Editing with Eg-walker", section 3.
 */
import { malformed } from '../errors.ts';
import {
  BEGINNING,
  type EventGraph,
  type EventRange,
  isSame,
  type Version,
} from './event-graph.ts';
import { seekInsertionPoint } from './fugue-max-order.ts';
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
import { BEFORE, CURRENT, NEWEST, NO_ID, SpanTree } from './span-tree.ts';

/** Receives the edits to the newest version. Each position accounts for the preceding edits. */
export interface Changes {
  inserted(position: number): void;
  deleted(position: number, count: number): void;
  /** `count` characters with consecutive ids from `id` on became visible again. */
  shown(position: number, id: number, count: number): void;
}

export class Tracker {
  readonly base: number;
  readonly tree: TrackedSpans;
  readonly #graph: EventGraph;
  readonly #log: OperationLog;
  readonly #reverted: RevertStates;
  /** The characters that each range deletion removed, as flat (id, count) pairs. */
  readonly #deleted: Map<number, Int32Array> = new Map();
  /** The first event that has not been replayed. */
  #end: number;
  #version: Version;
  /** The last events before `#end` that {@link type} accepted and the tree does not have yet. */
  #typed = 0;

  /**
   * Creates a tracker that starts after the critical event `base`, with `before` placeholder
   * characters.
   */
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

  /** The number of replayed events. */
  get replayed(): number {
    return this.#end - this.base - 1;
  }

  /**
   * Accepts `count` characters typed directly behind the one that the last replayed event inserted.
   * They enter the tree as one run in {@link catchUp}, which must precede any other call.
   */
  type(count: number): void {
    this.#typed += count;
    this.#end += count;
  }

  #insertTyped(): void {
    const { tree } = this;
    const first = this.#end - this.#typed;
    this.moveTo([first - 1]);
    tree.seekId(first - 1);
    tree.offset += 1;
    tree.insert(first, this.#typed, first - 1, NO_ID);
    this.#typed = 0;
    this.#finish(this.#end);
  }

  /** Replays all known events up to, not including, `until`. */
  catchUp(until: number = this.#graph.length): this {
    const graph = this.#graph;
    if (this.#typed > 0) this.#insertTyped();
    while (this.#end < until) {
      let isThere = false;
      const end = Math.min(until, this.#end + graph.contiguous(this.#end));
      const cursor = this.#log.cursor(this.#end);
      while (this.#end < end) {
        cursor.take(end - this.#end);
        // An undo promise changes no text, so the tree need not move to its version.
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

  /** Makes `version` the current version, by retreating and advancing events. */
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
   * Applies an operation, whose first event is `event`, at the current version. Reports its effect
   * on the newest version to `changes`.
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
      // Backspaces run right to left, so the last event deleted the first character.
      let last = next;
      this.#delete(from, count, changes, (id, taken) => {
        for (let each = id; each < id + taken; each += 1) tree.noteDeleted((last -= 1), each);
      });
    }
    this.#finish(next);
  }

  /** Whether the events in `ranges` are all active or all reverted, and none is itself a revert. */
  canRevert(ranges: readonly EventRange[]): boolean {
    return ranges.length > 0 && this.#reverted.isUniform(ranges);
  }

  /** Whether the events in `ranges` deleted characters that were inserted before `base`. */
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
   * Reverts the events in `ranges` if `sign` is 1, and restores them if it is -1. Hiding comes
   * first, so that no character appears only to vanish again.
   */
  #flip(
    ranges: readonly EventRange[],
    sign: number,
    isNew: boolean,
    changes: Changes | undefined,
  ): void {
    for (const delta of [1, -1]) {
      this.#some(ranges, delta === sign, (start, end) => {
        for (let event = start; event < end;) {
          event += this.#changeEvents(event, end - event, delta, isNew, changes);
        }
        return false;
      });
    }
  }

  /**
   * Whether `test` holds for any run of insertions (or, if not `insertions`, deletions) in
   * `ranges`.
   */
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
      // Inside a span there are no concurrent insertions, and the next character is the right
      // origin.
      right = tree.idHere();
    } else right = seekInsertionPoint(tree, this.#graph, event, left);
    tree.insert(event, count, left, right);
    if (changes !== undefined) changes.inserted(tree.newestBefore());
  }

  /** Deletes `count` characters from `from` on, and passes each deleted run to `note`. */
  #delete(
    from: number,
    count: number,
    changes: Changes | undefined,
    note: (id: number, taken: number) => void,
  ): void {
    const { tree } = this;
    for (let done = 0; done < count;) {
      tree.seekAt(from);
      const taken = tree.isolate(count - done);
      note(tree.idHere(), taken);
      if (changes !== undefined && tree.visibleHere) changes.deleted(tree.newestBefore(), taken);
      tree.changeState(1, 1);
      done += taken;
    }
  }

  /** Advances (`delta` 1) or retreats (-1) a range of events in the current version. */
  #change({ start, end }: EventRange, delta: number): void {
    for (let event = start; event < end;) {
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
   * Adds `delta` to the state of the characters that up to `most` events from `event` on inserted
   * or deleted. Returns the number of events processed.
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
      for (let done = 0; done < count;) {
        done += this.#changeSpan(first + done, count - done, delta, isNew, changes);
      }
    }
    return 1;
  }

  /** Processes the longest run of events that deleted adjacent ids. Returns its length. */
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
      // Stop at id 0, because -1 would match `NO_ID`.
      const least = Math.min(most, id + 1);
      while (count < least && tree.deletedBy(event + count) === id - count) count += 1;
      first = id - count + 1;
    }
    for (let done = 0; done < count;) {
      done += this.#changeSpan(first + done, count - done, delta, isNew, changes);
    }
    return count;
  }

  /**
   * Adds `delta` to the state of up to `most` characters from `id` on, within one span. Returns
   * their number. With `isNew`, also updates the newest version.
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

/**
 * The index entry of an event that neither inserted nor deleted one character. No id maps to it.
 */
const NO_LEAF = -(2 ** 31);

/**
 * Extends the span tree with the queries that only replay needs: positions in the current version,
 * and the character that each event deleted. It is a subclass so that `Document` bundles omit it.
 */
export class TrackedSpans extends SpanTree {
  /** The number of visible characters in the current version. */
  get current(): number {
    return this.tree.total(CURRENT);
  }

  /** The number of visible characters in the newest version. */
  get newest(): number {
    return this.tree.total(NEWEST);
  }

  /** Moves the cursor behind the first `position` characters of the current version. */
  seekBehind(position: number): void {
    if (position === 0) {
      this.seek({ leaf: this.tree.first, slot: 0, offset: 0 });
      return;
    }
    this.seekAt(position - 1);
    this.offset += 1;
  }

  /** Seeks the character at `position` in the current version. */
  seekAt(position: number): void {
    this.seekIn(CURRENT, position);
  }

  /** Records that `event` deleted the character `id`. */
  noteDeleted(event: number, id: number): void {
    this.leaves.set(event - this.first, ~id);
  }

  /** Records that `event` is a revert, an undo promise or a range deletion. */
  noteOther(event: number): void {
    this.leaves.set(event - this.first, NO_LEAF);
  }

  isOther(event: number): boolean {
    return this.leaves.get(event - this.first) === NO_LEAF;
  }

  /** Returns the character that `event` deleted, or {@link NO_ID} for an insertion. */
  deletedBy(event: number): number {
    const home = this.leaves.get(event - this.first);
    return home < 0 ? ~home : NO_ID;
  }
}
