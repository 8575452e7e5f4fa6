/** Compactions and flushes in a real worker thread preserve the data, even if the thread cannot start. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Worker } from 'node:worker_threads';
import { ManualClock } from '@ds/clock/memory';
import type { Reader } from '@ds/storage';
import { hostAccessOf } from '@ds/storage/internal/node';
import { MemoryFileSystem } from '@ds/storage/memory';
import { nodeFileSystem, privateFileSystem } from '@ds/storage/node';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore how tests build programs is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import {
  type Compactor,
  type LsmStatus,
  type LsmStoreOptions,
  openLsmStore,
  snappyCodec,
} from '../../src/index.ts';
import { workerCompactor } from '../../src/node.ts';
import { openWithSettings } from '../../src/open.ts';
import { resolveOptions } from '../../src/options.ts';
import { threadFlusher } from '../../src/write/thread-flusher.ts';
import { text, toText } from '../text.ts';
import { TINY } from '../tiny.ts';

const KEYS = 700;
let folder: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'lsm-worker-'));
  const worker = new URL('../../src/compaction-worker.ts', import.meta.url);
  const load = fileURLToPath(new URL('./limited-load.ts', import.meta.url));
  await build(program({ 'compaction-worker': fileURLToPath(worker), load }, folder));
  writeFileSync(join(folder, 'broken.mjs'), 'throw new Error("no thread today");');
});

afterAll(() => rmSync(folder, { recursive: true, force: true }));

it('compacts in the worker thread, including range tombstones', async () => {
  const { merges, failedJobs } = await fill('compaction-worker.mjs', 'store');
  expect(merges).toBeGreaterThan(3);
  expect(failedJobs).toBe(0);
});

it('compacts on its own thread if the worker dies', async () => {
  const { merges, failedJobs } = await fill('broken.mjs', 'other');
  // The later jobs are not sent to a program that has just failed to start.
  expect(failedJobs).toBe(1);
  expect(merges).toBeGreaterThan(3);
});

it.runIf(process.platform === 'linux')(
  'starts no thread under a limit on address space',
  async () => {
    const threadsUnder = async (limitKib: string): Promise<number> => {
      const script = `ulimit -c 0; ulimit -v ${limitKib}; exec "$@"`;
      const command = [
        process.execPath,
        join(folder, 'load.mjs'),
        join(folder, `limit-${limitKib}`),
      ];
      return Number((await promisify(execFile)('sh', ['-c', script, 'sh', ...command])).stdout);
    };
    expect(await threadsUnder('4000000')).toBe(0);
    expect(await threadsUnder('unlimited')).toBeGreaterThan(0);
  },
);

it('terminates an idle thread, and starts another for the next compaction', async () => {
  const threads: Worker[] = [];
  const onThread = (thread: Worker): void => void threads.push(thread);
  process.on('worker', onThread);
  const clock = new ManualClock();
  const compactor = workerCompactor({
    program: pathToFileURL(join(folder, 'compaction-worker.mjs')),
    clock,
    minJobBytes: 0,
  });
  const directory = join(folder, 'idle');
  await using store = await openLsmStore({ directory, fileSystem: nodeFileSystem(), compactor });
  const merge = async (value: string): Promise<void> => {
    await store.write([{ type: 'put', key: text('key'), value: text(value) }]);
    await store.compactRange();
    // Overwrite the key, so that two tables overlap and a trivial move is impossible.
    await store.write([{ type: 'put', key: text('key'), value: text(`${value}, again`) }]);
    await store.compactRange();
  };
  await merge('first');
  expect(threads).toHaveLength(1);
  const exited = once(threads[0]!, 'exit');
  clock.advance(400);
  await exited;
  await merge('second');
  process.off('worker', onThread);
  expect(threads).toHaveLength(2);
  expect(store.status().failedJobs).toBe(0);
  expect(toText(store.get(text('key'))!)).toBe('second, again');
});

it('stores share a bounded pool, and one that closes leaves the jobs of the others alone', async () => {
  const threads = watchThreads();
  const directory = join(folder, 'leaving');
  const compactor = compactorOf('compaction-worker.mjs');
  const leaving = await openLsmStore({
    ...TINY,
    directory,
    fileSystem: nodeFileSystem(),
    compactor,
  });
  const filled = Promise.all(
    ['a', 'b', 'c', 'd', 'e'].map((name) => fill('compaction-worker.mjs', name)),
  );
  for (let i = 0; !leaving.status().merge?.isElsewhere; i += 1) {
    await leaving.write([{ type: 'put', key: text(`${i % 50}`), value: new Uint8Array(500) }]);
  }
  await leaving.close();
  expect((await filled).map(({ failedJobs }) => failedJobs)).toEqual([0, 0, 0, 0, 0]);
  expect(threads.mostAtOnce).toBeGreaterThan(0);
  // A thread that is being ended may overlap with its successor.
  expect(threads.mostAtOnce).toBeLessThanOrEqual(Math.min(4, availableParallelism()) + 1);
});

it.skipIf(process.platform === 'win32')('keeps the tables of a private store private', async () => {
  const threads = watchThreads();
  const fileSystem = privateFileSystem();
  const { failedJobs } = await fill('compaction-worker.mjs', 'private', { fileSystem });
  expect([failedJobs, threads.mostAtOnce > 0]).toEqual([0, true]);
  const directory = join(folder, 'private');
  const tables = readdirSync(directory).filter((name) => name.includes('table'));
  expect(tables).not.toEqual([]);
  expect(tables.filter((name) => statSync(join(directory, name)).mode & 0o077)).toEqual([]);
});

it.runIf(process.platform === 'linux')('follows a directory that was renamed', async () => {
  const directory = join(folder, 'moving');
  const compactor = compactorOf('compaction-worker.mjs');
  await using store = await openLsmStore({ directory, fileSystem: nodeFileSystem(), compactor });
  renameSync(directory, join(folder, 'moved'));
  for (const value of ['first', 'second']) {
    await store.write([{ type: 'put', key: text('key'), value: text(value) }]);
    await store.compactRange();
  }
  expect(store.status()).toMatchObject({ merges: 1, failedJobs: 0 });
});

it('starts no thread for small jobs, other file systems and custom codecs', async () => {
  const threads = watchThreads();
  const disk = nodeFileSystem();
  const wrapped = { ...disk, open: disk.open.bind(disk) };
  const compression = { ...snappyCodec(), id: 200 };
  for (const [name, changed] of Object.entries({
    small: { compactor: workerCompactor() },
    memory: { fileSystem: new MemoryFileSystem() },
    wrapped: { fileSystem: wrapped },
    codec: { compression, compactor: workerCompactor({ minJobBytes: 0 }) },
  })) {
    const { merges, failedJobs } = await fill('compaction-worker.mjs', name, changed);
    expect([name, merges > 3, failedJobs, threads.mostAtOnce]).toEqual([name, true, 0, 0]);
  }
});

describe.skipIf(availableParallelism() < 2)('a flush in a thread', () => {
  const tablesIn = (name: string): string[] =>
    readdirSync(join(folder, name)).filter((file) => file.includes('table'));

  async function openFlushing(worker: string, name: string, clock = new ManualClock()) {
    const fileSystem = privateFileSystem();
    const program = pathToFileURL(join(folder, worker));
    const flusher = threadFlusher({
      program,
      access: hostAccessOf(fileSystem)!,
      minBytes: 0,
      clock,
    });
    const flush = vi.spyOn(flusher, 'flush');
    // The compactor ends the idle thread when the store closes.
    const compactor = workerCompactor({ program, clock });
    const directory = join(folder, name);
    const options = { directory, fileSystem, compactor, compression: snappyCodec() };
    return {
      flush,
      store: await openWithSettings(options, { ...resolveOptions(options), flusher }),
    };
  }

  it('keeps the versions that a snapshot reads, and the permissions of the store', async () => {
    const opened = await openFlushing('compaction-worker.mjs', 'flushed');
    await using store = opened.store;
    const keyOf = (i: number): Uint8Array => text(`key ${String(i).padStart(4, '0')}`);
    const putAll = (count: number, value: string): Promise<void> =>
      store.write(
        Array.from({ length: count }, (_, i) => ({
          type: 'put',
          key: keyOf((i * 379) % count),
          value: text(value.repeat(20)),
        })),
      );
    const valuesOf = (reader: Reader): string[] =>
      Array.from(reader.range(), ({ key, value }) => `${toText(key)} ${toText(value)}`);
    const expected = (count: number, value: string): string[] =>
      Array.from({ length: count }, (_, i) => `${toText(keyOf(i))} ${value.repeat(20)}`);
    // The shared memory grows for the second memtable, and is reused for the third.
    for (const count of [10, 9000, 9000]) {
      await putAll(count, 'old');
      using snapshot = store.snapshot();
      await putAll(count, 'new');
      await store.write([{ type: 'delete', key: keyOf(count - 1) }]);
      await store.compactRange({ gte: text('z') });
      expect(valuesOf(snapshot)).toEqual(expected(count, 'old'));
      expect(valuesOf(store)).toEqual(expected(count - 1, 'new'));
    }
    expect(opened.flush).toHaveBeenCalledTimes(3);
    expect(store.status()).toMatchObject({ flushes: 3, failedJobs: 0 });
    await store.verify();
    if (process.platform === 'win32') return;
    const modes = tablesIn('flushed').map((name) => statSync(join(folder, 'flushed', name)).mode);
    expect(modes.map((mode) => mode & 0o777)).toEqual([0o600, 0o600, 0o600]);
  });

  it('leaves a memtable with range tombstones to the store', async () => {
    const opened = await openFlushing('compaction-worker.mjs', 'ranges');
    await using store = opened.store;
    await store.write([{ type: 'deleteRange', gte: text('a'), lt: text('b') }]);
    await store.compactRange({ gte: text('z') });
    expect([opened.flush.mock.calls, store.status().flushes]).toEqual([[], 1]);
  });

  it.each([
    ['dies', 'throw new Error("gone");'],
    ['hangs', ''],
  ])('is repeated by the store if the thread %s, and leaves no file', async (name, ending) => {
    const worker = `
      import { writeFileSync } from 'node:fs';
      import { parentPort } from 'node:worker_threads';
      parentPort.on('message', ({ directory, id }) => {
        writeFileSync(directory + '/lsm-table-' + String(id).padStart(6, '0'), 'half a table');
        ${ending}
      });`;
    writeFileSync(join(folder, `${name}.mjs`), worker);
    const clock = new ManualClock();
    await using store = (await openFlushing(`${name}.mjs`, name, clock)).store;
    await store.write([{ type: 'put', key: text('key'), value: text('value') }]);
    const flushed = store.compactRange({ gte: text('z') });
    if (name === 'hangs') {
      await vi.waitUntil(() => tablesIn(name).length > 0, { timeout: 60_000 });
      await clock.advance(30_000);
    }
    await flushed;
    expect(store.status()).toMatchObject({ flushes: 1, failedJobs: 1 });
    expect([tablesIn(name).length, toText(store.get(text('key'))!)]).toEqual([1, 'value']);
  });
});

function compactorOf(worker: string): Compactor {
  return workerCompactor({ program: pathToFileURL(join(folder, worker)), minJobBytes: 0 });
}

function watchThreads(): { readonly mostAtOnce: number } {
  const seen = { mostAtOnce: 0 };
  let running = 0;
  const onThread = (thread: Worker): void => {
    running += 1;
    seen.mostAtOnce = Math.max(seen.mostAtOnce, running);
    thread.on('exit', () => (running -= 1));
  };
  process.on('worker', onThread);
  onTestFinished(() => void process.off('worker', onThread));
  return seen;
}

/**
 * Fills a store whose compactor runs `worker`, and checks its contents before and after reopening.
 */
async function fill(
  worker: string,
  name: string,
  changed: Partial<LsmStoreOptions> = {},
): Promise<LsmStatus> {
  const directory = join(folder, name);
  const { compactor = compactorOf(worker), ...rest } = changed;
  const options = { ...TINY, directory, fileSystem: nodeFileSystem(), ...rest };
  const store = await openLsmStore({ ...options, compactor });
  for (let round = 0; round < 4; round += 1) {
    for (let i = 0; i < KEYS; i += 1) {
      const key = text(`key ${String((i * 379) % KEYS).padStart(4, '0')}`);
      await store.write([{ type: 'put', key, value: text(`round ${round}`) }]);
    }
    await store.write([{ type: 'deleteRange', gte: text('key 0100'), lt: text('key 0200') }]);
  }
  await store.compactRange();
  const status = store.status();
  const expected = Array.from({ length: KEYS }, (_, i) => `key ${String(i).padStart(4, '0')}`);
  expected.splice(100, 100);
  const check = (entries: Iterable<{ key: Uint8Array; value: Uint8Array }>): void => {
    const found = [...entries];
    expect(found.map(({ key }) => toText(key))).toEqual(expected);
    expect(found.every(({ value }) => toText(value) === 'round 3')).toBe(true);
  };
  check(store.range());
  await store.close();
  await using again = await openLsmStore(options);
  check(again.range());
  return status;
}
