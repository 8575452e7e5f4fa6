/**
 * The results of a saga's steps: an append-only log with immutable snapshots.
 *
 * Every step receives a snapshot. Copying all results for each would make a long saga quadratic, so
 * beyond `MAX_COPIED` results a snapshot is a read-only proxy that copies only when enumerated.
 */
export type Results = Readonly<Record<string, unknown>>;

const MAX_COPIED = 256;

export class StepResults {
  readonly #entries = new Map<string, { readonly index: number; readonly value: unknown }>();
  #snapshot: Results | undefined;

  add(name: string, value: unknown): void {
    this.#entries.set(name, { index: this.#entries.size, value });
    this.#snapshot = undefined;
  }

  get(name: string): unknown {
    return this.#entries.get(name)?.value;
  }

  /** The results so far, unaffected by later additions. Cost: O(1) for a long saga. */
  snapshot(): Results {
    this.#snapshot ??= this.#entries.size > MAX_COPIED ? this.#view() : this.copy();
    return this.#snapshot;
  }

  /** The results so far as a plain frozen object. Cost: O(n). */
  copy(): Results {
    return this.#fill({}, this.#entries.size);
  }

  #fill(target: Record<string, unknown>, count: number): Results {
    this.#entries.forEach(({ index, value }, name) => {
      if (index < count) target[name] = value;
    });
    return Object.freeze(target);
  }

  #view(): Results {
    const count = this.#entries.size;
    const find = (name: string | symbol): { readonly value: unknown } | undefined => {
      const entry = this.#entries.get(name as string);
      return entry && entry.index < count ? entry : undefined;
    };
    const filled = (target: Record<string, unknown>): Results => {
      return Object.isExtensible(target) ? this.#fill(target, count) : target;
    };
    return new Proxy<Record<string, unknown>>(
      {},
      {
        get: (target, name) => (find(name) ?? { value: Reflect.get(target, name) }).value,
        has: (target, name) => find(name) !== undefined || name in target,
        ownKeys: (target) => Reflect.ownKeys(filled(target)),
        getOwnPropertyDescriptor: (target, name) => {
          return Reflect.getOwnPropertyDescriptor(filled(target), name);
        },
        isExtensible: (target) => Reflect.isExtensible(filled(target)),
        preventExtensions: (target) => Reflect.preventExtensions(filled(target)),
        defineProperty: (target, name, to) => Reflect.defineProperty(filled(target), name, to),
        deleteProperty: (target, name) => Reflect.deleteProperty(filled(target), name),
      },
    );
  }
}
