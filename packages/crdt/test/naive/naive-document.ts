/**
 * The reference model of a document: a set of events from which every query is recomputed. It has
 * no spans, event numbers or caches.
 */
import type { Plain } from '../../src/index.ts';

export interface NaiveEvent {
  readonly id: string;
  readonly replica: number;
  readonly sequence: number;
  /** One more than the greatest height that its author had seen. */
  readonly height: number;
  readonly what: What;
}

/** An operation. Fields are identified by item and name, and items by their creating event. */
export type What =
  | { readonly do: 'write' | 'add'; readonly field: string; readonly value: Plain }
  | {
      readonly do: 'keep';
      readonly field: string;
      readonly value: Plain;
      readonly replaces: readonly string[];
    }
  | {
      readonly do: 'enter' | 'leave';
      readonly field: string;
      readonly key: string;
      readonly after: string;
    }
  | { readonly do: 'item'; readonly seat: Seat }
  | { readonly do: 'move'; readonly seat: Seat; readonly item: string }
  | { readonly do: 'character'; readonly seat: Seat; readonly character: string }
  | {
      readonly do: 'mark';
      readonly field: string;
      readonly name: string;
      readonly value: Plain;
      readonly from: Gap;
      readonly to: Gap;
    }
  | { readonly do: 'remove'; readonly ids: readonly string[] }
  | { readonly do: 'revert'; readonly ids: readonly string[] };

/** A Fugue position: a side of a parent element, or of the field's head. */
export interface Seat {
  readonly field: string;
  readonly parent: string;
  readonly side: 'left' | 'right';
}

/** A boundary before or after a character. Without one, the start or end of the text. */
export interface Gap {
  readonly id: string;
  readonly side: 'before' | 'behind';
}

function compare(a: NaiveEvent, b: NaiveEvent): number {
  return a.height - b.height || byName(a, b);
}

function byName(a: NaiveEvent, b: NaiveEvent): number {
  return a.replica - b.replica || a.sequence - b.sequence;
}

export class NaiveDocument {
  readonly actions: NaiveEvent[];

  constructor(actions: readonly NaiveEvent[]) {
    this.actions = [...actions].sort(compare);
  }

  /** Creates an event that follows all known events. */
  make(replica: number, sequence: number, what: What): NaiveEvent {
    const height = 1 + Math.max(-1, ...this.actions.map((action) => action.height));
    const action = { id: `${replica}.${sequence}`, replica, sequence, height, what };
    this.actions.push(action);
    return action;
  }

  isActive(id: string): boolean {
    const reverts = this.actions.filter(
      ({ what }) => what.do === 'revert' && what.ids.includes(id),
    );
    return reverts.length % 2 === 0;
  }

  /** Returns the active writes of a field, in order. */
  writes(field: string): NaiveEvent[] {
    return this.#inField(field).filter(({ id }) => this.isActive(id));
  }

  last(field: string, initial: Plain): Plain {
    const write = this.writes(field).at(-1)?.what;
    return write?.do === 'write' ? write.value : initial;
  }

  highest(field: string): number {
    return Math.max(0, ...this.writes(field).map(({ what }) => (what as { value: number }).value));
  }

  sum(field: string): number {
    let total = 0;
    for (const { what } of this.writes(field)) {
      if (what.do === 'write') total = what.value as number;
      else if (what.do === 'add') total += what.value as number;
    }
    return total;
  }

  /** Returns the writes that no other active write has observed, even transitively. */
  concurrentWrites(field: string): NaiveEvent[] {
    const active = this.writes(field);
    const knew = (later: NaiveEvent, earlier: NaiveEvent): boolean =>
      later.what.do === 'keep' &&
      later.what.replaces.some(
        (id) =>
          id === earlier.id || knew(this.actions.find((action) => action.id === id)!, earlier),
      );
    return active.filter((write) => !active.some((other) => knew(other, write)));
  }

  both(field: string, initial: Plain): Plain[] {
    const values = this.concurrentWrites(field).map(({ what }) => (what as { value: Plain }).value);
    return values.length === 0 ? [initial] : values;
  }

  /** Returns each present key with its item. */
  entries(field: string): [key: string, item: string][] {
    const keys = new Set(this.#inField(field).map(({ what }) => (what as { key: string }).key));
    return [...keys].sort().flatMap((key): [string, string][] => {
      const entry = this.writes(field).findLast(({ what }) => 'key' in what && what.key === key);
      if (entry?.what.do !== 'enter') return [];
      return [[key, `${field}[${key}]${entry.what.after}`]];
    });
  }

  /**
   * Returns the removal that a new entry by `replica` would follow, or undefined if its own entry
   * is present.
   */
  afterFor(field: string, key: string, replica: number): string | undefined {
    const done = this.writes(field).filter(({ what }) => 'key' in what && what.key === key);
    const newest = done.at(-1);
    if (newest?.what.do !== 'enter') return newest?.id ?? '';
    const { after } = newest.what;
    const since = done.slice(done.findLastIndex(({ what }) => what.do === 'leave') + 1);
    const isThere = since.some(
      ({ what, replica: author }) =>
        author === replica && what.do === 'enter' && what.after === after,
    );
    return isThere ? undefined : after;
  }

  /** Returns all elements of a list or text in order, including deleted ones. */
  elements(field: string): NaiveEvent[] {
    const beside = (parent: string, side: 'left' | 'right'): NaiveEvent[] =>
      this.actions
        .filter(({ what }) => 'seat' in what && what.seat.field === field)
        .filter(({ what }) => {
          const { seat } = what as { seat: Seat };
          return seat.parent === parent && seat.side === side;
        })
        .sort(byName)
        .flatMap((action) => [...beside(action.id, 'left'), action, ...beside(action.id, 'right')]);
    return beside(field, 'right');
  }

  /** Returns the visible elements. */
  visible(field: string): NaiveEvent[] {
    const seats = this.seats();
    return this.elements(field).filter((element) =>
      element.what.do === 'character'
        ? !this.#isRemoved(element.id)
        : !this.#isRemoved(itemOf(element)) && seats.get(itemOf(element)) === element,
    );
  }

  /** Returns each item's last placement, skipping moves that would create a cycle. */
  seats(): Map<string, NaiveEvent> {
    const seats = new Map<string, NaiveEvent>();
    const isInside = (action: NaiveEvent): boolean => {
      let at: NaiveEvent | undefined = action;
      while (at !== undefined) {
        const { field } = (at.what as { seat: Seat }).seat;
        const around = field.slice(0, field.lastIndexOf('/'));
        if (around === itemOf(action)) return true;
        at = seats.get(around);
      }
      return false;
    };
    for (const action of this.actions) {
      const { what } = action;
      const isPlace = what.do === 'item' || (what.do === 'move' && this.isActive(action.id));
      if (isPlace && !isInside(action)) seats.set(itemOf(action), action);
    }
    return seats;
  }

  items(field: string): string[] {
    return this.visible(field).map(itemOf);
  }

  text(field: string): string {
    return this.visible(field)
      .map(({ what }) => (what as { character: string }).character)
      .join('');
  }

  /** Returns each character with its marks. */
  marked(field: string): [character: string, marks: Readonly<Record<string, Plain>>][] {
    const all = this.elements(field).map(({ id }) => id);
    const place = ({ id, side }: Gap, none: number): number =>
      id === '' ? none : all.indexOf(id) + (side === 'before' ? 0 : 1);
    const marks = this.writes(field).flatMap(({ what }) => (what.do === 'mark' ? [what] : []));
    return this.visible(field).map(({ id, what }) => {
      const at = all.indexOf(id);
      const on = marks.filter(({ from, to }) => place(from, 0) <= at && at < place(to, all.length));
      const values = Object.fromEntries(on.map(({ name, value }) => [name, value]));
      const shown = Object.entries(values).filter(([, value]) => value !== null);
      return [(what as { character: string }).character, Object.fromEntries(shown)];
    });
  }

  /**
   * Returns the events of an undo step that must stay: the creation and the initial writes of each
   * item that contains work from outside the step.
   */
  keptOf(step: readonly string[], isSameChange: (a: string, b: string) => boolean): string[] {
    const isOutside = ({ id }: NaiveEvent): boolean => this.isActive(id) && !step.includes(id);
    const fieldOf = ({ what }: NaiveEvent): string =>
      'seat' in what ? what.seat.field : 'field' in what ? what.field : '';
    const ownerOf = (event: NaiveEvent): string => fieldOf(event).replace(/\/[^/]*$/, '');
    const createdBy = ({ id, what }: NaiveEvent): string | undefined => {
      if (what.do === 'enter') return `${what.field}[${what.key}]${what.after}`;
      return what.do === 'item' ? id : undefined;
    };
    const isWork = (event: NaiveEvent): boolean => {
      const { what } = event;
      if ('seat' in what) return this.visible(what.seat.field).includes(event);
      if (!('key' in what)) return true;
      const same = this.writes(what.field).filter(
        (each) => (each.what as typeof what).key === what.key,
      );
      return what.do === 'enter' && same.findLast(isOutside) === event;
    };
    const outside = this.actions.filter(isOutside);
    const creations = this.actions.filter((event) => step.includes(event.id) && createdBy(event));
    const kept = creations.filter(
      (creation) =>
        outside.some((event) => ownerOf(event) === createdBy(creation) && isWork(event)) &&
        !outside.some((event) => createdBy(event) === createdBy(creation)),
    );
    for (const creation of kept) {
      if (this.#isRemoved(creation.id)) continue;
      const moved = outside.findLast(({ what }) => what.do === 'move' && what.item === creation.id);
      const parent = creations.find((each) => createdBy(each) === ownerOf(moved ?? creation));
      if (parent && !kept.includes(parent)) kept.push(parent);
    }
    const isInitial = (event: NaiveEvent): boolean =>
      event.what.do === 'write' &&
      kept.some((each) => createdBy(each) === ownerOf(event) && isSameChange(each.id, event.id));
    return [...kept, ...this.actions.filter(isInitial)].map(({ id }) => id);
  }

  /** Returns the Fugue position for an insertion at `index`. */
  seat(field: string, index: number): Seat {
    const left = index === 0 ? field : (this.visible(field)[index - 1] as NaiveEvent).id;
    const all = this.elements(field);
    const hasRight = this.actions.some(
      ({ what }) => 'seat' in what && what.seat.parent === left && what.seat.side === 'right',
    );
    if (!hasRight) return { field, parent: left, side: 'right' };
    const next = all[all.findIndex(({ id }) => id === left) + 1] as NaiveEvent;
    return { field, parent: next.id, side: 'left' };
  }

  #inField(field: string): NaiveEvent[] {
    return this.actions.filter(({ what }) => 'field' in what && what.field === field);
  }

  #isRemoved(id: string): boolean {
    const isGone = this.actions.some(
      ({ id: by, what }) => what.do === 'remove' && what.ids.includes(id) && this.isActive(by),
    );
    return isGone || !this.isActive(id);
  }
}

function itemOf({ id, what }: NaiveEvent): string {
  return what.do === 'move' ? what.item : id;
}
