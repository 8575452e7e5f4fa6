/**
 * Begins a backup: it gets a snapshot of each group, all of one instant. For each group:
 *
 * 1. Ask the members in turn for a linearizable read. Without it, a member that is cut off would give the
 *    same old state every night. One whose state differs from the leader's declines.
 * 2. Once one has answered, ask all for the id of their group, and fail if those differ. A member that
 *    has lost its disk may have founded an empty group, whose backup would replace the last good one.
 *    The answers of both steps name the other groups of the same ring, and those join the backup. Step 2
 *    may get no answer in time, and the member of step 1 may be starting, with only some groups open.
 * 3. Ask the member of step 1 for a snapshot that includes the index of its read.
 *
 * That is all for one group. Several groups refer to each other: a saga in one has reserved a seat in
 * another. If their snapshots were of different instants, a restore could sell that seat twice. So:
 *
 * 4. When all snapshots exist, read each group a second time. If each is still at the index of its
 *    snapshot, no group had committed anything further at the instant before those reads began. The
 *    snapshots are then what a power failure at that instant would have left. Otherwise begin again.
 *
 * A busy group would never pass step 4. So from just before step 3 until its second read, each leader
 * *holds* new proposals: they wait outside its log, for at most a second. Holding back only their
 * acknowledgements would not do, because followers show committed entries to readers.
 *
 * The hold only makes success likely. Step 4 alone makes the backup right, so a hold may lapse, a leader
 * may fail and a clock may be wrong at any time.
 */
import { sleep } from '@ds/clock';
import type { NodeId } from '@ds/transport';
import { MAX_HOLD_MS } from '../driver/requests/proposal-hold.ts';
import { RaftError } from '../errors.ts';
import type { BackupReady, BackupRequest, Identity } from '../peers/peer-protocol.ts';
import {
  type BackedUpGroup,
  REQUEST_TIMEOUT_MS,
  RETRY_DELAY_MS,
  type Source,
  Transfer,
} from './transfer.ts';

export interface BackupPlan {
  /** The groups that the user has named; at least one. */
  readonly names: readonly string[];
  /** Called once for each group of the backup. */
  readonly open: (name: string) => BackedUpGroup;
  readonly timeoutMs: number;
}

/** One pass through the steps. */
interface Attempt {
  /** Counted from 0. Each attempt asks another member first. */
  readonly number: number;
  readonly timeoutMs: number;
  /** When `timeoutMs` ends, for all attempts together. */
  readonly endMs: number;
}

/** How long step 2 waits for a member. A job's connections come up one by one. */
const IDENTIFY_TIMEOUT_MS = 2_000;

/** Resolves with one transfer for each group: the named ones in their order, and then the others. */
export async function beginBackup({ names, open, timeoutMs }: BackupPlan): Promise<Transfer[]> {
  const groups = new Map([...new Set(names)].map((name) => [name, open(name)]));
  const { clock, signal, random = Math.random } = groups.get(names[0]!)!;
  const endMs = clock.monotonic() + timeoutMs;

  for (let number = 0; ; number += 1) {
    // No leader holds anything until every group has answered.
    const sources = await findSources(groups, open, { number, timeoutMs, endMs });
    const isAlone = sources.length === 1;
    const transfers = isAlone ? [await Transfer.begin(sources[0]!)] : await beginTogether(sources);
    if (transfers.every((each) => each !== undefined)) return transfers;

    // The groups serve for longer than they were held. Two backups that have ended each other's holds
    // must not meet again, so the pause is random.
    await sleep(clock, isAlone ? RETRY_DELAY_MS : MAX_HOLD_MS * (1 + random()), signal);
    if (clock.monotonic() < endMs) continue;

    const failed = sources.filter((_, at) => !transfers[at]).map(({ group }) => `'${group.name}'`);
    const text = isAlone
      ? `no backup of ${failed[0]} was possible within ${timeoutMs} ms: '${sources[0]!.member}' answers, but gives no snapshot. Its store may be corrupt, or its state may take too long to serialize`
      : `no backup of ${[...groups.keys()].join(', ')} at one instant was possible within ${timeoutMs} ms, because ${failed.join(', ')} changed or failed meanwhile. Each group needs a steady leader, members that are all upgraded, and a snapshot that begins within ${MAX_HOLD_MS} ms`;
    throw new RaftError('RAFT_TRANSFER_FAILED', text);
  }
}

/** Steps 1 and 2. It adds the other groups of their rings to `groups`. */
async function findSources(
  groups: Map<string, BackedUpGroup>,
  open: BackupPlan['open'],
  attempt: Attempt,
): Promise<Source[]> {
  const sources: Source[] = [];
  while (sources.length < groups.size) {
    // Concurrently, because each group waits for the members that are down.
    const remaining = [...groups.values()].slice(sources.length);
    const found = await Promise.all(remaining.map((group) => findSource(group, attempt)));
    for (const { ringGroups, ...source } of found) {
      sources.push(source);
      for (const name of [...source.ready.ringGroups, ...ringGroups]) {
        if (!groups.has(name)) groups.set(name, open(name));
      }
    }
  }
  return sources;
}

type Identified = Pick<Source, 'groupId'> & Pick<Required<Identity>, 'ringGroups'>;

async function findSource(group: BackedUpGroup, attempt: Attempt): Promise<Source & Identified> {
  const { members, transport, name, clock, signal } = group;
  // A group that was found late still gets one turn.
  let turn = attempt.number;
  do {
    const member = members[turn++ % members.length]!;
    const ready = await read({ group, member }, undefined);
    if (ready) return { group, member, ready, ...(await identify(group)) };
    await sleep(clock, RETRY_DELAY_MS, signal);
  } while (clock.monotonic() < attempt.endMs);

  const connected = [...transport.peers()].sort().join(', ') || 'none';
  const text = `none of ${members.join(', ')} gave a backup within ${attempt.timeoutMs} ms: a majority of the group '${name}' must be up; connected now: ${connected}`;
  throw new RaftError('RAFT_TRANSFER_FAILED', text);
}

/** Steps 3 and 4 under a hold. A group that has changed or failed has no transfer. */
async function beginTogether(sources: readonly Source[]): Promise<(Transfer | undefined)[]> {
  const transfers = await Promise.all(
    sources.map(async (source) => {
      const ready = await read(source, 'begin');
      return ready && Transfer.begin({ ...source, ready });
    }),
  );

  // No second read may begin before the last snapshot exists, or they would prove no common instant.
  const secondReads = await Promise.all(sources.map((source) => read(source, 'end')));
  return transfers.map((transfer, at) => {
    const isUnchanged = transfer?.header.index === secondReads[at]?.index;
    return isUnchanged ? transfer : undefined;
  });
}

/** A linearizable read. Resolves with undefined if the member cannot give one. */
async function read(
  { group, member }: Pick<Source, 'group' | 'member'>,
  hold: BackupRequest['hold'],
): Promise<BackupReady | undefined> {
  const request: BackupRequest = { kind: 'backup', ...(hold && { hold }) };
  const answer = await group.peers.ask(member, request, group.signal, REQUEST_TIMEOUT_MS);
  return answer?.kind === 'ready' ? answer : undefined;
}

/** Step 2. */
async function identify(group: BackedUpGroup): Promise<Identified> {
  const { name, foreign = [] } = group;
  const members = [...new Set([...group.members, ...foreign])];
  const identities = await Promise.all(members.map((member) => identityOf(group, member)));
  const ids = identities.map((identity) => identity?.group ?? 0);
  const distinct = [...new Set(ids)].filter((id) => id > 0);
  if (distinct.length <= 1) {
    const ringGroups = identities.flatMap((identity) => identity?.ringGroups ?? []);
    return { groupId: distinct[0], ringGroups };
  }

  const sides = distinct.map((id) => members.filter((_, at) => ids[at] === id).join(', '));
  const text = `no backup was taken, because the members belong to different groups named '${name}' (${sides.join('; ')}). One has probably lost its disk and founded an empty group: keep the group that has your data, move the directories of the other aside, and start its members without bootstrap`;
  throw new RaftError('RAFT_WRONG_IDENTITY', text);
}

/** Resolves with undefined if `member` does not respond. */
async function identityOf(group: BackedUpGroup, member: NodeId): Promise<Identity | undefined> {
  const { peers, clock, signal } = group;
  const endMs = clock.monotonic() + IDENTIFY_TIMEOUT_MS;
  do {
    const answer = await peers.ask(member, { kind: 'identify' }, signal, IDENTIFY_TIMEOUT_MS / 4);
    if (answer !== undefined) return answer.kind === 'identity' ? answer : undefined;
    await sleep(clock, RETRY_DELAY_MS, signal);
  } while (clock.monotonic() < endMs);
  return undefined;
}
