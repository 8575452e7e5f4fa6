/** A page's buffer is recycled only when the page is not pinned. */
import { DeletedRangeCache } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { openBtreeStore } from '../../src/index.ts';
import { resolveOptions } from '../../src/options.ts';
import type { Page } from '../../src/pages/page.ts';
import { PageArena } from '../../src/pages/page-arena.ts';
import { Pager } from '../../src/pages/pager.ts';
import type { TreeReference } from '../../src/pages/tree-reference.ts';
import { BufferedCursor } from '../../src/read/buffered-cursor.ts';
import { Follower } from '../../src/read/follower.ts';
import { TreeCursor } from '../../src/read/tree-cursor.ts';
import { getValue } from '../../src/read/tree-reader.ts';
import type { EntryCursor } from '../../src/read/view.ts';
import { text } from '../text.ts';

const ENTRIES = 1200;
const PAGE_BYTES = 512;
/** Smaller than a root-to-leaf path plus siblings, so every page is evicted quickly. */
const CACHED_PAGES = 3;
/** More than the number of entries in a leaf. */
const STEPS_BETWEEN_READS = 61;

const keyOf = (n: number): Uint8Array => text(`key-${String(n).padStart(4, '0')}`);
const valueText = (n: number): string => `value of ${n}`;

/** A mutant that recycles evicted pages even if they are pinned. */
class ForgetfulPager extends Pager {
  override recycle(page: Page): void {
    page.pins = 0;
    super.recycle(page);
  }
}

interface Opened {
  readonly tree: TreeReference;
  readonly pager: Pager;
}

async function open(Kind: typeof Pager): Promise<Opened> {
  const options = {
    directory: 'd',
    fileSystem: new MemoryFileSystem(),
    pageBytes: PAGE_BYTES,
    extentBytes: 0,
    logPreallocateBytes: 0,
  };
  const store = await openBtreeStore(options);
  const numbers = Array.from({ length: ENTRIES }, (_, n) => n);
  await store.write(
    numbers.map((n) => ({ type: 'put', key: keyOf(n), value: text(valueText(n)) })),
  );
  await store.close();
  const { view, pager } = new Follower(resolveOptions(options));
  const own = new Kind(pager.file, CACHED_PAGES * PAGE_BYTES);
  return { tree: view.tree, pager: own };
}

/**
 * Scans all entries repeatedly, forcing evictions at different positions in each scan, both while
 * the cursor is on a page and just after it has left. Returns the number of incorrect views.
 */
function wrongViews(
  cursorIn: (tree: TreeReference, pager: Pager) => EntryCursor,
  opened: Opened,
  isReverse: boolean,
): number {
  let wrong = 0;
  for (let first = 0; first < STEPS_BETWEEN_READS; first += 1) {
    wrong += wrongViewsReadingFrom(first, cursorIn(opened.tree, opened.pager), opened, isReverse);
  }
  return wrong;
}

function wrongViewsReadingFrom(
  first: number,
  cursor: EntryCursor,
  { tree, pager }: Opened,
  isReverse: boolean,
): number {
  const decoder = new TextDecoder();
  let seen = 0;
  let wrong = 0;
  if (isReverse) cursor.last();
  else cursor.first();
  while (cursor.valid) {
    const number = isReverse ? ENTRIES - 1 - seen : seen;
    const view = cursor.valueView();
    for (let i = 1; i <= 5 && seen % STEPS_BETWEEN_READS === first; i += 1) {
      getValue(tree, keyOf((number + i * 97) % ENTRIES), pager);
    }
    if (decoder.decode(view) !== valueText(number)) wrong += 1;
    seen += 1;
    if (isReverse) cursor.previous();
    else cursor.next();
  }
  expect(seen).toBe(ENTRIES);
  return wrong;
}

/** A merging cursor, as a range uses when the write buffer is not empty. */
function merged(tree: TreeReference, pager: Pager): BufferedCursor {
  const [sequence, gaps] = [Number.MAX_SAFE_INTEGER, new DeletedRangeCache(0)];
  return new BufferedCursor({ tree, memtables: [], sequence, gaps }, pager);
}

describe('the page under a cursor', () => {
  for (const isReverse of [false, true]) {
    const way = isReverse ? 'backwards' : 'forwards';

    it(`stays intact when it is evicted, ${way}`, async () => {
      const opened = await open(Pager);
      const inTree = (tree: TreeReference, pager: Pager) => new TreeCursor(tree, pager);
      expect(wrongViews(inTree, opened, isReverse)).toBe(0);
      expect(wrongViews(merged, opened, isReverse)).toBe(0);
    });

    it(`shows another page's entries if pins are ignored, ${way} (planted)`, async () => {
      const opened = await open(ForgetfulPager);
      let isCaught = false;
      try {
        isCaught = wrongViews(merged, opened, isReverse) > 0;
      } catch {
        // A recycled branch page ends the scan early or is reported as corrupt.
        isCaught = true;
      }
      expect(isCaught).toBe(true);
    });
  }
});

describe('evicted pages', () => {
  it('are recycled, so a long range allocates no pages', async () => {
    const { tree, pager } = await open(Pager);
    const allocate = vi.spyOn(pager.arena, 'allocate');
    const cursor = new TreeCursor(tree, pager);
    for (cursor.first(); cursor.valid;) cursor.next();
    expect(pager.reads).toBeGreaterThan(30);
    expect(allocate.mock.calls.length).toBeLessThan(CACHED_PAGES + 5);
  });

  it('return to the arena after ranges, checkpoints and compactions', async () => {
    const allocate = vi.spyOn(PageArena.prototype, 'allocate');
    onTestFinished(() => allocate.mockRestore());
    await using store = await openBtreeStore({
      directory: 'd',
      fileSystem: new MemoryFileSystem(),
      pageBytes: PAGE_BYTES,
      cacheBytes: CACHED_PAGES * PAGE_BYTES,
    });
    await store.bulkLoad(
      Array.from({ length: ENTRIES }, (_, n) => ({ key: keyOf(n), value: keyOf(n) })),
    );
    for (let n = 0; n < 100; n += 1) {
      const key = keyOf((n * 97) % ENTRIES);
      await store.write([{ type: 'put', key, value: key }]);
      for (const _ of store.range({ gte: key, limit: 2 })) await store.compact();
      await store.compact();
    }
    expect(allocate.mock.calls.length).toBeLessThan(25);
  });

  it('get buffers of their own once abandoned cursors pin the whole arena', async () => {
    const { tree, pager } = await open(Pager);
    for (let n = 0; n < 100; n += 1) new TreeCursor(tree, pager).seek(keyOf((n * 97) % ENTRIES));
    expect(pager.arena.allocate()).toBeUndefined();
    for (let n = 0; n < ENTRIES; n += 7) {
      expect(getValue(tree, keyOf(n), pager)).toEqual(text(valueText(n)));
    }
  });
});
