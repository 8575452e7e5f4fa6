import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { KvClient } from '../../src/client/http-client.ts';
import { Cluster } from '../cluster.ts';
import { buildPrograms, dskv, Program, removePrograms } from './programs.ts';

let cluster: Cluster;
let env: NodeJS.ProcessEnv;
const directory = mkdtempSync(join(tmpdir(), 'ds-kv-cli-'));
beforeAll(async () => {
  await buildPrograms();
  cluster = await Cluster.open();
  env = { DSKV_ENDPOINTS: cluster.urls.join(',') };
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
  removePrograms();
});

const run = (args: readonly string[], input?: string | Uint8Array) =>
  dskv(args, { env, ...(input === undefined ? {} : { input }) });

it('writes, reads, compares and deletes, with exit codes to match on', async () => {
  const { code, out } = await run(['put', 'a', 'one']);
  expect([code, out]).toEqual([0, expect.stringMatching(/^\d+\n$/)]);
  expect(await run(['get', 'a'])).toMatchObject({ code: 0, out: 'one' });
  // Global options are also accepted after the command.
  expect(await run(['get', 'a', '--timeout', '20000'])).toMatchObject({ code: 0, out: 'one' });
  const stale = await run(['put', 'a', 'two', '--if-version', String(Number(out) + 1)]);
  expect([stale.code, stale.error]).toEqual([1, expect.stringContaining('KV_CONFLICT')]);
  expect(await run(['put', 'a', 'two', '--if-version', out.trim()])).toMatchObject({ code: 0 });
  expect(await run(['put', 'a', 'three', '--if-absent'])).toMatchObject({
    code: 1,
    error: expect.stringMatching(/^the condition does not hold: the key exists, with version \d+ /),
  });
  expect(await run(['delete', 'a', '--if-exists'])).toMatchObject({ code: 0 });
  expect(await run(['delete', 'a'])).toMatchObject({ code: 1 });
  expect(await run(['get', 'a'])).toMatchObject({ code: 1, out: '' });
});

it('values are bytes, from standard input to standard output', async () => {
  const program = new Program('dskv', ['put', 'bytes', '-'], env);
  program.child.stdin!.end(Buffer.from([0, 255, 10]));
  expect(await program.ended).toMatchObject({ code: 0 });
  expect((await run(['get', 'bytes', '--json'])).out).toContain('"valueBase64":"AP8K"');
});

it('imports a file, lists its keys, and resumes after a bad record', async () => {
  const file = join(directory, 'cities.csv');
  const rows = Array.from({ length: 500 }, (_, i) => `${i},"City, ${i}"`);
  writeFileSync(file, ['id,name', ...rows, 'broken'].join('\n'));
  const args = ['import', file, '--key', 'id', '--prefix', 'city/', '--concurrency', '32'];
  const broken = await run(args);
  expect([broken.code, broken.error]).toEqual([
    2,
    expect.stringContaining('record 501 has 1 fields'),
  ]);
  expect(existsSync(`${file}.dskv-import`)).toBe(true);
  // The same size, so that it counts as the same import, but with a valid last record.
  writeFileSync(file, ['id,name', ...rows, '500,""'].join('\n'));
  const resumed = await run(args);
  expect([resumed.code, resumed.error]).toEqual([
    0,
    expect.stringContaining('resuming after 500 records'),
  ]);
  expect(resumed.error).toContain('501 records');
  expect(resumed.error).not.toContain('Warning');
  expect(existsSync(`${file}.dskv-import`)).toBe(false);
  const { out } = await run(['scan', '--prefix', 'city/', '--json']);
  expect(out.trim().split('\n')).toHaveLength(501);
  expect((await run(['get', 'city/7'])).out).toBe('{"id":"7","name":"City, 7"}');
  expect((await run(['scan', '-p', 'city/', '-n', '2', '--keys-only'])).out).toBe(
    'city/0\ncity/1\n',
  );
});

it('import accepts the output of scan, with any bytes, from a file or a pipe', {
  timeout: 120_000,
}, async () => {
  const put = (key: Uint8Array, value: Uint8Array) => client.put(key, value);
  await using client = new KvClient({ endpoints: cluster.urls });
  const every = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
  await put(Buffer.concat([Buffer.from('copy/'), every]), every);
  await put(Buffer.from('copy/\n"text",\\'), Buffer.from('\u2028\ufeff'));
  await put(Buffer.from('copy/empty'), Buffer.alloc(0));
  await put(Buffer.from('copy/large'), Buffer.alloc(400_000, 0xfe));
  const { out } = await run(['scan', '--prefix', 'copy/', '--json']);
  const entries = async (prefix: string) => {
    const found = [];
    for await (const { key, value } of client.scan({ prefix })) {
      found.push([key.subarray(prefix.length), value].map((bytes) => Buffer.from(bytes)));
    }
    return found;
  };
  const copied = await entries('copy/');
  expect(copied).toHaveLength(4);
  const file = join(directory, 'backup.jsonl');
  writeFileSync(file, out);
  expect(await run(['import', file, '--prefix', 'file/'])).toMatchObject({ code: 0 });
  expect(await entries('file/copy/')).toEqual(copied);
  expect(await run(['import', '-', '--prefix', 'pipe/'], out)).toMatchObject({ code: 0 });
  expect(await entries('pipe/copy/')).toEqual(copied);
});

it.each([
  ["not the output of 'dskv scan --json'", 'a.jsonl', '{"id":1}\n', []],
  ['--key is required', 'a.csv', 'id\n1\n', []],
  ["record 1: there is no 'name' field; the fields are: id", 'a.csv', 'id\n1\n', ['--key', 'name']],
  [
    'record 2: a key must have 1 to 1024 bytes',
    'a.csv',
    `id\n1\n${'k'.repeat(2_000)}`,
    ['--key', 'id'],
  ],
  ['is not valid UTF-8', 'a.csv', Buffer.from('id\nJ\xfcrgen\n', 'latin1'), ['--key', 'id']],
] as const)('an invalid import is reported in one line: %s', async (...what) => {
  const [sentence, name, text, options] = what;
  const file = join(directory, name);
  writeFileSync(file, text);
  const { code, error } = await run(['import', file, ...options]);
  expect([code, error]).toEqual([2, expect.stringContaining(sentence)]);
  expect(error).not.toMatch(/^ +at /m);
});

it('a broken output pipe is not an error', async () => {
  await using client = new KvClient({ endpoints: cluster.urls });
  for (let i = 0; i < 8; i += 1) await client.put(`long/${i}`, 'x'.repeat(100_000));
  const program = new Program('dskv', ['scan', '--prefix', 'long/'], env);
  program.child.stdout!.once('data', () => program.child.stdout!.destroy());
  expect(await program.ended).toMatchObject({ code: 0, error: '' });
});

it('status names the leader, or reports that there is none', async () => {
  const { code, out } = await run(['status']);
  expect(code).toBe(0);
  expect(out).toMatch(/^node +endpoint +role/);
  expect(out).toMatch(/leader/);
  const nobody = await dskv(['-e', 'http://127.0.0.1:9', 'status']);
  expect([nobody.code, nobody.error]).toEqual([3, expect.stringContaining('KV_NO_LEADER')]);
});

it('help has examples; invalid arguments exit with code 2', async () => {
  const help = await dskv(['--help']);
  expect([help.code, help.out]).toEqual([0, expect.stringContaining('dskv put greeting hello')]);
  expect((await dskv(['import', '--help'])).out).toContain('An interrupted import resumes');
  for (const args of [
    ['get'],
    ['put', 'a'],
    ['surprise'],
    ['scan', '-n', '0'],
    ['--timeout', 'x', 'status'],
    [],
  ]) {
    expect(await dskv(args)).toMatchObject({ code: args.length === 0 ? 2 : 2, out: '' });
  }
  for (const endpoint of ['ftp://x', 'http://127.0.0.1:1/kv', 'http://me:secret@127.0.0.1:1']) {
    const refused = await dskv(['-e', endpoint, 'get', 'a']);
    expect(refused).toMatchObject({ code: 2, error: expect.not.stringContaining('secret') });
  }
});
