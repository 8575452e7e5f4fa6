/** `buildIndexes`: opening a store with a definition that has new indexes builds them. */
import { eitherSignal } from '@ds/internal';
import { pause } from '../../member/polling.ts';
import type { StoreRecord } from '../catalog-records.ts';
import type { Definition } from '../definition.ts';
import type { StoreHost } from '../host/host.ts';
import { AlterationInProgress, alter } from './alter-calls.ts';

/**
 * The definition to compare with the stored ones. It has the store's indexes, and so conflicts only
 * where `wanted` defines one of them differently.
 */
export function besideNewIndexes(record: StoreRecord, wanted: Definition): Definition {
  const stored = Object.entries(record.definition.indexes ?? {});
  const { indexes: own = {}, ...others } = wanted;
  const indexes = stored.map(([name, spec]) => [
    name,
    Object.hasOwn(own, name) ? own[name]! : spec,
  ]);
  return indexes.length === 0 ? others : { ...others, indexes: Object.fromEntries(indexes) };
}

/**
 * Resolves when the store has every index of `wanted`. Several processes may call it together.
 * @throws {ClusterError} `CLUSTER_UNSAFE_CHANGE` if the records violate a new unique index
 */
export async function buildMissingIndexes(
  host: StoreHost,
  name: string,
  wanted: Definition,
  caller: AbortSignal,
): Promise<void> {
  const signal = eitherSignal(caller, host.closed);
  for (; ; await pause(host.parts.clock, signal)) {
    const record = host.catalog.stores.get(name);
    if (record === undefined) throw host.catalog.notFound(name);
    const { alteration } = record;
    // An alteration records its target before the shards have been told that its indexes are ready.
    const { indexes: present = {} } = alteration?.former ?? record.definition;
    const missing = Object.entries(wanted.indexes ?? {}).filter(
      ([index]) => !Object.hasOwn(present, index),
    );
    if (missing.length === 0) return;
    try {
      const changes = { indexes: Object.fromEntries(missing) };
      await alter(host, name, changes, undefined, signal);
      host.parts.access.parts.audit.changed(`alter store '${name}' ${JSON.stringify(changes)}`);
    } catch (error) {
      // Only the error can tell: this member's catalog may not show the other alteration yet, or
      // any more.
      if (!(error instanceof AlterationInProgress)) throw error;
    }
  }
}
