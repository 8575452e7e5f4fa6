/** `followStore` on a scripted feed. The tests of `@ds/cluster` run it on a real one. */
import { readFileSync } from 'node:fs';
import type { Change } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { Keys, SPACE, textOf } from '../../src/encoding.ts';
import { followStore } from '../../src/index.ts';
import { openTextIndex } from '../../src/text.ts';

type Event = Change<object, string> & { position: string };

const put = (key: string, position: string): Event => {
  return { type: 'put', key, value: { body: 'word' }, version: position, position };
};
const current = (position: string): Event => ({ type: 'current', position });
const expired = Object.assign(new Error('expired'), { code: 'CLUSTER_POSITION_EXPIRED' });

async function setUp() {
  const store = new MemoryStore();
  const into = await openTextIndex({ store, name: 't', fields: { body: 1 } });
  /** Plays one script for each feed that is opened, and returns where each began. */
  async function follow(scripts: (Event | Error)[][], prefix = '', more = {}): Promise<unknown[]> {
    const starts: unknown[] = [];
    async function* changes({ after }: { after: string | undefined }): AsyncGenerator<Event> {
      for (const step of scripts[starts.push(after) - 1]!) {
        if (step instanceof Error) throw step;
        yield step;
      }
    }
    await followStore({ changes }, { into, prefix, ...more });
    return starts;
  }
  const found = () => into.search('word').hits.map(({ id }) => id);
  return { store, follow, found: () => found().sort() };
}

it('a follower resumes after the last change that it committed', async () => {
  const { follow, found } = await setUp();
  const failure = new Error('failed');
  await expect(follow([[put('a', '1'), current('2'), put('b', '3'), failure]])).rejects.toBe(
    failure,
  );
  expect(await follow([[{ type: 'delete', key: 'a', position: '4' }, current('5')]])).toEqual([
    '3',
  ]);
  expect(await follow([[]])).toEqual(['5']);
  expect(found()).toEqual(['b']);
});

it('an interrupted rebuild starts again, and removes the keys that are gone', async () => {
  const { follow, found } = await setUp();
  await follow([[put('a', '1'), put('b', '2'), current('3')]]);
  expect(await follow([[expired], [put('b', '7')]])).toEqual(['3', undefined]);
  expect(found()).toEqual(['a', 'b']);
  expect(await follow([[put('b', '7'), current('8')]])).toEqual([undefined]);
  expect(found()).toEqual(['b']);
});

it('the stored position has its golden form, and holds for one prefix', async () => {
  const { store, follow } = await setUp();
  await follow([[current('1.store.1.1.4-2.')]], 'note/');
  const golden = readFileSync(new URL('../golden/feed-v1.json', import.meta.url), 'utf8');
  expect(JSON.parse(textOf(store.get(new Keys('t').of(SPACE.feed))!))).toEqual(JSON.parse(golden));
  expect(await follow([[]], 'other/')).toEqual([undefined]);
});

it('a changed mapping reads all keys again, unless a revision decides', async () => {
  const { store, follow, found } = await setUp();
  const listing = [[put('a', '1'), current('2')]];
  const hide = { map: () => undefined };
  const key = new Keys('t').of(SPACE.mapping);
  await follow(listing);
  expect(textOf(store.get(key)!)).toBe('{"version":"11-427994585"}');
  // An index without a version of its mapping resumes, and gets one.
  await store.write([{ type: 'delete', key }]);
  expect(await follow([[]])).toEqual(['2']);
  expect([await follow(listing, '', hide), found()]).toEqual([[undefined], []]);
  expect(await follow([[]], '', { revision: 0 })).toEqual(['2']);
  expect([await follow(listing, '', { revision: 1 }), found()]).toEqual([[undefined], ['a']]);
});
