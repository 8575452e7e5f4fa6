/**
 * The rules for read-only stores. One process writes, and any number read.
 *
 * 1. A reader keeps one state until `refresh`, which shows every write that had resolved before it.
 * 2. Its snapshots keep theirs, and its backup holds the state that it shows.
 * 3. It costs at most one copy of the data for each state, and the writer's status shows that.
 * 4. A dead reader's claim goes by itself.
 * 5. On a full disk the writer comes first: a read may throw `STORAGE_CHANGED`, but is never wrong.
 * 6. After a restore, `refresh` shows the restored store or throws.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { SimDisk } from '@ds/sim';
import type { FileSystem, Snapshot, StorageError } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { nodeFileSystem } from '@ds/storage/node';
import { buildSync } from 'esbuild';
import { expect, it, onTestFinished } from 'vitest';
import { drawInteger, seededRandom } from '../../src/kernel/random.ts';
import { temporaryDirectory } from './defaults.ts';
import { batchOf, checkState, countIn, type SharedEngine, type Writer } from './reader-model.ts';

export function describeReaders<Store extends Writer>(
  engine: SharedEngine<Store>,
  seeds: readonly number[],
): void {
  // Windows cannot replace the files that a reader has open.
  it.skipIf(process.platform === 'win32').each([
    ['renamed', true],
    ['renamed', false],
    ['emptied', true],
    ['emptied', false],
  ])('a refresh never shows a replaced store (%s, compacted: %s)', async (how, isCompacted) => {
    const root = temporaryDirectory();
    const [directory, backup] = [join(root, 'data'), join(root, 'backup')];
    const place = { directory, fileSystem: nodeFileSystem() };
    const key = Uint8Array.of(1);
    const put = async (value: number): Promise<void> => {
      await using writer = await engine.openWriter(place);
      await writer.write([{ type: 'put', key, value: Uint8Array.of(value) }]);
      if (isCompacted) await engine.compact(writer);
    };
    await put(1);
    cpSync(directory, backup, { recursive: true });
    await put(2);
    await using reader = await engine.openReader(place);

    if (how === 'renamed') renameSync(directory, join(root, 'replaced'));
    else
      for (const name of readdirSync(directory)) rmSync(join(directory, name), { recursive: true });
    cpSync(backup, directory, { recursive: true });
    await put(3);

    for (let attempt = 0; attempt < 2; attempt += 1) {
      try {
        reader.refresh();
      } catch (error) {
        expect(error).toMatchObject({ code: 'STORAGE_NOT_FOUND' });
        continue;
      }
      expect(reader.get(key)).toEqual(Uint8Array.of(3));
    }
  });

  it.each([
    ['in memory', () => ({ root: '', fileSystem: new MemoryFileSystem() })],
    ['on disk', () => ({ root: temporaryDirectory(), fileSystem: nodeFileSystem() })],
  ])('an idle reader keeps its state, at the cost of one copy (%s)', async (_, create) => {
    const { root, fileSystem } = create();
    const place = { directory: `${root}/data`, fileSystem };
    await using writer = await engine.openWriter(place);
    const write = async (from: number, to: number): Promise<void> => {
      for (let n = from; n <= to; n += 1) await writer.write(batchOf(n));
      await engine.compact(writer);
    };
    await write(1, 300);
    const aloneBytes = writer.status().bytes;
    const reader = await engine.openReader(place);
    await write(301, 500);

    checkState(reader, 300);
    const [held, ...others] = writer.status().readOnlyStores;
    expect([held?.owner, others]).toEqual([expect.stringContaining('process'), []]);
    expect(held!.heldBytes).toBeGreaterThan(0);
    expect(held!.heldBytes).toBeLessThanOrEqual(aloneBytes);

    const backedUp = reader.backup(`${root}/copy`);
    await writer.write(batchOf(501));
    expect([reader.refresh(), reader.refresh()]).toEqual([true, false]);
    checkState(reader, 501);
    await backedUp;
    await using copy = await engine.openWriter({ directory: `${root}/copy`, fileSystem });
    checkState(copy, 300);
    await expect(reader.backup(`${root}/copy`)).rejects.toMatchObject({ code: 'STORAGE_EXISTS' });

    await reader.close();
    expect(writer.status().readOnlyStores).toEqual([]);
    expect(() => reader.refresh()).toThrow('closed');
  });

  it.each(seeds)('readers match the model through 200 kills and pauses (seed %d)', async (seed) => {
    expect(await simulate(engine, seed, false)).toEqual({ wasFull: false, lostStates: 0 });
  });

  it.each(seeds)('readers are never wrong on a disk that fills up (seed %d)', async (seed) => {
    expect((await simulate(engine, seed, true)).wasFull).toBe(true);
  });
}

/** Kills either role, the writer also in the middle of its background work. */
async function simulate<Store extends Writer>(
  engine: SharedEngine<Store>,
  seed: number,
  fillsDisk: boolean,
): Promise<{ wasFull: boolean; lostStates: number }> {
  const random = seededRandom(seed);
  const disk = new SimDisk({ random });
  let lostStates = 0;
  const start = async <T>(
    open: (place: { directory: string; fileSystem: FileSystem }) => Promise<T>,
  ) => {
    const { fileSystem, kill } = disk.startProcess();
    return { kill, store: await open({ directory: 'data', fileSystem }) };
  };
  let writer = await start(engine.openWriter);
  let count = 0;
  const startReader = async () => ({
    ...(await start(engine.openReader)),
    count,
    snapshots: [] as { snapshot: Snapshot; count: number }[],
  });
  const readers = [await startReader(), await startReader()];
  const unlessChanged = (read: () => void): void => {
    try {
      read();
    } catch (error) {
      if ((error as StorageError).code !== 'STORAGE_CHANGED') throw error;
      lostStates += 1;
    }
  };

  for (let event = 0; event < 200; event += 1) {
    const isFull = fillsDisk && event % 20 >= 15;
    if (!isFull || event % 20 === 15) {
      disk.configure({
        capacityBytes: isFull ? Math.max(1, disk.status().bytes - 20_000) : 2 ** 30,
      });
    }

    // The readers are paused meanwhile.
    try {
      for (let left = drawInteger(random, 0, random() < 0.1 ? 150 : 12); left > 0; left -= 1) {
        await writer.store.write(batchOf(count + 1));
        count += 1;
      }
    } catch (error) {
      if ((error as StorageError).code !== 'STORAGE_FULL') throw error;
    }

    const index = drawInteger(random, 0, 1);
    const choice = random();
    if (choice < 0.3 && !isFull) {
      writer.kill();
      writer = await start(engine.openWriter);
    } else if (choice < 0.5) {
      readers[index]!.kill();
      readers[index] = await startReader();
    }
    expect(writer.store.status().readOnlyStores).toHaveLength(2);

    const reader = readers[index]!;
    if (random() < 0.3)
      reader.snapshots.push({ snapshot: reader.store.snapshot(), count: reader.count });
    unlessChanged(() => checkState(reader.store, reader.count));
    reader.store.refresh();
    reader.count = count;
    unlessChanged(() => checkState(reader.store, count));
    if (reader.snapshots.length > 1) {
      const oldest = reader.snapshots.shift()!;
      unlessChanged(() => checkState(oldest.snapshot, oldest.count));
      oldest.snapshot.release();
    }
  }
  return { wasFull: 'no space left' in disk.status().reached, lostStates };
}

/** `role` is a module that calls `runRole`, and `bin` the engine's command. Both run from bundles. */
export function describeReaderProcesses<Store extends Writer>(
  engine: SharedEngine<Store>,
  entryPoints: { readonly role: string; readonly bin: string },
): void {
  const events = Number(process.env.DS_KILLS ?? 8);

  it.skipIf(process.platform === 'win32')(
    `a reader matches the model through ${events} kills and pauses of either process`,
    { timeout: 60_000 + events * 5_000 },
    async () => {
      const cwd = temporaryDirectory();
      const place = { directory: join(cwd, 'data'), fileSystem: nodeFileSystem() };
      const format = { platform: 'node', format: 'esm', outExtension: { '.js': '.mjs' } } as const;
      buildSync({ ...format, entryPoints, outdir: cwd, bundle: true, conditions: ['@ds/source'] });
      writeFileSync(join(cwd, 'resolved'), '');
      const writer = new Role(cwd, 'writer');
      await writer.progress();
      const reader = new Role(cwd, 'reader');
      await reader.progress();

      const random = seededRandom(events);
      for (let event = 0; event < events; event += 1) {
        const [victim, other] = event % 2 === 0 ? [writer, reader] : [reader, writer];
        await delay(drawInteger(random, 0, 20));
        if (event % 4 < 2) await victim.restart();
        else {
          victim.signal('SIGSTOP');
          for (let i = 0; i < 5; i += 1) await other.progress();
          victim.signal('SIGCONT');
        }
        await victim.progress();
        await other.progress();
      }

      const backup = spawnSync(process.execPath, ['bin.mjs', 'backup', 'data', 'copy'], { cwd });
      expect(`${backup.status} ${backup.stdout}${backup.stderr}`).toBe('0 copied data to copy\n');
      await using copy = await engine.openWriter({ ...place, directory: join(cwd, 'copy') });
      expect(countIn(copy)).toBeGreaterThan(events);
      checkState(copy, countIn(copy));

      await reader.kill();
      await writer.kill();
      await using last = await engine.openWriter(place);
      expect(last.status().readOnlyStores).toEqual([]);
    },
  );
}

class Role {
  readonly #cwd: string;
  readonly #name: string;
  #child!: ChildProcess;
  /** Resolves with what the process has printed on stderr. */
  #ended!: Promise<string>;

  constructor(cwd: string, name: string) {
    this.#cwd = cwd;
    this.#name = name;
    this.#start();
    onTestFinished(() => this.kill());
  }

  /** Resolves at the next progress, and rejects if the process has ended. */
  async progress(): Promise<void> {
    const failure = await Promise.race([once(this.#child.stdout!, 'data'), this.#ended]);
    if (typeof failure === 'string') throw new Error(`the ${this.#name} has ended: ${failure}`);
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL');
    expect(await this.#ended).toBe('');
  }

  async restart(): Promise<void> {
    await this.kill();
    this.#start();
  }

  #start(): void {
    const child = spawn(process.execPath, ['role.mjs', this.#name], { cwd: this.#cwd });
    let errors = '';
    child.stdout.resume();
    child.stderr.on('data', (chunk) => {
      errors += chunk;
    });
    this.#child = child;
    this.#ended = once(child, 'close').then(() => errors);
  }
}
