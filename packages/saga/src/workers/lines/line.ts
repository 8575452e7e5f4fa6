/**
 * The *front* of a line: the first of the sagas that wait for a worker's slots, or for a throttle.
 *
 * The whole line is in the index (store/run-index.ts), so a worker may forget its later sagas. The *cut* is
 * the position after which it may have done so. When half of the sagas before the cut have left, the front
 * is refilled from there. So memory and reads depend on `length`, and not on the backlog.
 *
 * Invariant: a waiting saga is here, or is stored after the cut, or will be in the page that is being read.
 */
import { MinHeap } from '@ds/internal';
import { byPosition, type Position } from '../../core/rank.ts';
import { type Entry, positionOf } from '../../store/run-index.ts';
import type { StoredLine } from './stored-lines.ts';

export interface InLine extends Position {
  /** Set if the index has it in this line. No other saga is ever forgotten. */
  readonly isStored?: boolean;
}

export interface LineSource {
  readonly read: StoredLine;
  /** Lets those sagas of a page join that are still waiting. It is called for an empty page too. */
  readonly onPage: (entries: readonly Entry[]) => void;
  /** Called for each saga that leaves memory without `remove`. */
  readonly onForgotten: (id: string) => void;
}

/** `number` keeps sagas of equal rank in the order in which they joined. */
interface Place<Saga> {
  saga: Saga;
  readonly number: number;
}

export class Line<Saga extends InLine> {
  readonly #length: () => number;
  readonly #source: LineSource | undefined;
  readonly #places = new Map<string, Place<Saga>>();
  /** May have places that have left `#places`. */
  #heap = new MinHeap<Place<Saga>>(byRank);
  #joined = 0;
  /** The size of `#heap` at which it is rebuilt. */
  #compactAt: number;
  #cut: Position | undefined;
  /** The number of stored sagas here that are not after the cut. */
  #ahead = 0;
  #reads = 0;
  #isJoining = false;
  #isClosed = false;

  /** @param length the sagas in a page. The front has at most twice as many stored ones. */
  constructor(length: () => number, source: LineSource | undefined) {
    this.#length = length;
    this.#compactAt = 2 * length();
    this.#source = source;
  }

  get size(): number {
    return this.#places.size;
  }

  /** Whether the index may have sagas that are not here. */
  get isCut(): boolean {
    return !this.#isClosed && (this.#cut !== undefined || this.#reads > 0);
  }

  /** Whether the index has all the sagas that are here. */
  get isStored(): boolean {
    return this.#places.values().every(({ saga }) => saga.isStored);
  }

  get(id: string): Saga | undefined {
    return this.#places.get(id)?.saga;
  }

  get first(): Saga | undefined {
    for (let first = this.#heap.peek(); first; first = this.#heap.peek()) {
      if (this.#places.get(first.saga.id) === first) return first.saga;
      this.#heap.pop();
    }
    return undefined;
  }

  /** The first `count` sagas that pass a test. */
  firstOnes(count: number, accepts: (saga: Saga) => boolean): Saga[] {
    const [passed, found]: [Place<Saga>[], Saga[]] = [[], []];
    while (found.length < count && this.first) {
      passed.push(this.#heap.pop()!);
      if (accepts(passed.at(-1)!.saga)) found.push(passed.at(-1)!.saga);
    }
    for (const place of passed) this.#heap.push(place);
    return found;
  }

  /** Adds a saga, or replaces its entry. With the same rank, it keeps its place. */
  join(saga: Saga): void {
    const known = this.#places.get(saga.id);
    this.#ahead += Number(this.#isAhead(saga)) - Number(this.#isAhead(known?.saga));
    if (known?.saga.rankMs === saga.rankMs) known.saga = saga;
    else {
      const place = { saga, number: ++this.#joined };
      this.#places.set(saga.id, place);
      this.#heap.push(place);
      if (this.#heap.size > this.#compactAt) this.#compact();
    }
    this.#refillIfShort();
  }

  remove(id: string): void {
    const known = this.#places.get(id);
    if (known === undefined) return;
    this.#places.delete(id);
    if (this.#isAhead(known.saga)) this.#ahead -= 1;
    this.#refillIfShort();
  }

  /**
   * Reads the first page again.
   * @param hasNewSagas whether sagas may have been stored anywhere in the line without joining here, as
   *   after a takeover. Without it, a line that is cut goes on from its cut.
   */
  reread(hasNewSagas: boolean): Promise<void> {
    return this.#read(undefined, hasNewSagas || !this.isCut);
  }

  /** Forgets all sagas, which must be stored, and ignores the pages that are on their way. */
  close(): void {
    this.#isClosed = true;
    for (const id of this.#places.keys()) this.#forget(id);
  }

  #forget(id: string): void {
    this.#places.delete(id);
    this.#source!.onForgotten(id);
  }

  async #read(after: Position | undefined, setsCut: boolean): Promise<void> {
    const { read, onPage } = this.#source!;
    const length = this.#length();
    this.#reads += 1;
    const page = await read(after, length);
    this.#reads -= 1;
    if (this.#isClosed) return;

    // The cut comes first, so that `onPage` can tell whether the line has ended.
    if (page.length === length && setsCut) this.#cutAt(positionOf(page.at(-1)!));
    // No refill may begin until the whole page has joined.
    this.#isJoining = true;
    onPage(page);
    this.#isJoining = false;
    this.#refillIfShort();
  }

  #refillIfShort(): void {
    const cut = this.#cut;
    if (cut === undefined || this.#isJoining || this.#isClosed) return;
    if (this.#ahead > this.#length() / 2) return;
    // A saga that is forgotten during this read sets a new cut.
    this.#cut = undefined;
    this.#ahead = 0;
    void this.#read(cut, true);
  }

  #isAhead(saga: Saga | undefined): boolean {
    if (saga?.isStored !== true || this.#cut === undefined) return false;
    return byPosition(saga, this.#cut) <= 0;
  }

  /** Moves the cut forward to `position`, unless it is earlier already. */
  #cutAt(position: Position): void {
    if (this.#cut === undefined || byPosition(position, this.#cut) < 0) this.#cut = position;
    this.#ahead = 0;
    for (const { saga } of this.#places.values()) if (this.#isAhead(saga)) this.#ahead += 1;
  }

  /** Drops the places that have left, and forgets all stored sagas but the first `length`. */
  #compact(): void {
    const stored = [...this.#places.values().map(({ saga }) => saga)].filter(
      (saga) => saga.isStored,
    );
    const length = this.#length();
    if (stored.length > length) {
      for (const { id } of stored.sort(byPosition).splice(length)) this.#forget(id);
      this.#cutAt(stored.at(-1)!);
    }
    this.#heap = new MinHeap<Place<Saga>>(byRank);
    for (const place of this.#places.values()) this.#heap.push(place);
    this.#compactAt = 2 * Math.max(this.#places.size, length);
  }
}

function byRank(a: Place<InLine>, b: Place<InLine>): number {
  return a.saga.rankMs - b.saga.rankMs || a.number - b.number;
}
