/** Bounds metric attributes and span names, which applications may derive from unbounded ids. */
import type { Attributes } from '@opentelemetry/api';
import type { Guard } from './guard.ts';

const MAX_DISTINCT_VALUES = 200;

export class CardinalityLimit {
  readonly #seen = new Map<string, Set<unknown>>();
  readonly #guard: Guard;

  constructor(guard: Guard) {
    this.#guard = guard;
  }

  /** Returns a copy in which values after the first 200 of each attribute are `_OTHER`. */
  apply(attributes: Attributes): Attributes {
    const bounded: Attributes = {};
    for (const name in attributes) {
      const value = attributes[name];
      const seen = this.#seen.getOrInsertComputed(name, () => new Set());
      if (seen.size < MAX_DISTINCT_VALUES) seen.add(value);
      bounded[name] = seen.has(value) ? value : '_OTHER';
      if (!seen.has(value)) this.#guard.overflows++;
    }
    return bounded;
  }
}
