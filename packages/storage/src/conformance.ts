/**
 * Conformance suites for `FileSystem` and `KeyValueStore` implementations.
 *
 * ```ts
 * const { uncovered } = keyValueStoreConformance({ describe, it, expect, create, crash });
 * ```
 *
 * Rules about power loss, failed syncs, corruption and dead lock owners need fault injection
 * functions, called abilities. A rule whose ability is missing is not registered, and its title is
 * listed in `uncovered`.
 */

export type { Coverage } from '@ds/internal';
export {
  type FileSystemAbilities,
  type FileSystemConformance,
  type FileSystemUnderTest,
  fileSystemConformance,
} from './conformance/file-system-suite.ts';
export {
  type KeyValueStoreAbilities,
  type KeyValueStoreConformance,
  type KeyValueStoreUnderTest,
  keyValueStoreConformance,
} from './conformance/key-value-store-suite.ts';
