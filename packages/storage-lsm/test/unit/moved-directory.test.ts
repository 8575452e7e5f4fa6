/** Directories that are moved, exchanged or removed while a store has them open. */
import { mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeFileSystem } from '@ds/storage/node';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type LsmStore, openLsmStore } from '../../src/index.ts';
import { text, toText } from '../text.ts';

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'moved-'));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

const KEY = text('which');
const said = (store: Pick<LsmStore, 'get'>): string => toText(store.get(KEY) ?? text('nothing'));

it('a path opens the store that it currently names, also on a shared file system', async () => {
  const fileSystem = nodeFileSystem();
  const open = (name: string) => openLsmStore({ directory: join(root, name), fileSystem });
  const write = (store: LsmStore, which: string) =>
    store.write([{ type: 'put', key: KEY, value: text(which) }]);
  const next = await open('next');
  await write(next, 'new');
  await next.close();
  const old = await open('current');
  await write(old, 'old');
  renameSync(join(root, 'current'), join(root, 'before'));
  renameSync(join(root, 'next'), join(root, 'current'));
  const reader = await openLsmStore({
    directory: join(root, 'current'),
    fileSystem,
    readOnly: true,
  });
  expect(said(reader)).toBe('new');
  await reader.close();
  const current = await open('current');
  expect(said(current)).toBe('new');
  await write(current, 'newest');
  await old.close();
  await current.close();
  await using again = await open('current');
  expect(said(again)).toBe('newest');
  await using before = await open('before');
  expect(said(before)).toBe('old');
});

it('a removed directory can be reused, and its former store fails on close', async () => {
  const fileSystem = nodeFileSystem();
  const directory = join(root, 'd');
  for (const isMade of [true, false]) {
    const forgotten = await openLsmStore({ directory, fileSystem });
    await forgotten.write([{ type: 'put', key: KEY, value: text('old') }]);
    rmSync(directory, { recursive: true });
    if (isMade) mkdirSync(directory);
    const store = await openLsmStore({ directory, fileSystem });
    expect(said(store)).toBe('nothing');
    await store.close();
    await expect(forgotten.close()).rejects.toThrow(/removed while in use/);
    rmSync(directory, { recursive: true });
  }
});

it('no write is acknowledged as durable in a removed directory', async () => {
  const directory = join(root, 'd');
  const store = await openLsmStore({ directory, fileSystem: nodeFileSystem() });
  const write = () => store.write([{ type: 'put', key: KEY, value: text('x') }], { durable: true });
  await write();
  rmSync(directory, { recursive: true });
  const failed = { code: 'STORAGE_FAILED', message: /removed while in use/ };
  await expect(write()).rejects.toMatchObject(failed);
  await store.close();
});
