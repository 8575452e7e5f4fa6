/** The checks with which a member refuses a directory that was not restored properly (backup/restore.ts). */
import type { FileSystem } from '@ds/storage';
import type { NodeId } from '@ds/transport';
import { type Configuration, memberInfo } from '../configuration/configuration.ts';
import { RaftError } from '../errors.ts';
import type { RaftNodeOptions } from '../interfaces/node.ts';
import { namesIn } from './markers.ts';

/** An empty file that a restore creates first and removes last. */
export const RESTORE_MARKER = 'restore-in-progress';

/** @throws {RaftError} `RAFT_CORRUPT` if a restore has begun in `directory`, and has not finished */
export function checkRestoreFinished(fileSystem: FileSystem, directory: string): void {
  if (!namesIn(fileSystem, directory).includes(RESTORE_MARKER)) return;
  const text = `${directory} holds a restore that has not finished; if it was interrupted, empty the directory and restore again`;
  throw new RaftError('RAFT_CORRUPT', text, { path: directory });
}

/** Whether `configuration` is as a restore on the host `id` has written it. */
export function isRestoredCopy(configuration: Configuration, id: NodeId): boolean {
  // The founder of any other group has recorded its transport's limit.
  const { disk, maxMessageBytes } = memberInfo(configuration, id);
  return disk > 0 && disk === configuration.group && maxMessageBytes === 0;
}

/**
 * Hosts that were each restored with only themselves as `members` would each take writes.
 * @param ringNodes the nodes of the ring that the group follows. They may be fewer than its founders.
 * @throws {RaftError} `RAFT_WRONG_IDENTITY` at the first start, if the restore named a majority of neither
 *   `members` nor `ringNodes`, or only a node that is opened to join others
 */
export function checkRestoredMembers(
  { log, self, members }: RaftNodeOptions,
  ringNodes: readonly NodeId[],
): void {
  const configuration = log.stagedSnapshot()?.configuration;
  if (configuration === undefined || !isRestoredCopy(configuration, self)) return;
  const inRing = configuration.voters.filter((id) => ringNodes.includes(id));
  if (inRing.length * 2 > ringNodes.length) return;

  if (members.length === 0 && configuration.voters.length === 1) {
    const text = `the backup was restored for '${self}' alone, which the option members does not name; restore it on one host only, which that option names, with all members, and start the others with empty directories`;
    throw new RaftError('RAFT_WRONG_IDENTITY', text);
  }
  if (configuration.voters.length * 2 > members.length) return;

  const text = `the backup was restored for the members ${configuration.voters.join(', ')}, but is opened with ${members.join(', ')}; restore it on one host only, with all members, and start the others with empty directories`;
  throw new RaftError('RAFT_WRONG_IDENTITY', text);
}
