/**
 * The way back when a majority of the members is lost for good, and when all are and a copy of a
 * member's directory is left.
 */
import { checkOptions, type Fields, name, required } from '@ds/internal';
import { openRaftLog, continueAlone as raftContinueAlone } from '@ds/raft';
import { openCoordinationMachine } from '@ds/raft/coordination';
import type { FileSystem } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';

export interface ContinueAloneOptions {
  /** The cluster's name, as it was given to `openCluster`. */
  readonly name: string;
  /** Of the member that goes on, which is not running; or a copy, at the place of the original. */
  readonly directory: string;
  /** That member's name. @default 'a' */
  readonly self?: string | undefined;
}

export interface ContinuedAlone {
  /** All that was written up to this version is kept, for certain. */
  readonly keptVersion: number;
  /** So many later changes are lost, as far as this member had heard; it may be more. */
  readonly lostChanges: number;
}

const FIELDS: Fields<ContinueAloneOptions> = {
  name: required(name),
  directory: required(name),
  self: name,
};

/**
 * Makes one member the only one of its cluster, with all that its directory holds. Call it once, by
 * hand. Open the member afterwards as always; the others join it again with emptied directories.
 * Make sure before that those that are lost cannot start again with their data.
 * @throws {StorageError} `STORAGE_NOT_FOUND` for a directory without a member's data
 * @throws {RaftError} `RAFT_UNSAFE_CHANGE` when that member had no vote
 */
export async function continueAlone(options: ContinueAloneOptions): Promise<ContinuedAlone> {
  const given = checkOptions('continueAlone', options, FIELDS);
  return continueOn(nodeFileSystem(), given);
}

/** The same on any file system. */
export async function continueOn(
  fileSystem: FileSystem,
  { name: clusterId, directory: parent, self = 'a' }: ContinueAloneOptions,
  random?: () => number,
): Promise<ContinuedAlone> {
  const directory = `${parent}/log`;
  // Nothing is made where there is nothing: an empty member has to stay one.
  fileSystem.list(directory);
  const store = await openLsmStore({ fileSystem, directory: `${parent}/store` });
  try {
    const { appliedIndex } = await openCoordinationMachine({ store });
    const log = await openRaftLog({ fileSystem, directory, self, clusterId });
    try {
      const told = await raftContinueAlone({ log, self, appliedIndex, ...(random && { random }) });
      return { keptVersion: told.keptIndex, lostChanges: told.lostEntries };
    } finally {
      await log.close();
    }
  } finally {
    await store.close();
  }
}
