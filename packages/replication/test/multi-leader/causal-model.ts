/**
 * Checks states of the whole store against causality, knowing only what clients have observed.
 *
 * Every write has a number, which a put writes as its value. A set of writes is a bit mask. The
 * `past` of a write holds the writes that are known to precede it, so it is a lower bound.
 */
import type { Violation } from '../simulation/causal-history.ts';

export interface ModelWrite {
  readonly id: number;
  readonly key: string;
  readonly type: 'put' | 'delete';
  /** The puts of the version passed as `replaces`. `'visible'`: whatever its leader had. */
  readonly replaces: readonly number[] | 'visible';
  /** Includes the write itself. */
  readonly past: bigint;
  isRejected: boolean;
}

/** The puts that a reader saw, by key. */
export type View = ReadonlyMap<string, readonly number[]>;

export function has(writes: bigint, id: number): boolean {
  return ((writes >> BigInt(id)) & 1n) === 1n;
}

export class CausalModel {
  readonly #writes: ModelWrite[] = [];
  readonly #byKey = new Map<string, ModelWrite[]>();

  add(write: Omit<ModelWrite, 'id' | 'isRejected'>): ModelWrite {
    const id = this.#writes.length;
    const added = { ...write, id, past: write.past | (1n << BigInt(id)), isRejected: false };
    this.#writes.push(added);
    this.#byKey.set(write.key, [...(this.#byKey.get(write.key) ?? []), added]);
    return added;
  }

  /** The writes in `view`, and their causes. */
  pastOf(view: View): bigint {
    let past = 0n;
    for (const ids of view.values()) for (const id of ids) past |= this.#writes[id]?.past ?? 0n;
    return past;
  }

  /** Finds a write of `required` that `view` does not reflect. */
  check(property: string, view: View, required: bigint): Violation | undefined {
    for (const [key, writes] of this.#byKey) {
      const ids = view.get(key) ?? [];
      const known = writes.filter(({ id }) => has(required, id));
      const problem = this.#findStale(ids, writes, known) ?? this.#findMissing(ids, writes, known);
      if (problem !== undefined) return { property, message: `'${key}' is [${ids}]: ${problem}` };
    }
    return undefined;
  }

  #findStale(ids: readonly number[], writes: ModelWrite[], known: ModelWrite[]) {
    if (new Set(ids).size < ids.length) return 'a write was applied twice';
    for (const id of ids) {
      if (!writes.some((write) => write.id === id && !write.isRejected)) {
        return `${id} was rejected or never written`;
      }
      const later = known.find(({ id: other, replaces, past }) =>
        replaces === 'visible' ? other !== id && has(past, id) : replaces.includes(id),
      );
      if (later) return `${later.type} ${later.id} superseded ${id}`;
    }
    return undefined;
  }

  /** A put may be absent only if a chain of replacements leads to a visible put or a delete. */
  #findMissing(ids: readonly number[], writes: ModelWrite[], known: ModelWrite[]) {
    const explained = new Set(ids);
    for (let size = -1; size < explained.size;) {
      size = explained.size;
      for (const { id, type, replaces, isRejected } of writes) {
        if (isRejected || (type === 'put' && !explained.has(id))) continue;
        if (replaces !== 'visible') for (const replaced of replaces) explained.add(replaced);
        else for (const put of writes) if (!has(put.past, id)) explained.add(put.id);
      }
    }
    const missing = known.find(({ id, type }) => type === 'put' && !explained.has(id));
    return missing && `put ${missing.id} is missing`;
  }
}
