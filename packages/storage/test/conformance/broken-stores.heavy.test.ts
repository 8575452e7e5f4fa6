import { describe, expect, it } from 'vitest';
import { brokenStores } from './broken-stores.ts';
import { LogStore } from './log-store.ts';
import { storeFailures } from './subjects.ts';

describe('the key-value store suite', () => {
  it('passes a correct store', async () => {
    expect(await storeFailures((...place) => new LogStore(...place))).toEqual([]);
  });

  it.each(brokenStores)('fails at $breaks one that $bug', async ({ breaks, open }) => {
    const failures = await storeFailures(open, breaks);
    expect(failures).not.toEqual([]);
  });

  it('has a mutant for every rule', () => {
    const broken = new Set(brokenStores.map(({ breaks }) => breaks.split(':')[0]));
    for (let rule = 1; rule <= 11; rule += 1) expect(broken).toContain(`rule ${rule}`);
  });
});
