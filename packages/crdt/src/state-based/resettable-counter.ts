/**
 * A counter that can be nested in an `orMap` and reset. Each replica has one dot with its total.
 *
 * A reset removes the dots that it has observed. A concurrent increment replaces its replica's dot
 * with the full total, which restores that replica's share. A reset is therefore complete only
 * without concurrent increments. Riak has the same anomaly (riak_dt issue 98). The alternative, one
 * dot per increment, grows without bound.
 */
import { type Causal, causal, deltaOf, type StoreType } from './causal.ts';
import type { Crdt, ReplicaId } from './crdt.ts';
import { dotFunction, type ValuedDots } from './dots.ts';

type State = Causal<ValuedDots<number>>;

interface ResettableMutators {
  /** Adds `by`, which may be negative. */
  add(state: State, replica: ReplicaId, by: number): State;
  reset(state: State): State;
}

const type: StoreType<ValuedDots<number>> = dotFunction<number>(
  (writer, value) => writer.signed(value),
  (reader) => reader.signed(),
);

/**
 * A counter that can be reset, and nested in an {@link orMap}. An increment that is concurrent with
 * a reset restores the whole total of its replica.
 */
export const resettableCounter: Crdt<State, number, ResettableMutators> & {
  readonly storeType: StoreType<ValuedDots<number>>;
} = causal(11, type, ({ values }) => values.reduce((sum, value) => sum + value, 0), {
  add({ store, context }: State, replica: ReplicaId, by: number) {
    if (!Number.isSafeInteger(by)) {
      throw new RangeError(`the amount must be an integer, got ${String(by)}`);
    }
    const at = store.dots.findIndex((id, index) => index % 2 === 0 && id === replica);
    const own =
      at < 0
        ? type.empty()
        : {
            dots: store.dots.slice(at, at + 2),
            values: store.values.slice(at / 2, at / 2 + 1),
          };
    const total = (own.values[0] ?? 0) + by;
    return deltaOf(type, { dots: [replica, context.next(replica)], values: [total] }, own);
  },
  reset: ({ store }: State) => deltaOf(type, type.empty(), store),
});
