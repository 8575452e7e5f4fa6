/**
 * Plans the rows of an append in one statement (direct-append.ts), without reading anything.
 *
 * The rule: the plan assumes that each stream has the lowest version that its write allows, and that the
 * journal ends at position 0. The statement checks the first, and reports by how much both were off.
 */
import type { Appended } from '../journal.ts';
import { AppendPlanner, type StreamState } from './append-planner.ts';
import type { PreparedRows } from './prepared-rows.ts';

export interface DirectPlan {
  readonly appends: readonly (readonly PreparedRows[])[];
  readonly planner: AppendPlanner;
  readonly results: readonly Appended[];
  /** In the order of their last records, so that a record finds the end of its stream without a join. */
  readonly streams: ReadonlyMap<string, PlannedStream>;
}

interface Expectation {
  readonly lowestVersion: number;
  /** Whether the stream must have exactly that version. */
  readonly isExact: boolean;
}

export interface PlannedStream extends Expectation {
  readonly name: string;
  /** Its rank among the plan's streams, from 1. */
  readonly number: number;
  /** The position of its first record, which is stored only for a new stream, and of its last. */
  readonly firstPlace: number;
  readonly lastPlace: number;
  readonly lastVersion: number;
}

/** Returns `undefined` if the result of an append depends on more than its expected versions. */
export function planDirect(appends: readonly (readonly PreparedRows[])[]): DirectPlan | undefined {
  const expected = expectationsOf(appends);
  if (expected === undefined) return undefined;

  const assumed = new Map<string, StreamState>();
  for (const [name, { lowestVersion: version }] of expected) {
    if (version > 0) assumed.set(name, { first: 0, version, position: 0, ids: new Map() });
  }
  const planner = new AppendPlanner(assumed, 0);
  const results = appends.map((writes) => planner.append(writes));

  const streams = new Map<string, PlannedStream>();
  for (const { stream: name, position } of planner.rows) {
    const {
      first: firstPlace,
      position: lastPlace,
      version: lastVersion,
    } = planner.streams.get(name)!;
    if (position !== lastPlace) continue;
    const { lowestVersion, isExact } = expected.get(name)!;
    const number = streams.size + 1;
    streams.set(name, { name, number, lowestVersion, isExact, firstPlace, lastPlace, lastVersion });
  }
  return { appends, planner, results, streams };
}

function expectationsOf(appends: DirectPlan['appends']): Map<string, Expectation> | undefined {
  if (appends.some((writes) => writes.length === 0)) return undefined;
  const expected = new Map<string, Expectation>();
  for (const { stream, expectedVersion, rows } of appends.flat()) {
    const isExact = typeof expectedVersion === 'number';
    // Its version check would depend on an earlier append of the group.
    const followsAnother = isExact && expected.has(stream);
    if (rows.length === 0 || followsAnother) return undefined;

    const lowestVersion = expectedVersion === 'exists' ? 1 : (expectedVersion ?? 0);
    if (!expected.has(stream)) expected.set(stream, { lowestVersion, isExact });
  }
  return expected;
}

/**
 * The results of a plan that has been stored.
 * @param base the journal's position before it
 * @param lastVersions those of the plan's streams in order, unless all were as planned
 */
export function resultsOf(
  { appends, results, streams }: DirectPlan,
  base: number,
  lastVersions: readonly number[] | undefined,
): Appended[] {
  const shiftOf = (name: string): number => {
    const { number, lastVersion } = streams.get(name)!;
    return lastVersions![number - 1]! - lastVersion;
  };
  return results.map(({ position, versions, added }, nth) => ({
    position: base + position,
    versions: lastVersions
      ? appends[nth]!.map(({ stream }, at) => versions[at]! + shiftOf(stream))
      : versions,
    added,
  }));
}
