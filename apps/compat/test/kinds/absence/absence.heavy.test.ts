/** A missing `return`, an `undefined` option or an empty list destroys nothing. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from '../../api/releases.ts';
import { CLUSTER } from './cluster.ts';
import { LOGS } from './logs.ts';
import { SERVICES } from './services.ts';
import { STORES } from './stores.ts';

const ROWS = { ...STORES, ...LOGS, ...CLUSTER, ...SERVICES };

const IN_INDEX = 'its rows are in packages/index/test/unit/absence.test.ts';
const SELECTS_ALL = 'if it is undefined, it selects everything, as the README says';
const A_NAME = 'it names where data is stored, and selects none';
const A_FACT = 'it is a fact that is reported';
const PRIVATE = 'it is not public';

/** The other files that declare such an option, each with the reason why it has no row here. */
const WITHOUT_ROW: Readonly<Record<string, string>> = {
  'index/src/filter.ts': IN_INDEX,
  'index/src/follow/follow-journal.ts': SELECTS_ALL,
  'index/src/follow/follow-store.ts': SELECTS_ALL,
  'index/src/graph/elements.ts': SELECTS_ALL,
  'index/src/parquet/open-parquet.ts': SELECTS_ALL,
  'index/src/text/bm25-ranking.ts': SELECTS_ALL,
  'broker/src/topic/topic.ts': SELECTS_ALL,
  'cluster/src/interfaces/store.ts': SELECTS_ALL,
  'cluster/src/operator/backup/backup-stores.ts': SELECTS_ALL,
  'cluster/src/operator/backup/restore-stores.ts': SELECTS_ALL,
  'cluster/src/stores/collections/collection-interfaces.ts': SELECTS_ALL,
  'cluster/src/stores/collections/index-types.ts': SELECTS_ALL,
  'eventstore/src/read-model.ts': SELECTS_ALL,
  'journal/src/checkpointed-consumer.ts': SELECTS_ALL,
  'journal/src/journal.ts': SELECTS_ALL,
  'kv/src/kv.ts': SELECTS_ALL,
  'objects/src/object-store.ts': SELECTS_ALL,
  'raft-store/src/handle/api.ts': SELECTS_ALL,
  'shard/src/index-entries/query.ts': SELECTS_ALL,
  'storage/src/key-value-store.ts': SELECTS_ALL,
  'txn/src/transactions.ts': SELECTS_ALL,
  'cluster/src/stores/collections/collection-definition.ts': A_NAME,
  'kv/src/avro/registry.ts': A_NAME,
  'objects/src/replicated/options.ts': A_NAME,
  'raft-store/src/definition.ts': 'it is a part of a stored definition, which fills in its default',
  'gateway/src/cache/purge.ts': 'a purge requires exactly one target',
  'broker/src/topic/messages.ts': 'without it, the key chooses one partition',
  'broker/src/errors.ts': A_FACT,
  'eventstore/src/errors.ts': A_FACT,
  'journal/src/errors.ts': A_FACT,
  'sim/src/checkers/kv-history.ts': A_FACT,
  'sim/src/checkers/linearizability.ts': 'it is a flag',
  'cluster/src/member/health/conditions.ts': PRIVATE,
  'cluster/src/operator/admin/stalled-operations.ts': PRIVATE,
  'crdt/src/rooms/journal/room-journal.ts': PRIVATE,
  'saga/src/store/history-store.ts': PRIVATE,
};

it.each(Object.entries(ROWS))('absence is no command in %s', async (_, row) => {
  const scene = await row.arrange();
  const before = await scene.stored?.();

  const outcome = (async () => scene.call())();
  if ('refusal' in row) await expect(outcome).rejects.toThrow(row.refusal);
  else expect(await outcome).toEqual(row.result);
  expect(await scene.stored?.()).toEqual(before);
});

/** A documented option that selects a part of the data. */
const SELECTION =
  /\*\/\s+readonly (?:prefix|eq|where|label|stream|category|partition|shard|stores)\?/;

it('the table has a row for each option that selects data', () => {
  const packages = join(ROOT, 'packages');
  const declaring = globSync('*/src/**/*.ts', { cwd: packages })
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => SELECTION.test(readFileSync(join(packages, file), 'utf8')));
  const withRow = new Set(Object.values(ROWS).flatMap(({ declaredIn = [] }) => declaredIn));
  expect(declaring.toSorted()).toEqual([...withRow, ...Object.keys(WITHOUT_ROW)].toSorted());
});
