import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openBtreeStore } from '../../src/index.ts';
import { text } from '../text.ts';

const PAGE_BYTES = 512;

it('purge clears the rest of the last page of a large value that was written without padding', async () => {
  const fileSystem = new MemoryFileSystem();
  const options = { directory: 'data', fileSystem, pageBytes: PAGE_BYTES };
  const entries = Array.from({ length: 200 }, (_, n) => ({
    key: text(`key ${n}`),
    value: text(n % 10 === 0 ? `${'x'.repeat(PAGE_BYTES + n)}END` : 'small'),
  }));
  const first = await openBtreeStore(options);
  await first.write(entries.map((entry) => ({ type: 'put', ...entry })));
  await first.close();

  const file = fileSystem.open('data/tree.data', { mode: 'write' });
  const contents = (): string => {
    const bytes = Buffer.alloc(file.size());
    file.read(0, bytes);
    return bytes.toString('latin1');
  };
  for (const { index } of contents().matchAll(/(?<=END)/g)) file.write(index, text('secret'));
  expect(contents().match(/secret/g)).toHaveLength(20);

  const store = await openBtreeStore(options);
  await store.purge(text('deleted'));
  expect(contents().match(/secret/g)).toBeNull();
  expect(entries.map(({ key }) => ({ key, value: store.get(key) }))).toEqual(entries);
  await store.close();
  file.close();
});
