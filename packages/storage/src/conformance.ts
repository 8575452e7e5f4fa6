/**
 * Does a file system, does an engine, keep the rules of its port? Run the suites on your own:
 *
 * ```ts
 * const { uncovered } = keyValueStoreConformance({ describe, it, expect, create, crash });
 * ```
 *
 * Some rules are about power cuts, failing syncs, damage and dead owners. For these you pass
 * functions that bring such a failure about, the abilities. A rule whose ability is missing is not
 * registered; its title is listed in `uncovered`, so that you know what was not checked.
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
