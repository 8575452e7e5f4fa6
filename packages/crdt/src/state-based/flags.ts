/** Enable-wins and disable-wins flags, named after the winner of concurrent writes. */
import { type Causal, causal, deltaOf, type StoreType } from './causal.ts';
import type { Crdt, ReplicaId } from './crdt.ts';
import { type Dots, dotSet } from './dots.ts';

type FlagState = Causal<Dots>;

interface FlagMutators {
  enable(state: FlagState, replica: ReplicaId): FlagState;
  disable(state: FlagState, replica: ReplicaId): FlagState;
}

type Flag = Crdt<FlagState, boolean, FlagMutators> & { readonly storeType: StoreType<Dots> };

function raise({ store, context }: FlagState, replica: ReplicaId): FlagState {
  return deltaOf(dotSet, [replica, context.next(replica)], store);
}

function lower({ store }: FlagState): FlagState {
  return deltaOf(dotSet, [], store);
}

/** A flag that starts disabled. Of a concurrent `enable` and `disable`, the enable wins. */
export const enableWinsFlag: Flag = causal(5, dotSet, (dots) => dots.length > 0, {
  enable: raise,
  disable: lower,
});

/**
 * A flag that starts enabled. Of a concurrent `enable` and `disable`, the disable wins. Its store
 * holds the disables that no enable has observed.
 */
export const disableWinsFlag: Flag = causal(6, dotSet, (dots) => dots.length === 0, {
  enable: lower,
  disable: raise,
});
