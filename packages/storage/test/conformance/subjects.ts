/**
 * Implementations used to test the conformance suites, and functions that run the suites on them.
 */
import { runSuite, type TestRunner } from '@ds/clock/conformance';
import type { FileSystem, KeyValueStore } from '@ds/storage';
import {
  type FileSystemAbilities,
  fileSystemConformance,
  type KeyValueStoreAbilities,
  keyValueStoreConformance,
} from '@ds/storage/conformance';
import { MemoryFileSystem } from '@ds/storage/memory';
import { seeded } from '../../src/conformance/observe.ts';
import { CrashableFileSystem } from './crashable-file-system.ts';
import { LOG } from './log-store.ts';

const ROOT = '/root';

export interface CrashableSubject {
  readonly fileSystem: FileSystem;
  readonly root: string;
  readonly crashable: CrashableFileSystem;
  close(): void;
}

export type Wrap = (sound: CrashableFileSystem) => FileSystem;

export interface CrashableSuite extends FileSystemAbilities<CrashableSubject> {
  create(): CrashableSubject;
}

/** `wrap` can wrap the correct file system in a mutant, also after a crash. */
export function crashableSuite(wrap: Wrap): CrashableSuite {
  return {
    create: (): CrashableSubject => {
      const live = new MemoryFileSystem({ maxBytes: 12_000_000 });
      const crashable = new CrashableFileSystem(seeded(7), live);
      crashable.mkdir(ROOT);
      crashable.settle();
      return { fileSystem: wrap(crashable), crashable, root: ROOT, close: () => {} };
    },
    crash: ({ crashable }: CrashableSubject) => wrap(latest(crashable)),
    failNextDatasync: ({ crashable }: CrashableSubject) => crashable.failNextDatasync(),
    fill: ({ crashable }: CrashableSubject) => fill(crashable),
    lockAndDie: ({ fileSystem, crashable }: CrashableSubject, path: string) => {
      if ('lockAndDie' in fileSystem) (fileSystem as CrashableFileSystem).lockAndDie(path);
      else crashable.lockAndDie(path);
    },
    secondView: ({ crashable }: CrashableSubject) => wrap(crashable),
  };
}

const successors = new WeakMap<CrashableFileSystem, CrashableFileSystem>();

/** Crashes the most recent incarnation of the file system. */
function latest(first: CrashableFileSystem): CrashableFileSystem {
  let last = first;
  for (let next = successors.get(last); next; next = successors.get(last)) last = next;
  const survivor = last.crash();
  successors.set(last, survivor);
  return survivor;
}

/** Leaves less than 1 MiB. */
export function fill(fileSystem: FileSystem, root: string = ROOT): void {
  const file = fileSystem.open(`${root}/filler`, { mode: 'create' });
  for (let step = 1_000_000; step >= 1_000_000;) {
    try {
      file.preallocate(file.size() + step);
    } catch {
      step = 0;
    }
  }
  file.close();
}

export async function fileSystemFailures(wrap: Wrap, beginning?: string): Promise<string[]> {
  return failures(
    (runner) => fileSystemConformance({ ...runner, ...crashableSuite(wrap) }),
    beginning,
  );
}

export type OpenStore = (fileSystem: FileSystem, directory: string) => KeyValueStore;

export interface StoreSubject {
  store: KeyValueStore;
  fileSystem: CrashableFileSystem;
  close(): Promise<void>;
}

export interface StoreSuite extends KeyValueStoreAbilities<StoreSubject> {
  create(): StoreSubject;
}

export function storeSuite(open: OpenStore): StoreSuite {
  return {
    create: (): StoreSubject => {
      const fileSystem = new CrashableFileSystem(seeded(11));
      fileSystem.mkdir(ROOT);
      open(fileSystem, ROOT);
      fileSystem.settle();
      const store = open(fileSystem, ROOT);
      const subject: StoreSubject = { store, fileSystem, close: () => subject.store.close() };
      return subject;
    },
    reopen: async (subject: StoreSubject) => {
      await subject.store.close();
      return (subject.store = open(subject.fileSystem, ROOT));
    },
    crash: async (subject: StoreSubject) => {
      subject.fileSystem = subject.fileSystem.crash();
      return (subject.store = open(subject.fileSystem, ROOT));
    },
    failNextSync: ({ fileSystem }: StoreSubject) => fileSystem.failNextDatasync(),
    corrupt: async (subject: StoreSubject) => {
      await subject.store.close();
      const file = subject.fileSystem.open(`${ROOT}/${LOG}`, { mode: 'write' });
      const position = Math.floor(file.size() / 2);
      const byte = new Uint8Array(1);
      file.read(position, byte);
      byte[0]! ^= 0x10;
      file.write(position, byte);
      file.close();
      return (subject.store = open(subject.fileSystem, ROOT));
    },
  };
}

export async function storeFailures(open: OpenStore, beginning?: string): Promise<string[]> {
  return failures(
    (runner) => keyValueStoreConformance({ ...runner, ...storeSuite(open), steps: 400 }),
    beginning,
  );
}

async function failures(define: (runner: TestRunner) => void, beginning = ''): Promise<string[]> {
  const results = await runSuite(define, (title) => title.startsWith(beginning));
  return results.filter(({ error }) => error !== undefined).map(({ title }) => title);
}
