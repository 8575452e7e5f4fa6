/**
 * Random histories of people who edit and change their minds, judged by what a person would expect
 * and not by how the text works: no positions, no trees, no ids of events.
 */
import { seededRandom } from '@ds/sim';
import { Text, Undo } from '../../src/index.ts';

/** What is wrong with a history; undefined when nothing is. */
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

/** Letters that are all different. */
class Letters {
  #next = 0x4e00;

  take(count: number): string {
    const first = this.#next;
    this.#next += count;
    return String.fromCharCode(...Array.from({ length: count }, (_, index) => first + index));
  }
}

/** One person alone: each undo gives the text of before, and each redo that of after. */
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

interface Deed {
  readonly inserted: string;
  readonly deleted: string;
  isInForce: boolean;
}

/** Somebody at a copy of their own, and what they have done, in groups. */
class Person {
  readonly text: Text;
  readonly undo: Undoable;
  readonly done: Deed[] = [];
  readonly undone: Deed[] = [];

  constructor(replica: number, open: Open) {
    this.text = new Text({ replica });
    this.undo = open(this.text);
  }

  act(below: (count: number) => number, letters: Letters): Deed | undefined {
    const { length } = this.text;
    const choice = below(6);
    if (choice === 0 || choice === 1) {
      const [from, to] = choice === 0 ? [this.done, this.undone] : [this.undone, this.done];
      this.undo[choice === 0 ? 'undo' : 'redo']();
      const deed = from.pop();
      if (deed !== undefined) {
        deed.isInForce = choice === 1;
        to.push(deed);
      }
      return undefined;
    }
    const from = below(length + 1);
    const count = choice === 2 ? below(Math.min(4, length - from) + 1) : 0;
    const deed = {
      inserted: count === 0 ? letters.take(1 + below(3)) : '',
      deleted: this.text.slice(from, from + count),
      isInForce: true,
    };
    if (count > 0) this.undo.delete(from, count);
    else this.undo.insert(from, deed.inserted);
    this.undo.closeGroup();
    this.done.push(deed);
    this.undone.length = 0;
    return deed;
  }
}

/**
 * Several people, who hear of each other now and then. A letter is there when whoever typed it has
 * not taken that back, and nobody has deleted it and not taken that back; and of two letters the
 * one that was ever seen first stays first, for everybody.
 */
export function undoAmongOthers(seed: number, open: Open = openUndo): Verdict {
  const random = seededRandom(seed, 'others');
  const below = (count: number): number => Math.floor(random() * count);
  const letters = new Letters();
  const people = Array.from({ length: 2 + below(2) }, (_, index) => new Person(index + 1, open));
  const deeds: Deed[] = [];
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
    const inForce = deeds.filter(({ isInForce }) => isInForce);
    const deleted = new Set(inForce.flatMap((deed) => [...deed.deleted]));
    const expected = inForce.flatMap(({ inserted }) => [...inserted]);
    const there = expected.filter((letter) => !deleted.has(letter));
    if ([...first].sort().join('') !== there.sort().join('')) return `${first}, not ${there}`;
    return look(first);
  };
  for (let left = 4 + below(16); left > 0; left -= 1) {
    const person = people[below(people.length)] as Person;
    const deed = person.act(below, letters);
    if (deed !== undefined) deeds.push(deed);
    const verdict = look(`${person.text}`) ?? (below(3) === 0 ? meet() : undefined);
    if (verdict !== undefined) return verdict;
  }
  return meet();
}
