/** Imports of files as people and programs save them, into a real cluster. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { InputError } from '../../src/cli/exit-codes.ts';
import { type ImportOptions, runImport } from '../../src/cli/import.ts';
import { KvClient } from '../../src/client/http-client.ts';
import { Cluster } from '../cluster.ts';

const directory = mkdtempSync(join(tmpdir(), 'ds-kv-import-'));
const { signal } = new AbortController();
let cluster: Cluster;
let client: KvClient;
let imports = 0;
beforeAll(async () => {
  cluster = await Cluster.open();
  client = new KvClient({ endpoints: cluster.urls });
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  vi.spyOn(console, 'error').mockReturnValue();
});
afterAll(async () => {
  vi.restoreAllMocks();
  await client.close();
  await cluster[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});

/** Imports `content` under a new prefix, and returns the entries under it. */
async function imported(name: string, content: string | Buffer, more: Partial<ImportOptions> = {}) {
  const file = join(directory, name);
  writeFileSync(file, content);
  const options = { file, key: 'id', prefix: `${++imports}/`, concurrency: 64, ...more };
  await runImport(client, options, signal);
  const entries: Record<string, string> = {};
  for await (const { key, value } of client.scan({ prefix: options.prefix })) {
    entries[`${Buffer.from(key)}`.slice(options.prefix.length)] = `${Buffer.from(value)}`;
  }
  return entries;
}

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

it.each([
  ['semicolons.csv', 'id;name\n1;Zoë, B.\n'],
  ['declared.csv', 'sep=:\r\nid:name\r\n1:Zoë, B.\r\n'],
  ['padded.csv', '\nid,name,,\n1,"Zoë, B.",,\n,,,\n  \n'],
  ['title.csv', 'People;\n\nid;name\n1;Zoë, B.\nid;name\n'],
  ['spaces.csv', 'id, name\n1, "Zoë, B."\n'],
  ['carriage-returns.csv', 'id,name\r1,"Zoë, B."\r'],
  ['concatenated.csv', '\ufeff"id","name"\n"1","Zoë, B."\n\ufeff"id","name"\n'],
  ['quoted.tsv', '"id"\t"name"\n"1"\t"Zoë, B."\n'],
  ['blank-line.jsonl', ' \n{"id": "1", "name": "Zo\\u00eb, B."}\n\t\n'],
  ['array.json', '\ufeff[\n  {\n    "id": "1",\n    "name": "Zoë, B."\n  }\n]\n'],
])('%s gives the same record as a clean file', async (name, content) => {
  expect(await imported(name, content)).toEqual({ 1: '{"id":"1","name":"Zoë, B."}' });
});

it.each([
  ['utf-16le', 'a.tsv', utf16('\ufeffid\tname\r\n1\t"Zoë, B."\r\n')],
  ['utf-16be', 'a.csv', utf16('id\tname\n1\tZoë, B.').swap16()],
  ['windows-1252', 'a.csv', Buffer.from('id;name\n1;Zoë, B.', 'latin1')],
])('a file in %s needs --encoding', async (encoding, name, content) => {
  await expect(imported(name, content)).rejects.toThrow('--encoding');
  expect(await imported(name, content, { encoding })).toEqual({ 1: '{"id":"1","name":"Zoë, B."}' });
});

it('the summary counts titles, repeated headers and rows of empty cells', async () => {
  await imported('a.csv', 'People,\n\nid,v\n1,a\n,\n\nid,v\n2,b\n,\n');
  expect(process.stderr.write).toHaveBeenLastCalledWith(
    expect.stringMatching(/ 2 records, .* 4 title, header or empty rows skipped/),
  );
});

it('numbers keep their digits in keys, values and nested values', async () => {
  const line = '{"id":9007199254740993,"v":{"a":[1.10,1e400,"\\"},"]}}';
  expect(await imported('a.jsonl', line)).toEqual({ '9007199254740993': line });
  expect(await imported('a.jsonl', line, { value: 'v' })).toEqual({
    '9007199254740993': '{"a":[1.10,1e400,"\\"},"]}',
  });
});

it('a cell that contains the name of the key column is not taken for the header', async () => {
  expect(await imported('a.csv', 'id;v\n1;a,id\n', { value: 'v' })).toEqual({ 1: 'a,id' });
});

it('column names match regardless of case and spaces, but an exact match wins', async () => {
  expect(await imported('a.csv', 'ID ;V;v\n1;a;b\n', { value: 'v' })).toEqual({ 1: 'b' });
});

it('a line break inside a column name does not decide how rows end', async () => {
  expect(await imported('a.csv', 'id,"a\nb"\r1,x\r')).toEqual({ 1: '{"id":"1","a\\nb":"x"}' });
});

it('a header without records imports nothing', async () => {
  expect(await imported('a.csv', 'id,v\n')).toEqual({});
});

it('too few --columns are rejected, rather than matched with another delimiter', async () => {
  await expect(imported('a.csv', '1,a\n2,b\n', { columns: 'id' })).rejects.toThrow(
    'line 1: record 1 has 2 fields',
  );
});

it('quotes that are data are kept', async () => {
  const value = 'v';
  expect(await imported('a.csv', 'id,v\n1,5" disk\n2,"""a"" b"', { value })).toEqual({
    1: '5" disk',
    2: '"a" b',
  });
  const tabs = 'id\tv\n1\t"a, b"';
  expect(await imported('a.tsv', tabs, { value, format: 'tsv' })).toEqual({ 1: '"a, b"' });
  expect(await imported('a.tsv', tabs, { value, format: 'csv' })).toEqual({ 1: 'a, b' });
});

it('a key is not written again before its earlier write is acknowledged', async () => {
  const put = client.put.bind(client);
  const events: string[] = [];
  const spy = vi.spyOn(client, 'put').mockImplementation(async (key, value, options) => {
    events.push(`start ${value}`);
    const result = await put(key, value, options);
    events.push(`end ${value}`);
    return result;
  });
  const entries = await imported('a.csv', 'id,v\n1,a\n1,b\n1,c\n', { value: 'v' });
  spy.mockRestore();
  expect(entries).toEqual({ 1: 'c' });
  expect(events).toEqual(['start a', 'end a', 'start b', 'end b', 'start c', 'end c']);
});

it.each([
  ['line 4: record 2 has 1 fields', 'csv', 'id,v\r\n1,"a\r\nb"\r\n2\r\n'],
  ["line 1: the header '1, a' has no 'id' column", 'csv', '1,a\n'],
  ['line 2: text follows the closing quote', 'csv', 'id,v\n1,"a\n2,b\n3,"c"\n'],
  ['line 2: the record exceeds', 'csv', `id,v\n1,"${'2,name\n'.repeat(650_000)}`],
  ["line 2: several columns are named 'v'", 'csv', 'id,v,v\n1,a,b\n'],
  ['line 2: the quotes of', 'tsv', 'id\tv\n1\t"5"" disk"\n'],
  ['pass --format csv if its fields are quoted', 'tsv', 'id\tv\n1\t"a\tb"\n'],
  ['line 3 of', 'csv', Buffer.from('id\n1\nZo\xeb\n', 'latin1')],
  ["line 2, record 1: 'id' is null", 'jsonl', '\n{"id":null}'],
  ['unpaired surrogate', 'jsonl', '{"id":"\\ud800"}'],
  ["several fields are named 'id'", 'jsonl', '{"id":1,"id":2}'],
  ['line 1: record 1 exceeds', 'jsonl', `{"id":"${'x'.repeat(8_500_000)}`],
  ['line 2: the array has no closing bracket', 'json', '[{"id":1},\n'],
])('invalid input is rejected: %s', async (message, extension, content) => {
  const error = await imported(`bad.${extension}`, content).catch((error: unknown) => error);
  expect(error).toBeInstanceOf(InputError);
  expect((error as Error).message).toContain(message);
});

describe('a checkpoint', () => {
  it('of release 0.2.0 skips only the records that the store holds', async () => {
    const content = 'id,v\n1,a\n2,b\n3,c\n4,d\n';
    const path = join(directory, 'old.csv.dskv-import');
    const identity = JSON.stringify([content.length, 'csv', 'id', 'v', 'old/', null]);
    writeFileSync(path, JSON.stringify({ identity, done: 3 }));
    const { version } = await client.put('old/1', 'a');
    await client.put('old/2', 'from an earlier edit');
    const entries = await imported('old.csv', content, { value: 'v', prefix: 'old/' });
    expect(entries).toEqual({ 1: 'a', 2: 'b', 3: 'c', 4: 'd' });
    expect(await client.get('old/1')).toMatchObject({ version });
    expect(existsSync(path)).toBe(false);
  });

  it('that cannot be updated neither fails an import nor hides its error', async () => {
    mkdirSync(join(directory, 'blocked.csv.dskv-import'));
    expect(await imported('blocked.csv', 'id\n1\n')).toEqual({ 1: '{"id":"1"}' });
    await expect(imported('blocked.csv', 'id\n1,2\n')).rejects.toThrow('record 1 has 2 fields');
  });
});

it('reports repeated keys with their lines', async () => {
  expect(await imported('twice.csv', 'id,n\na,1\nb,2\na,3\n', { value: 'n' })).toEqual({
    a: '3',
    b: '2',
  });
  expect(console.error).toHaveBeenLastCalledWith(
    expect.stringMatching(/repeated.*\/a' on line 4$/),
  );
});
