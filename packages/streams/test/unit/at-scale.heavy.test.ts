import { type Journal, openJournal } from '@ds/journal';
import { connectJournal, serveJournal } from '@ds/journal/remote';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { MemoryNetwork } from '@ds/transport/memory';
import { beforeEach, describe, onTestFinished } from 'vitest';
import { testAtScale } from '../at-scale.ts';

const inMemory = () => ({ directory: 'cache', fileSystem: new MemoryFileSystem() });

describe('on an embedded journal, with the cache in a B+tree', () => {
  let journal: Journal<never>;
  beforeEach(async () => {
    journal = await openJournal({ store: new MemoryStore() });
    onTestFinished(() => journal.close());
  });
  testAtScale({ journal: () => journal, store: () => openBtreeStore(inMemory()), windows: 10_000 });
});

describe('on a remote journal with messages of 1 MiB, with the cache in an LSM tree', () => {
  let journal: Journal<never>;
  beforeEach(async () => {
    const network = new MemoryNetwork();
    const served = await openJournal({ store: new MemoryStore() });
    const serving = serveJournal({ journal: served, transport: network.join('server') });
    journal = connectJournal({ transport: network.join('client'), to: 'server' });
    onTestFinished(async () => {
      await journal.close();
      serving.close();
      await served.close();
    });
  });
  testAtScale({ journal: () => journal, store: () => openLsmStore(inMemory()), windows: 20_000 });
});
