/** The commands that inspect a running member, and move data in and out of it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { scan } from '@ds/kv';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { accessControls } from '../../src/member/access/access-control.ts';
import { openQueue } from '../../src/services.ts';
import { addWork, dsCluster, loseObject, openSite, PATIENT, runCommand } from './site.ts';

const site = await openSite(['a']);
const { member, url } = site;
const directory = mkdtempSync(join(tmpdir(), 'ds-import-'));
afterAll(async () => {
  await site.close();
  rmSync(directory, { recursive: true });
});
await addWork(member);

const audited = vi.spyOn(accessControls.get(member)!.parts.audit, 'changed');
const changes = (): string => audited.mock.calls.map(([action]) => action).join('\n');
const run = (...args: string[]) => dsCluster(site, ...args);
const metrics = async (): Promise<string> => (await fetch(`${url}/metrics`)).text();

function fileOf(name: string, text: string | Buffer): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

describe('status and the metrics', () => {
  it('cover queues, topics and sagas, whose failures are only warnings', async () => {
    await vi.waitFor(async () => {
      const { stdout, exitCode } = await run('status');
      expect(stdout).toMatch(/^emails +active +1 +0 +0 +1 +0$/m);
      expect(stdout).toMatch(/^events +1 +2 +0 +-$/m);
      // A warning about this machine's disk may come first.
      expect(stdout).toMatch(
        /WARNINGS\n(.*nearly full.*\n)*queue 'emails' has 1 dead letter.*\n1 saga is parked/,
      );
      expect(exitCode).toBe(0);
      expect((await metrics()).split('\n')).toEqual(
        expect.arrayContaining([
          'ds_journal_readable 1',
          'ds_queue_jobs{queue="emails",state="dead"} 1',
          'ds_topic_messages{topic="events"} 2',
          'ds_sagas{state="parked"} 1',
        ]),
      );
    }, PATIENT);
  });

  it("count the chunks of objects as a member's disk use", async () => {
    await (await member.objects('videos')).put('film', new Uint8Array(3_000_000));
    await vi.waitFor(async () => {
      const { members, objectStores } = JSON.parse((await run('status', '--json')).stdout);
      expect(objectStores[0].diskBytes).toBeGreaterThan(3_000_000);
      expect(members[0].disk.bytes).toBeGreaterThan(objectStores[0].diskBytes);
      expect(await metrics()).toMatch(/^ds_disk_used_bytes\{by="objects"\} 3\d{6}$/m);
    }, PATIENT);
  });

  it('report a lost object until a repair finds none, and its key only with the token', async () => {
    await loseObject(site);
    const { stdout, exitCode } = await run('status', '--json');
    expect(exitCode).toBe(1);
    expect(JSON.parse(stdout).problems).toEqual([
      expect.stringContaining("'photos' has no intact"),
    ]);
    expect(stdout).toContain('private-cat');
    expect(await metrics()).toContain('ds_objects_lost{store="photos"} 1');
    expect((await metrics()) + (await (await fetch(url)).text())).not.toContain('private-cat');
    const photos = await member.objects('photos');
    await photos.delete('private-cat');
    await photos.repair();
    expect((await run('status')).exitCode).toBe(0);
  });
});

describe('export and import', () => {
  const entriesOf = async (store: string, prefix: string) => {
    const entries: [key: string, value: string, hasTtl: boolean][] = [];
    const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
    for await (const entry of scan(await member.store(store), { prefix })) {
      const key = entry.key.subarray(prefix.length);
      entries.push([hex(key), hex(entry.value), entry.expiresAtMs !== undefined]);
    }
    return entries;
  };

  it.each(['jsonl', 'csv'])('keep any key, value and TTL through %s', async (format) => {
    const [source, copy] = [`from-${format}`, `to-${format}`];
    const store = await member.store(source, { topology: 'raft' });
    await member.store(copy, { topology: 'raft' });
    const tokens = [...`=+-@'",; \t\r\n\0\ufeff\u202eé1`, 'key', 'value', 'sep=', 'total', '#'];
    const bytes = fc.oneof(
      fc.uint8Array(),
      fc.string({ unit: fc.constantFrom(...tokens), maxLength: 4 }).map((s) => Buffer.from(s)),
    );
    const pairs = await fc.sample(fc.tuple(bytes, bytes), { seed: 1, numRuns: 1_000 });
    // No key is empty, and some that begin with the byte 0 are reserved.
    const usable = pairs.filter(([[first = 0]]) => first !== 0);
    await Promise.all(
      usable.map(([key, value], i) => store.put(key, value, i % 9 ? {} : { ttlMs: 3_600_000 })),
    );
    const { stdout } = await run('export', source, '--format', format);
    await run('import', copy, fileOf(`all.${format}`, stdout), '--prefix', 'p/');
    const expected = await entriesOf(source, '');
    expect(expected.length).toBeGreaterThan(512);
    expect(await entriesOf(copy, 'p/')).toEqual(expected);
    expect((await run('count', copy)).stdout).toBe(`${expected.length}\n`);
  });

  it('read an export whose header has another case, or spaces', async () => {
    await member.store('edited', { topology: 'single' });
    await run('import', 'edited', fileOf('edited.csv', 'Key ,VALUE,Encoding\na,b,text\n'));
    expect((await run('get', 'edited', 'a')).stdout).toBe('b');
  });

  it('read a table in the given encoding, and count the rows that they skip', async () => {
    await member.store('saved', { topology: 'single' });
    const file = fileOf('saved.csv', Buffer.from('Cities;\nid;city\n1;Köln\n;\n', 'latin1'));
    const importing = (...options: string[]) =>
      run('import', 'saved', file, '--key', 'id', '--value', 'city', ...options);
    await expect(importing()).rejects.toThrow('--encoding');
    expect((await importing('--encoding', 'windows-1252')).stdout).toContain('skipped 2 title');
    expect((await run('get', 'saved', '1')).stdout).toBe('Köln');
  });

  it('write no formula into CSV', async () => {
    const store = await member.store('sheet', { topology: 'single' });
    await store.put('=1+1', '@SUM(A1)');
    await store.put('n', '-5');
    const { stdout } = await run('export', 'sheet', '--format', 'csv');
    expect(stdout).toBe(
      "key,value,encoding,expiresAtMs\r\n'=1+1,'@SUM(A1),text,\r\nn,-5,text,\r\n",
    );
  });

  it('write nothing of a file with a malformed record, and name the line of a rejected one', async () => {
    const indexes = { email: { fields: 'email', unique: true } };
    await member.store('strict', { topology: 'raft', indexes });
    const good = Array.from({ length: 600 }, (_, id) => `{"id":${id},"email":"${id}"}\n`).join('');
    const importing = (last: string, ...options: string[]) =>
      run('import', 'strict', fileOf('people.jsonl', good + last), ...options);
    await expect(importing('{"email":1}', '--key', 'id')).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      message: expect.stringContaining("line 601: there is no 'id' field"),
    });
    await expect(importing('')).rejects.toThrow('--key must name');
    expect((await run('count', 'strict')).stdout).toBe('0\n');
    await expect(importing('{"id":"x","email":"0"}', '--key', 'id')).rejects.toThrow(
      /line 601: .*may have been written/,
    );
  });

  it.each([
    ['a,1,text,1.79861E+12', 'expiresAtMs must be a time'],
    ['a,1,Text,', 'encoding must be'],
    ['YQ==,1e5,base64,', 'value must be valid base64'],
  ])('name the wrong cell of the exported row %s', async (row, problem) => {
    await member.store('edited', { topology: 'single' });
    const file = fileOf('edited.csv', `key,value,encoding,expiresAtMs\r\n${row}\r\n`);
    await expect(run('import', 'edited', file)).rejects.toThrow(`line 2: ${problem}`);
  });

  it('leave out expired entries, and keep the last record of a key', async () => {
    await member.store('last', { topology: 'single' });
    const lines =
      '{"key":"a","value":"1"}{"key":"a","value":"2"}{"key":"b","value":"","expiresAtMs":1}';
    const { stdout, stderr } = await run('import', 'last', fileOf('last.jsonl', lines));
    expect(stdout).toContain('left out 1');
    expect(stderr).toContain("keys are repeated, and each holds its last record: 'a'");
    expect((await run('export', 'last')).stdout).toBe('{"key":"a","value":"2"}\n');
  });
});

it('query reads an index across pages', async () => {
  await member.store('people', { topology: 'raft', indexes: { age: { fields: 'age' } } });
  const rows = Array.from({ length: 1_200 }, (_, id) => `${id};${id % 2 ? 36 : 7}\n`).join('');
  await run('import', 'people', fileOf('people.csv', `id;age\n${rows}`), '--key', 'id');
  const query = (...options: string[]) => run('query', 'people', 'age', ...options);
  expect((await query('--count')).stdout).toBe('1200\n');
  expect((await query('--eq', '"36"', '--limit', '2', '--keys-only')).stdout).toBe('1\n1001\n');
  expect(JSON.parse((await query('--reverse', '--limit', '1', '--json')).stdout)).toEqual({
    key: '998',
    value: '{"id":"998","age":"7"}',
    indexKey: ['7'],
  });
  expect(await query('--eq', '36')).toMatchObject({
    stdout: '',
    stderr: expect.stringContaining('taken as a number'),
  });
});

it('ds-broker reads and changes the queues and topics of a cluster, and creates none', async () => {
  const broker = (command: string, ...args: string[]) =>
    runCommand('broker', [command, url, ...args]);
  expect((await broker('tail', 'events')).stdout).toMatch(/"n":1.*\n.*"valueBase64":"\/w=="/);
  expect((await broker('retry', 'emails', '--all')).stderr).toContain('retried 1 of 1');
  expect(await (await openQueue(member, 'emails')).counts()).toMatchObject({ waiting: 2, dead: 0 });
  expect(changes()).toContain('"queue":"emails","method":"retry"');
  expect((await broker('pause', 'emials')).stderr).toContain("there is no queue 'emials'");
  const { stderr } = await runCommand('broker', ['queues', url], 'wrong');
  expect(stderr).toContain('authentication failed');
});

it('ds-saga reaches the sagas of a member whose process also runs them', async () => {
  const saga = (...args: string[]) => runCommand('saga', [...args, '--at', `${url}/sagas`]);
  expect((await saga('list')).stdout).toContain('order-1');
  expect(await saga('give-up', 'order-1')).toMatchObject({ stdout: 'done\n' });
  await expect.poll(metrics, PATIENT).toContain('ds_sagas{state="parked"} 0');
  expect(changes()).toContain('"call":"giveUp","id":"order-1"');
});

it.each(['browse', 'queues', 'sagas'])('/%s answers no call without the token', async (path) => {
  const headers = { 'content-type': 'application/json', authorization: 'Bearer wrong' };
  const response = await fetch(`${url}/${path}`, { method: 'POST', headers, body: '{}' });
  expect(response.status).toBe(401);
  expect(await (await fetch(`${url}/${path}`)).text()).not.toMatch(/emails|order-1|people/);
});
