/**
 * Lets `restore-cluster` be repeated. The member's directory shows how far the last run came:
 *
 * - It is incomplete. No member can have opened it, so it is written again.
 * - Stores of this backup are still held. It is kept, because other members may have joined this copy.
 * - Any other directory with data is refused, and is only read.
 */
import { openCoordinationMachine } from '@ds/raft/coordination';
import { type FileSystem, StorageError } from '@ds/storage';
import { openLsmStore } from '@ds/storage-lsm';
import { removeTree } from '../../member/files/remove-tree.ts';
import type { Bytes } from '../../member/state-backup/framing.ts';
import { holdsIn } from '../../stores/host/held-stores.ts';
import {
  hasMemberData,
  namesIn,
  type RestoreClusterOptions,
  type RestoredState,
  restoreClusterFrom,
  verifyState,
} from './restore-cluster.ts';

/** Two files of `@ds/raft`: its marker of an incomplete directory, and the lock of an open log. */
const INCOMPLETE = 'restore-in-progress';
const LOG_LOCK = 'log/raft-lock';

export async function restoreOrResume(
  read: () => Bytes,
  fileSystem: FileSystem,
  options: RestoreClusterOptions,
): Promise<RestoredState> {
  const { directory } = options;
  await discardIfIncomplete(fileSystem, directory);
  if (!hasMemberData(fileSystem, directory)) return restoreClusterFrom(read, fileSystem, options);

  const digest = await heldDigest(fileSystem, directory);
  const { index, backup } = await verifyState(read, options);
  if (backup?.digest === digest) return { keptVersion: index, backup };
  throw new RangeError(
    `'${directory}' holds the unfinished restore of another backup, whose digest is ${digest}; pass that backup, or a new directory`,
  );
}

async function discardIfIncomplete(fileSystem: FileSystem, directory: string): Promise<void> {
  const names = namesIn(fileSystem, directory);
  if (!names.includes(INCOMPLETE)) return;
  // Throws if the other restore is still running.
  if (names.includes('log')) fileSystem.lock(`${directory}/${LOG_LOCK}`).release();
  for (const part of ['log', 'store']) await removeTree(`${directory}/${part}`);
  // The marker goes last, so that a crash leaves nothing that a member would open.
  await fileSystem.syncDirectory(directory);
  fileSystem.remove(`${directory}/${INCOMPLETE}`);
}

/** The digest of the backup whose stores the directory still waits for. */
async function heldDigest(fileSystem: FileSystem, directory: string): Promise<string> {
  const refusal = `'${directory}' already holds member data. If this command has restored it, nothing is left to do but to start the member. Otherwise pass a new directory`;
  try {
    const location = { fileSystem, directory: `${directory}/store` };
    await using store = await openLsmStore({ ...location, readOnly: true });
    const [hold] = holdsIn(await openCoordinationMachine({ store }));
    if (hold) return hold.digest;
  } catch (cause) {
    if (!(cause instanceof StorageError)) throw cause;
    throw new RangeError(`'${directory}' already holds member data: ${cause.message}`, { cause });
  }
  throw new RangeError(refusal);
}
