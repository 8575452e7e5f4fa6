/** A stuck member deletes data on the word of another, so that word must be exact. */
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { FORMAT, newShard } from '../../src/stores/catalog-records.ts';
import { Catalog } from '../../src/stores/control-plane/catalog.ts';
import { writeCatalog } from '../../src/stores/control-plane/catalog-file.ts';

/** It knows only its copy on disk. */
class OfflineCatalog extends Catalog {
  override openKv(): never {
    return undefined as never;
  }
}

const storeOf = (id: string) => ({
  name: id,
  id,
  definition: { topology: 'single' },
  isReady: false,
  shards: [newShard(['a'])],
});

/** The catalog of the member 'a', on the disk of `owner`. */
async function catalogOn(owner: string) {
  const records = {
    'store/plain': storeOf('plain'),
    'store/converting': { ...storeOf('converting'), successor: storeOf('next') },
    'dropped/gone': {},
  };
  const entries = Object.entries(records).map(
    ([key, record]) => [key, JSON.stringify({ format: FORMAT, group: 1, record })] as const,
  );
  const fileSystem = new MemoryFileSystem();
  await writeCatalog(fileSystem, 'd', { cluster: 'c', member: owner, group: 1, index: 1, entries });
  const node = { self: 'a', status: () => ({ configuration: { group: 1 } }) };
  const parts = {
    name: 'c',
    node,
    fileSystem,
    directory: 'd',
    machine: { watch() {} },
    onProblem: expect.unreachable,
  };
  const onChange = vi.fn();
  return {
    catalog: new OfflineCatalog(parts as never, new AbortController().signal, onChange),
    onChange,
  };
}

it('a member reports only recorded drops, and not the former id of a converted store', async () => {
  const { catalog } = await catalogOn('a');
  expect(catalog.droppedAmong(['plain', 'gone', 'unknown'])).toEqual(['gone']);
  Object.assign(catalog.stores.get('plain')!, { predecessor: { id: 'gone' } });
  expect(catalog.droppedAmong(['gone'])).toEqual([]);
});

it('a store is forgotten only once all its ids are reported as dropped', async () => {
  const { catalog, onChange } = await catalogOn('a');
  catalog.learnOfDrops([]);
  expect(onChange).not.toHaveBeenCalled();
  catalog.learnOfDrops(['gone', 'next']);
  expect(catalog.ids()).toEqual(['plain', 'converting', 'next']);
  catalog.learnOfDrops(['converting']);
  expect(catalog.ids()).toEqual(['plain']);
});

it("a report drops nothing on another member's disk", async () => {
  const { catalog } = await catalogOn('b');
  catalog.learnOfDrops(['plain']);
  expect([...catalog.dropped]).toEqual(['gone']);
});
