/** Stores, logs and unrelated user files that end up in the same directory. */
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openRaftLog } from '@ds/raft';
import type { KeyValueStore } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

let root: string;
let directory: string;
const home = process.cwd();
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ds-directory-'));
  directory = join(root, 'data');
  mkdirSync(directory);
});
afterEach(() => {
  process.chdir(home);
  rmSync(root, { recursive: true, force: true });
});

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/** An open store or log. */
interface Opened {
  write(name: string, length?: number): Promise<void>;
  count(): number;
  close(): Promise<void>;
}

const ofStore = (store: KeyValueStore): Opened => ({
  write: (name, length = 10) =>
    store.write([{ type: 'put', key: bytes(name), value: new Uint8Array(length) }], {
      durable: true,
    }),
  count: () => [...store.range()].length,
  close: () => store.close(),
});

async function openLog(place: string): Promise<Opened> {
  const where = { fileSystem: nodeFileSystem(), directory: place };
  const log = await openRaftLog({ ...where, self: 'a', clusterId: 'c', segmentBytes: 65_536 });
  let last = log.recovered().lastIndex;
  return {
    write: async (_, length = 10) => {
      last += 1;
      const command = new Uint8Array(length);
      log.write({ entries: [{ index: last, term: 1, kind: 'command', command, tag: undefined }] });
      await log.sync();
    },
    count: () => log.recovered().lastIndex,
    close: () => log.close(),
  };
}

const KINDS: Readonly<Record<string, (place: string) => Promise<Opened>>> = {
  'an LSM store': async (place) =>
    ofStore(await openLsmStore({ directory: place, fileSystem: nodeFileSystem() })),
  'a B+tree store': async (place) =>
    ofStore(await openBtreeStore({ directory: place, fileSystem: nodeFileSystem() })),
  'a Raft log': openLog,
};

const kinds = Object.keys(KINDS);
const pairs = kinds.flatMap((a) => kinds.filter((b) => b !== a).map((b) => [a, b] as const));

/** All files below `place`, with their contents. */
function filesIn(place: string): Record<string, string> {
  const names = readdirSync(place, { recursive: true, encoding: 'utf8' }).sort();
  return Object.fromEntries(
    names.map((name) => {
      const path = join(place, name);
      return [name, statSync(path).isFile() ? readFileSync(path, 'latin1') : 'a directory'];
    }),
  );
}

describe('a directory has one owner', () => {
  it.each(pairs)('%s keeps %s out, closed and open, and nothing is touched', async (own, other) => {
    const first = await KINDS[own]!(directory);
    await first.write('a');
    await expect(KINDS[other]!(directory)).rejects.toThrow(/holds .* an empty directory instead/);
    await first.close();
    const before = filesIn(directory);
    await expect(KINDS[other]!(directory)).rejects.toMatchObject({ code: 'STORAGE_FORMAT' });
    expect(filesIn(directory)).toEqual(before);
    const again = await KINDS[own]!(directory);
    expect(again.count()).toBe(1);
    await again.close();
  });

  it.each(kinds)("%s is not created inside another product's database", async (kind) => {
    for (const files of [
      { CURRENT: 'MANIFEST-000002\n', '000003.log': '', LOCK: '', 'MANIFEST-000002': 'x' },
      { 'data.mdb': 'pages', 'lock.mdb': '' },
      { CURRENT: 'DSLSMCUR\x01', '000001.log': 'DSLSMLOG\x01' },
      { '0000000000000001.log': 'DSRAFTLG\x01' },
    ]) {
      for (const [name, content] of Object.entries(files)) {
        writeFileSync(join(directory, name), content);
      }
      const before = filesIn(directory);
      const isOldStore = '000001.log' in files;
      const message = isOldStore ? /in format 1.*ds-migrate/ : /holds .*nothing in it was touched/;
      await expect(KINDS[kind]!(directory)).rejects.toThrow(message);
      expect(filesIn(directory)).toEqual(before);
      for (const name of Object.keys(files)) rmSync(join(directory, name));
    }
  });
});

const STRANGERS = [
  ...['1.log', '0000000000000001.log', '20261217.log', 'a.log', '7.table', '000007.table'],
  ...['app.tmp', '12.tmp', 'notes.txt', '1.json', 'LOCK', 'LOCK.12345', 'MANIFEST-000001'],
  ...['snapshot', 'snapshot.part', 'log.part', 'tree.new', 'lock', 'lock.3', 'CURRENT.new'],
  // Even under names that a store might give next.
  ...['lsm-log-000900', 'lsm-table-000901', 'lsm-manifest-000902', 'lsm-current-000903'],
  ...['tree-log-000900', 'tree-new-000901', 'raft-log-zz-part', 'raft-snapshot-part'],
];

describe('unrelated files in the directory', () => {
  it.each(kinds)('is left alone by %s, and does no harm', async (kind) => {
    const put = (names: readonly string[]): void => {
      for (const name of names) writeFileSync(join(directory, name), 'mine\n'.repeat(500));
    };
    put(STRANGERS.slice(0, 9));
    // Opening a FIFO to inspect it would block forever.
    spawnSync('mkfifo', [join(directory, 'pipe')]);
    let opened = await KINDS[kind]!(directory);
    for (let i = 0; i < 4; i += 1) await opened.write(`k${i}`, 5_000);
    await opened.close();
    put(STRANGERS);
    for (let life = 0; life < 3; life += 1) {
      opened = await KINDS[kind]!(directory);
      expect(opened.count()).toBe(4 + life);
      await opened.write(`later ${life}`);
      await opened.close();
    }
    const mine = STRANGERS.filter(
      (name) => readFileSync(join(directory, name), 'utf8') === 'mine\n'.repeat(500),
    );
    expect(mine).toEqual(STRANGERS);
  });
});

describe('a directory that is moved', () => {
  it.each(kinds)('%s keeps its directory when the working directory changes', async (kind) => {
    const [here, there] = ['here', 'there'].map((name) => join(root, name)) as [string, string];
    for (const place of [here, there]) mkdirSync(place);
    process.chdir(there);
    const other = await KINDS[kind]!('data');
    await other.write('precious');
    await other.close();
    const before = filesIn(there);
    process.chdir(here);
    const opening = KINDS[kind]!('data');
    process.chdir(there);
    const mine = await opening;
    for (let i = 0; i < 20; i += 1) await mine.write(`k${i}`, 1_000_000);
    await mine.close();
    expect(filesIn(there)).toEqual(before);
    const again = await KINDS[kind]!(join(here, 'data'));
    expect(again.count()).toBe(20);
    await again.close();
  });

  it.each(kinds)(
    '%s survives a rename, and does not touch a new directory at the old path',
    async (kind) => {
      const moved = join(root, 'moved');
      const mine = await KINDS[kind]!(directory);
      await mine.write('before');
      renameSync(directory, moved);
      const other = await KINDS[kind]!(directory);
      await other.write('other');
      await other.close();
      const before = filesIn(directory);
      for (let i = 0; i < 20; i += 1) await mine.write(`k${i}`, 1_000_000);
      await mine.close();
      expect(filesIn(directory)).toEqual(before);
      const again = await KINDS[kind]!(moved);
      expect(again.count()).toBe(21);
      await again.close();
    },
  );

  it.each(kinds)('%s can be copied while open, and the copy is independent', async (kind) => {
    const copy = join(root, 'copy');
    const original = await KINDS[kind]!(directory);
    await original.write('a');
    cpSync(directory, copy, { recursive: true });
    const second = await KINDS[kind]!(copy);
    expect(second.count()).toBe(1);
    await second.write('b');
    await expect(KINDS[kind]!(directory)).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
    await second.close();
    expect(original.count()).toBe(1);
    await original.close();
  });
});

it('uses no file names that version control, backups or log rotation skip', async () => {
  for (const [i, kind] of kinds.entries()) {
    const place = join(root, String(i));
    const opened = await KINDS[kind]!(place);
    await opened.write('a');
    for (const name of readdirSync(place)) {
      expect(name).not.toMatch(/\.(log|tmp|temp|bak|old|lock|pid|part|cache|swp)$|~$|^\.|^logs?$/i);
    }
    await opened.close();
  }
});

it("a closed B+tree's data file is a complete store, and its absence is detected", async () => {
  const store = await KINDS['a B+tree store']!(directory);
  await store.write('a');
  await store.close();
  const copy = join(root, 'copy');
  mkdirSync(copy);
  cpSync(join(directory, 'tree.data'), join(copy, 'tree.data'));
  const options = { directory: copy, fileSystem: nodeFileSystem() };
  const reader = await openBtreeStore({ ...options, readOnly: true });
  expect([...reader.range()].length).toBe(1);
  await reader.close();
  const again = await KINDS['a B+tree store']!(copy);
  expect(again.count()).toBe(1);
  await again.write('b');
  await again.close();
  rmSync(join(copy, 'tree.data'));
  await expect(KINDS['a B+tree store']!(copy)).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
});
