/** Bodies that exceed memory go to an object store, whose failures do not fail requests. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { systemClock } from '@ds/clock';
import { type ObjectStore, openDirectoryObjects } from '@ds/objects';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { LargeBodies } from '../../src/cache/large-bodies.ts';
import { type Edge, Edges, MINUTE, read, until } from './edges.ts';

const CHUNKS = Array.from({ length: 200 }, (_, index) => `${index},`.padEnd(1_000, '.'));
const TEXT = CHUNKS.join('');
const STORAGE = { largeBodyBytes: 10_000, maxObjectBytes: 900_000 };

let directory: string;
let objects: ObjectStore;
let edges: Edges;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'ds-gateway-cache-'));
  objects = await openDirectoryObjects({ directory });
  edges = new Edges('a');
  replyWith({ 'content-length': String(TEXT.length) });
});

afterEach(async () => {
  await edges.close();
  await objects.close();
  rmSync(directory, { recursive: true });
});

function replyWith(headers: object, chunks = CHUNKS): void {
  edges.reply = () => ({
    headers: { ...MINUTE, etag: '"v1"', ...headers },
    body: Readable.from(chunks.map((chunk) => Buffer.from(chunk))),
  });
}

function open(store = objects): Promise<Edge> {
  return edges.open('a', { objects: store, storage: STORAGE });
}

async function keys(): Promise<string[]> {
  return (await objects.list()).objects.map(({ key }) => key);
}

/** A store whose disk is full after half of a body. */
function filling(): ObjectStore {
  const put: ObjectStore['put'] = async (_key, body) => {
    let bytes = 0;
    for await (const { length } of body as AsyncIterable<Buffer>) {
      bytes += length;
      if (bytes > TEXT.length / 2) break;
    }
    throw new Error('no space left');
  };
  return { ...objects, put };
}

it.each([true, false])(
  'a large body is served from the store (length known: %s)',
  async (isKnown) => {
    if (!isKnown) replyWith({});
    const edge = await open();
    expect(await Promise.all([edge.text('/a'), edge.text('/a')])).toEqual([TEXT, TEXT]);
    expect(await edge.text('/a', { range: 'bytes=150000-150003' })).toBe('150,');
    expect([edges.requests.length, edge.cacheStatus().objectBytes]).toEqual([1, TEXT.length]);
    expect(edge.cacheStatus().memoryBytes).toBeLessThan(10_000);
  },
);

it('a caller that does not read delays no other, and later gets the whole body', async () => {
  const edge = await open();
  const slow = await edge.ask('/a');
  expect(await edge.text('/a')).toBe(TEXT);
  expect((slow.body as Readable).readableLength).toBeLessThan(20_000);
  await edge.purge({ url: '/a' });
  expect([(await read(slow)).text, edges.requests.length]).toEqual([TEXT, 1]);
  await until(async () => (await keys()).length === 0);
});

it('a body that two requests fetch concurrently is written once', async () => {
  let puts = 0;
  const put: ObjectStore['put'] = (...args) => {
    puts += 1;
    return objects.put(...args);
  };
  const edge = await open({ ...objects, put });
  const first = await edge.ask('/a');
  await until(() => puts === 1);
  expect(await edge.text('/a', { 'cache-control': 'no-cache' })).toBe(TEXT);
  expect([(await read(first)).text, await edge.text('/a')]).toEqual([TEXT, TEXT]);
  expect([puts, edges.requests.length]).toEqual([1, 2]);
});

it('a body survives revalidation, and is deleted when it is evicted', async () => {
  const edge = await open();
  await edge.get('/a');
  const before = await keys();
  edges.skip(61);
  edges.reply = () => ({ status: 304, headers: MINUTE });
  expect([await edge.text('/a'), await edge.text('/a'), await keys()]).toEqual([
    TEXT,
    TEXT,
    before,
  ]);
  replyWith({});
  for (let file = 0; file < 8; file += 1) await edge.get(`/file/${file}`);
  expect(edge.cacheStatus().objectBytes).toBe(4 * TEXT.length);
  await until(async () => (await keys()).length === 4);
});

it('a body that is too large for the store is passed through', async () => {
  replyWith({}, [...CHUNKS, ...CHUNKS]);
  const edge = await open();
  expect(await edge.text('/a')).toBe(TEXT + TEXT);
  expect([await keys(), edges.problems]).toEqual([[], []]);
});

it('a body that is shorter than its length is not stored', async () => {
  replyWith({ 'content-length': String(TEXT.length + 1) });
  const edge = await open();
  await expect(edge.get('/a')).rejects.toThrow('bytes instead of');
  expect([await keys(), edge.cacheStatus().responses]).toEqual([[], 0]);
});

it('a full disk is reported, and every caller still gets the whole body', async () => {
  const edge = await open(filling());
  expect(await edge.text('/a')).toBe(TEXT);
  edges.skip(11);
  const detached = await edge.ask('/b');
  expect([await edge.text('/b'), (await read(detached)).text]).toEqual([TEXT, TEXT]);
  expect(new Set(edges.problems)).toEqual(
    new Set(['cache: cannot store a large body: no space left']),
  );
});

it('a failed preload names a full disk or a broken body', async () => {
  const edge = await open(filling());
  expect((await edge.push('/a', TEXT)).failed.a).toContain('the object store has failed');
  replyWith({ 'content-length': '2000' }, CHUNKS.slice(0, 1));
  expect((await edge.preload('/b')).failed).toEqual({ a: 'the body broke off' });
});

it('a lost object is a miss', async () => {
  const edge = await open();
  await edge.get('/a');
  for (const key of await keys()) await objects.delete(key);
  expect([await edge.text('/a'), edges.requests.length]).toEqual([TEXT, 2]);
  expect(edges.problems).toEqual([expect.stringContaining('is missing')]);
});

it('a gateway deletes what its earlier processes left, and nothing else', async () => {
  const others = ['gateway-cache/ab/old/1', 'photos/1'];
  for (const key of ['gateway-cache/a/old/1', ...others]) await objects.put(key, 'x');
  await open();
  await until(async () => (await keys()).length === 2);
  expect(await keys()).toEqual(others);
});

it('a disk that is full at the start is reported, and used once it has space', async () => {
  await objects.put('gateway-cache/a/old/1', 'x');
  let code: string | undefined = 'STORAGE_LOCKED';
  const large = new LargeBodies({
    self: 'a',
    clock: systemClock,
    onProblem: (problem) => edges.problems.push(problem),
    async objects() {
      if (code) throw Object.assign(new Error(code), { code });
      return objects;
    },
  });
  await expect(large.start()).rejects.toThrow('STORAGE_LOCKED');
  code = 'STORAGE_FULL';
  await large.start();
  expect(edges.problems).toEqual(['cache: cannot store a large body: STORAGE_FULL']);
  code = undefined;
  const body = await large.write(Readable.from([Buffer.from('tea')]), new AbortController().signal);
  expect(String(Buffer.concat(await (await body.read(0, 3)).toArray()))).toBe('tea');
  await until(async () => (await keys()).length === 1);
  await large.close();
});

it('a disk below maxObjectBytes evicts unused bodies, but not for one that cannot fit', async () => {
  const put: ObjectStore['put'] = async (...call) => {
    if ((await keys()).length < room) return objects.put(...call);
    throw Object.assign(new Error('no space left'), { code: 'OBJECTS_FULL' });
  };
  let room = 1;
  const edge = await open({ ...objects, put });
  await edge.get('/used');
  replyWith({ 'content-length': '225000' }, [...CHUNKS, ...CHUNKS.slice(0, 25)]);
  await edge.get('/too-large');
  expect(edge.cacheStatus().objectBytes).toBe(TEXT.length);

  room = 2;
  edges.skip(11);
  replyWith({});
  for (const path of ['/unused', '/used', '/new']) expect(await edge.text(path)).toBe(TEXT);
  await until(async () => (await keys()).length === 1);
  edges.skip(11);
  await edge.get('/new');
  const { length } = edges.requests;
  expect([await edge.text('/new'), await edge.text('/used')]).toEqual([TEXT, TEXT]);
  expect(edges.requests).toHaveLength(length);
});
