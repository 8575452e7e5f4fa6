/**
 * Disaster recovery by forced reconfiguration: after the permanent loss of a majority, or of all
 * members if a backup of one data directory remains.
 *
 * Like a restore, it skips the versions and the journal's positions that lost writes may have had.
 */

import { type Clock, systemClock } from '@ds/clock';
import { checkOptions, type Fields, name, required } from '@ds/internal';
import { skipLostPositions } from '@ds/journal/internal';
import { skipLostIndexes } from '@ds/raft/internal';
import { forceNewReplica } from '@ds/raft/server';
import type { FileSystem } from '@ds/storage';
import { openLsmStore } from '@ds/storage-lsm';
import { MACHINE_OPTIONS } from '../../api/embedded/machine-options.ts';
import { openMachine } from '../../member/consensus/open-core.ts';
import { memberFileSystem } from '../../member/files/member-file-system.ts';

/** Options of {@link forceNewCluster}. */
export interface ForceNewClusterOptions {
  /** The cluster name, as passed to `openCluster`. */
  readonly name: string;
  /**
   * The data directory of the stopped surviving member, or a copy restored to the original path.
   */
  readonly directory: string;
  /** The surviving member's name. @default 'a' */
  readonly self?: string | undefined;
}

/** What {@link forceNewCluster} could keep. */
export interface ForceNewClusterResult {
  /** Every write up to this version is retained. */
  readonly keptVersion: number;
  /** A lower bound on the number of later committed writes that are lost. */
  readonly lostChanges: number;
}

/** What a simulation replaces. */
export interface RecoveryPorts {
  readonly random?: (() => number) | undefined;
  readonly clock?: Pick<Clock, 'now'> | undefined;
}

const FIELDS: Fields<ForceNewClusterOptions> = {
  name: required(name),
  directory: required(name),
  self: name,
};

/**
 * Makes one member the sole member of its cluster, keeping its data. This can lose acknowledged
 * writes: run it once, manually, after ensuring that the lost members cannot restart with their
 * data. Then open the member as usual; the others rejoin with empty directories.
 *
 * @throws {StorageError} `STORAGE_NOT_FOUND` if the directory holds no member data
 * @throws {RaftError} `RAFT_UNSAFE_CHANGE` if the member was not a voter
 * @example
 * ```ts
 * const { keptVersion } = await forceNewCluster({ name: 'shop', directory: 'data', self: 'c' });
 * ```
 */
export async function forceNewCluster(
  options: ForceNewClusterOptions,
): Promise<ForceNewClusterResult> {
  const given = checkOptions('forceNewCluster', options, FIELDS);
  return forceNewClusterOn(memberFileSystem(given.directory), given);
}

/** `forceNewCluster` on an injected file system. */
export async function forceNewClusterOn(
  fileSystem: FileSystem,
  { name: clusterId, directory, self = 'a' }: ForceNewClusterOptions,
  { random, clock = systemClock }: RecoveryPorts = {},
): Promise<ForceNewClusterResult> {
  const replica = { fileSystem, directory, self, clusterId, random, openStore: openLsmStore };
  const { keptIndex, lostEntries } = await forceNewReplica(replica);

  const nowMs = clock.now();
  await skipLostIndexes({
    ...replica,
    nowMs,
    openMachine: (store) => openMachine(store, MACHINE_OPTIONS),
    amend: (keys, id) => skipLostPositions(keys, { id, nowMs }),
  });
  return { keptVersion: keptIndex, lostChanges: lostEntries };
}
