/**
 * An add-wins observed-remove set without tombstones (ORSWOT). Removed elements leave only one
 * counter per replica in the causal context.
 *
 * Cost: O(1) per affected element for a mutation or a delta join; O(n) to join a full state.
 * Source: A. Bieniusa et al., "An optimized conflict-free replicated set", 2012.
 */

import type { Key } from '../encoding/keys.ts';
import { type Causal, causal, deltaOf, type StoreType } from './causal.ts';
import { CausalContext } from './causal-context.ts';
import type { Crdt, ReplicaId } from './crdt.ts';
import { dotMap } from './dot-map.ts';
import { type Dots, dotSet } from './dots.ts';
import { storedKey } from './validators.ts';

/** Each element of an OR-Set, with the dots of its additions that no removal has observed. */
export type OrSetStore<Element extends Key> = Map<Element, Dots>;
type State<Element extends Key> = Causal<OrSetStore<Element>>;

interface OrSetMutators<Element extends Key> {
  add(state: State<Element>, replica: ReplicaId, element: Element): State<Element>;
  remove(state: State<Element>, replica: ReplicaId, element: Element): State<Element>;
  clear(state: State<Element>): State<Element>;
}

/** The type that {@link orSet} returns. It can be nested in an {@link orMap}. */
export type OrSet<Element extends Key> = Crdt<
  State<Element>,
  ReadonlySet<Element>,
  OrSetMutators<Element>
> & {
  /** Lets an {@link orMap} nest the set. */
  readonly storeType: StoreType<OrSetStore<Element>>;
};

/**
 * An observed-remove set without tombstones, with the mutators `add`, `remove` and `clear`. Of a
 * concurrent addition and removal, the addition wins.
 *
 * @example
 * ```ts
 * const set = orSet<string>();
 * const state = set.initial();
 * const delta = set.mutators.add(state, 1, 'milk');
 * set.absorb(state, delta);
 * const bytes = encode(set, delta); // for the other replicas
 * ```
 */
export function orSet<Element extends Key>(): OrSet<Element> {
  const type = dotMap<Element, Dots>(dotSet);
  const touch = ({ store }: State<Element>, given: Element, dots: Dots): State<Element> => {
    const element = storedKey(given);
    const old = store.get(element);
    const context = CausalContext.of(old?.concat(dots) ?? dots);
    const touched: OrSetStore<Element> = new Map();
    return { store: touched.set(element, dots), context, partial: true };
  };
  return causal(9, type, (store) => new Set(store.keys()), {
    add: (state: State<Element>, replica: ReplicaId, element: Element) =>
      touch(state, element, [replica, state.context.next(replica)]),
    remove: (state: State<Element>, _replica: ReplicaId, element: Element) =>
      touch(state, element, []),
    clear: ({ store }: State<Element>) => deltaOf(type, type.hollow(store), store),
  });
}
