/**
 * Causal CRDTs: a dot store of live values plus a causal context. They need no tombstones.
 *
 * A join keeps a dot that is in both stores, or that is in one store and absent from the other's
 * context. A delta lists every key that it touches, including keys it empties, and its context has
 * only the dots of those keys. Joining a delta therefore visits only those keys, regardless of the
 * state's size. Joining a full state visits every key.
 *
 * Source: P. Almeida et al., "Delta state replicated data types", 2018, section 7; A. Bieniusa et
 * al., "An optimized conflict-free replicated set", 2012.
 */
import type { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { CausalContext } from './causal-context.ts';
import type { Crdt } from './crdt.ts';

/** The state or delta of a causal CRDT. A dot in `context` but not in `store` was removed. */
export interface Causal<Store> {
  /** The live values, each under the dot (replica, counter) of the change that wrote it. */
  store: Store;
  /** Every dot that this state has seen, including removed ones. */
  readonly context: CausalContext;
  /** True for a delta or a join of deltas, whose store lists every key that it affects. */
  partial: boolean;
}

/** The operations of one kind of dot store. */
export interface StoreType<Store> {
  /** Returns a new store without dots. */
  empty(): Store;
  /** Returns a copy that `absorb` can mutate without affecting `store`. */
  copy(store: Store): Store;
  /** Whether the store has no dots. */
  isEmpty(store: Store): boolean;
  /** Returns a store with the same keys and no dots, for a delta that removes everything. */
  hollow(store: Store): Store;
  /** Calls `visit` for each dot in the store. */
  each(store: Store, visit: (replica: number, counter: number) => void): void;
  /** Joins `theirs` into `mine`, which it may mutate, and returns the result. */
  absorb(mine: Store, theirs: Store, joining: Joining): Store;
  /** Appends the store's encoding. */
  write(writer: ByteWriter, store: Store): void;
  /** Decodes what `write` appended. `depth` is the nesting level of the store. */
  read(reader: ByteReader, depth: number): Store;
}

const NOTHING_SEEN = new CausalContext();

/** The causal contexts and flags of the two states in a join. */
export interface Joining {
  readonly mine: CausalContext;
  readonly theirs: CausalContext;
  /** Whether the incoming state is a delta. */
  readonly partial: boolean;
  /** Whether the result is a delta, and must therefore keep its empty keys. */
  readonly keep: boolean;
}

/** Returns a delta that adds the dots of `store` and removes those of `old`. */
export function deltaOf<Store>(
  type: StoreType<Store>,
  store: Store,
  ...old: readonly Store[]
): Causal<Store> {
  return { store, context: contextOf(type, store, ...old), partial: true };
}

/**
 * Returns a store with the dots and keys of all `stores`, which it consumes. It joins them in pairs
 * and queues each result, so that a dot takes part in O(log stores) joins.
 */
export function unionOf<Store>(type: StoreType<Store>, stores: Store[]): Store {
  for (let at = 0; at + 1 < stores.length; at += 2) {
    const store = stores[at] as Store;
    stores.push(
      type.absorb(store, stores[at + 1] as Store, {
        mine: contextOf(type, store),
        theirs: NOTHING_SEEN,
        partial: true,
        keep: true,
      }),
    );
  }
  return stores.at(-1) as Store;
}

/** Returns a context with every dot in the given stores. */
function contextOf<Store>(type: StoreType<Store>, ...stores: readonly Store[]): CausalContext {
  const dots: number[] = [];
  for (const store of stores) {
    type.each(store, (replica, counter) => dots.push(replica, counter));
  }
  return CausalContext.of(dots);
}

/** Builds a CRDT from a dot store type and mutators. */
export function causal<Store, Value, Mutate>(
  tag: number,
  type: StoreType<Store>,
  value: (store: Store) => Value,
  mutators: Mutate,
): Crdt<Causal<Store>, Value, Mutate> & { readonly storeType: StoreType<Store> } {
  const absorb = (
    state: Causal<Store>,
    { store, context: theirs, partial }: Causal<Store>,
  ): void => {
    const keep = state.partial && partial;
    state.store = type.absorb(state.store, store, {
      mine: state.context,
      theirs,
      partial,
      keep,
    });
    state.partial = keep;
    state.context.absorb(theirs);
  };
  return {
    tag,
    storeType: type,
    mutators,
    initial: () => ({ store: type.empty(), context: new CausalContext(), partial: false }),
    value: ({ store }) => value(store),
    join({ store, context, partial }, right) {
      const joined = { store: type.copy(store), context: context.copy(), partial };
      absorb(joined, right);
      return joined;
    },
    absorb,
    write(writer, { store, context, partial }) {
      // Every dot in the store is also in the context, so a delta's encoded context omits those
      // dots.
      context.write(writer, partial, partial ? contextOf(type, store) : NOTHING_SEEN);
      type.write(writer, store);
    },
    read(reader) {
      const { context, mark: partial } = CausalContext.read(reader);
      const store = type.read(reader, 0);
      context.absorb(contextOf(type, store));
      return { store, context, partial };
    },
  };
}
