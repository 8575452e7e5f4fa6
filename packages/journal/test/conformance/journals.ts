/** Journals under test: in memory, and on both storage engines over a simulated disk. */
import { type Journal, openJournal } from '@ds/journal';
import type { JournalAbilities, JournalUnderTest, OwnNumbers } from '@ds/journal/conformance';
import { SimDisk, seededRandom } from '@ds/sim';
import type { KeyValueStore, Transaction } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';

export interface Subject extends JournalUnderTest<Transaction> {
  journal: Journal;
  store: KeyValueStore;
  readonly disk?: SimDisk;
}

export type OpenJournal = (store: KeyValueStore) => Promise<Journal>;
type OpenStore = (disk: SimDisk) => Promise<KeyValueStore>;

const key = (name: string): Uint8Array => new TextEncoder().encode(name);
const numberIn = (value: Uint8Array | undefined): number => value?.[0] ?? 0;

export const ownNumbers: OwnNumbers<Subject, Transaction> = {
  add: (tx, name, amount) => {
    const before = numberIn(tx.get(key(name)));
    tx.put(key(name), Uint8Array.of(before + amount));
  },
  read: ({ store }, name) => numberIn(store.get(key(name))),
};

export const onLsm: OpenStore = (disk) =>
  openLsmStore({ directory: 'store', fileSystem: disk.fileSystem() });
export const onBtree: OpenStore = (disk) =>
  openBtreeStore({ directory: 'store', fileSystem: disk.fileSystem() });

type Abilities = JournalAbilities<Subject, Transaction> & { create(): Promise<Subject> };

const sound: OpenJournal = (store) => openJournal({ store });

export function inMemory(open: OpenJournal = sound): Abilities {
  return {
    ownNumbers,
    async create() {
      const store = new MemoryStore();
      const subject: Subject = {
        store,
        journal: await open(store),
        close: () => subject.journal.close(),
      };
      return subject;
    },
    async reopen(subject) {
      await subject.journal.close();
      subject.journal = await open(subject.store);
      return subject.journal;
    },
  };
}

let seed = 1;

export function onDisk(openStore: OpenStore, make: OpenJournal = sound): Abilities {
  const open = async (disk: SimDisk): Promise<{ store: KeyValueStore; journal: Journal }> => {
    const store = await openStore(disk);
    return { store, journal: await make(store) };
  };
  return {
    ownNumbers,
    async create() {
      const disk = new SimDisk({ random: seededRandom(seed++) });
      const subject: Subject = {
        ...(await open(disk)),
        disk,
        async close() {
          await subject.journal.close();
          await subject.store.close();
        },
      };
      return subject;
    },
    async reopen(subject) {
      await subject.close();
      return Object.assign(subject, await open(subject.disk!)).journal;
    },
    async crash(subject) {
      subject.disk!.crash();
      return Object.assign(subject, await open(subject.disk!)).journal;
    },
  };
}
