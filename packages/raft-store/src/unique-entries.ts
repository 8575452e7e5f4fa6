/** Lets a restore find the duplicates among records before it writes any. */
import { initialConfig } from './alter/configuration.ts';
import type { Definition } from './definition.ts';
import { bytesOf, dataKey } from './format/keys.ts';
import { entriesOf } from './indexes/entries.ts';

export interface UniqueEntry {
  /** The name of the index. */
  readonly index: string;
  /** Equal for two records exactly if they collide. */
  readonly key: Uint8Array;
}

/** The function that it returns throws an `UnindexableError` for a value that any index cannot hold. */
export function uniqueEntriesOf(
  definition: Definition,
  release: number,
): (key: Uint8Array, value: Uint8Array | undefined) => UniqueEntry[] {
  const { indexes } = initialConfig(definition, release);
  return (key, value) =>
    entriesOf(indexes, dataKey(key), value)
      .filter(({ isUnique }) => isUnique)
      .map((entry) => ({ index: entry.index.name, key: bytesOf(entry.key) }));
}
