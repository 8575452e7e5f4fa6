/** What an app shows of something: an object that is replaced when a field of it has changed. */
import { Listeners } from './listeners.ts';

export class Status<Fields extends object> {
  #fields: Fields;
  readonly #listeners: Listeners<[]> = new Listeners();

  constructor(fields: Fields) {
    this.#fields = fields;
  }

  get fields(): Fields {
    return this.#fields;
  }

  set fields(now: Fields) {
    const before = this.#fields;
    const names = Object.keys(now) as (keyof Fields)[];
    if (names.every((name) => before[name] === now[name])) return;
    this.#fields = now;
    this.#listeners.emit([[]]);
  }

  /** Calls `listener` after each change, until the returned function is called. */
  readonly listen = (listener: () => void): (() => void) => this.#listeners.add(listener);
}
