import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { META_BYTES, TreeFile } from '../../src/pages/tree-file.ts';

const PAGE_BYTES = 512;
const pages = (count: number, byte: number): Uint8Array =>
  new Uint8Array(count * PAGE_BYTES).fill(byte);

/** An empty data file, on a disk with room for `diskPages`. */
function emptyFile(diskPages: number) {
  const fileSystem = new MemoryFileSystem({ maxBytes: META_BYTES + diskPages * PAGE_BYTES });
  const file = fileSystem.open('data', { mode: 'create' });
  file.preallocate(META_BYTES);
  const preallocate = vi.spyOn(file, 'preallocate');
  return { file, preallocate, tree: new TreeFile(file, PAGE_BYTES, 64 * PAGE_BYTES) };
}

it('long runs of pages extend the file without being preceded by zeros', () => {
  const { file, preallocate, tree } = emptyFile(100);
  tree.write(1, pages(16, 1));
  tree.write(17, pages(16, 2));
  expect(preallocate).not.toHaveBeenCalled();
  expect([tree.size, file.size()]).toEqual([tree.offsetOf(33), tree.offsetOf(33)]);
});

it('a run that starts beyond the end of the file leaves no hole', () => {
  const { preallocate, tree } = emptyFile(100);
  tree.write(3, pages(16, 1));
  expect(preallocate).toHaveBeenCalledWith(tree.size);
});

it('a run that does not fit on the disk takes no space, and is read from memory', () => {
  const { file, tree } = emptyFile(20);
  tree.write(1, pages(16, 1));
  tree.write(17, pages(16, 2));
  expect([tree.size, file.size()]).toEqual([tree.offsetOf(17), tree.offsetOf(17)]);
  expect(tree.waitingPages(() => true)).toHaveLength(16);
  const read = pages(16, 0);
  tree.read(17, read);
  expect(read).toEqual(pages(16, 2));
});
