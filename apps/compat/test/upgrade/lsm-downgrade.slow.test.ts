/** The previous release, with its own Snappy codec, and this checkout take turns at one LSM tree. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { seededRandom } from '@ds/sim';
import { type LsmStore, openLsm } from '@ds/storage-lsm';
import { expect, onTestFinished, test } from 'vitest';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

type Release = typeof import('./released-lsm.ts');

const KEYS = 3_000;
/** Large enough for the flushes and compactions in WebAssembly. */
const SIZES = { memtableBytes: 512 * 1024 };

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

test.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
  `${PREVIOUS_RELEASE} reads and compacts the tables of openLsm, which then reads those of the release`,
  async () => {
    const work = mkdtempSync(join(tmpdir(), 'ds-lsm-'));
    onTestFinished(() => rmSync(work, { recursive: true, force: true }));
    const [checkout, file] = [join(work, 'release'), join(work, 'old.mjs')];
    extractRelease(PREVIOUS_RELEASE, checkout);
    await bundle(join(import.meta.dirname, 'released-lsm.ts'), checkout, file);
    const old: Release = await import(pathToFileURL(file).href);

    const directory = join(work, 'data');
    const random = seededRandom(1);
    const model = new Map<string, string>();
    let dataBytes = 0;

    /** Values of up to three blocks, in which noise alternates with repeats of any length. */
    const drawValue = (): Uint8Array => {
      const noise = Buffer.from(Array.from({ length: 1 + random() * 80 }, () => random() * 256));
      return Buffer.alloc(Math.floor(random() ** 6 * 6_000), noise);
    };
    const check = async (store: LsmStore): Promise<void> => {
      await store.verify();
      const scanned = Array.from(store.range(), ({ key, value }) => `${hex(key)} ${hex(value)}`);
      expect(scanned).toEqual(Array.from(model, (entry) => entry.join(' ')).sort());
      const found = [...model.keys()].map((key) => hex(store.get(Buffer.from(key, 'hex'))!));
      expect(found).toEqual([...model.values()]);
    };

    {
      await using db = await openLsm(directory, { ...SIZES, encoding: 'bytes', compactor: false });
      for (let put = 0; put < 2 * KEYS; put += 1) {
        const value = drawValue();
        dataBytes += value.length;
        await db.put(Math.floor(random() * KEYS), value);
        if (put === KEYS) await db.store.compactRange();
      }
      for (const { key, value } of db.store.range()) model.set(hex(key), hex(value));
      expect(model.size).toBeGreaterThan(KEYS / 2);
      expect(db.store.status().merges).toBeGreaterThan(0);
      expect(db.store.approximateSize()).toBeLessThan(dataBytes / 3);
    }
    {
      const codec = { fileSystem: old.nodeFileSystem(), compression: old.snappyCodec() };
      await using store = await old.openLsmStore({ ...SIZES, ...codec, directory });
      await check(store);
      for (const key of [...model.keys()].filter((_, index) => index % 7 === 1)) {
        await store.write([{ type: 'delete', key: Buffer.from(key, 'hex') }]);
        model.delete(key);
      }
      await store.compactRange();
      expect(store.status().merges).toBeGreaterThan(0);
    }
    await using db = await openLsm(directory, { encoding: 'bytes' });
    await check(db.store);
  },
);
