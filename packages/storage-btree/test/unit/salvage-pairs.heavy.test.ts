/** Salvage after damage to every page, and to every pair of pages, of a store that has crashed. */
import { isDeepStrictEqual } from 'node:util';
import type { Encoding } from '@ds/storage';
import { isDamage } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openBtree, salvageBtreeStore } from '../../src/index.ts';
import { META_BYTES, META_SLOT_BYTES } from '../../src/pages/tree-file.ts';
import { text } from '../text.ts';
import { TINY } from '../tiny.ts';
import { damaged, diskWith, filesOf } from './store-files.ts';

/** Long keys that differ at both ends give three levels in few pages. */
const KEYS = Array.from({ length: 30 }, (_, i) => `${Math.floor(i / 5)}${'-'.repeat(96)}${i % 5}`);
const UNREADABLE = Symbol('unreadable');

const open = (directory: string, fileSystem: MemoryFileSystem, encoding: Encoding) =>
  openBtree<unknown, string, Encoding>(directory, {
    ...TINY,
    fileSystem,
    encoding,
    readOnly: true,
  });

/** Its tree has outdated leaves and an overflow value, and its log has each kind of write. */
async function crashedStore(encoding: Encoding) {
  const valueFor = (mark: string, length = 82): unknown => {
    const padded = mark.padEnd(length, '.');
    return { json: { padded }, msgpack: { padded }, text: padded, bytes: text(padded) }[encoding];
  };
  const fileSystem = new MemoryFileSystem();
  await using db = await openBtree<unknown, string, Encoding>('d', {
    ...TINY,
    fileSystem,
    encoding,
  });
  await db.bulkLoad(KEYS.map((key, i) => ({ key, value: valueFor(`loaded ${i}`) })));
  await db.put(KEYS[12]!, valueFor('overflow', 600));
  await db.delete(KEYS[13]!);
  await db.store.checkpoint();
  expect(db.store.status().levels).toBe(3);

  await db.put(KEYS[1]!, valueFor('logged'));
  await db.delete(KEYS[8]!);
  await db.write([{ type: 'deleteRange', gte: KEYS[20]!, lt: KEYS[23]! }], { durable: true });
  return { files: filesOf(fileSystem), values: db.getMany(KEYS) };
}

function unreadable(error: unknown): symbol {
  if (isDamage(error)) return UNREADABLE;
  throw error;
}

function valuesIn(db: { get(key: string): unknown }): unknown[] {
  return KEYS.map((key) => {
    try {
      return db.get(key);
    } catch (error) {
      return unreadable(error);
    }
  });
}

it.for(['json', 'msgpack', 'text', 'bytes'] as const)(
  'salvage keeps all that get can read, reports the rest, and changes nothing: %s',
  async (encoding, { annotate }) => {
    const { files, values } = await crashedStore(encoding);
    const pages = [0, META_SLOT_BYTES];
    for (let at = META_BYTES; at < files.get('tree.data')!.length; at += 512) pages.push(at);
    const cases = pages.flatMap((a, i) => [[a], ...pages.slice(i + 1).map((b) => [a, b])]);
    const reached = { lost: 0, beyondGet: 0, closed: 0 };

    for (const places of cases) {
      const before = damaged(
        files,
        places.map((at) => at + 30),
      );
      const fileSystem = diskWith(before);
      const report = await salvageBtreeStore({ fileSystem, directory: 'd', target: 't' }).catch(
        unreadable,
      );
      expect(isDeepStrictEqual(filesOf(fileSystem), before), `${places}`).toBe(true);
      if (typeof report === 'symbol') {
        expect(places).toEqual([0, META_SLOT_BYTES]);
        continue;
      }

      const original = await open('d', fileSystem, encoding).catch(unreadable);
      const readable =
        typeof original === 'symbol' ? KEYS.map(() => UNREADABLE) : valuesIn(original);
      if (typeof original === 'symbol') reached.closed += 1;
      await using copy = await open('t', fileSystem, encoding);
      expect((await copy.store.verify()).entries).toBe(report.entries);

      for (const [i, value] of valuesIn(copy).entries()) {
        const wasReadable = readable[i] !== UNREADABLE;
        if (isDeepStrictEqual(value, values[i])) {
          if (!wasReadable && value !== undefined) reached.beyondGet += 1;
          continue;
        }
        reached.lost += 1;
        const key = KEYS[i]!;
        const isReported = report.lost.some(
          ({ typed: { gte = key, lte = key } }) => gte! <= key && key <= lte!,
        );
        const isWrong = value !== undefined && value !== UNREADABLE;
        if (wasReadable || isWrong || !isReported) {
          expect.fail(JSON.stringify({ places, i, wasReadable, isWrong, isReported }));
        }
      }
    }
    await annotate(JSON.stringify({ pages: pages.length, cases: cases.length, ...reached }));
    expect(Math.min(...Object.values(reached))).toBeGreaterThan(0);
  },
);
