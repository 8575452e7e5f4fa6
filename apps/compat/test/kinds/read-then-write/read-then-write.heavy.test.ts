/** A value that is read and written back is unchanged, and a change is atomic or refused. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from '../../api/releases.ts';
import { COUNTERS } from './counters.ts';
import { ROUND_TRIPS } from './round-trips.ts';

const WRITERS = 5;
const IN_MEMORY = 'it changes a value in memory, in one synchronous call';
const NO_READ = 'it reads no value';

/** The other calls with such a name, each with the reason why it has no row here. */
const WITHOUT_ROW: Readonly<Record<string, string>> = {
  'TabStore.update':
    'it needs tabs: see packages/storage/test/simulation/tabs-update.heavy.test.ts',
  'TypedBtree.transact': 'it is the transaction of BtreeStore, which has a row',
  'BtreeForest.transact': 'it is the transaction of BtreeStore, which has a row',
  'DeltaReplica.change': IN_MEMORY,
  'HybridLogicalClock.update': IN_MEMORY,
  'OrMapMutators.update': IN_MEMORY,
  'VersionVector.increment': IN_MEMORY,
  'Balancer.update': NO_READ,
  'Broker.assign': NO_READ,
  'ClusterCache.update': NO_READ,
  'Groups.assign': NO_READ,
  'Index.update': NO_READ,
  'LawSubject.change': 'the user implements it, for a test',
};

it.each(Object.entries(ROUND_TRIPS))('writing back changes nothing in %s', async (_, arrange) => {
  const { writeBack, stored, refusal } = await arrange();
  const before = await stored();

  const outcome = (async () => writeBack())();
  await (refusal ? expect(outcome).rejects.toThrow(refusal) : outcome);
  expect(await stored()).toEqual(before);
});

it.each(Object.entries(COUNTERS))('no concurrent increment is lost in %s', async (_, arrange) => {
  const { increment, read } = await arrange();
  await Promise.all(Array.from({ length: WRITERS }, () => increment()));
  expect(await read()).toBe(WRITERS);
});

/** An entry of an API reference: its name, and on the next line its summary and methods. */
const ENTRY = /\*\*\[`(\w+)`\].*\n.*?(?:Methods: (.*))?$/gm;
const CHANGE = /(^|\.)(update|assign|change|increment|transact|transaction|serial)$/;

it('the table has a row for each call that changes a value', () => {
  const calls = globSync('packages/*/docs/api.md', { cwd: ROOT })
    .flatMap((file) => [...readFileSync(join(ROOT, file), 'utf8').matchAll(ENTRY)])
    .flatMap(([, name, methods = '']) => [
      name!,
      ...(methods.match(/\w+/g) ?? []).map((each) => `${name}.${each}`),
    ])
    .filter((call) => CHANGE.test(call));
  expect(calls.filter((call) => !(call in COUNTERS) && !(call in WITHOUT_ROW))).toEqual([]);
  expect(calls).toEqual(expect.arrayContaining(Object.keys(WITHOUT_ROW)));
});
