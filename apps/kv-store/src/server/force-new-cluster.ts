/** `--force-new-cluster`: disaster recovery after the permanent loss of a majority. */
import { existsSync } from 'node:fs';
import { type ForceNewClusterResult, RaftError } from '@ds/raft';
import { forceNewReplica } from '@ds/raft/server';
import { nodeFileSystem } from '@ds/storage/node';
import { UsageError } from '../errors.ts';
import { openEngine } from '../node/open-engine.ts';
import { LOG_DIRECTORY } from '../node/open-kv-node.ts';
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
    return await forceNewReplica({
      fileSystem,
      directory: data,
      self: id,
      clusterId: cluster,
      logDirectoryName: LOG_DIRECTORY,
      openStore: (location) => openEngine(location, { engine }),
    });
  } catch (error) {
    const isNoVoter = error instanceof RaftError && error.code === 'RAFT_UNSAFE_CHANGE';
    throw isNoVoter ? new UsageError(error.message) : error;
  } finally {
    lock.release();
  }
}
