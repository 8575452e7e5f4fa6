import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openJournal } from '../../src/index.ts';
import { DELETED } from '../../src/internal.ts';

it('a read during a purge also sees the earlier tombstone of the stream', async () => {
  await using journal = await openJournal({ store: new MemoryStore() });
  const firstDeletion = async (): Promise<number | undefined> => {
    for await (const page of journal.read()) {
      const found = page.find(({ type }) => type === DELETED);
      if (found !== undefined) return found.position;
    }
    return undefined;
  };
  await journal.append([{ stream: 'cart/1', records: [{ type: 'added' }] }]);
  await journal.deleteStream('cart/1');
  const records = Array.from({ length: 5_000 }, () => ({ type: 'added' }));
  await journal.append([{ stream: 'cart/1', records }]);
  const known = await firstDeletion();
  let isGone = false;
  const deleting = journal.deleteStream('cart/1').then(() => {
    isGone = true;
  });
  while (!isGone) expect(await firstDeletion()).toBe(known);
  await deleting;
});

it('a read during a purge sees the records after the purged ones', async () => {
  await using journal = await openJournal({ store: new MemoryStore() });
  const records = Array.from({ length: 5_000 }, () => ({ type: 'added' }));
  await journal.append([{ stream: 'cart/1', records }]);
  await journal.append([{ stream: 'cart/2', records: [{ type: 'added' }] }]);
  let isGone = false;
  let readings = 0;
  const deleting = journal.deleteStream('cart/1').then(() => {
    isGone = true;
  });
  while (!isGone) {
    const found: string[] = [];
    for await (const page of journal.read({ category: 'cart' })) {
      found.push(...page.map(({ stream }) => stream));
    }
    expect(found).toContain('cart/2');
    readings += 1;
  }
  expect(readings).toBeGreaterThan(1);
  await deleting;
});
