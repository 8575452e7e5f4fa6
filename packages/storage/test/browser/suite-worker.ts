import { runSuite } from '@ds/clock/conformance';
import { type OpfsFileSystem, openOpfsFileSystem } from '../../src/browser.ts';
import { fileSystemConformance } from '../../src/conformance.ts';
import type { File } from '../../src/file-system.ts';
import { openPlatformFileSystem } from '../../src/platform.ts';

declare function report(value: unknown): Promise<unknown>;

const codeOf = (work: Promise<unknown>): Promise<unknown> => work.catch(({ code }) => code);
const open = (name: string) => openOpfsFileSystem({ name, spareFiles: 6 });

interface Subject {
  fileSystem: OpfsFileSystem;
  readonly root: string;
  close(): Promise<void>;
}

/** One file system serves all tests, each in a directory of its own, and is reopened for each. */
let tests = 0;
async function create(): Promise<Subject> {
  const fileSystem = await open('suite');
  const root = `/test-${++tests}`;
  fileSystem.mkdir(root);
  const close = async (): Promise<void> => {
    for (const name of fileSystem.list(root)) {
      if (name !== 'sub') fileSystem.remove(`${root}/${name}`);
    }
    await fileSystem.close();
  };
  return { fileSystem, root, close };
}

/** Chromium reserves quota in powers of two for each file, so one file cannot take all of it. */
async function fill({ fileSystem, root }: Subject): Promise<void> {
  for (let count = 0, size = 2 ** 24; size >= 2 ** 19; count += 1) {
    if (count > 20) throw new Error("the browser ignores the test's quota");
    const file = fileSystem.open(`${root}/filler-${count}`, { mode: 'create' });
    try {
      file.preallocate(size);
    } catch (error) {
      if ((error as { code?: string }).code !== 'STORAGE_FULL') throw error;
      fileSystem.remove(file.path);
      size /= 2;
    }
    file.close();
    await fileSystem.syncDirectory(root);
  }
}

const results = await runSuite((runner) => {
  const { it, expect } = runner;
  fileSystemConformance({ ...runner, create, fill });

  it('a removal frees quota for other files', async () => {
    const subject = await create();
    const { fileSystem, root } = subject;
    const file = fileSystem.open(`${root}/other`, { mode: 'create' });
    await fill(subject);
    const grow = async () => file.preallocate(2 ** 22);
    expect(await codeOf(grow())).toBe('STORAGE_FULL');
    for (const name of fileSystem.list(root)) {
      if (name !== 'other') fileSystem.remove(`${root}/${name}`);
    }
    await fileSystem.syncDirectory(root);
    // The browser may take a moment to account for it.
    for (let tries = 0; tries < 200 && (await codeOf(grow())); tries += 1) {
      await new Promise((resolve) => setTimeout(resolve, 25));
    }
    expect(file.size()).toBe(2 ** 22);
    await subject.close();
  });

  it('a file that shrinks frees quota for other files by the next sync', async () => {
    const subject = await create();
    const { fileSystem, root } = subject;
    const [shrinking, growing] = ['a', 'b'].map((name) =>
      fileSystem.open(`${root}/${name}`, { mode: 'create' }),
    ) as [File, File];
    shrinking.preallocate(2 ** 23);
    await fill(subject);
    shrinking.truncate(1_000);
    await shrinking.datasync();
    growing.preallocate(2 ** 22);
    expect([shrinking.size(), growing.size()]).toEqual([1_000, 2 ** 22]);
    await subject.close();
  });

  it('a second user is refused, or waits its turn and finds the files', async () => {
    const first = await open('turns');
    const impatient = openOpfsFileSystem({ name: 'turns', lockTimeoutMs: 0 });
    expect(await codeOf(impatient)).toBe('STORAGE_LOCKED');
    const waiting = openOpfsFileSystem({ name: 'turns', lockTimeoutMs: Number.POSITIVE_INFINITY });
    first.open('note', { mode: 'create' }).close();
    await first.close();
    const second = await waiting;
    expect(second.list('/')).toEqual(['note']);
    await second.close();
  });

  it("a second user is refused even if it cannot see the first one's Web Lock", async () => {
    await using first = await open('split');
    const { locks } = navigator;
    const request = locks.request.bind(locks) as (name: string, ...rest: unknown[]) => unknown;
    // So it is in Chromium between a worker that is older than a clearing and a newer one.
    Object.assign(locks, {
      request: (name: string, ...rest: unknown[]) => request(`other ${name}`, ...rest),
    });
    const second = await codeOf(openOpfsFileSystem({ name: 'split' }));
    Reflect.deleteProperty(locks, 'request');
    expect(second).toBe('STORAGE_LOCKED');
    await first.syncDirectory('/');
  });

  it('the pool grows for a writer that awaits only its own syncs', async () => {
    const fileSystem = await open('growth');
    for (let i = 0; i < 20; i += 1) await fileSystem.open(`${i}`, { mode: 'create' }).datasync();
    expect(fileSystem.list('/').length).toBe(20);
    await fileSystem.close();
  });

  it("an opener's file system refuses a directory that no opener would find", async () => {
    const { fileSystem, close } = await openPlatformFileSystem('./data/users');
    fileSystem.mkdir('./data/users');
    expect(await codeOf((async () => fileSystem.mkdir('data/user'))())).toBe('STORAGE_UNSUPPORTED');
    await close();
  });

  it('a tab that follows a link hands the file system to one that waits', async () => {
    postMessage('open the other tab');
    const tabs = new BroadcastChannel('tabs');
    await new Promise((resolve) => tabs.addEventListener('message', resolve));
    const waiting = openOpfsFileSystem({ name: 'links', lockTimeoutMs: Number.POSITIVE_INFINITY });
    while ((await navigator.locks.query()).pending?.length === 0);
    tabs.postMessage('leave');
    await using fileSystem = await waiting;
    expect(fileSystem.list('/')).toEqual(['note']);
  });

  const clearings = {
    'the whole site': () => fetch('/clear-site-data'),
    // Chromium sends no event for this, and Firefox refuses it while files are open.
    'its owner file': async () => {
      const folder = await (await navigator.storage.getDirectory()).getDirectoryHandle('ds-logout');
      for await (const name of (folder as unknown as { keys(): AsyncIterable<string> }).keys()) {
        if (name.startsWith('owner-')) await folder.removeEntry(name);
      }
    },
  };
  for (const [what, clear] of Object.entries(clearings).reverse()) {
    it(`after ${what} is cleared, no sync succeeds, and close settles`, async () => {
      const name = what === 'its owner file' ? 'logout' : 'site';
      let onCleared!: (error: { code: string }) => void;
      const notice = new Promise<{ code: string }>((resolve) => (onCleared = resolve));
      const fileSystem = await openOpfsFileSystem({ name, onCleared });
      const file = fileSystem.open('note', { mode: 'create' });
      await file.datasync();
      await clear();
      expect(await codeOf(file.datasync())).toBe('STORAGE_CLEARED');
      expect(await codeOf(fileSystem.syncDirectory('/'))).toBe('STORAGE_CLEARED');
      expect((await notice).code).toBe('STORAGE_CLEARED');
      file.close();
      await fileSystem.close();
      if (name !== 'site') return;
      await using again = await open(name);
      expect(again.list('/')).toEqual([]);
    });
  }
});
await report(results.map(({ title, error }) => ({ title, error: error && String(error) })));
