/** Runs the histories of tables-model.ts on an engine, and plants bugs that they must catch. */
import { type Edit, importPatched } from '@ds/internal/planted';
import { expect, it } from 'vitest';
import { type OpenEngine, runHistory } from './tables-model.ts';

const SITUATIONS = [
  'a crash in the tables',
  'a crash in the work',
  'a put in a build',
  'a put with STORAGE_EXISTS',
  'an expired value is taken',
  'reported duplicates',
];

export function describeTables(open: OpenEngine, seeds: readonly number[]): void {
  it('tables equal a model, through crashes and with other indexes at each start', async () => {
    const reached = new Set<string>();
    for (const seed of seeds) {
      const failed = (cause: Error): never => {
        throw new Error(`with DS_SEED=${seed}: ${cause.message}`, { cause });
      };
      for (const situation of await runHistory(open, seed).catch(failed)) reached.add(situation);
    }
    if (seeds.length >= 10) expect([...reached]).toEqual(expect.arrayContaining(SITUATIONS));
  });
}

const edit = (file: string, find: string, replace: string): Edit => ({
  file: `packages/storage/src/tables/${file}`,
  find,
  replace,
});

const BUGS: Record<string, Edit> = {
  'an update leaves its former entry': edit(
    'view.ts',
    'if (from !== undefined) entries.remove(from, key);',
    ';',
  ),
  'a refused put leaves its entries': edit('view.ts', 'moves.slice(0, added)', '[]'),
  'an unfinished index answers': edit('view.ts', ' && entries.index.build === undefined', ''),
  'a write skips an unfinished index': edit(
    'entries.ts',
    ' || compareKeys(key, build.lastKey) <= 0',
    '',
  ),
  'a build stops after its first slice': edit(
    'steps.ts',
    'index.build.records < SLICE',
    'index.build.records <= SLICE',
  ),
  'a build overwrites a duplicate': edit('entries.ts', 'if (other === undefined) return', 'return'),
  'a duplicate is not reported': edit('index-build.ts', 'pairs.length > 0', 'false'),
  'the mark of duplicates outlives them': edit('entries.ts', '!this.#firstHolder(values)', 'false'),
  'a page in a unique index ignores who holds the value': edit(
    'entries.ts',
    'order > 0 || (order === 0 && reverse)',
    'reverse',
  ),
  'a removed index keeps its entries': edit('steps.ts', 'entries.length === 0', 'true'),
  'a new index takes the number of a removed one': edit(
    'layout.ts',
    'layout.lastNumber + added.length',
    'layout.lastNumber',
  ),
  'an expired record is found': edit('view.ts', 'this.#hasExpired(record, now) ||', ''),
  'an expired record keeps its entries when another takes its value': edit(
    'view.ts',
    'this.#remove(record);\n      return true;',
    'return true;',
  ),
  'a failing handler undoes the expiry of other records': edit(
    'expiry.ts',
    'hasHandler ? 1 : BATCH',
    'BATCH',
  ),
  'a record with a handler is hidden before that has run': edit(
    'table-set.ts',
    ' && !this.handlers.has(name)',
    '',
  ),
};

export function describePlantedTables(open: OpenEngine): void {
  type Model = typeof import('./tables-model.ts');
  const model = new URL('./tables-model.ts', import.meta.url);
  const sound = new Map<number, Promise<unknown>>();

  it.each(Object.entries(BUGS))('the histories notice that %s', async (_, patch) => {
    const planted = await importPatched<Model>(model, patch);
    for (let seed = 2; seed <= 20; seed += 1) {
      const error = await planted.runHistory(open, seed).catch((thrown) => thrown);
      if (error instanceof Set) continue;
      // Not an accident of a patch that no longer fits.
      expect(['AssertionError', 'StorageError'], error.stack).toContain(error.name);
      await sound.getOrInsertComputed(seed, () => runHistory(open, seed));
      return;
    }
    expect.fail('no seed has caught it');
  });
}
