/** Salvaging a damaged store, and rewriting the tables of an intact one. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { drawInteger, drawOne, SimDisk, seededRandom } from '@ds/sim';
import { compareBytes, readWholeFile } from '@ds/storage/internal';
import type { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore one suite for all engines of the repository
import { testSalvage } from '../../../sim/test/engine-suites/salvage.ts';
import { parseFileName } from '../../src/files/file-names.ts';
import {
  type LostRange,
  type LsmStore,
  openLsm,
  openLsmStore,
  salvageLsmStore,
  snappyCodec,
} from '../../src/index.ts';
import { deflateCodec } from '../../src/node.ts';
import { text, toText } from '../text.ts';
import { DIRECTORY, filledStore, keyText, settled } from './filled.ts';

const contentsOf = (store: LsmStore): Map<string, string> =>
  new Map([...store.range()].map(({ key, value }) => [toText(key), toText(value)]));

/** A closed store with overwrites and both kinds of deletion, in its tables and in its log. */
async function closedStore(): Promise<{ fileSystem: MemoryFileSystem; kept: Map<string, string> }> {
  const { store, fileSystem } = await filledStore({ compression: snappyCodec() }, 200);
  for (let i = 0; i < 200; i += 3) {
    const key = text(keyText(i));
    await store.write([i % 2 ? { type: 'delete', key } : { type: 'put', key, value: text('new') }]);
    if (i % 99 > 0) continue;
    await store.write([
      { type: 'deleteRange', gte: text(keyText(i / 2)), lt: text(keyText(i / 2 + 5)) },
    ]);
  }
  await settled(store);
  const kept = contentsOf(store);
  await store.close();
  return { fileSystem, kept };
}

const covers = ({ gte, lte }: LostRange, key: Uint8Array): boolean =>
  (!gte || compareBytes(gte, key) <= 0) && (!lte || compareBytes(key, lte) <= 0);

describe('a salvage', () => {
  testSalvage(openLsmStore, salvageLsmStore);

  it('changes no key outside the ranges that it reports, whichever file is damaged', async () => {
    const { fileSystem, kept } = await closedStore();
    const random = seededRandom(1);
    const names = fileSystem.list(DIRECTORY).filter((name) => !name.includes('lock'));
    const reached = new Set<string>();
    for (let round = 0; round < 80; round += 1) {
      const name = names[round % names.length]!;
      const path = `${DIRECTORY}/${name}`;
      const intact = readWholeFile(fileSystem, path);
      const damage = drawOne(random, ['flip', 'flip', 'flip', 'cut', 'remove']);
      const at = drawInteger(random, 0, intact.length - 1);
      const flipped = intact.map((byte, i) => (i === at ? byte ^ 4 : byte));
      replace(fileSystem, path, damage === 'flip' ? flipped : intact.subarray(0, at));
      if (damage === 'remove') fileSystem.remove(path);

      const target = `saved-${round}`;
      const { entries, lost } = await salvageLsmStore({ directory: DIRECTORY, target, fileSystem });
      await using saved = await openLsmStore({ directory: target, fileSystem });
      await saved.verify();
      const found = contentsOf(saved);
      expect(entries).toBe(found.size);
      const changed = [...kept.keys(), ...found.keys()].filter((k) => kept.get(k) !== found.get(k));
      const unreported = changed.filter((key) => !lost.some((range) => covers(range, text(key))));
      expect(unreported, `${damage} at ${at} of ${name}`).toEqual([]);
      const { kind } = parseFileName(name)!;
      if (kind === 'table') expect(lost.every(({ gte, lte }) => gte && lte)).toBe(true);
      if (lost.length > 0) reached.add(kind);
      if (changed.length > 0 && changed.length < 6 && kind === 'table') reached.add('one block');
      if (kind === 'manifest' || kind === 'current') expect(changed).toEqual([]);
      replace(fileSystem, path, intact);
    }
    expect([...reached].sort()).toEqual(['current', 'log', 'manifest', 'one block', 'table']);
  });

  it.each(['log', 'manifest'])('blames the loss of a %s on no other file', async (kind) => {
    const { fileSystem } = await closedStore();
    const name = fileSystem.list(DIRECTORY).find((each) => parseFileName(each)?.kind === kind);
    const path = `${DIRECTORY}/${name}`;
    replace(fileSystem, path, new Uint8Array());

    const { lost } = await salvageLsmStore({ directory: DIRECTORY, target: 't', fileSystem });
    expect(new Set(lost.map((range) => range.path))).toEqual(new Set([path]));
  });

  it('reports a later log that has records but no header', async () => {
    const disk = new SimDisk({ random: seededRandom(1) });
    const place = () => ({ fileSystem: disk.fileSystem(), directory: DIRECTORY });
    const store = await openLsmStore({ ...place(), memtableBytes: 1024 });
    // The process dies before it can flush, so both logs are live.
    for (const key of ['a', 'b']) {
      store.write([{ type: 'put', key: text(key), value: new Uint8Array(2048) }]).catch(() => {});
    }
    disk.crash('process');
    const { fileSystem } = place();
    const logs = fileSystem.list(DIRECTORY).filter((name) => parseFileName(name)?.kind === 'log');
    expect(logs.length).toBeGreaterThan(1);
    fileSystem.open(`${DIRECTORY}/${logs[1]}`, { mode: 'write' }).write(0, new Uint8Array(40));

    const { entries, lost } = await salvageLsmStore({ ...place(), target: 't' });
    expect(entries).toBe(1);
    expect(lost).toMatchObject([{ gte: undefined, lte: undefined }]);
  });

  it('copies an intact store whole, and the copy accepts writes', async () => {
    const { fileSystem, kept } = await closedStore();
    const report = await salvageLsmStore({ directory: DIRECTORY, target: 't', fileSystem });
    expect(report).toEqual({ entries: kept.size, lost: [] });
    await using saved = await openLsmStore({ directory: 't', fileSystem });
    await saved.write([{ type: 'put', key: text(keyText(199)), value: text('later') }]);
    await saved.compactRange();
    expect(contentsOf(saved)).toEqual(kept.set(keyText(199), 'later'));
  });

  it('needs only the paths of a typed store, and reports its keys', async () => {
    const root = mkdtempSync(`${tmpdir()}/ds-salvage-`);
    onTestFinished(() => rmSync(root, { recursive: true, force: true }));
    const [directory, target] = [`${root}/damaged`, `${root}/saved`];
    const ids = Array.from({ length: 1_000 }, (_, id) => id);
    const db = await openLsm(directory);
    await db.write(ids.map((id) => ({ type: 'put', key: ['user', id], value: 'x'.repeat(50) })));
    await db.store.compactRange();
    await db.close();
    const table = readdirSync(directory).find((name) => parseFileName(name)?.kind === 'table');
    const bytes = readFileSync(`${directory}/${table}`);
    bytes[bytes.length >> 1]! ^= 1;
    writeFileSync(`${directory}/${table}`, bytes);

    const { lost } = await salvageLsmStore({ directory, target });
    await using saved = await openLsm(target);
    const missing = ids.filter((id) => saved.get(['user', id]) === undefined);
    expect(lost.map(({ typed }) => typed)).toEqual([
      { gte: ['user', missing[0]! - 1], lte: ['user', missing.at(-1)! + 1] },
    ]);
  });

  it('refuses a target with a store, a source without one, and an unknown codec', async () => {
    const { store, fileSystem } = await filledStore({ compression: deflateCodec() });
    await store.close();
    fileSystem.mkdir('empty');
    const codeOf = (directory: string, target: string, codecs = [deflateCodec()]): unknown =>
      salvageLsmStore({ directory, target, fileSystem, codecs }).catch(({ code }) => code);
    expect(await codeOf(DIRECTORY, DIRECTORY)).toBe('STORAGE_EXISTS');
    expect(await codeOf('empty', 't')).toBe('STORAGE_NOT_FOUND');
    expect(await codeOf(DIRECTORY, 't', [])).toBe('STORAGE_FORMAT');
  });
});

for (const compaction of ['leveled', 'tiered'] as const) {
  it(`a rewrite applies a new codec to every table of a ${compaction} store`, async () => {
    const filled = await filledStore({ compaction, compression: deflateCodec() });
    await filled.store.compactRange();
    await filled.store.close();
    const options = { ...filled.options, compression: snappyCodec() };
    const store = await openLsmStore({ ...options, codecs: [deflateCodec()] });
    const left: number[] = [];
    await store.compactRange({}, { rewrite: true, onProgress: (p) => left.push(p.tablesLeft) });
    expect(left.at(-1)).toBe(0);
    await store.close();
    await using withoutDeflate = await openLsmStore(options);
    await withoutDeflate.verify();
    expect(contentsOf(withoutDeflate)).toEqual(filled.contents);
  });
}

function replace(fileSystem: MemoryFileSystem, path: string, bytes: Uint8Array): void {
  const file = fileSystem.open(path, { mode: 'write' });
  file.truncate(0);
  file.write(0, bytes);
  file.close();
}
