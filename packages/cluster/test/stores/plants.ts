/** Mutants of the hosting of stores, which `runStores` must detect. */
import { Catalog } from '../../src/stores/catalog.ts';
import { TransactionGate } from '../../src/stores/layered/transaction-gate.ts';
import { type StoreRecord, settled } from '../../src/stores/records.ts';
import { runStores, type StoresRun } from './scenario.ts';

/** Replaces a method, and returns the function that restores it. */
export type StoresBug = () => () => void;

function replace<T, K extends keyof T>(target: T, method: K, mutant: (sound: T[K]) => T[K]) {
  const sound = target[method];
  target[method] = mutant(sound);
  return (): void => {
    target[method] = sound;
  };
}

export const neverMarksShards: StoresBug = () =>
  replace(TransactionGate.prototype, 'mark', () => async () => {});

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
