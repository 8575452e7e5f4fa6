/**
 * Mutants of the commit protocol, alterations, indexes and expiry, which a scenario must detect.
 * `npm run planted -- raft-store` prints the table.
 */

import { fromBase64, toBase64Url } from '@ds/internal';
import { decodeIndexKey, encodeIndexKey } from '@ds/shard/internal';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';
import { Driver } from '../src/alter/driver.ts';
import { ShardWork } from '../src/alter/shard-work.ts';
import { CommittedReader } from '../src/coordinator/committed-reader.ts';
import { Committer } from '../src/coordinator/committer.ts';
import { ParallelCommit } from '../src/coordinator/parallel-commit.ts';
import { StoreAttempt } from '../src/coordinator/transaction.ts';
import { ABORTED } from '../src/format/outcomes.ts';
import { Queries } from '../src/indexes/queries.ts';
import { CommitProtocol } from '../src/replica/commit-protocol.ts';
import { Locks } from '../src/replica/locks.ts';
import { runLatePart } from './simulation/late-part.ts';
import { type Plant, replacing } from './simulation/plant.ts';
import { SCENARIOS } from './simulation/scenarios.ts';

const { alterations, bank } = SCENARIOS;

export const PLANTS: Readonly<Record<string, Plant>> = {
  'recovery does not fence a part that has yet to arrive': replacing(
    CommitProtocol.prototype,
    'abortUnknown',
    () => () => ABORTED,
    runLatePart,
  ),
  'recovery commits when the first part is prepared': replacing(
    ParallelCommit.prototype,
    'decide',
    () => async (inquiries) => {
      const answers = await Promise.all(inquiries);
      const version = Math.max(0, ...answers.map((each) => ('version' in each ? each.version : 0)));
      return version === 0 ? ABORTED : { status: 'committed', version };
    },
    runLatePart,
  ),
  'a read does not wait for a prepared write': replacing(
    Locks.prototype,
    'writersOf',
    () => () => [],
    bank,
  ),
  'a prepared part does not lock what it has read': replacing(
    Locks.prototype,
    'add',
    (sound) =>
      function (this: Locks, prepared) {
        const footprint = { ...prepared.footprint, reads: [], spans: [] };
        sound.call(this, { ...prepared, footprint });
      },
    bank,
  ),
  'a cutover does not replay the last changes': replacing(
    Driver.prototype,
    'drainLogs',
    () => async () => {},
    alterations,
  ),
  'a batch unlinks an entry from only one of two duplicates': replacing(
    Committer.prototype,
    'partsOf',
    (sound) =>
      function (this: Committer, plan, config) {
        const writes = [...new Map(plan.writes.map((write) => [write.key, write])).values()];
        return sound.call(this, { ...plan, writes }, config);
      },
    alterations,
  ),
  'a cursor survives the replacement of its index': replacing(
    Queries.prototype,
    'page',
    (sound) =>
      async function (this: Queries, name, query, call) {
        const { entries, cursor } = await sound.call(this, name, query, call);
        if (cursor === undefined) return { entries };
        const { parts, rest } = decodeIndexKey(fromBase64(cursor));
        const header = encodeIndexKey([1n, name, parts[2]!]);
        return { entries, cursor: toBase64Url(Uint8Array.of(...header, ...rest)) };
      },
    alterations,
  ),
  "a transaction's range returns expired keys": replacing(
    CommittedReader.prototype,
    'scan',
    (sound) =>
      function (this: CommittedReader, scan, level, call) {
        const accepts: typeof scan.accepts = (row) => {
          if (level === 'leader') Object.assign(row, { nowMs: 0 });
          return scan.accepts?.(row) ?? true;
        };
        return sound.call(this, { ...scan, accepts }, level, call);
      },
    alterations,
  ),
  'a put makes an expiring key permanent': replacing(
    StoreAttempt.prototype,
    'writeKeepingTtl',
    () =>
      function (this: StoreAttempt, key, value, ttlMs) {
        if (ttlMs === undefined) this.write(key, value);
        else this.writeExpiring(key, value, ttlMs);
      },
    alterations,
  ),
  'a new global index gets no entries for existing records': replacing(
    ShardWork.prototype,
    'backfillGlobal',
    () => async () => {},
    alterations,
  ),
};

/** By scenario and seed: the runs without a bug, which several bugs share. */
const soundRuns = new Map<Plant['sound'], Map<number, ReturnType<Plant['sound']>>>();

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const name of Object.keys(PLANTS)) bugs.push(await huntBug(name, options));
  return { bugs };
}

export function huntBug(name: string, options: SoakOptions): Promise<CaughtBug> {
  const { spoiled, sound } = PLANTS[name]!;
  const known = soundRuns.get(sound) ?? new Map();
  soundRuns.set(sound, known);
  return findPlantedBug(name, options, async (seed) => {
    try {
      await spoiled(seed);
      return undefined;
    } catch (error) {
      // The same run must pass without the bug, or its failure proves nothing.
      if (!known.has(seed)) known.set(seed, sound(seed));
      const { events } = await known.get(seed);
      return { events, message: (error as Error).message };
    }
  });
}
