/** Formats that programs write: kv-store data directories, `dskv` backups, journal exports. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { reservePorts } from '@ds/internal/reserve-ports';
import { defineFormat, type Format, json, openFiles, waitUntil, withOpen } from './format.ts';
import { appendOneMore, appendParcels, openEmbeddedJournal, recordsOf } from './journal.ts';

/** Paths of JavaScript files. */
export interface Programs {
  readonly server: string;
  readonly dskv: string;
  readonly journal: string;
  /** A project in which `ds-journal` finds `@ds/storage-lsm`. */
  readonly project: string;
}

async function run(program: string, args: readonly string[], cwd?: string): Promise<string> {
  return (await promisify(execFile)(process.execPath, [program, ...args], { cwd })).stdout;
}

interface Entry {
  readonly key?: string;
  readonly value?: string;
  readonly version: number;
}

async function startServers(directory: string, programs: Programs, size = 1, engine = 'lsm') {
  const ports = await reservePorts(2 * size);
  const nodes = Array.from({ length: size }, (_, n) => ({
    id: `n${n + 1}`,
    http: `127.0.0.1:${ports[2 * n]}`,
    listen: `127.0.0.1:${ports[2 * n + 1]}`,
  }));
  const keyFile = `${directory}.key`;
  writeFileSync(keyFile, randomBytes(16).toString('hex'));
  let log = '';
  const servers = nodes.map(({ id, http, listen }) => {
    const args = ['--id', id, '--data', join(directory, id), '--http', http, '--engine', engine];
    if (size > 1) args.push('--listen', listen, '--key-file', keyFile);
    if (size > 1 && !existsSync(join(directory, id))) args.push('--bootstrap');
    for (const peer of nodes)
      if (peer.id !== id) args.push('--peer', `${peer.id}=ws://${peer.listen}`);
    args.push('--snapshot-entries', '100', '--supervised');
    const child = spawn(process.execPath, [programs.server, ...args]);
    for (const output of [child.stdout, child.stderr]) output.on('data', (chunk) => (log += chunk));
    return { child, closed: once(child, 'close') };
  });
  const urls = nodes.map(({ http }) => `http://${http}`);

  /** Retries while a server starts or the cluster has no leader. */
  const request = async (path: string, init?: RequestInit, url = urls[0]): Promise<Response> => {
    let response: Response | undefined;
    await waitUntil(`${url}${path}`, async () => {
      assert.ok(
        servers.every(({ child }) => child.exitCode === null),
        `a server exited:\n${log}`,
      );
      const [attempt] = await Promise.allSettled([fetch(`${url}${path}`, init)]);
      response = attempt.status === 'fulfilled' ? attempt.value : undefined;
      return response !== undefined && response.status < 500;
    });
    assert.ok(response!.ok, `${path} answered ${response!.status}`);
    return response!;
  };
  return {
    request,
    async put(key: string, body: BodyInit): Promise<number> {
      const { headers } = await request(`/kv/${key}`, { method: 'PUT', body });
      return Number(headers.get('etag')!.replaceAll('"', ''));
    },
    /** All entries, which must be the same on every node. */
    async scan(): Promise<Entry[]> {
      const pages: Entry[][] = [];
      for (const url of urls) {
        pages.push((await (await request('/kv?limit=1000', {}, url)).json()).entries);
      }
      for (const page of pages) assert.deepEqual(page, pages[0]);
      return pages[0]!;
    },
    async dskv(...args: string[]): Promise<void> {
      await request('/kv?limit=1');
      await run(programs.dskv, ['--endpoints', urls.join(), ...args]);
    },
    async close(): Promise<void> {
      for (const { child } of servers) child.kill('SIGTERM');
      await Promise.all(servers.map(({ closed }) => closed));
    },
  };
}

type Servers = Awaited<ReturnType<typeof startServers>>;

async function fillStore(servers: Servers): Promise<void> {
  // More writes than `--snapshot-entries`.
  for (let n = 0; n < 130; n++) await servers.put(`city/${10 + (n % 30)}`, `census ${n}`);
  await servers.put('binary%FF', Uint8Array.of(255, 0, 254));
  await servers.put('empty', '');
  await servers.request('/kv/city/11', { method: 'DELETE' });
  await servers.scan();
}

function dataDirectory(name: string, size: number, engine: string): Format<Programs> {
  return defineFormat({
    name,
    open: (directory, programs: Programs) => startServers(directory, programs, size, engine),
    fill: fillStore,
    read: (servers) => servers.scan(),
    async update(servers, before) {
      const version = await servers.put('later', 'added');
      assert.ok(
        before.every((entry) => entry.version < version),
        'versions must increase',
      );
      return [...before, { key: 'later', value: 'added', version }];
    },
  });
}

/** A restore assigns new versions. */
const contentOf = async (servers: Servers) =>
  (await servers.scan()).map(({ version: _, ...content }) => content);

const backup: Format<Programs> = {
  name: 'dskv-backup',
  write: (directory, programs) =>
    withOpen(startServers(`${directory}.scratch`, programs), async (servers) => {
      await fillStore(servers);
      await servers.dskv('backup', join(directory, 'store.backup'));
      return contentOf(servers);
    }),
  check: (directory, records, programs) =>
    withOpen(startServers(`${directory}.scratch`, programs), async (servers) => {
      const file = join(directory, 'store.backup');
      await servers.dskv('restore', file);
      assert.deepEqual(await contentOf(servers), records);
      await servers.put('later', 'added');
      await servers.dskv('backup', file);
      await servers.put('later', 'written after the backup');
      await servers.dskv('restore', '--replace', file);
      const added = { key: 'later', value: 'added' };
      assert.deepEqual(await contentOf(servers), [...(records as object[]), added]);
    }),
};

/** An import assigns new times. */
const importedOf = (directory: string) =>
  withOpen(openEmbeddedJournal(directory), async ({ journal }) =>
    json((await recordsOf(journal)).map(({ recordedAt: _, ...record }) => record)),
  );

const journalExport: Format<Programs> = {
  name: 'journal-export',
  async write(directory, { journal, project }) {
    const store = `${directory}.scratch`;
    await withOpen(openEmbeddedJournal(store), (opened) => appendParcels(opened.journal));
    openFiles(directory).set('export.jsonl', await run(journal, ['export', store], project));
    return importedOf(store);
  },
  async check(directory, records, { journal, project }) {
    const store = `${directory}.scratch`;
    await run(journal, ['import', store, join(directory, 'export.jsonl')], project);
    assert.deepEqual(await importedOf(store), records);
    const updated = await withOpen(openEmbeddedJournal(store), async (opened) =>
      appendOneMore(opened.journal, await recordsOf(opened.journal)),
    );
    const reopened = await withOpen(openEmbeddedJournal(store), (each) => recordsOf(each.journal));
    assert.deepEqual(json(reopened), json(updated));
  },
};

export const PROGRAM_FORMATS: readonly Format<Programs>[] = [
  dataDirectory('kv-store-lsm', 1, 'lsm'),
  dataDirectory('kv-store-btree', 1, 'btree'),
  dataDirectory('kv-store-three-nodes', 3, 'lsm'),
  backup,
  journalExport,
];
