/** A disk is restored from a copy that is too recent for its peers to notice. */
import { importPatched, type Patch } from '@ds/internal/planted';
import { expect, it } from 'vitest';
import type * as paxos from '../../src/index.ts';
import { forceNewInstallation } from '../../src/index.ts';
import { copyOf, MemoryGroup, text } from './memory-group.ts';

const load = (patch?: Patch) =>
  importPatched<typeof paxos>(new URL('../../src/index.ts', import.meta.url), patch);
const kinds = (member: paxos.Paxos | paxos.PaxosKv): string[] =>
  member.status().problems.map(({ kind }) => kind);

/** a and b decide the register `order`. After b's restore, b and c decide it again without a. */
async function decideTwice(patch?: Patch): Promise<MemoryGroup<paxos.Paxos>> {
  const group = await new MemoryGroup((await load(patch)).openPaxos).start();
  // These fill several pages of a comparison.
  for (const name of 'abcdefgh') await group.run(group.at('a').propose(name, name.repeat(5_000)));
  await group.advance(1_100);
  await group.stop('c');
  const backup = copyOf(group.stores.get('b')!);
  await group.run(group.at('a').propose('order', 'first'));
  await group.stop();

  group.stores.set('b', backup);
  await group.start('b', 'c');
  expect(text(await group.run(group.at('c').propose('order', 'second')))).toBe('second');
  await group.start('a');
  await group.advance(300);
  return group;
}

it('members that have decided a register differently say so, and refuse only that one', async () => {
  const group = await decideTwice();
  expect(group.at('a').status().problems).toMatchObject([
    { kind: 'lost-writes', message: expect.stringContaining('"order"') },
    { kind: 'lost-writes' },
  ]);
  for (const id of 'abc') {
    await expect(group.at(id).learn('order')).rejects.toThrow(/decided differently/);
    expect(text(await group.run(group.at(id).propose('other', 'fine')))).toBe('fine');
  }

  await group.stop();
  const kept = group.stores.get('a')!;
  await forceNewInstallation({ store: kept });
  for (const id of 'abc') group.stores.set(id, copyOf(kept));
  await group.start();
  await group.advance(300);
  for (const id of 'abc') {
    expect(kinds(group.at(id))).toEqual([]);
    expect(text(await group.run(group.at(id).learn('order')))).toBe('first');
  }
  await group.stop();
});

it('the difference goes unnoticed if a comparison stops after its first page', async () => {
  const group = await decideTwice({
    file: 'packages/paxos/src/registers/disagreements.ts',
    find: 'page = await ask(peer, page.at(-1)![0])',
    replace: 'page = undefined',
  });
  expect(text(await group.at('a').learn('order'))).toBe('first');
  await group.stop();
});

it.each<[string, string[], Patch | undefined]>([
  ['reports a snapshot that contradicts it', ['lost-writes'], undefined],
  [
    'installs that snapshot if it does not compare the entries',
    [],
    {
      file: 'packages/paxos/src/multi/catch-up.ts',
      find: 'entries.some((entry) => this.#contradicts(entry))',
      replace: 'false',
    },
  ],
])('a Multi-Paxos follower %s', async (_, problems, patch) => {
  const { openPaxosKv } = await load(patch);
  const group = new MemoryGroup((options) => openPaxosKv({ ...options, retainedLogBytes: 1 }));
  await group.start();
  await group.run(group.at('a').put('k', 'old'));
  await group.advance(1_100);
  const backups = new Map([...'bc'].map((id) => [id, copyOf(group.stores.get(id)!)]));
  await group.run(group.at('a').put('k', 'lost'));
  await group.run(group.at('a').get('k'));
  await group.stop();

  for (const [id, backup] of backups) group.stores.set(id, backup);
  await group.start('b', 'c');
  for (let n = 0; n < 5; n += 1) await group.run(group.at('c').put('other', `${n}`));
  await group.start('a');
  await group.advance(1_000);
  expect(kinds(group.at('a'))).toEqual(problems);
  await group.stop();
});
