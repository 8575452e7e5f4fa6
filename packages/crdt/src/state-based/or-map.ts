/**
 * An observed-remove map whose values are causal CRDTs, including other maps.
 *
 * Removing a key resets the part of its value that the remover has observed (reset-remove).
 * Concurrent changes survive: a set under a removed and reused key holds only the new and the
 * concurrently added elements. A key with an empty value is absent.
 *
 * Source: P. Almeida et al., "Delta state replicated data types", 2018, section 7.4.
 */
import { argument, object } from '@ds/internal';
import type { Key } from '../encoding/keys.ts';
import { type Causal, causal, deltaOf, type StoreType } from './causal.ts';
import { CausalContext } from './causal-context.ts';
import type { Crdt, ReplicaId } from './crdt.ts';
import { dotMap } from './dot-map.ts';
import { storedKey } from './validators.ts';

type State<Name extends Key, Store> = Causal<Map<Name, Store>>;

/** A CRDT that can be the value type of an `orMap`. */
export interface Nestable<Store, Value> {
  /** The operations on the nested dot store. The map supplies the causal context. */
  readonly storeType: StoreType<Store>;
  /** Returns what the application reads from the nested state. */
  value(state: Causal<Store>): Value;
}

/** The operations of an {@link orMap}. Each returns a delta. */
export interface OrMapMutators<Name extends Key, Store> {
  /**
   * Updates the value under `key`. `change` receives the nested state and returns a delta of it.
   */
  update(
    state: State<Name, Store>,
    replica: ReplicaId,
    key: Name,
    change: (nested: Causal<Store>) => Causal<Store>,
  ): State<Name, Store>;
  /** Resets the part of the key's value that this state has observed. */
  remove(state: State<Name, Store>, replica: ReplicaId, key: Name): State<Name, Store>;
  /** Removes every key that this state has observed. */
  clear(state: State<Name, Store>): State<Name, Store>;
}

const NESTABLE = /* @__PURE__ */ object<Nestable<never, unknown>>(
  'a type made of a store, such as orSet()',
  'value',
);
const STORE = /* @__PURE__ */ object<StoreType<never>>('a store type', 'empty', 'hollow', 'absorb');

/**
 * An observed-remove map whose values are causal CRDTs, including other maps. A removal resets only
 * the state that it observed, so concurrent changes survive it. A key with an empty value is
 * absent.
 *
 * @example
 * ```ts
 * const tags = orSet<string>();
 * const posts = orMap(tags);
 * const state = posts.initial();
 * const delta = posts.mutators.update(state, 1, 'a', (set) => tags.mutators.add(set, 1, 'news'));
 * posts.absorb(state, delta);
 * ```
 */
export function orMap<Name extends Key, Store, Value>(
  nested: Nestable<Store, Value>,
): Crdt<State<Name, Store>, ReadonlyMap<Name, Value>, OrMapMutators<Name, Store>> &
  Nestable<Map<Name, Store>, ReadonlyMap<Name, Value>> {
  argument('orMap: the nested type', nested, NESTABLE);
  argument('orMap: the storeType of the nested type', nested.storeType, STORE);

  const inner = nested.storeType;
  const type = dotMap<Name, Store>(inner);
  const shown = (store: Store): Value =>
    nested.value({ store, context: new CausalContext(), partial: false });

  return causal(
    10,
    type,
    (map) => new Map([...map].map(([key, store]) => [key, shown(store)] as const)),
    {
      update({ store, context }: State<Name, Store>, _replica: ReplicaId, given: Name, change) {
        const key = storedKey(given);
        const before = { store: store.get(key) ?? inner.empty(), context, partial: false };
        const delta = change(before);
        return { ...delta, store: new Map([[key, delta.store]]) };
      },

      remove({ store }: State<Name, Store>, _replica: ReplicaId, given: Name) {
        const key = storedKey(given);
        const old = store.get(key) ?? inner.empty();
        return deltaOf(type, new Map([[key, inner.hollow(old)]]), new Map([[key, old]]));
      },

      clear: ({ store }: State<Name, Store>) => deltaOf(type, type.hollow(store), store),
    } satisfies OrMapMutators<Name, Store>,
  );
}
