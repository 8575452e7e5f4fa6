/** A backup holds the objects of its stores' instant, however long it takes. */
import { expect, it } from 'vitest';
import { backupStores } from '../../src/admin.ts';
import type { StoreDefinition } from '../../src/index.ts';
import { readSections } from '../../src/stores/backup-source/backup-format.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';
import { textOf } from './contents.ts';

const MINUTE_MS = 60_000;

/** The record 'ada' names a photo, and a backup has just begun to read her store. */
async function backupUnderWay(definition: StoreDefinition, stores?: string[]) {
  const cluster = new SimulatedCluster({ members: ['a'] });
  const member = await cluster.member('a');
  const users = await cluster.run(member.store('users', definition));
  const photos = await cluster.run(member.objects('photos'));
  let current: string | undefined;
  async function replacePhoto(name: string): Promise<void> {
    await photos.put(name, name);
    await photos.put('latest', name);
    await users.put('ada', name);
    if (current) await photos.delete(current);
    current = name;
  }
  await cluster.run(replacePhoto('old'));

  const sections = readSections(backupStores(member, stores && { stores }));
  while ((await cluster.run(sections.next())).value.type !== 'store');
  await cluster.run(replacePhoto('new'));
  return {
    cluster,
    sections,
    /** Resolves with the number of dead objects that stay. */
    collect: async () => (await cluster.run(photos.repair({ retentionMs: 0 }))).pendingGarbage,
    async finish() {
      const found = { named: '', objects: {} as Record<string, string> };
      for (const section of await cluster.run(Array.fromAsync(sections))) {
        if (section.type === 'page') found.named = textOf(section.records[0]!.values[0]!);
        if (section.type !== 'object-page') continue;
        for (const { key, bytes } of section.pieces) found.objects[key] = textOf(bytes);
      }
      return found;
    },
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

it.each([[undefined], [['users', 'photos']]])(
  'the collection of chunks waits for a backup of the stores %s',
  async (stores) => {
    await using site = await backupUnderWay({ topology: 'raft' }, stores);
    expect(await site.collect()).toBe(2);
    expect(await site.finish()).toEqual({ named: 'old', objects: { old: 'old', latest: 'old' } });
    await site.cluster.world.runFor(100);
    expect(await site.collect()).toBe(0);
  },
);

it('a store that is read after the instant finds its newer objects too', async () => {
  await using site = await backupUnderWay({ topology: 'chain', replicas: 1 });
  await site.collect();
  const objects = { old: 'old', latest: 'old', new: 'new' };
  expect(await site.finish()).toEqual({ named: 'new', objects });
});

it('a backup that advances keeps its chunks for longer than a pin lasts', async () => {
  await using site = await backupUnderWay({ topology: 'raft' });
  // The store's page and trailer.
  for (let left = 2; left > 0; left -= 1) {
    await site.cluster.world.runFor(2.7 * MINUTE_MS);
    await site.cluster.run(site.sections.next());
  }
  expect(await site.collect()).toBe(2);
  expect((await site.finish()).objects).toEqual({ old: 'old', latest: 'old' });
});

it('a backup that stands still releases its chunks, and then fails', async () => {
  await using site = await backupUnderWay({ topology: 'chain', replicas: 1 });
  await site.cluster.world.runFor(5.1 * MINUTE_MS);
  expect(await site.collect()).toBe(0);
  await expect(site.finish()).rejects.toThrow('the backup stood still');
});
