/** What `--continue-alone` does: the way back when a majority of the cluster is lost for good. */
import { existsSync } from 'node:fs';
import {
  type ContinuedAlone,
  continueAlone,
  openRaftLog,
  openStoreMachine,
  RaftError,
} from '@ds/raft';
import { nodeFileSystem } from '@ds/storage/node';
import { type EngineName, openEngine } from './open-engine.ts';
import { LOG_DIRECTORY } from './open-kv-node.ts';
import { type ServerOptions, UsageError } from './server-options.ts';

/**
 * Makes the node the only member of its cluster, durably. It must not be running. Resolves with
 * what is known to be kept, and to be lost.
 * @throws {UsageError} when there is nothing to go on with.
 */
export async function runForceNewCluster({
  id,
  data,
  cluster,
  engine,
}: ServerOptions): Promise<ContinuedAlone> {
  // Nothing is made where there is nothing: an empty node has to stay one.
  if (!existsSync(`${data}/${LOG_DIRECTORY}`)) throw new UsageError(`${data} holds no node's data`);
  const fileSystem = nodeFileSystem();
  const lock = fileSystem.lock(`${data}/lock`);
  try {
    const appliedIndex = await appliedIn(`${data}/store`, engine);
    const directory = `${data}/${LOG_DIRECTORY}`;
    const log = await openRaftLog({ fileSystem, directory, self: id, clusterId: cluster });
    try {
      return await continueAlone({ log, self: id, appliedIndex });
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

/** How far the map is. */
async function appliedIn(directory: string, engine: EngineName): Promise<number> {
  const store = await openEngine({ fileSystem: nodeFileSystem(), directory }, { engine });
  try {
    const maxKeyBytes = store.maxKeyBytes - 1;
    const apply = (): Uint8Array => new Uint8Array(0);
    return (await openStoreMachine({ store, apply, maxKeyBytes })).appliedIndex;
  } finally {
    await store.close();
  }
}
