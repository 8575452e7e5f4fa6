/** The conformance suite for `KeyValueStore` implementations. */

import type { TestRunner } from '@ds/clock/conformance';
import { type Coverage, checkFunctions, registerRules, unsupported } from '@ds/internal';
import type { KeyValueStore } from '../key-value-store.ts';
import { argumentTests } from './key-value-store-arguments.ts';
import { failureTests } from './key-value-store-failures.ts';
import { modelTests } from './key-value-store-model.ts';
import { readingTests } from './key-value-store-reads.ts';
import { type KeyValueStoreContext, writingTests } from './key-value-store-writes.ts';

/** The subject of one test of {@link keyValueStoreConformance}. */
export interface KeyValueStoreUnderTest {
  /** Open and empty. */
  readonly store: KeyValueStore;
  /** Cleans up after the test, including any store returned by an ability. */
  close(): void | Promise<void>;
}

/** Fault injection functions. A rule that needs one is tested only if it is passed. */
export interface KeyValueStoreAbilities<Subject> {
  /** Closes the store, unless a test did, and opens it again on the same medium. */
  reopen?(subject: Subject): Promise<KeyValueStore>;
  /**
   * Simulates a power loss, whether the store is open or closed: unsynced data may be lost. Returns
   * the store reopened on the surviving data.
   */
  crash?(subject: Subject): Promise<KeyValueStore>;
  /** Makes the store's next sync of its medium fail. */
  failNextSync?(subject: Subject): void;
  /**
   * Closes the store, flips bits in its stored entries and reopens it. Rejects if opening fails.
   */
  corrupt?(subject: Subject): Promise<KeyValueStore>;
}

/**
 * The options of {@link keyValueStoreConformance}: your test runner's `describe`, `it` and
 * `expect`, a factory, and any abilities.
 */
export interface KeyValueStoreConformance<Subject extends KeyValueStoreUnderTest>
  extends TestRunner,
    KeyValueStoreAbilities<Subject> {
  /** Returns a fresh store for one test. */
  create(): Subject | Promise<Subject>;
  /**
   * Seed of the randomized tests. A failure names its seed and step.
   * @default 1
   */
  seed?: number;
  /** Steps of each random test. @default 3000 */
  steps?: number;
}

/**
 * Registers a test for each rule of {@link KeyValueStore}. A rule whose ability is missing is not
 * tested, and its title is returned in `uncovered`.
 *
 * @example
 * ```ts
 * const create = () => {
 *   const store = new MemoryStore();
 *   return { store, close: () => store.close() };
 * };
 * const { uncovered } = keyValueStoreConformance({ describe, it, expect, create });
 * ```
 */
export function keyValueStoreConformance<Subject extends KeyValueStoreUnderTest>(
  options: KeyValueStoreConformance<Subject>,
): Coverage {
  const {
    expect,
    create,
    reopen,
    crash,
    failNextSync,
    corrupt,
    seed = 1,
    steps = 3_000,
  } = options ?? {};
  checkFunctions('the suite of a key-value store', options, 'describe it expect create');

  return registerRules<KeyValueStoreContext>(
    options,
    'a key-value store',
    [
      ...writingTests,
      ...readingTests,
      ...failureTests,
      ...argumentTests,
      ...modelTests(seed, steps),
    ],
    { reopen, crash, failNextSync, corrupt },
    async () => {
      const subject = await create();
      return {
        close: () => subject.close(),
        context: {
          expect,
          store: subject.store,
          reopen: async () => (reopen ?? unsupported('reopen'))(subject),
          crash: async () => (crash ?? unsupported('crash'))(subject),
          failNextSync: () => (failNextSync ?? unsupported('failNextSync'))(subject),
          corrupt: async () => (corrupt ?? unsupported('corrupt'))(subject),
        },
      };
    },
  );
}
