/** In-memory browser storage for several tabs in one process. */
import type { Addition, TabStorage } from '../../src/browser.ts';

export class SharedStorage {
  updates: { readonly number: number; readonly update: Uint8Array }[] = [];
  image: Uint8Array | undefined;
  readonly left: Map<string, Uint8Array> = new Map();
  readonly #told: Set<() => void> = new Set();
  #next = 1;
  /** While set, writes fail with this error. */
  failure: Error | undefined;

  /** Opens the storage for a tab. `leaving` simulates `pagehide`, and `end` an unloaded tab. */
  readonly tab = (): TabStorage & { leaving(): void; end(): void } => {
    let [told, leaving, isOpen] = [() => {}, () => {}, true];
    const tellMe = (): void => told();
    this.#told.add(tellMe);
    const end = (): void => {
      isOpen = false;
      this.#told.delete(tellMe);
    };
    return {
      exchange: async (after, take) => {
        await undefined;
        // An unloaded tab never receives a response.
        if (!isOpen) return new Promise(() => {});
        if (this.failure) throw this.failure;
        const news = this.updates.filter(({ number }) => number > after);
        const last = news.at(-1)?.number ?? after;
        return this.#add(take(news.map(({ update }) => update)), last);
      },
      readImage: async () => this.image?.slice(),
      writeImage: async (bytes) => {
        if (this.failure) throw this.failure;
        this.image = bytes.slice();
      },
      tellOthers: () => {
        for (const other of this.#told) if (other !== tellMe) other();
      },
      onTold: (listener) => void (told = listener),
      onLeaving: (listener) => void (leaving = listener),
      leave: (name, update) => {
        if (update.length === 0) this.left.delete(name);
        else this.left.set(name, update.slice());
        return true;
      },
      left: () => new Map(this.left),
      delete: async () => {
        this.updates = [];
        this.image = undefined;
        this.left.clear();
      },
      close: end,
      leaving: () => leaving(),
      end,
    };
  };

  #add({ update, isWhole }: Addition, last: number): number {
    if (update.length === 0) return last;
    if (isWhole) {
      this.updates = [];
      this.image = undefined;
    }
    this.updates.push({ number: this.#next, update: update.slice() });
    this.#next += 1;
    return this.#next - 1;
  }
}
