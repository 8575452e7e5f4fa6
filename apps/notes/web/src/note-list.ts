/** A list of notes, with the users present in each. */
import type { Entry } from '../../src/notebook.ts';
import { find } from './find.ts';
import { badges, type Visitor } from './presence.ts';

export class NoteList {
  readonly #list: HTMLElement;
  /** The elements by note. They are kept, because replacing one under the pointer loses a click. */
  #items: ReadonlyMap<string, HTMLLIElement> = new Map();

  constructor(selector: string) {
    this.#list = find(selector);
  }

  show(entries: readonly Entry[], openId: string): void {
    this.#items = new Map(entries.map(({ id }) => [id, this.#items.get(id) ?? createItem(id)]));
    for (const { id, title } of entries) {
      const link = this.#items.get(id)?.firstElementChild as HTMLElement;
      const label = link.firstElementChild as HTMLElement;
      const text = title.trim() || 'New note';
      if (label.textContent !== text) label.textContent = text;
      label.classList.toggle('untitled', title.trim() === '');
      link.ariaCurrent = id === openId ? 'page' : null;
    }

    const items = [...this.#items.values()];
    const { children } = this.#list;
    if (items.length === children.length && items.every((item, nth) => item === children[nth])) {
      return;
    }
    const focused = document.activeElement;
    this.#list.replaceChildren(...items);
    // Reinserting an element drops its focus.
    if (focused instanceof HTMLElement && this.#list.contains(focused)) focused.focus();
  }

  /** Shows the users present in each note. */
  showPeople(people: readonly Visitor[]): void {
    for (const link of this.#list.querySelectorAll('a')) {
      const here = people.filter(({ note }) => note === link.hash.slice(1));
      const list = link.lastElementChild as HTMLElement;
      if (here.length > 0 || list.childElementCount > 0) list.replaceChildren(...badges(here));
    }
  }
}

function createItem(id: string): HTMLLIElement {
  const link = Object.assign(document.createElement('a'), { href: `#${id}` });
  const people = Object.assign(document.createElement('ul'), { className: 'people' });
  link.append(document.createElement('span'), people);
  const item = document.createElement('li');
  item.append(link);
  return item;
}
