/** The local user's identity, and the presence of other users. */
import type { Other } from '@ds/crdt/rooms';
import { browserOf } from './connection.ts';
import { find } from './find.ts';

export const MAX_NAME_LENGTH = 24;
/** The colours of cursors, by number. */
export const COLOURS = 8;

export interface Person {
  readonly name: string;
  readonly colour: number;
}

/** Presence in the notebook. `note` is the note that the user has open. */
export const VISITOR = { name: 'Somebody', colour: 0, note: '' };
/** Presence within a note, while it is being viewed. */
export const WRITER = { name: 'Somebody', colour: 0, isHere: false, cursor: '' };

export type Visitor = Other<typeof VISITOR>;

const REMEMBERED = 'notes.me';
const NAMES = ['Otter', 'Heron', 'Badger', 'Wren', 'Lynx', 'Newt', 'Robin', 'Marten'];

/** The local user. */
export class Me {
  readonly #name = find<HTMLInputElement>('.me input');
  #person: Person;

  constructor() {
    this.#person = remembered();
    this.#name.value = this.#person.name;
    find('.me').classList.add(`colour-${this.#person.colour}`);
    this.#name.addEventListener('input', () => {
      const name = this.#name.value.trim().slice(0, MAX_NAME_LENGTH) || 'Somebody';
      this.#person = { ...this.#person, name };
      remember(this.#person);
    });
  }

  /** Calls `listener` when they have written another name. */
  onRename(listener: () => void): void {
    this.#name.addEventListener('input', listener);
  }

  get person(): Person {
    return this.#person;
  }
}

function remembered(): Person {
  try {
    const { name, colour } = JSON.parse(localStorage.getItem(REMEMBERED) ?? '') as Person;
    if (typeof name === 'string' && Number.isInteger(colour)) {
      return { name: name.slice(0, MAX_NAME_LENGTH), colour: Math.abs(colour) % COLOURS };
    }
  } catch {
    // Storage is empty, blocked or holds foreign data: keep the defaults.
  }
  const draw = Math.floor(Math.random() * NAMES.length * COLOURS);
  const person = { name: NAMES[draw % NAMES.length] as string, colour: draw % COLOURS };
  remember(person);
  return person;
}

function remember(person: Person): void {
  try {
    localStorage.setItem(REMEMBERED, JSON.stringify(person));
  } catch {
    // The name is then new at the next visit.
  }
}

/** Renders each user once, as a coloured circle with their initial. */
export function badges(people: readonly (Person & { readonly id: string })[]): HTMLElement[] {
  const each = new Map(people.map((person) => [browserOf(person.id), person]));
  return [...each.values()].map(({ name, colour }) => {
    const badge = document.createElement('li');
    badge.className = `colour-${colour % COLOURS}`;
    badge.title = name;
    badge.textContent = [...name][0]?.toUpperCase() ?? '';
    badge.setAttribute('aria-label', name);
    return badge;
  });
}
