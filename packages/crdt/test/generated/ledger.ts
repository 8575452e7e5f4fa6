/** Checks that nothing is lost: replicas can agree on a result that lacks one replica's edits. */
import { deepStrictEqual } from 'node:assert';

export class Ledger {
  /** Each word that a user has written, with the containers in which it has been. */
  readonly #written: Map<string, Set<string>> = new Map();
  /** The containers in which each container has been, also before it held a word. */
  readonly #placed: Map<string, Set<string>> = new Map();
  readonly #deleted: Set<string> = new Set();

  write(word: string, containers: readonly string[] = []): void {
    this.#written.set(word, new Set([...(this.#written.get(word) ?? []), ...containers]));
  }

  place(container: string, outer: readonly string[]): void {
    this.#placed.set(container, new Set([...(this.#placed.get(container) ?? []), ...outer]));
  }

  /** Records that a command has deleted words or containers. */
  delete(names: Iterable<string>): void {
    for (const name of names) this.#deleted.add(name);
  }

  /** Each word must appear exactly once, unless a command deleted it or its container. */
  check(words: readonly string[]): void {
    const wrong = [...this.#written]
      .filter(([word, containers]) => !this.#deleted.has(word) && !this.#anyDeleted(containers))
      .map(([word]) => ({ word, count: words.filter((each) => each === word).length }))
      .filter(({ count }) => count !== 1);
    deepStrictEqual(wrong, [], `words were lost or repeated: ${JSON.stringify(wrong)}`);
  }

  /** Another replica may have moved a container into a deleted one, without knowing of the word. */
  #anyDeleted(containers: ReadonlySet<string>): boolean {
    const around = new Set(containers);
    for (const name of around) for (const outer of this.#placed.get(name) ?? []) around.add(outer);
    return [...around].some((name) => this.#deleted.has(name));
  }
}
