import { readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { useCli } from '../cli.ts';

const { folder, run } = useCli();

const LINES = [
  { stream: 'order/1', type: 'placed', data: { total: 40 }, id: 'x', metadata: { by: 'ada' } },
  { stream: 'order/2', type: 'placed', bytes: 'AAEC' },
  { stream: 'order/1', type: 'paid', data: null },
  { stream: 'order/2', type: '$deleted', data: null },
];

it('export and import round-trip', () => {
  run(['import', 'a'], LINES.map((line) => JSON.stringify(line)).join('\n'));
  const exported = run(['export', 'a']);
  const records = exported.trim().split('\n');
  expect(records.map((line) => JSON.parse(line) as object)).toMatchObject([
    LINES[0]!,
    LINES[2]!,
    LINES[3]!,
  ]);
  writeFileSync(join(folder, 'lines'), exported);
  run(['import', 'b', 'lines']);
  const [streams, again] = [run(['streams', 'b']), run(['read', 'b', '--stream', 'order/1'])];
  expect(streams).toMatch(/^order\/1 {2}2 {2}20\d\d-.*Z\n$/);
  expect(again.trim().split('\n').length).toBe(2);
  expect(run(['read', 'a', '--reverse', '--limit', '1', '--category', 'order'])).toContain('$del');
  expect(run(['read', 'b', '--since', '2099-01-01'])).toBe('');
});

it('reading commands modify no file, and leave none behind', () => {
  const files = () =>
    readdirSync(join(folder, 'a')).map((name) => [name, statSync(join(folder, 'a', name)).mtimeMs]);
  const before = files();
  for (const command of ['streams', 'read', 'export']) expect(run([command, 'a'])).not.toBe('');
  expect(files()).toEqual(before);
});

it('reports each error with a clear message', () => {
  expect(() => run(['read', 'nowhere'])).toThrow('there is no store in nowhere');
  expect(() => run(['import', 'a'], '{}')).toThrow('import requires an empty journal');
  expect(() => run(['import', 'c'], '{}')).toThrow('line 1: a line must have');
  for (const array of [JSON.stringify(LINES), JSON.stringify(LINES, null, 2)]) {
    expect(() => run(['import', 'c'], array)).toThrow(
      'line 1: found a JSON array, but import reads one record on each line',
    );
  }
  const many = Array.from({ length: 1_001 }, () => JSON.stringify(LINES[0]));
  expect(() => run(['import', 'e'], [...many, '{}'].join('\n'))).toThrow(
    'line 1002: a line must have',
  );
  expect(run(['export', 'e'])).toBe('');
  expect(() => run(['read'])).toThrow('usage: ds-journal');
  expect(() => run(['read', 'a', '--limit', 'many'])).toThrow('limit must be');
  expect(() => run(['read', 'a', '--since', 'yesterday'])).toThrow(
    '--since must be a date or time',
  );
  expect(() => run(['import', 'd', 'missing'])).toThrow('no such file');
  expect(() => run(['read', 'postgres://localhost/none'])).toThrow('npm i pg');
});

it('an import rounds no number and drops no field', () => {
  const line = (data: string) => `{"stream":"s","type":"t","data":${data}}`;
  expect(() => run(['import', 'f'], line('{"id":1234567890123456789}'))).toThrow(
    'line 1: the number 1234567890123456789 would be stored as',
  );
  expect(() => run(['import', 'f'], line('{"change":-0.0}'))).toThrow(
    'line 1: the number -0.0 would be stored as 0; remove the sign',
  );
  expect(() => run(['import', 'f'], line('{"a":1,"a":2}'))).toThrow('the field "a" is repeated');
});
