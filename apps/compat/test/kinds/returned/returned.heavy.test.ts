/**
 * A caller may change the data that it has read, and no other caller sees that change. The few values
 * that the manual calls shared are frozen instead.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../../api/releases.ts';
import { createHost } from '../manual-host.ts';
import { overwrite } from './overwrite.ts';
import { READERS, WITHOUT_A_ROW } from './readers.ts';

it.each(Object.entries(READERS))('a change to what %s returns stays private', async (_, reader) => {
  const host = createHost();
  onTestFinished(host.close);
  const read = await host.drive(reader.open(host));

  // Concurrent calls may share one request, and a later call may be served from memory.
  const [mine, concurrent] = await host.drive(Promise.all([read(), read()]));
  expect(mine).toBeTypeOf('object');
  const original = structuredClone(concurrent);
  const frozen = overwrite(mine);
  expect(structuredClone(concurrent)).toEqual(original);

  frozen.push(...overwrite(concurrent), ...overwrite(await host.drive(read())));
  expect(structuredClone(await host.drive(read()))).toEqual(original);
  if (!reader.isShared) expect(frozen).toEqual([]);
});

const READABLE = /\[`(\w+)`\].*\n.*Methods:.*`(?:get|query|read|fetch|load|result|learn)`/g;

it('the table has a row for each public type that can be read', () => {
  const packages = join(ROOT, 'packages');
  const readable = globSync('*/docs/api.md', { cwd: packages }).flatMap((page) => {
    const [name] = page.split(/[\\/]/);
    const types = [...readFileSync(join(packages, page), 'utf8').matchAll(READABLE)];
    return name === 'sim' ? [] : types.map(([, type]) => `${name} ${type}`);
  });
  const listed = Object.values(READERS).flatMap(({ types }) => types);

  expect(readable.filter((type) => !listed.includes(type) && !(type in WITHOUT_A_ROW))).toEqual([]);
  expect(Object.keys(WITHOUT_A_ROW).filter((type) => !readable.includes(type))).toEqual([]);
});
