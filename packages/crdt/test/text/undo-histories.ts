/**
 * Random histories of edits, undos and redos. The oracle models user expectations, without
 * positions, trees or event ids.
 */
import { seededRandom } from '@ds/sim';
import { Text, Undo } from '../../src/index.ts';

/** A description of the violation in a history, if any. */
export type Verdict = string | undefined;

export interface Undoable {
  insert(position: number, text: string): unknown;
  delete(position: number, count: number): unknown;
  closeGroup(): void;
  undo(): unknown;
  redo(): unknown;
}

type Open = (text: Text) => Undoable;

const openUndo: Open = (text) => new Undo(text);

/** Generates unique letters. */
class Letters {
  #next = 0x4e00;

  take(count: number): string {
    const first = this.#next;
    this.#next += count;
    return String.fromCharCode(...Array.from({ length: count }, (_, index) => first + index));
  }
}

/** With one user, each undo restores the previous text and each redo the next. */
export function undoAlone(seed: number, open: Open = openUndo): Verdict {
  const random = seededRandom(seed, 'alone');
  const below = (count: number): number => Math.floor(random() * count);
  const text = new Text({ replica: below(3) });
  const letters = new Letters();
  text.insert(0, letters.take(below(4)));
  const undo = open(text);
  const texts = [`${text}`];
  for (let left = 1 + below(12); left > 0; left -= 1) {
    const { length } = text;
    if (length === 0 || below(3) > 0) undo.insert(below(length + 1), letters.take(1 + below(3)));
    else {
      const from = below(length);
      undo.delete(from, 1 + below(length - from));
    }
    if (left > 1 && below(3) === 0) continue;
    undo.closeGroup();
    texts.push(`${text}`);
  }
  for (let round = 0; round < 2; round += 1) {
    for (const step of ['undo', 'redo'] as const) {
      const way = step === 'undo' ? texts.slice(0, -1).toReversed() : texts.slice(1);
      for (const expected of way) {
        undo[step]();
        if (`${text}` !== expected) return `${step} gave ${text} instead of ${expected}`;
      }
    }
  }
  return undefined;
}

interface Action {
  readonly inserted: string;
  readonly deleted: string;
  isActive: boolean;
}

/** A replica and its undo groups. */
class Person {
  readonly text: Text;
  readonly undo: Undoable;
  readonly done: Action[] = [];
  readonly undone: Action[] = [];

  constructor(replica: number, open: Open) {
    this.text = new Text({ replica });
    this.undo = open(this.text);
  }

  act(below: (count: number) => number, letters: Letters): Action | undefined {
    const { length } = this.text;
    const choice = below(6);
    if (choice === 0 || choice === 1) {
      const [from, to] = choice === 0 ? [this.done, this.undone] : [this.undone, this.done];
      this.undo[choice === 0 ? 'undo' : 'redo']();
      const action = from.pop();
      if (action !== undefined) {
        action.isActive = choice === 1;
        to.push(action);
      }
      return undefined;
    }
    const from = below(length + 1);
    const count = choice === 2 ? below(Math.min(4, length - from) + 1) : 0;
    const action = {
      inserted: count === 0 ? letters.take(1 + below(3)) : '',
      deleted: this.text.slice(from, from + count),
      isActive: true,
    };
    if (count > 0) this.undo.delete(from, count);
    else this.undo.insert(from, action.inserted);
    this.undo.closeGroup();
    this.done.push(action);
    this.undone.length = 0;
    return action;
  }
}

/**
 * With several users who sync occasionally, a letter is visible exactly if its insertion is not
 * undone and all its deletions are. The relative order of two letters never changes on any replica.
 */
export function undoAmongOthers(seed: number, open: Open = openUndo): Verdict {
  const random = seededRandom(seed, 'others');
  const below = (count: number): number => Math.floor(random() * count);
  const letters = new Letters();
  const people = Array.from({ length: 2 + below(2) }, (_, index) => new Person(index + 1, open));
  const actions: Action[] = [];
  const seen = new Set<string>();
  const look = (text: string): Verdict => {
    for (let second = 1; second < text.length; second += 1) {
      for (let first = 0; first < second; first += 1) {
        if (seen.has(`${text[second]}${text[first]}`)) return `${text} is in another order`;
        seen.add(`${text[first]}${text[second]}`);
      }
    }
    return undefined;
  };
  const meet = (): Verdict => {
    for (const { text } of [...people, ...people]) {
      for (const other of people) text.apply(other.text.updateSince(text.version()));
    }
    const [first = '', ...others] = people.map(({ text }) => `${text}`);
    if (others.some((other) => other !== first)) return `${first} here is ${others} elsewhere`;
    const active = actions.filter(({ isActive }) => isActive);
    const deleted = new Set(active.flatMap((action) => [...action.deleted]));
    const expected = active.flatMap(({ inserted }) => [...inserted]);
    const there = expected.filter((letter) => !deleted.has(letter));
    if ([...first].sort().join('') !== there.sort().join('')) return `${first}, not ${there}`;
    return look(first);
  };
  for (let left = 4 + below(16); left > 0; left -= 1) {
    const person = people[below(people.length)] as Person;
    const action = person.act(below, letters);
    if (action !== undefined) actions.push(action);
    const verdict = look(`${person.text}`) ?? (below(3) === 0 ? meet() : undefined);
    if (verdict !== undefined) return verdict;
  }
  return meet();
}
