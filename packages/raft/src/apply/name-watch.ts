/**
 * Decides when the objects that `apply` assigns need the guard of draft/assigned-objects.ts, also while
 * the same function is `execute`. Under any other `execute` they always have it.
 *
 * A log must replay as it first ran, and `apply` ran with ordinary objects: with a `constructor`, methods
 * and the usual prototype. A guarded object cannot have those. But the guard matters only if a name of
 * `Object.prototype` is used as a key, and a client's names come from the command or from the state. So
 * objects stay ordinary until one of those mentions such a name.
 *
 * The decision depends only on the command and the state, so every member makes the same.
 * Cost: no text is searched unless the command assigns an object.
 */
import type { AssignmentWatch, WatchAssignments } from '../state-machine/object-state.ts';

/** In any case and within a longer text, which `apply` may split. An escaped letter may hide one. */
const INHERITED_NAME =
  /__(proto|(define|lookup)[gs]etter)__|(constructor|hasOwnProperty|isPrototypeOf|propertyIsEnumerable|to(Locale)?String|valueOf)(?![a-z])|\\u00[4-7]/i;

const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

/** @param command its JSON text */
export function watchNames(command: Uint8Array): WatchAssignments {
  return (guard) => new NameWatch(command, guard);
}

class NameWatch implements AssignmentWatch {
  readonly #command: Uint8Array;
  readonly #guard: (value: object) => void;
  /** The strings that were read before the first assignment. */
  readonly #unsearched: string[] = [];
  readonly #unguarded: object[] = [];
  #hasMetName = false;

  constructor(command: Uint8Array, guard: (value: object) => void) {
    this.#command = command;
    this.#guard = guard;
  }

  read(text: string): void {
    if (this.#hasMetName) return;
    if (this.#unguarded.length === 0) this.#unsearched.push(text);
    else this.#search(text);
  }

  assigned(value: object): void {
    if (this.#hasMetName) this.#guard(value);
    else if (this.#unguarded.push(value) === 1) {
      this.#search(decoder.decode(this.#command));
      for (const text of this.#unsearched) this.#search(text);
    }
  }

  #search(text: string): void {
    if (this.#hasMetName || !INHERITED_NAME.test(text)) return;
    this.#hasMetName = true;
    for (const value of this.#unguarded) this.#guard(value);
  }
}
