/**
 * The directory of a restored group's first member: how a restore writes it, and the checks with which a
 * node refuses one that was not restored properly.
 *
 * The group gets a random id, so it rejects the old members and clients. All members are voters from the
 * start, so of several hosts that are each restored, at most one finds a majority (rival-copies.ts).
 * Unlike `forceNewCluster`, a restore names no predecessor in the configuration, because that would let
 * a clone stop the original.
 */
import { argument } from '@ds/internal';
import type { FileSystem } from '@ds/storage';
import { openDirectory } from '@ds/storage/internal';
import type { NodeId } from '@ds/transport';
import {
  type Configuration,
  initialConfiguration,
  memberInfo,
  randomId,
} from '../configuration/configuration.ts';
import { checkMembers } from '../driver/options.ts';
import { RaftError } from '../errors.ts';
import type { RaftNodeOptions } from '../interfaces/node.ts';
import { openRaftLog } from '../log/open-log.ts';
import type { LogBase, LogPosition, RaftLog } from '../log/raft-log.ts';
import { checkIdentity } from '../log/segment-format.ts';
import { nodeId } from '../validators.ts';
import { Markers, type NodeDirectory, namesIn, ORIGIN_MARKER, RESTORE_MARKER } from './markers.ts';

/** Options of {@link restoreReplica}. The new log starts after `index`, in the backup's `term`. */
export interface RestoreReplicaOptions extends NodeDirectory, LogPosition {
  readonly self: NodeId;
  readonly clusterId: string;
  /** All voters of the new group. Without them, `self` is the only voter, whatever it is opened with. */
  readonly members?: readonly NodeId[] | undefined;
  /** The id of the group that was backed up, if the backup names it. */
  readonly originalGroup?: number | undefined;
  readonly random?: (() => number) | undefined;
  /** Writes the state as of `base`. It must append no entries, which the first leader might lack. */
  fill(log: RaftLog, base: LogBase): Promise<void>;
}

/** Later segments get the size that the member is opened with. */
const FIRST_SEGMENT_BYTES = 2 ** 16;

/**
 * Creates the directory of a new group's first member. No node opens it until that is complete.
 * @throws {RaftError} `RAFT_WRONG_IDENTITY` if the directory has a log or a store
 */
export async function restoreReplica(options: RestoreReplicaOptions): Promise<void> {
  const { fileSystem, self, clusterId, members, index, term, random = Math.random } = options;
  checkIdentity({ self, clusterId });
  if (members) checkNewMembers('restore', self, members);

  // As in the bootstrap of one member, one random id serves as both group id and disk id.
  const id = randomId(random);
  const places = { [self]: { disk: id, address: '', maxMessageBytes: 0 } };
  const base = { index, term, configuration: initialConfiguration(members ?? [self], id, places) };

  const directory = await openDirectory(fileSystem, options.directory);
  // A member or another restore may have begun to use it since the caller has looked.
  checkRestoreFinished(fileSystem, directory);
  for (const part of ['log', 'store']) checkEmpty(fileSystem, `${directory}/${part}`);
  const markers = new Markers({ fileSystem, directory });
  await markers.set(RESTORE_MARKER, true);

  // The log comes first, because a node refuses a log without its state, even if the marker is lost.
  const log = await openRaftLog({
    fileSystem,
    directory: `${directory}/log`,
    self,
    clusterId,
    segmentBytes: FIRST_SEGMENT_BYTES,
  });
  try {
    log.write({ hardState: { term, votedFor: undefined, disk: id }, reset: base, entries: [] });
    await log.sync();
    await options.fill(log, base);
  } finally {
    await log.close();
  }

  if (members) await markers.set(`${ORIGIN_MARKER}${options.originalGroup ?? 0}`, true);
  await markers.set(RESTORE_MARKER, false);
}

/** Refuses the voters of a restore if no node could be opened with them. */
export function checkNewMembers(who: string, self: NodeId, members: readonly NodeId[]): void {
  for (const id of members) argument(`${who}: each of the members`, id, nodeId);
  if (!members.includes(self)) {
    throw new TypeError(`${who}: members must include '${self}', got [${members.join(', ')}]`);
  }
  checkMembers({ self, members, transport: { self } });
}

/** @throws {RaftError} `RAFT_WRONG_IDENTITY` if `directory` holds anything */
export function checkEmpty(fileSystem: FileSystem, directory: string): void {
  // The root of a new volume has this entry.
  const found = namesIn(fileSystem, directory).find((each) => each !== 'lost+found');
  if (found === undefined) return;
  const text = `${directory} is not empty: it holds '${found}'; move its contents aside, or restore into a new directory`;
  throw new RaftError('RAFT_WRONG_IDENTITY', text, { path: directory });
}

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

/** Whether `log` is that of a restore on this host, and has had no leader since. */
export function isUnusedCopy({ log, self }: Pick<RaftNodeOptions, 'log' | 'self'>): boolean {
  const { configurations, base, terms, hardState } = log.recovered();
  const latest = configurations.at(-1)?.configuration;
  if (latest === undefined || !isRestoredCopy(latest, self)) return false;

  const hasHadLeader =
    // Every leader appends an entry in a new term, and may then acknowledge writes.
    terms.some(({ term }) => term > base.term) ||
    // Compaction discards that entry, but keeps the peers' watermarks or the terms that they lack.
    (hardState.holdings ?? []).length > 0 ||
    // A sole voter may have no peers. Its own vote has elected it.
    (latest.voters.length === 1 && hardState.votedFor !== undefined);
  return !hasHadLeader;
}

/**
 * Hosts that were each restored with only themselves as `members` would each take writes.
 * @param ringNodes the nodes of the ring that the group follows. They may be fewer than its founders.
 * @throws {RaftError} `RAFT_WRONG_IDENTITY` for an unused copy, if the restore named a majority of
 *   neither `members` nor `ringNodes`, or only a node that is opened to join others
 */
export function checkRestoredMembers(
  options: Pick<RaftNodeOptions, 'log' | 'self' | 'members'>,
  markers: Markers,
  ringNodes: readonly NodeId[],
): void {
  const { log, self, members } = options;
  // An old restore has left no marker, but a snapshot that the first start installs.
  const hasNamedMembers =
    markers.numberAfter(ORIGIN_MARKER) !== undefined || log.stagedSnapshot() !== undefined;
  if (!hasNamedMembers || !isUnusedCopy(options)) return;

  const { voters } = log.recovered().configurations.at(-1)!.configuration;
  const inRing = voters.filter((id) => ringNodes.includes(id));
  if (inRing.length * 2 > ringNodes.length) return;

  if (members.length === 0 && voters.length === 1) {
    const text = `the backup was restored for '${self}' alone, which the option members does not name; restore it on one host only, which that option names, with all members, and start the others with empty directories`;
    throw new RaftError('RAFT_WRONG_IDENTITY', text);
  }
  if (voters.length * 2 > members.length) return;

  const text = `the backup was restored for the members ${voters.join(', ')}, but is opened with ${members.join(', ')}; restore it on one host only, with all members, and start the others with empty directories`;
  throw new RaftError('RAFT_WRONG_IDENTITY', text);
}
