/** Translates a store's definition into the configuration of its shards. Pure. */
import type { Definition, IndexSpec } from '../definition.ts';
import { utf8 } from '../format/codec.ts';
import type { Config, IndexConfig, Layout } from '../format/config.ts';
import { dataKey } from '../format/keys.ts';
import { partitionEnd } from '../format/placement.ts';

/** The first release whose replicas derive index entries for array elements with null. */
export const NULL_ELEMENTS_RELEASE = 15;

/** @param release as in `Config`; it decides the format of the indexes */
export function initialConfig(definition: Definition, release?: number): Config {
  const empty: Config = {
    epoch: 0,
    layout: layoutOf(definition, 1, []),
    isMoving: false,
    minVersion: 0,
    indexes: [],
    lastIndexId: 0,
    indexEpoch: 1,
    ...(release !== undefined && { release }),
  };
  return { ...asDefined(withNewIndexes(empty, definition), definition), epoch: 1 };
}

/** A split key stands for its whole partition. */
export function layoutOf(
  definition: Definition,
  epoch: number,
  logOffsets: readonly number[],
): Layout {
  const { shards, partitionDelimiter } = definition;
  const splitAt = definition.splitAt?.map((text) => {
    const key = dataKey(utf8(text));
    return key.slice(0, partitionEnd(definition, key));
  });
  return { epoch, shards, splitAt, partitionDelimiter, logOffsets };
}

export function movesKeys({ layout }: Config, definition: Definition): boolean {
  const { shards, splitAt } = layoutOf(definition, 0, []);
  return shards !== layout.shards || JSON.stringify(splitAt) !== JSON.stringify(layout.splitAt);
}

/** Whether a move may take keys from `shard`. Jump hashing shrinks by emptying the last shards only. */
export function losesKeys(former: Definition, target: Definition, shard: number): boolean {
  if (shard >= former.shards) return false;
  const isHashed = former.splitAt === undefined && target.splitAt === undefined;
  return !isHashed || target.shards > former.shards || shard >= target.shards;
}

/** Whether `next` lacks or redefines an index of `before`. */
export function dropsIndex(before: Definition, next: Definition): boolean {
  return Object.entries(before.indexes ?? {}).some(
    ([name, spec]) => JSON.stringify(spec) !== JSON.stringify(next.indexes?.[name]),
  );
}

/** Records the creation of the shards `created`. */
export function withNewShards(config: Config, created: readonly number[]): Config {
  if (created.length === 0) return config;
  const { layout, creationEpochs: known = [] } = config;
  const length = Math.max(known.length, Math.max(...created) + 1);
  const creationEpochs = Array.from({ length }, (_, shard) =>
    created.includes(shard) ? layout.epoch : (known[shard] ?? 0),
  );
  return { ...config, creationEpochs };
}

/** Adds the indexes of `definition` that `config` lacks, to be maintained but not yet queried. */
export function withNewIndexes(config: Config, definition: Definition): Config {
  const indexes = [...config.indexes];
  let { lastIndexId } = config;
  for (const [name, spec] of Object.entries(definition.indexes ?? {})) {
    if (indexes.some((index) => isDefinedAs(index, name, spec))) continue;
    lastIndexId += 1;
    const pairing = config.release !== undefined && { pairsElements: true };
    indexes.push({ id: lastIndexId, name, ...spec, isReady: false, ...pairing });
  }
  return withIndexes({ ...config, lastIndexId }, indexes);
}

/**
 * Gives every index of several fields `hasNullElements`. Returns `config` if all have it. The `release`
 * tells a planner of any release to place no replica on an older member.
 */
export function withNullElements(config: Config): Config {
  const changed = config.indexes.filter(
    (index) => index.fields.length > 1 && !index.hasNullElements,
  );
  if (changed.length === 0) return config;

  const indexes = config.indexes.map((index) =>
    changed.includes(index) ? { ...index, hasNullElements: true, needsBackfill: true } : index,
  );
  const changesGlobal = changed.some(({ scope }) => scope === 'global');
  const indexEpoch = config.indexEpoch + Number(changesGlobal);
  return { ...config, indexes, indexEpoch, release: NULL_ELEMENTS_RELEASE };
}

/** Records that all records have their entries. */
export function asBackfilled(config: Config): Config {
  return { ...config, indexes: config.indexes.map(({ needsBackfill: _, ...index }) => index) };
}

/** Whether an alteration would add the entries of null elements to an index. */
export function lacksNullElements(config: Config): boolean {
  return withNullElements(config).indexes.some(({ needsBackfill }) => needsBackfill);
}

/** The successor of `config` with exactly the indexes and the feed of `definition`. */
export function asDefined(config: Config, definition: Definition): Config {
  const specs = Object.entries(definition.indexes ?? {});
  const indexes = config.indexes
    .filter((index) => specs.some(([name, spec]) => isDefinedAs(index, name, spec)))
    .map((index) => ({ ...index, isReady: true }));
  const feed = definition.changes && {
    epoch: config.feed?.epoch ?? config.epoch + 1,
    retentionMs: definition.changes.retentionMs,
  };
  return withIndexes({ ...config, feed }, indexes);
}

/**
 * Like `asDefined`, but the global indexes that `definition` lacks are only retired: maintained,
 * and not queried. They may go once every shard knows that. Otherwise a writer on a shard with the
 * new configuration would skip an entry that a shard with the old one still serves to queries.
 */
export function withRetiredIndexes(config: Config, definition: Definition): Config {
  const defined = asDefined(config, definition);
  const indexes = config.indexes.flatMap((index) => {
    const kept = defined.indexes.find(({ id }) => id === index.id);
    return kept ?? (index.scope === 'global' ? { ...index, isReady: false } : []);
  });
  return withIndexes({ ...config, feed: defined.feed }, indexes);
}

function withIndexes(config: Config, indexes: readonly IndexConfig[]): Config {
  const globalIds = (some: readonly IndexConfig[]): string =>
    some.flatMap(({ id, scope }) => (scope === 'global' ? id : [])).join();
  const isSame = globalIds(indexes) === globalIds(config.indexes);
  // Without `release`, only this epoch stops a commit that has queried a retired index.
  const isRetired = ({ id, isReady }: IndexConfig): boolean =>
    isReady && !indexes.some((index) => index.id === id && index.isReady);
  const retires = config.release === undefined && config.indexes.some(isRetired);
  return { ...config, indexes, indexEpoch: config.indexEpoch + (isSame && !retires ? 0 : 1) };
}

function isDefinedAs(index: IndexConfig, name: string, spec: IndexSpec): boolean {
  const fieldsOf = ({ fields, prefix, unique, scope }: IndexSpec): string =>
    JSON.stringify([fields, prefix, unique, scope]);
  return index.name === name && fieldsOf(index) === fieldsOf(spec);
}
