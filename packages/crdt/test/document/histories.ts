/**
 * Generates random multi-replica histories, and compares each replica with the reference model.
 * Updates are delayed, duplicated and reordered.
 */
import { seededRandom } from '@ds/sim';
import { pruning } from '../../src/document.ts';
import { NaiveDocument, type NaiveEvent, type What } from '../naive/naive-document.ts';
import { naiveValue } from './naive-value.ts';
import { type Doc, type Draft, open } from './schema.ts';
import { unreportedChange } from './unreported-change.ts';

type Random = () => number;

/** Restricts a history to one kind of edit. */
type Only = keyof typeof ONLY;
const ONLY = { trees: 16, marks: 20 } as const;

/** One replica, and the equivalent events for the reference model. */
class Person {
  document: Doc;
  readonly #prunes: boolean;
  readonly #random: Random;
  readonly #all: NaiveEvent[];
  readonly #only: Only | undefined;
  readonly #done: string[][] = [];
  readonly #undone: string[][] = [];
  /** The paths reported since the last check. */
  readonly #told: Set<string> = new Set();
  #seen: unknown;
  #naive: NaiveDocument = new NaiveDocument([]);
  #made: string[] = [];
  /** The events of the change that each event belongs to. */
  readonly #changes: Map<string, string[]> = new Map();

  constructor(replica: number, all: NaiveEvent[], random: Random, { only, prunes }: Habits) {
    this.#only = only;
    this.#prunes = prunes ?? false;
    this.document = this.#open(replica);
    this.#all = all;
    this.#random = random;
  }

  /** Saves and reloads the replica, which clears its undo stack. */
  reload(): void {
    this.document = this.#open(this.document.replica, this.document.save());
    this.#done.length = 0;
    this.#undone.length = 0;
  }

  #open(replica: number, saved?: Uint8Array): Doc {
    const more = this.#prunes ? { pruning, maxUndoSteps: MAX_STEPS } : {};
    const document = open(replica, saved, more);
    this.#seen = document.value;
    document.onChange(({ paths }) => {
      for (const path of paths) this.#told.add(JSON.stringify(path));
    });
    return document;
  }

  meet({ document }: Person): void {
    this.document.apply(document.updateSince(this.document.version()));
  }

  /** Describes a change since the last check that no listener event reported. */
  untold(): string | undefined {
    const { value } = this.document;
    const path = unreportedChange(this.#seen, value, this.#told);
    this.#seen = value;
    this.#told.clear();
    return path && `the change at ${JSON.stringify(path)} was not reported`;
  }

  /** Returns the reference model of this replica's events. */
  naive(): NaiveDocument {
    const known = this.document.version();
    return new NaiveDocument(
      this.#all.filter(({ replica, sequence }) => sequence < (known.get(replica) ?? 0)),
    );
  }

  /** Makes a few random changes in one transaction, or undoes. */
  act(): Uint8Array {
    this.#naive = this.naive();
    this.#made = [];
    const choice = this.#random();
    if (choice < 0.2) return this.#goBack(choice < 0.12);
    const joins = this.#random() < 0.2;
    const count = 1 + this.#below(3);
    const update = this.document.change(
      (draft) => {
        for (let left = count; left > 0; left -= 1) this.#change(draft);
      },
      { mergeUndo: joins },
    );
    if (this.#made.length > 0) {
      const before = joins && this.#undone.length === 0 ? (this.#done.pop() ?? []) : [];
      this.#undone.length = 0;
      this.#done.push([...before, ...this.#made]);
      if (this.#prunes && this.#done.length > MAX_STEPS) this.#done.shift();
    }
    // A pruning replica also writes its undo floor.
    const { replica, edits } = this.document;
    const isTelling = this.#all.filter((action) => action.replica === replica).length < edits;
    if (isTelling) this.#do({ do: 'write', field: 'told', value: 0 });
    return update;
  }

  #goBack(isUndo: boolean): Uint8Array {
    const [from, to] = isUndo ? [this.#done, this.#undone] : [this.#undone, this.#done];
    const whole = from.pop() ?? [];
    const isSameChange = (a: string, b: string): boolean =>
      this.#changes.get(a) === this.#changes.get(b);
    const kept = isUndo ? this.#naive.keptOf(whole, isSameChange) : [];
    const step = whole.filter((id) => !kept.includes(id));
    if (step.length > 0) {
      to.push(step);
      // One event per run of adjacent characters.
      const runs: string[][] = [];
      for (const id of step) {
        const last = runs.at(-1);
        const before = Number(last?.at(-1)?.split('.')[1]);
        if (last && before + 1 === Number(id.split('.')[1])) last.push(id);
        else runs.push([id]);
      }
      for (const ids of runs) this.#do({ do: 'revert', ids });
    }
    return isUndo ? this.document.undo() : this.document.redo();
  }

  #below(count: number): number {
    return Math.floor(this.#random() * count);
  }

  #word(): string {
    return String.fromCharCode(97 + this.#below(26));
  }

  #do(what: What): string {
    const { replica } = this.document;
    const sequence = this.#all.filter((action) => action.replica === replica).length;
    const action = this.#naive.make(replica, sequence, what);
    this.#all.push(action);
    this.#made.push(action.id);
    this.#changes.set(action.id, this.#made);
    return action.id;
  }

  #change(draft: Draft): void {
    const choice = this.#only === undefined ? this.#below(24) : ONLY[this.#only];
    if (choice >= 20) this.#changeEssay(draft);
    else if (choice >= 16) this.#changeTree(draft);
    else if (choice < 5) this.#changeFields(draft, choice);
    else if (choice < 8) this.#changeMaps(draft, choice);
    else this.#changeList(draft, choice);
  }

  #changeFields(draft: Draft, choice: number): void {
    const value = this.#word();
    const number = this.#below(9) - 4;
    if (choice === 0) {
      draft.title = value;
      this.#do({ do: 'write', field: '/title', value });
    } else if (choice === 1) {
      draft.settings.size = number;
      this.#do({ do: 'write', field: '/size', value: number });
    } else if (choice === 2) {
      if (number > this.#naive.highest('/score')) {
        this.#do({ do: 'write', field: '/score', value: number });
      }
      draft.score = number;
    } else if (choice === 3) {
      const replaces = this.#naive.concurrentWrites('/place').map(({ id }) => id);
      draft.place.set(value);
      this.#do({ do: 'keep', field: '/place', value, replaces });
    } else if (number > 0) {
      draft.votes.add(number);
      this.#do({ do: 'add', field: '/votes', value: number });
    } else {
      draft.votes.set(number);
      this.#do({ do: 'write', field: '/votes', value: number });
    }
  }

  #enter<Result>(field: string, key: string, act: () => Result): Result {
    const { replica, edits } = this.document;
    const result = act();
    const isDone = this.document.edits > edits;
    // After pruning, an entry's author is unknown, so it may be inserted again. It survives either
    // way.
    const after = this.#naive.afterFor(field, key, this.#prunes ? NOBODY : replica);
    const isMade = after !== undefined && (isDone || !this.#prunes);
    if (isMade) this.#do({ do: 'enter', field, key, after });
    return result;
  }

  #leave(field: string, key: string): void {
    if (!this.#naive.entries(field).some(([each]) => each === key)) return;
    this.#do({ do: 'leave', field, key, after: '' });
  }

  #changeMaps({ tags, cart }: Draft, choice: number): void {
    const key = 'abc'[this.#below(3)] as string;
    if (choice === 5 && this.#below(2) === 0) {
      this.#enter('/tags', key, () => tags.add(key));
    } else if (choice === 5) {
      tags.delete(key);
      this.#leave('/tags', key);
    } else if (choice === 6 && this.#below(2) === 0) {
      cart.delete(key);
      this.#leave('/cart', key);
    } else {
      const entry = this.#enter('/cart', key, () => cart.getOrInsert(key));
      const item = this.#naive.entries('/cart').find(([each]) => each === key)?.[1];
      if (choice === 6) {
        entry.quantity.add(1);
        this.#do({ do: 'add', field: `${item}/quantity`, value: 1 });
      } else {
        this.#enter(`${item}/marks`, key, () => entry.marks.add(key));
      }
    }
  }

  #changeList(draft: Draft, choice: number): void {
    const name = this.#below(3) === 0 ? 'done' : 'todos';
    const other = name === 'done' ? 'todos' : 'done';
    const items = draft[name];
    const field = `/${name}`;
    const { length } = items;
    const value = this.#word();
    if (choice < 10 || length === 0) {
      const index = this.#below(length + 1);
      items.insert(index, { title: value });
      const item = this.#do({ do: 'item', seat: this.#naive.seat(field, index) });
      this.#do({ do: 'write', field: `${item}/title`, value });
      return;
    }
    const at = this.#below(length);
    const item = this.#naive.items(field)[at] as string;
    if (choice === 10) {
      items.delete(at);
      this.#do({ do: 'remove', ids: [item] });
    } else if (choice < 13) {
      const to = this.#below(length);
      items.move(at, to);
      const index = at < to ? to + 1 : to;
      if (at !== to) this.#do({ do: 'move', item, seat: this.#naive.seat(field, index) });
    } else if (choice === 13) {
      // Use the value from before this transaction, which lacks the items created since.
      const shown = this.#shown[name][at];
      if (shown === undefined || items.indexOf(shown) !== at) return;
      const index = this.#below(draft[other].length + 1);
      draft[other].move(shown, index);
      this.#do({ do: 'move', item, seat: this.#naive.seat(`/${other}`, index) });
    } else this.#changeItem(items.at(at), item, value);
  }

  /** Types, deletes and marks, mostly at mark boundaries. */
  #changeEssay({ essay }: Draft): void {
    const field = '/essay';
    const at = this.#below(essay.length + 1);
    const count = this.#below(essay.length - at + 1);
    const choice = this.#below(4);
    if (choice < 2 || count === 0) {
      const character = this.#word();
      essay.insert(at, character);
      const id = this.#do({ do: 'character', character, seat: this.#naive.seat(field, at) });
      this.#unlink(id, at);
      return;
    }
    const visible = this.#naive.visible(field).map(({ id }) => id);
    if (choice === 2 && count < 3) {
      essay.delete(at, count);
      this.#do({ do: 'remove', ids: visible.slice(at, at + count) });
      return;
    }
    const name = this.#below(2) === 0 ? 'bold' : 'link';
    const value = this.#below(3) === 0 ? null : this.#below(2);
    essay.mark(at, count, name, value);
    const all = this.#naive.elements(field).map(({ id }) => id);
    const last = visible[at + count - 1] as string;
    const isLoose = name === 'link' && value === null;
    this.#do({
      do: 'mark',
      field,
      name,
      value,
      from: isLoose
        ? { id: visible[at - 1] ?? '', side: 'behind' }
        : { id: visible[at] as string, side: 'before' },
      to:
        name === 'bold' || value === null
          ? { id: all[all.indexOf(last) + 1] ?? '', side: 'before' }
          : { id: last, side: 'behind' },
    });
  }

  /** Unlinks a new character if it precedes a deleted one and extends a link. */
  #unlink(id: string, at: number): void {
    const field = '/essay';
    const all = this.#naive.elements(field).map((element) => element.id);
    const visible = this.#naive.visible(field).map((element) => element.id);
    const next = all[all.indexOf(id) + 1];
    const [link, following] = this.#naive
      .marked(field)
      .slice(at)
      .map(([, marks]) => marks.link);
    if (next === undefined || visible.includes(next) || link === undefined || link === following)
      return;
    const from = { id: visible[at - 1] ?? '', side: 'behind' } as const;
    this.#do({
      do: 'mark',
      field,
      name: 'link',
      value: null,
      from,
      to: { id: next, side: 'before' },
    });
  }

  /** Inserts a node anywhere, or moves one anywhere outside its subtree. */
  #changeTree({ outline }: Draft): void {
    const lists = [{ field: '/outline', draft: outline, shown: this.#shown.outline, in: '' }];
    for (const { field, draft, shown, in: above } of lists) {
      this.#naive.items(field).forEach((item, index) => {
        const inner = { draft: draft.at(index).children, shown: shown[index]?.children ?? [] };
        lists.push({ ...inner, field: `${item}/children`, in: `${above} ${item} ` });
      });
    }
    const to = lists[this.#below(lists.length)] as (typeof lists)[number];
    const from = lists[this.#below(lists.length)] as (typeof lists)[number];
    const at = this.#below(from.shown.length);
    const moved = from.shown[at];
    // With few nodes, concurrent moves often form cycles.
    const isFull = this.#only === 'trees' && lists.length > 5;
    if (moved === undefined || (!isFull && this.#below(3) === 0)) {
      if (isFull) return;
      const title = this.#word();
      const index = this.#below(to.draft.length + 1);
      to.draft.insert(index, { title });
      const item = this.#do({ do: 'item', seat: this.#naive.seat(to.field, index) });
      this.#do({ do: 'write', field: `${item}/title`, value: title });
      return;
    }
    const item = this.#naive.items(from.field)[at] as string;
    if (to.in.includes(` ${item} `)) return;
    const isSame = to === from;
    const index = this.#below(to.draft.length + (isSame ? 0 : 1));
    to.draft.move(moved, index);
    if (isSame && index === at) return;
    const before = isSame && index > at ? index + 1 : index;
    this.#do({ do: 'move', item, seat: this.#naive.seat(to.field, before) });
  }

  get #shown(): Doc['value'] {
    return this.document.value;
  }

  #changeItem({ note, kids }: ReturnType<Draft['todos']['at']>, item: string, value: string): void {
    if (this.#below(3) === 0) {
      const index = this.#below(kids.length + 1);
      kids.insert(index, value);
      const kid = this.#do({ do: 'item', seat: this.#naive.seat(`${item}/kids`, index) });
      this.#do({ do: 'write', field: `${kid}/`, value });
      return;
    }
    const field = `${item}/note`;
    const at = this.#below(note.length + 1);
    if (this.#below(3) > 0 || at === note.length) {
      note.insert(at, value + value.toUpperCase());
      for (const [nth, character] of [value, value.toUpperCase()].entries()) {
        this.#do({ do: 'character', character, seat: this.#naive.seat(field, at + nth) });
      }
      return;
    }
    const count = 1 + this.#below(note.length - at);
    note.delete(at, count);
    const gone = this.#naive.visible(field).slice(at, at + count);
    this.#do({ do: 'remove', ids: gone.map(({ id }) => id) });
  }
}

interface Habits {
  readonly only?: Only | undefined;
  /** Replicas occasionally prune stable history, or save and reload. */
  readonly prunes?: boolean;
  /** Called with the number of pruned events. */
  readonly forgotten?: (events: number) => void;
}

const NOBODY = -1;
/** The undo depth of pruning replicas. */
const MAX_STEPS = 2;

/** Runs one history. Returns its first difference from the reference model, if any. */
export function differenceIn(seed: number, steps = 30, habits: Habits = {}): string | undefined {
  const random = seededRandom(seed, 'documents');
  const all: NaiveEvent[] = [];
  const count = 2 + Math.floor(random() * 2);
  const people = Array.from(
    { length: count },
    (_, index) => new Person(index + 1, all, random, habits),
  );
  const sent: Uint8Array[] = [];
  const judge = (person: Person): string | undefined => {
    const missed = person.untold();
    if (missed !== undefined) return missed;
    const [here, naive] = [person.document.value, naiveValue(person.naive())].map((value) =>
      JSON.stringify(value),
    );
    return here === naive ? undefined : `${here} instead of ${naive}`;
  };
  for (let step = 0; step < steps; step += 1) {
    const person = people[Math.floor(random() * count)] as Person;
    if (habits.prunes && random() < 0.3) {
      const others = people.filter((other) => other !== person);
      if (random() < 0.4) for (const other of people) for (const each of people) other.meet(each);
      const reports = new Map(others.map(({ document }) => [document.replica, document.version()]));
      const events = person.document.prune(reports);
      habits.forgotten?.(events);
      if (random() < 0.5) person.reload();
    }
    if (random() < 0.5) sent.push(person.act());
    // Any sent update may arrive at any time, and more than once.
    else if (sent.length > 0) {
      for (let left = Math.floor(random() * 6); left > 0; left -= 1) {
        person.document.apply(sent[Math.floor(random() * sent.length)] as Uint8Array);
      }
    }
    const wrong = judge(person);
    if (wrong !== undefined) return `after step ${step}: ${wrong}`;
  }
  for (const { document } of people) {
    for (const other of people) document.apply(other.document.updateSince(document.version()));
  }
  const ends = people.map(({ document }) => JSON.stringify(document.value));
  if (new Set(ends).size > 1) return `replicas differ: ${ends.join(' | ')}`;
  return judge(people[0] as Person);
}
