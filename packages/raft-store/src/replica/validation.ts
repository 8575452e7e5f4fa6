/** Decides whether a commit may apply to the current state of a shard. It changes nothing. */

import { showKey } from '@ds/internal';
import type { Reader } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import { textOf } from '../format/codec.ts';
import { type Item, isOverdue } from '../format/items.ts';
import { type Key, userKeyOf } from '../format/keys.ts';
import {
  type Check,
  type Commit,
  type Mutation,
  type SpanCheck,
  UNCHECKED,
} from '../format/operations.ts';
import { type Invalid, NEEDS_ENTRIES, type Refusal, type Unsettled } from '../format/outcomes.ts';
import { isInLayout, serves } from '../format/placement.ts';
import {
  derivesDifferently,
  entriesOf,
  isCovered,
  missingFrom,
  storedEntriesOf,
} from '../indexes/entries.ts';
import { isOfRetiredIndex } from '../indexes/retired.ts';
import { indexedValueOf, type ShardState } from './shard-state.ts';

/** Whether the coordinator has routed `commit` by the configuration that the shard has. */
export function isRoutedHere({ config, shard }: ShardState, commit: Commit): boolean {
  // A shard that has not been configured yet owns no keys.
  if (config === undefined) return false;
  // The coordinator has derived global index entries for another set of indexes, so the commit
  // could leave an index without its entry. An epoch of 0 means that it has derived none.
  if (commit.indexEpoch !== 0 && commit.indexEpoch !== config.indexEpoch) return false;
  // A range was read from the shards of one layout. Under another, or while keys are being handed
  // over, a key could appear in that range on a shard that does not validate it.
  const hasSameLayout = commit.layoutEpoch === config.layout.epoch && !config.previous;
  if (commit.spans.length > 0 && !hasSameLayout) return false;
  // The part on a shard outside the layout would be refused. If that shard has been removed, no
  // recovery could learn so, and this part would keep its locks. Entries that were logged
  // without `release` must replay as they first ran, and accept it.
  const participants = config.release === undefined ? undefined : commit.transaction?.participants;
  if (participants?.some((other) => !isInLayout(config, other))) return false;
  // Only the shard that owns a key knows its current version, and may write it.
  for (const { key } of commit.checks) if (!serves(config, shard, key)) return false;
  for (const { key } of commit.writes) if (!serves(config, shard, key)) return false;
  return true;
}

/**
 * Validates the reads of a commit. A *check* is a condition on one key, and a *span* a range that the
 * transaction has read. Returns the refusal for the first that no longer holds.
 */
export function failedRead(
  state: ShardState,
  reader: Reader,
  { checks, spans, isLegacy }: Commit,
  timeMs: number,
): Refusal | undefined {
  for (let position = 0; position < checks.length; position += 1) {
    const check = checks[position]!;
    const remembered = check.type === 'overdue' ? state.expiring.get(check.key) : undefined;
    const item = remembered ?? state.item(reader, check.key);
    // An expired item or a legacy intent is neither clearly present nor absent, so the
    // coordinator must remove it first. An 'overdue' check is how it removes an expired item.
    const mustSettle = item && check.type !== 'overdue' && isUnsettled(item, isLegacy, timeMs);
    if (mustSettle) return unsettled(check.key);
    if (!holds(check, item, timeMs))
      return { status: 'conflict', position, version: item?.version };
  }
  const changed = spans.findIndex((span) => hasChanged(state, reader, span));
  if (changed < 0) return undefined;
  return { status: 'conflict', position: checks.length + changed, version: undefined };
}

/**
 * The first write that the shard cannot apply as it is.
 * @throws {UnindexableError}
 */
export function refusedWrite(
  state: ShardState,
  reader: Reader,
  commit: Commit,
  timeMs: number,
): Refusal | undefined {
  const { indexes } = state.config!;
  const mayMeetIntent = state.counters.mayHaveLegacyIntents && !commit.isLegacy;
  for (const write of commit.writes) {
    const { type, key } = write;
    if (mayMeetIntent && state.item(reader, key)?.isLegacyIntent) return unsettled(key);
    if (type === 'increment') {
      const item = state.item(reader, key);
      if (item && isOverdue(item, timeMs)) return unsettled(key);
      if (incremented(item, write) === undefined) return notACounter(key);
    }
    if (indexes.length === 0 || !isCovered(indexes, key)) continue;
    if (type === 'legacy-intent') {
      const remedy = 'upgrade the client, which cannot maintain indexes in such a transaction';
      return { status: 'invalid', reason: `${showKey(userKeyOf(key))} is indexed; ${remedy}` };
    }
    const added = entriesOf(indexes, key, type === 'put' ? write.value : undefined);
    if (!isCovered(state.globalIndexes, key)) continue;
    if (commit.indexEpoch !== 0) {
      const outdated = outdatedEntries(state, reader, commit, write);
      if (outdated) return outdated;
      continue;
    }
    const before = storedEntriesOf(
      state.globalIndexes,
      key,
      indexedValueOf(state.item(reader, key)),
    );
    const after = added.filter(({ index }) => index.scope === 'global');
    const isUnchanged = before.length === after.length && missingFrom(before, after).length === 0;
    // The commit carries no global entries, which is right only if the write changes none. They may
    // belong to other shards, so the coordinator must derive them and commit again.
    if (!isUnchanged) return NEEDS_ENTRIES;
  }
  return undefined;
}

/** Undefined unless the value and the sum are safe integers in decimal. */
export function incremented(item: Item | undefined, { value }: Mutation): number | undefined {
  const terms = [item ? textOf(item.value) : '0', textOf(value)];
  if (!terms.every((term) => /^-?\d{1,16}$/.test(term))) return undefined;
  const numbers = terms.map(Number);
  const sum = numbers[0]! + numbers[1]!;
  return [...numbers, sum].every(Number.isSafeInteger) ? sum : undefined;
}

export function unsettled(key: Key): Unsettled {
  return { status: 'unsettled', key };
}

/** An expired key counts as absent only once it is deleted, so that no clock can bring it back. */
function isUnsettled(item: Item, isLegacy: boolean, timeMs: number): boolean {
  return item.isLegacyIntent ? !isLegacy : isOverdue(item, timeMs);
}

function holds({ type, version, holder }: Check, item: Item | undefined, timeMs: number): boolean {
  switch (type) {
    case 'absent':
      return item === undefined;
    case 'exists':
      return item !== undefined;
    case 'version':
      return item?.version === version;
    case 'overdue':
      return item?.version === version && isOverdue(item, timeMs);
    case 'holder':
      return item === undefined || compareBytes(item.value, holder!) === 0;
  }
}

function hasChanged(state: ShardState, reader: Reader, span: SpanCheck): boolean {
  if (span.count === UNCHECKED) return false;
  // An entry that was logged without `release` was accepted, and must replay the same way.
  if (state.config?.release !== undefined && isOfRetiredIndex(state.config, span)) return true;
  let count = 0;
  for (const row of state.rows(reader, span)) {
    if (!state.isOwnRow(row)) continue;
    count += 1;
    // More rows than were read means that one was inserted. A version above the shard's sequence
    // number at the read means that a row was written since, even if the count is the same.
    if (count > span.count || row.item.version > span.sequence) return true;
  }
  // Fewer rows means that one was deleted.
  return count !== span.count;
}

/** Refuses a write whose global entries were derived by older rules for arrays, if that matters. */
function outdatedEntries(
  state: ShardState,
  reader: Reader,
  commit: Commit,
  { type, key, value }: Mutation,
): Invalid | undefined {
  const newer = state.globalIndexes.filter(
    ({ pairsElements, hasNullElements }) =>
      (pairsElements && !commit.pairsElements) || (hasNullElements && !commit.hasNullElements),
  );
  if (newer.length === 0) return undefined;

  const values = [indexedValueOf(state.item(reader, key)), type === 'put' ? value : undefined];
  const index = newer.find((each) =>
    values.some((one) => derivesDifferently(commit, each, key, one)),
  );
  if (index === undefined) return undefined;
  const problem = `this client would give the arrays of ${showKey(userKeyOf(key))} the wrong entries in index '${index.name}'`;
  return { status: 'invalid', reason: `${problem}; upgrade the client` };
}

function notACounter(key: Key): Invalid {
  const problem = `${showKey(userKeyOf(key))} must hold a safe integer, before and after an increment`;
  return { status: 'invalid', reason: `${problem}; overwrite or delete it` };
}
