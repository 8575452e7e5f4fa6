/** Whatever shares a store, a tier or a channel states its name: two with defaults never mix their data. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from '../../api/releases.ts';
import { closedLater, ENTRANCES } from './entrances.ts';

/** The other files that declare a default name, each with the reason why it mixes nothing. */
const HARMLESS: Readonly<Record<string, string>> = {
  'journal/src/postgres/open-postgres-journal.ts': 'each stream states its name',
  'broker/src/open-postgres-broker.ts': 'each queue and topic states its name',
  'saga/src/api/open-postgres-sagas.ts': 'each saga states its name',
  'raft/src/backup/take-backup.ts': 'it only reads the groups that it names',
  'kv/src/avro/registry.ts': 'each codec states its subject',
  'shard/src/open-indexed.ts': 'it is a view of the very store that it is given',
  'ratelimit/src/http/admit-request.ts': 'the name is only shown',
  'ratelimit/src/http/rate-limit-request.ts': 'the name is only shown',
  'internal/src/input-files/text-file.ts': 'the name is only shown',
  'replication/src/log/forwarding.ts': 'it is a part of the topologies, which have rows',
  'replication/src/log/shipping.ts': 'it is a part of the topologies, which have rows',
};

it.each(Object.entries(ENTRANCES))('two calls of %s share nothing', async (_, entrance) => {
  const open = await entrance.share();
  const call = async () => closedLater(await open());
  if (entrance.refuses === 'second') await call();
  await expect(call()).rejects.toThrow(entrance.refusal);
});

const REOPENING = Object.entries(ENTRANCES).filter(([, { reopens }]) => reopens);

it.each(REOPENING)('closing the result of %s frees its store', async (_, entrance) => {
  const open = await entrance.share();
  await Object(await open()).close();
  expect(closedLater(await open())).toBeDefined();
});

/** An optional name whose doc comment gives a default. The empty prefix of a filter is none. */
const DEFAULT_NAME =
  /@default[\s*]+(?!''[,\s]*(?:which[^*]*)?\*\/\s+readonly prefix)['`](?:(?!\*\/)[\s\S])*\*\/\s+readonly (?:name|prefix|schema|table|channel|namespace|network|lock|viewKey)\?/;

it('the table has a row for each default name', () => {
  const packages = join(ROOT, 'packages');
  const declaring = globSync('*/src/**/*.ts', { cwd: packages })
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => DEFAULT_NAME.test(readFileSync(join(packages, file), 'utf8')));
  const listed = Object.values(ENTRANCES).map(({ declaredIn }) => declaredIn);
  expect(declaring.filter((file) => !listed.includes(file) && !(file in HARMLESS))).toEqual([]);
  expect(declaring).toEqual(expect.arrayContaining(Object.keys(HARMLESS)));
});
