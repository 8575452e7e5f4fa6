/** Mutants of the hosting of stores, which `runStores` must detect. */

// @boundaries-ignore a mutant replaces a method that the package does not export
import { ReadSet } from '../../../txn/src/distributed/read-set.ts';
import { type StoreRecord, settled } from '../../src/stores/catalog-records.ts';
import { Catalog } from '../../src/stores/control-plane/catalog.ts';
import { TransactionGate } from '../../src/stores/layered/transaction-gate.ts';
import { runStores, type StoresRun } from './scenario.ts';

/** Replaces a method, and returns the function that restores it. */
export type StoresBug = () => () => void;

export function replace<T, K extends keyof T>(
  target: T,
  method: K,
  mutant: (sound: T[K]) => T[K],
): () => void {
  const sound = target[method];
  target[method] = mutant(sound);
  return (): void => {
    target[method] = sound;
  };
}

/** The gate protects coordinators of 0.4.0, which do not validate their intents. */
export const neverMarksShards: StoresBug = () => {
  const restores = [
    replace(TransactionGate.prototype, 'mark', () => async () => {}),
    replace(ReadSet.prototype, 'intentsToCheck', () => () => []),
  ];
  return () => {
    for (const restore of restores) restore();
  };
};

export const settlesBeforeCopying: StoresBug = () =>
  replace(
    Catalog.prototype,
    'updateStore',
    (sound) =>
      function (this: Catalog, name, edit, signal) {
        const hasty = (before: StoreRecord | undefined): StoreRecord | undefined => {
          const after = edit(before);
          return after && after !== before
            ? { ...after, shards: after.shards.map(settled) }
            : after;
        };
        return sound.call(this, name, hasty, signal);
      },
  );

export async function runStoresWith(seed: number, bug?: StoresBug): Promise<StoresRun> {
  const restore = bug?.();
  try {
    return await runStores(seed);
  } finally {
    restore?.();
  }
}
