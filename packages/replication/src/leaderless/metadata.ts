/**
 * A replica's identity and counters. See docs/format.md.
 *
 * Invariant: they are stored with every commit, so they always describe the data beside them.
 */

import type { KeyValueStore } from '@ds/storage';
import {
  encodeMetadataRecord,
  foreignEngine,
  readMetadataRecord,
} from '../recovery/metadata-record.ts';

const FORMAT = 2;
export const METADATA_KEY: Uint8Array = /* @__PURE__ */ new TextEncoder().encode('\0ds.leaderless');

export interface Metadata {
  /** The cluster name and the settings that all nodes must share. */
  readonly configuration: string;
  readonly node: string;
  replicaId: string;
  /** Increases with every commit. */
  generation: number;
  rebuilding: boolean;
  /** While rebuilding: whether the replica once held writes that it has lost. */
  lostData: boolean;
  /** While rebuilding: the last round of tombstone collection that the data reflects. */
  completeThrough: number;
  /** The installation that the operator told this node to join, until it has. */
  joining: string;
  /** Why acknowledged writes may be missing, until the operator clears it. */
  loss: string;
  membership: string;
  /** The last round of tombstone collection whose barrier this replica passed. */
  fenced: number;
  /** The placement for which the keys of other replicas were last removed. */
  cleaned: string;
  stamp: number;
  keys: number;
  tombstones: number;
  hints: number;
  hintBytes: number;
  setAside: number;
  /** The highest generation seen of each member. */
  peers: [node: string, generation: number][];
}

/** The fields of an empty replica, which also complete the metadata of format 1. */
export function emptyMetadata(): Omit<
  Metadata,
  'configuration' | 'node' | 'replicaId' | 'membership'
> {
  return {
    generation: 0,
    fenced: 0,
    cleaned: '',
    stamp: 0,
    peers: [],
    rebuilding: false,
    lostData: false,
    completeThrough: 0,
    joining: '',
    loss: '',
    keys: 0,
    tombstones: 0,
    hints: 0,
    hintBytes: 0,
    setAside: 0,
  };
}

export function encodeMetadata(metadata: Metadata): Uint8Array {
  return encodeMetadataRecord(FORMAT, metadata);
}

/**
 * Returns undefined for an empty engine.
 * @throws {KvError} `KV_REJECTED` for foreign data, `KV_CORRUPT`
 */
export function readMetadata(
  store: KeyValueStore,
  configuration: string,
  node: string,
): Metadata | undefined {
  const stored = readMetadataRecord<Partial<Metadata>>(store, METADATA_KEY, FORMAT);
  if (stored === undefined) return undefined;
  const metadata = { ...emptyMetadata(), ...stored } as Metadata;
  // A node that never joined a cluster holds nothing, so its settings may still be corrected.
  const isUnused = metadata.membership.startsWith('[""') && metadata.joining === '';
  if (isUnused && (metadata.configuration !== configuration || metadata.node !== node)) {
    return undefined;
  }
  if (metadata.configuration !== configuration) {
    throw foreignEngine(`data of ${metadata.configuration}, not of ${configuration}`);
  }
  if (metadata.node !== node) throw foreignEngine(`data of node ${metadata.node}, not of ${node}`);
  return metadata;
}
