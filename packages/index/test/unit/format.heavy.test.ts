/** The stored format: the goldens of each version, and decoders under damage. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { openJournal } from '@ds/journal';
import { jsonKv, openKv } from '@ds/kv';
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { encodeJson, Keys, SPACE } from '../../src/encoding.ts';
import { followJournal, followKv, type IndexChange } from '../../src/index.ts';
import { openParquet } from '../../src/parquet.ts';
import { codeOf } from '../failure.ts';
import { SUBJECTS } from '../simulation/subjects.ts';
import { withSlowMerges } from '../slow-merges.ts';

type Change = IndexChange<unknown, unknown>;
/** By kind: the changes that were applied, and the resulting keys and values in base64. */
type Golden = Record<string, { changes: Change[]; entries: [string, string][] }>;

/** By file: the kinds that it holds. */
const FILES = {
  'index-v1.json': ['text', 'places', 'series', 'graph', 'bitmap'],
  'text-v2.json': ['filtered text'],
  'text-v3.json': ['filtered text'],
};
const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

/** The text index has an unfinished merge, the places follow a `Kv`, and the graph a journal. */
async function record(kinds: readonly string[]): Promise<Golden> {
  const golden: Golden = {};
  for (const kind of kinds) {
    const subject = SUBJECTS[kind]!;
    const random = seededRandom(3);
    const store = new MemoryStore();
    const { index: into } = await subject.open(store);
    const changes = Array.from({ length: 16 }, (_, at): Change => {
      return { type: 'put', id: subject.id(at % 13), value: subject.value(random) };
    });
    if (kind === 'places')
      await followKv(await kvOf(changes), {
        into,
        prefix: '',
        once: true,
        flatMap: ({ value }) => [value],
      });
    else if (kind === 'graph') {
      await using journal = await openJournal({ store: new MemoryStore() });
      await journal.append([
        { stream: 's', records: changes.map((data) => ({ type: 'change', data })) },
      ]);
      await followJournal(journal, { into, once: true, map: ({ data }) => [data as Change] });
    } else for (const change of changes) await withSlowMerges(() => into.write([change]));
    golden[kind] = {
      changes,
      entries: Array.from(store.range(), ({ key, value }) => [base64(key), base64(value)]),
    };
  }
  return golden;
}

async function kvOf(changes: readonly Change[]) {
  const kv = jsonKv<{ id: unknown; value: unknown }>(await openKv({ store: new MemoryStore() }));
  for (const change of changes)
    if (change.type === 'put')
      await kv.put(`key/${change.id}`, { id: change.id, value: change.value });
  return kv;
}

/** By kind: its newest version. */
const GOLDEN: Golden = {};
const VERSIONS: [kind: string, file: string, golden: Golden[string]][] = [];
for (const [name, kinds] of Object.entries(FILES)) {
  const file = new URL(`../golden/${name}`, import.meta.url);
  // A golden is written once, when its version is introduced.
  if (!existsSync(file) && process.env.DS_WRITE_GOLDEN)
    writeFileSync(file, `${JSON.stringify(await record(kinds))}\n`);
  Object.assign(GOLDEN, JSON.parse(readFileSync(file, 'utf8')));
  for (const kind of kinds) VERSIONS.push([kind, name, GOLDEN[kind]!]);
}

async function restore(kind: string, golden = GOLDEN[kind]!): Promise<MemoryStore> {
  const store = new MemoryStore();
  await store.write(
    golden.entries.map(([key, value]) => ({
      type: 'put',
      key: Buffer.from(key, 'base64'),
      value: Buffer.from(value, 'base64'),
    })),
  );
  return store;
}

it.each(VERSIONS)('%s in %s opens whole, and takes updates', async (kind, _file, golden) => {
  const subject = SUBJECTS[kind]!;
  const [stored, rebuilt] = [
    await subject.open(await restore(kind, golden)),
    await subject.open(new MemoryStore()),
  ];
  await rebuilt.index.write(golden.changes);
  expect(stored.observe()).toEqual(rebuilt.observe());
  for (const { index } of [stored, rebuilt]) {
    await index.delete(subject.id(1));
    await index.put(subject.id(20), subject.value(seededRandom(1)));
  }
  expect(stored.observe()).toEqual(rebuilt.observe());
});

it('version 1 of the checkpoints is understood', async () => {
  const places = await SUBJECTS.places!.open(await restore('places'));
  await followKv(await kvOf([]), { into: places.index, prefix: '', once: true });
  expect(places.observe()).toEqual([]);
  const { index: into } = await SUBJECTS.graph!.open(await restore('graph'));
  await using journal = await openJournal({ store: new MemoryStore() });
  await journal.append([{ stream: 'other', records: new Array(20).fill({ type: 'x' }) }]);
  expect(await codeOf(() => followJournal(journal, { into, map: () => [] }))).toBe(
    'INDEX_SOURCE_CHANGED',
  );
});

it('a later format is rejected', async () => {
  const store = await restore('text');
  await store.write([
    { type: 'put', key: new Keys('text').of(SPACE.header), value: encodeJson({ format: 4 }) },
  ]);
  expect(await codeOf(() => SUBJECTS.text!.open(store))).toBe('INDEX_FORMAT');
});

it.each(Object.keys(SUBJECTS))(
  'a damaged record of %s never causes an untyped error',
  async (kind) => {
    const random = seededRandom(Number(process.env.DS_FIRST_SEED ?? 0));
    const store = await restore(kind);
    const { observe } = await SUBJECTS[kind]!.open(store);
    const entries = [...store.range()].filter(({ value }) => value.length > 0);
    for (let round = 0; round < 60; round += 1) {
      const { key, value } = drawOne(random, entries);
      const at = drawInteger(random, 0, value.length - 1);
      const damaged =
        round % 2 === 0 ? value.subarray(0, at) : value.with(at, drawInteger(random, 0, 255));
      await store.write([{ type: 'put', key, value: damaged }]);
      expect(await codeOf(observe)).toMatch(/^(no error|INDEX_)/);
      await store.write([{ type: 'put', key, value }]);
    }
  },
);

it('version 1 of the Parquet checksums is verified', async () => {
  const bytes = readFileSync(new URL('../golden/rows-v1.parquet', import.meta.url));
  const read = async (file: Uint8Array) => {
    for await (const rows of (await openParquet(file)).rows()) return rows;
    return [];
  };
  const row = { s: 'golden', i: 1, l: 2n, d: 0.5, b: true, t: new Date(3), y: Uint8Array.of(4) };
  expect(await read(new Uint8Array(bytes))).toEqual([row]);
  bytes.write('w', bytes.indexOf('golden'));
  await expect(read(bytes)).rejects.toThrow(/'s' is damaged .* fails its checksum/);
});
