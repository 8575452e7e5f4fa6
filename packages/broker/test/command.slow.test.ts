/** Runs the built `ds-broker` in a temporary project, on a directory and on PostgreSQL. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { type Broker, openBroker } from '@ds/broker';
import { openJournal } from '@ds/journal';
import { openPostgresJournal } from '@ds/journal/postgres';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { build } from 'esbuild';
import pg from 'pg';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore how programs are built for tests is decided once, at the root
import program from '../../../scripts/build/program.ts';
// @boundaries-ignore the private PostgreSQL server of the journal's tests
import { describeWithPostgres, startPostgres } from '../../journal/test/postgres/server.ts';

const CONTROLS = 'a\u001b[2J\u009b\u202e\nb';
const ESCAPED = String.raw`a\u001b[2J\u009b\u202e\u000ab`;
const TIMEOUT_MS = 120_000;

const folder = mkdtempSync(join(tmpdir(), 'ds-broker-'));
const bin = join(folder, 'bin.mjs');
const options = { cwd: folder, env: { PATH: process.env.PATH } };
const source = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

async function run(...args: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(process.execPath, [bin, ...args], options).catch(
    ({ stderr }: { stderr: string }) => Promise.reject(new Error(stderr)),
  );
  expect(stdout).not.toMatch(/(?!\n)[\p{Cc}\p{Bidi_Control}]/u);
  return stdout;
}

async function rows(...args: string[]): Promise<Record<string, unknown>[]> {
  return (await run(...args)).split('\n').flatMap((line) => (line ? [JSON.parse(line)] : []));
}

/** Leaves a topic of 12 + 1 messages with an idle group, and a queue of three dead letters. */
async function fill<Tx>(broker: Broker<Tx>): Promise<void> {
  const topic = await broker.topic('orders', { partitions: 2 });
  await topic.publish(Array.from({ length: 12 }, (_, value) => ({ partition: 0, value })));
  await topic.publish({ partition: 1, key: CONTROLS, value: Uint8Array.of(0, 1, 2) });
  await topic.resetGroup(CONTROLS, 'earliest');
  const queue = await broker.queue('mail', { maxAttempts: 1 });
  await queue.addMany([{ data: 1 }, { data: 2 }, { data: 3 }]);
  const worker = queue.work(() => Promise.reject(new Error(CONTROLS)));
  await vi.waitFor(async () => expect((await queue.counts()).dead).toBe(3), TIMEOUT_MS);
  await worker.close();
}

afterAll(() => rmSync(folder, { recursive: true, force: true }));
beforeAll(async () => {
  const engine = join(folder, 'node_modules/@ds/storage-lsm');
  mkdirSync(engine, { recursive: true });
  writeFileSync(join(engine, 'package.json'), '{ "main": "index.mjs" }');
  await build(program({ index: source('../../storage-lsm/src/index.ts') }, engine));
  await build(program({ bin: source('../src/bin.ts') }, folder));
  symlinkSync(realpathSync(source('../node_modules/pg')), join(folder, 'node_modules/pg'));
  const store = await openLsmStore({
    directory: join(folder, 'data'),
    fileSystem: nodeFileSystem(),
  });
  const journal = await openJournal({ store });
  const broker = await openBroker({ journal });
  await fill(broker);
  for (const each of [broker, journal, store]) await each.close();
  const other = await openLsmStore({
    directory: join(folder, 'other'),
    fileSystem: nodeFileSystem(),
  });
  await other.write([{ type: 'put', key: Uint8Array.of(1), value: Uint8Array.of(1) }]);
  await other.close();
}, TIMEOUT_MS);

vi.setConfig({ testTimeout: TIMEOUT_MS });

it('rejects bad input with its cause, and creates nothing', async () => {
  const reset = ['reset', 'data', 'orders', CONTROLS];
  const cases: [string[], string][] = [
    [['tail', 'data'], 'usage: ds-broker'],
    [['topics', 'nowhere'], 'there is no store in nowhere'],
    [['topics', 'other'], 'the store in other holds no journal'],
    [['topics', 'postgress://user:secret@/shop'], 'a postgres:// URL, got postgress://...\n'],
    [['tail', 'data', 'orders', '--follow'], '--follow requires a postgres:// URL'],
    [['tail', 'data', 'orders', '--limit', '-1'], 'write --limit=-1'],
    [['tail', 'data', 'orders', '--limit=-1'], '--limit must be an integer of at least 0'],
    [[...reset, '--to=9026-01-01'], '--to must not be in the future'],
    [['tail', 'data', CONTROLS], `there is no topic '${ESCAPED}'`],
    [['dead', 'data', 'male'], "there is no queue 'male'"],
    [['reset', 'data', 'orders', 'typo', '--to=latest'], "there is no group 'typo'"],
    [[...reset, '--to=2026-02-30'], '--to must be earliest, latest, an offset or a time'],
    [[...reset, '--to=1'], 'pass --partition'],
    [['tail', 'data', 'orders', '--partition=2'], '--partition must be less than 2'],
    [['retry', 'data', 'mail', '--all', '--limit=1'], "unknown option '--limit=1'"],
    [['delete-queue', 'data', 'mail'], 'confirm with --yes'],
    [['ui', 'data', '--allow-host=ops.test'], 'requires a token'],
    [['retry', 'data', 'mail'], 'either IDs or --all'],
  ];
  for (const [args, message] of cases) await expect(run(...args)).rejects.toThrow(message);
  expect(existsSync(join(folder, 'nowhere'))).toBe(false);
  expect(await rows('topics', 'data', '--json')).toEqual([
    { topic: 'orders', partitions: 2, messages: 13, groups: 1, lag: 13 },
  ]);
});

it('tails each partition, with bytes as base64 and text that parses to the original', async () => {
  expect(await rows('tail', 'data', 'orders', '--limit=2')).toMatchObject([
    { partition: 0, offset: 11, value: 10 },
    { partition: 0, offset: 12, value: 11 },
    { partition: 1, offset: 1, key: CONTROLS, valueBase64: 'AAEC' },
  ]);
  expect(await rows('tail', 'data', 'orders', '--since=2020-01-01', '--partition=0')).toHaveLength(
    12,
  );
});

it('prints without locking or changing a directory', async () => {
  const directory = join(folder, 'data');
  await using _ = await openLsmStore({ directory, fileSystem: nodeFileSystem() });
  const files = (): unknown =>
    readdirSync(directory).map((name) => [name, statSync(join(directory, name)).mtimeMs]);
  const before = files();
  for (const line of ['topics', 'lag', 'tail orders', 'queues', 'dead mail', 'jobs mail']) {
    const [command, ...args] = line.split(' ');
    await run(command!, 'data', ...args);
  }
  for (const command of ['schedules', 'streams']) await run(command, 'data');
  expect(files()).toEqual(before);
});

it('resets a group and shows its lag', async () => {
  const reset = ['reset', 'data', 'orders', CONTROLS, '--json'];
  expect(await rows(...reset, '--to=latest')).toMatchObject([{ lag: 0 }, { lag: 0 }]);
  await run(...reset, '--to=5', '--partition=0');
  expect((await run('lag', 'data')).split('\n').map((line) => line.split(/ +/))).toEqual([
    ['TOPIC', 'GROUP', 'PARTITION', 'COMMITTED', 'LAG', 'OWNER'],
    ['orders', ESCAPED, '0', '5', '7', '-'],
    ['orders', ESCAPED, '1', '1', '0', '-'],
    [''],
  ]);
});

it('lists and retries dead letters', async () => {
  const letters = await rows('dead', 'data', 'mail', '--limit=2');
  expect(letters).toMatchObject([1, 2].map((data) => ({ data, attempts: 1, error: CONTROLS })));
  const id = String(letters[0]!.id);
  await run('retry', 'data', 'mail', id);
  await expect(run('retry', 'data', 'mail', id)).rejects.toThrow(`there is no dead letter ${id}`);
  expect(await rows('dead', 'data', 'mail')).toMatchObject([{ data: 2 }, { data: 3 }]);
  await run('retry', 'data', 'mail', '--all');
  expect(await rows('queues', 'data', '--json')).toMatchObject([{ waiting: 3, dead: 0 }]);
});

it('serves the dashboard on loopback until it is interrupted', async () => {
  const child = spawn(process.execPath, [bin, 'ui', 'data', '--port=0'], options);
  onTestFinished(() => void child.kill());
  const [url] = await once(createInterface(child.stdout), 'line');
  expect(url).toMatch(/^http:\/\/127\.0\.0\.1:/);
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(url, { method: 'POST', headers, body: '{"call":"overview"}' });
  expect(await response.json()).toMatchObject({ queues: [{ name: 'mail' }] });
  child.kill('SIGINT');
  expect(await once(child, 'exit')).toEqual([0, null]);
});

it('lists and cancels jobs, and deletes a queue', async () => {
  const id = String((await rows('jobs', 'data', 'mail', '--limit=1'))[0]!.id);
  await expect(run('promote', 'data', 'mail', id)).rejects.toThrow('there is no delayed job');
  await run('cancel', 'data', 'mail', id);
  expect(await rows('jobs', 'data', 'mail')).toMatchObject([{ data: 2 }, { data: 3 }]);
  await run('delete-queue', 'data', 'mail', '--yes');
  expect(await rows('queues', 'data', '--json')).toEqual([]);
});

describeWithPostgres('on PostgreSQL', () => {
  it('follows a topic and retries dead letters beside a running broker', async () => {
    const server = await startPostgres();
    onTestFinished(() => server.stop());
    const url = `postgres://postgres@/postgres?host=${encodeURIComponent(server.folder)}`;
    await expect(run('topics', url)).rejects.toThrow('there is no journal in schema journal');
    const pool = new pg.Pool({ connectionString: url });
    const journal = await openPostgresJournal({ pool, schema: 'shop' });
    const broker = await openBroker({ journal });
    await fill(broker);

    await run('retry', url, 'mail', '--all', '--schema=shop');
    expect(await (await broker.queue('mail')).counts()).toMatchObject({ waiting: 3, dead: 0 });

    const queue = await broker.queue('mail');
    await run('pause', url, 'mail', '--schema=shop');
    expect(await queue.isPaused()).toBe(true);
    await queue.schedule('nightly', { cron: '@daily', data: null });
    await queue.add('in the inbox');
    const readOnly = [
      `${url}&options=${encodeURIComponent('-c default_transaction_read_only=on')}`,
      '--schema=shop',
      '--json',
    ];
    expect(await rows('queues', ...readOnly)).toMatchObject([{ waiting: 4 }]);
    expect(await rows('schedules', ...readOnly)).toMatchObject([{ name: 'nightly' }]);
    expect(await rows('streams', ...readOnly)).toEqual([]);

    const args = [bin, 'tail', url, 'orders', '--schema=shop', '--follow', '--partition=1'];
    const child = spawn(process.execPath, args, options);
    onTestFinished(() => void child.kill());
    const ended = once(child, 'exit');
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
    const topic = await broker.topic('orders');
    expect((await lines.next()).value).toContain('AAEC');
    await topic.publish({ partition: 1, value: 'live' });
    expect((await lines.next()).value).toContain('"value":"live"');
    // As when `head` exits.
    child.stdout.destroy();
    await topic.publish({ partition: 1, value: 'unread' });
    expect(await ended).toEqual([0, null]);

    await broker.close();
    await journal.close();
    await pool.end();
  });
});
