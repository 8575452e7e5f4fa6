/**
 * What the scenarios need from the processes that run their stores. simulated-stores.ts provides it
 * without a cluster. The tests of `@ds/cluster` provide it with one, and run the same scenarios.
 */
import type { World, WorldOptions } from '@ds/sim';
import type { IndexProblem, RaftStoreHandle, StoreIndex } from '../../src/index.ts';

/** The members, each of which has a replica of every shard. */
export const MEMBERS: readonly string[] = ['a', 'b', 'c'];

export interface StoreOptions {
  readonly shards?: number;
  /** It overrides `shards`. */
  readonly splitAt?: readonly string[];
  readonly indexes?: Readonly<Record<string, StoreIndex>>;
  readonly changes?: true | { readonly retentionMs: number };
}

/** `shards` alone returns to hashing. An index of `null` is dropped, and one not named is kept. */
export interface StoreChanges {
  readonly shards?: number;
  readonly splitAt?: readonly string[];
  readonly indexes?: Readonly<Record<string, StoreIndex | null>>;
}

/** The store is as it was: the alteration was cancelled, or the data does not allow it. */
export class AlterationRefused extends Error {}

/** Stores the backup's records in a new store. */
export type Restore = (name: string, options: StoreOptions) => Promise<void>;

/**
 * Only `run` advances the time, so the other methods must be awaited within it. They are carried
 * out by the *operator*, a member that must not crash: `a`, or `d` once that has been added.
 */
export interface Deployment extends AsyncDisposable {
  readonly world: World;
  run<T>(work: Promise<T>): Promise<T>;
  /** Adds the member `d`, which has no vote. */
  addOperator(): Promise<void>;
  create(name: string, options: StoreOptions): Promise<void>;
  /** A handle for JSON values, on a member or on a client. A client starts at its first use. */
  open<V>(node: string, name: string): Promise<RaftStoreHandle<V>>;
  /** @throws {AlterationRefused} */
  alter(name: string, changes: StoreChanges): Promise<void>;
  /** Does nothing if it is too late. */
  cancelAlteration(name: string): Promise<void>;
  checkIndexes(name: string): Promise<{ readonly problems: readonly IndexProblem[] }>;
  backUp(name: string): Promise<Restore>;
}

export type Deploy = (world: WorldOptions) => Deployment;

export function elapse(world: World, ms: number): Promise<void> {
  return new Promise((resolve) => world.after(ms, resolve));
}

/**
 * A run that fails closes its stores, which rejects the work that it has yet to await. That must
 * not count as an unhandled rejection. A run that continues still gets the error when it awaits.
 */
export function awaitedLater<T>(work: Promise<T>): Promise<T> {
  void Promise.allSettled([work]);
  return work;
}
