/** `--force-new-cluster`: disaster recovery after the permanent loss of a majority. */
import { existsSync } from 'node:fs';
import {
  type ForceNewClusterResult,
  forceNewCluster,
  openKvStateMachine,
  openRaftLog,
  RaftError,
} from '@ds/raft';
import { nodeFileSystem } from '@ds/storage/node';
import { UsageError } from './errors.ts';
import { type EngineName, openEngine } from './open-engine.ts';
import { LOG_DIRECTORY } from './open-kv-node.ts';
import type { ServerOptions } from './server-options.ts';

/**
 * Durably makes the stopped node the sole member of its cluster. Resolves with the retained index
 * and the number of entries known to be lost.
 * @throws {UsageError} if the directory has no data or the node was not a voter.
 */
export async function runForceNewCluster({
  id,
  data,
  cluster,
  engine,
}: ServerOptions): Promise<ForceNewClusterResult> {
  // Check first, so that no files are created in an empty directory.
  if (!existsSync(`${data}/${LOG_DIRECTORY}`)) throw new UsageError(`${data} holds no node's data`);
  const fileSystem = nodeFileSystem();
  const lock = fileSystem.lock(`${data}/lock`);
  try {
    const appliedIndex = await appliedIn(`${data}/store`, engine);
    const directory = `${data}/${LOG_DIRECTORY}`;
    const log = await openRaftLog({ fileSystem, directory, self: id, clusterId: cluster });
    try {
      return await forceNewCluster({ log, self: id, appliedIndex });
    } catch (error) {
      const isNoVoter = error instanceof RaftError && error.code === 'RAFT_UNSAFE_CHANGE';
      throw isNoVoter ? new UsageError(error.message) : error;
    } finally {
      await log.close();
    }
  } finally {
    lock.release();
  }
}

/** The state machine's applied index. */
async function appliedIn(directory: string, engine: EngineName): Promise<number> {
  const store = await openEngine({ fileSystem: nodeFileSystem(), directory }, { engine });
  try {
    const maxKeyBytes = store.maxKeyBytes - 1;
    const apply = (): Uint8Array => new Uint8Array(0);
    return (await openKvStateMachine({ store, apply, maxKeyBytes })).appliedIndex;
  } finally {
    await store.close();
  }
}
