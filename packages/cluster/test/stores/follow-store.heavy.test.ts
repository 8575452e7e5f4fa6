/** `followStore` of `@ds/index` on the change feed of a Raft store. */
import { ManualClock } from '@ds/clock/memory';
import { followStore } from '@ds/index';
import { openTextIndex } from '@ds/index/text';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { SimulatedCluster } from './simulated-cluster.ts';

interface Note {
  readonly body: string;
}

const RETENTION_MS = 30_000;

it('an index resumes across resharding, and is rebuilt once its position has expired', async () => {
  await using cluster = new SimulatedCluster();
  const member = await cluster.member('a');
  const client = await cluster.connect('x');
  const definition = { topology: 'raft', changes: { retentionMs: RETENTION_MS } } as const;
  const notes = await cluster.run(client.store<Note>('notes', definition, { encoding: 'json' }));
  const raw = await cluster.run(member.store('notes'));
  // By default the store reads the real clock, which a simulated node must not.
  const store = new MemoryStore({ clock: new ManualClock() });
  const into = await openTextIndex({ store, name: 'n', fields: { body: 1 } });
  const found = (word: string): string[] =>
    into
      .search(word, { limit: 100 })
      .hits.map(({ id }) => id)
      .sort();
  const write = (keys: string, body: string) =>
    cluster.run(Promise.all([...keys].map((key) => notes.put(key, { body }))));
  const invalid: string[] = [];
  /** Resolves with the keys that the follower has read. */
  async function catchUp(): Promise<string> {
    const read: string[] = [];
    const following = followStore(notes, {
      into,
      once: true,
      map({ key, value }) {
        read.push(key);
        return { body: value.body };
      },
      onInvalid: (_, { key }) => invalid.push(key),
    });
    await cluster.run(following);
    return read.sort().join('');
  }

  await write('abcdef', 'old');
  expect(await catchUp()).toBe('abcdef');
  expect(await catchUp()).toBe('');

  await write('ab', 'before');
  await cluster.run(member.stores.alter('notes', { shards: 3 }));
  await write('bcg', 'after');
  await cluster.run(notes.delete('d'));
  await cluster.run(raw.put('e', 'not JSON'));
  expect(await catchUp()).toBe('abbcg');
  expect(['old', 'before', 'after'].map(found)).toEqual([['f'], ['a'], ['b', 'c', 'g']]);
  expect(invalid).toEqual(['e']);

  await cluster.run(notes.delete('f'));
  await cluster.run(notes.delete('e'));
  await cluster.world.runFor(RETENTION_MS + 10_000);
  expect(await catchUp()).toBe('abcg');
  expect(found('old')).toEqual([]);

  const following = followStore(notes, { into });
  await cluster.run(member.stores.alter('notes', { shards: 2 }));
  await write('hi', 'live');
  await cluster.until(() => found('live').length === 2);
  await cluster.run(notes.close());
  await cluster.run(following);
});
