/**
 * Changes the state of a group that a restore or `forceNewCluster` has just founded, for example to skip
 * the numbers that its lost entries have issued.
 *
 * Such a change is in no entry of the log. That is safe while only the founder has the state, and its log
 * has no entries: every other member then begins with a snapshot, which includes the change.
 */

import { unusedNumber } from '@ds/internal';
import type { KeyValueStore, Transaction } from '@ds/storage';
import { MAX_COUNT } from '../counts.ts';
import { RaftError } from '../errors.ts';
import type { RaftNodeOptions } from '../interfaces/node.ts';
import type { LogBase } from '../log/raft-log.ts';
import { DEFAULT_RECORD_LIMITS } from '../state-machine/kv-state-machine.ts';
import { WriteSet } from '../state-machine/write-set.ts';
import { isUnusedCopy } from './restored-directory.ts';

/**
 * Changes the user's keys. A crash can make it run again, so it must be idempotent for one group.
 * @param group the id of the new group
 */
export type Amendment = (transaction: Transaction, group: number) => void;

type Parts = Pick<RaftNodeOptions, 'self' | 'log' | 'machine'>;

/** More than a group commits. */
const INDEXES_PER_MS = 100;
const READ_BYTES = 2 ** 20;

/** An index that neither the group of a state at `index` nor an earlier successor has reached. */
export function unusedIndex(index: number, nowMs: number): ReturnType<typeof unusedNumber> {
  return unusedNumber({ last: index, perMs: INDEXES_PER_MS, max: MAX_COUNT }, nowMs);
}

/** Does nothing once the new group has had a leader. Call it before the node starts. */
export async function amendIfRecovered(
  parts: Parts,
  store: KeyValueStore,
  amend: Amendment,
): Promise<void> {
  const { self, log } = parts;
  const { configurations, lastIndex } = log.recovered();
  const { group, former, voters } = configurations.at(-1)!.configuration;
  const isJustForced = former?.index === lastIndex - 1 && voters.includes(self);
  if (isJustForced) {
    log.write({ compact: await applyWholeLog(parts), entries: [] });
    await log.sync();
  } else if (!isUnusedCopy(parts)) return;

  await amendState(store, group, amend);
}

/** Returns the end of the log. `forceNewCluster` has made this member the only voter, so all is committed. */
export async function applyWholeLog({ log, machine }: Omit<Parts, 'self'>): Promise<LogBase> {
  const { configurations, lastIndex } = log.recovered();
  for (let index = machine.appliedIndex + 1; index <= lastIndex;) {
    const entries = log.read(index, lastIndex, READ_BYTES);
    await machine.apply(entries, true);
    index += entries.length;
  }

  if ((await machine.sync()) < lastIndex) {
    const text = `this member can apply its log only up to entry ${machine.appliedIndex} of ${lastIndex}; continue from another survivor, or restore a backup`;
    throw new RaftError('RAFT_CORRUPT', text);
  }
  const { configuration } = configurations.at(-1)!;
  return { index: lastIndex, term: machine.appliedTerm, configuration };
}

/** @param store that of a key-value state machine which has no unwritten changes */
export async function amendState(
  store: KeyValueStore,
  group: number,
  amend: Amendment,
): Promise<void> {
  const changes = new WriteSet(store, DEFAULT_RECORD_LIMITS);
  amend(changes, group);
  // A survivor with a full disk must still start, to serve reads and deletions.
  await store.write(changes.operations(), { durable: true, useReserve: true });
}
