/** Stale records in a recycled log file must never be replayed. */
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { openLsmStore } from '../../src/index.ts';
import { BUGS, patchedOpener } from '../planted.ts';
import { text, toText } from '../text.ts';
import { TINY } from '../tiny.ts';

const OPTIONS = { ...TINY, memtableBytes: 1024, directory: 'd' };
const KEYS = 7;

/** Counts created files, and recycled files renamed over them. */
class CountingFileSystem extends MemoryFileSystem {
  logsMade = 0;
  logsRenamed = 0;

  override open(...[path, options]: Parameters<MemoryFileSystem['open']>) {
    if (path.includes('lsm-log-') && options.mode === 'create') this.logsMade += 1;
    return super.open(path, options);
  }

  override rename(from: string, to: string): void {
    if (to.includes('lsm-log-')) this.logsRenamed += 1;
    super.rename(from, to);
  }
}

/** The files of a store whose process was killed after `count` writes. */
async function killedAfter(count: number): Promise<CountingFileSystem> {
  const fileSystem = new CountingFileSystem();
  const store = await openLsmStore({ ...OPTIONS, fileSystem });
  for (let i = 0; i < count; i += 1) {
    const value = text(`value ${i} `.padEnd(90, 'v'));
    await store.write([{ type: 'put', key: text(`key ${i % KEYS}`), value }], { durable: true });
  }
  const copy = new CountingFileSystem();
  Object.assign(copy, { logsMade: fileSystem.logsMade, logsRenamed: fileSystem.logsRenamed });
  copy.mkdir('d');
  for (const name of fileSystem.list('d').filter((each) => each !== 'lsm-lock')) {
    const file = fileSystem.open(`d/${name}`, { mode: 'read' });
    const bytes = new Uint8Array(file.size());
    file.read(0, bytes);
    MemoryFileSystem.prototype.open.call(copy, `d/${name}`, { mode: 'create' }).write(0, bytes);
  }
  await store.close();
  return copy;
}

/** Whether the store holds just the newest value of each key. */
async function isRight(
  fileSystem: MemoryFileSystem,
  count: number,
  open = openLsmStore,
): Promise<boolean> {
  await using store = await open({ ...OPTIONS, fileSystem });
  const found = [...store.range()].map(({ key, value }) => `${toText(key)}=${toText(value)}`);
  const expected = Array.from({ length: KEYS }, (_, key) => {
    const newest = count - 1 - ((((count - 1 - key) % KEYS) + KEYS) % KEYS);
    return `key ${key}=${`value ${newest} `.padEnd(90, 'v')}`;
  });
  return found.join() === expected.join();
}

describe('a recycled log', () => {
  it('is recovered without its stale records', async () => {
    for (let count = 100; count < 140; count += 1) {
      const fileSystem = await killedAfter(count);
      expect(fileSystem.logsRenamed).toBeGreaterThan(5);
      expect(fileSystem.logsMade - fileSystem.logsRenamed).toBeLessThan(6);
      expect(await isRight(fileSystem, count), `after ${count}`).toBe(true);
    }
  });

  it('returns old values if stale records are not detected (planted)', async () => {
    const careless = await patchedOpener(
      BUGS['old records of a log used again are replayed']!.patch!,
    );
    let wrong = 0;
    for (let count = 100; count < 140; count += 1) {
      const outcome = await isRight(await killedAfter(count), count, careless).catch(() => false);
      if (!outcome) wrong += 1;
    }
    expect(wrong).toBeGreaterThan(0);
  });
});
