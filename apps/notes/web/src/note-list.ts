/** The list of notes, with the users present in each. */
import type { Entry } from '../../src/notebook.ts';
import { find } from './find.ts';
import { badges, type Visitor } from './presence.ts';

export class NoteList {
  readonly #list = find('.notes');
  /** Entries that have not changed are the same objects, and keep their elements. */
  readonly #items: WeakMap<Entry, HTMLLIElement> = new WeakMap();

  show(entries: readonly Entry[], openId: string | undefined): void {
    const focused = document.activeElement;
    const items = entries.map((entry) => this.#itemOf(entry));
    this.#list.replaceChildren(...items);
    items.forEach((item, index) => {
      const link = item.firstElementChild as HTMLElement;
      if (entries[index]?.id === openId) link.setAttribute('aria-current', 'page');
      else link.removeAttribute('aria-current');
    });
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

  #itemOf(entry: Entry): HTMLLIElement {
    let item = this.#items.get(entry);
    if (item === undefined) {
      item = document.createElement('li');
      const [link, title, people] = ['a', 'span', 'ul'].map((tag) => document.createElement(tag));
      (link as HTMLAnchorElement).href = `#${entry.id}`;
      (title as HTMLElement).textContent = entry.title.trim() || 'New note';
      (title as HTMLElement).classList.toggle('untitled', entry.title.trim() === '');
      (people as HTMLElement).className = 'people';
      link?.append(title as Node, people as Node);
      item.append(link as Node);
      this.#items.set(entry, item);
    }
    return item;
  }
}
