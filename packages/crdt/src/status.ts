/** An observable status object that is replaced only when one of its fields changes. */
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

  /** Calls `listener` after each change. Returns an unsubscribe function. */
  readonly listen = (listener: () => void): (() => void) => this.#listeners.add(listener);
}
