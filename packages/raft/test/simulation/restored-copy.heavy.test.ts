/** The rules for a restored copy end with its first leader, also if that leader's entries are compacted. */
import { type NodeEnvironment, World } from '@ds/sim';
import { expect, it, onTestFinished } from 'vitest';
import { backupRaftMember, openRaftLog } from '../../src/index.ts';
import { isRestoredCopy, isUnusedCopy } from '../../src/node/restored-directory.ts';
import { collect, finish, openMember, PROGRAMS, restore, runOn } from './backup-scenario.ts';

/** Restores a backup on the host a. */
async function restoredFor(members: string[], program: object = PROGRAMS.object) {
  const world = new World({ seed: 1, wallMs: Date.UTC(2030) });
  onTestFinished(async () => {
    for (const { id } of world.nodes) world.crash(id);
    await world.close();
  });
  const open = (id: string, listed: string[]) =>
    runOn(world, id, (host) => openMember(host, { ...program, members: listed }));

  const original = await open('old', ['old']);
  const backup = await finish(world, collect(backupRaftMember(original)));
  world.crash('old');
  await runOn(world, 'a', (host) => restore(host, backup, members));
  return { world, open };
}

async function isUnusedOn({ self, fileSystem }: NodeEnvironment): Promise<boolean> {
  const log = await openRaftLog({ self, fileSystem, directory: 'data/log', clusterId: 'raft' });
  try {
    // The leader has not yet recorded its message limit, which would also end the rules.
    expect(isRestoredCopy(log.recovered().configurations.at(-1)!.configuration, self)).toBe(true);
    // Nor does an entry in a later term than the base reveal a leader.
    const { base, terms } = log.recovered();
    expect(terms.filter(({ term }) => term > base.term)).toEqual([]);
    return isUnusedCopy({ log, self });
  } finally {
    await log.close();
  }
}

it.each(['object', 'store'] as const)(
  'a restored member that has served opens with more members (%s)',
  async (kind) => {
    const { world, open } = await restoredFor(['a'], PROGRAMS[kind]);
    const alone = await open('a', ['a']);
    await finish(world, alone.propose({ id: 1, writes: [] }));
    await finish(world, alone.takeSnapshot());
    await finish(world, alone.close());
    expect(await runOn(world, 'a', isUnusedOn)).toBe(false);

    const members = ['a', 'b', 'c'];
    await open('a', members);
    await open('b', members);
    const c = await open('c', members);
    await world.runUntil(() => c.status().configuration.voters.length === 3, { withinMs: 60_000 });
    expect(await finish(world, c.query())).toMatchObject({ history: [1] });
  },
);

it('a copy of several voters is unused until it has had a leader, whatever it compacts', async () => {
  const members = ['a', 'b', 'c'];
  const compactsEagerly = { snapshotEveryEntries: 1, compactionTailEntries: 0 };
  const { world, open } = await restoredFor(members, { ...PROGRAMS.object, ...compactsEagerly });
  const waiting = await open('a', members);
  await world.runFor(3_000);
  await finish(world, waiting.takeSnapshot());
  await finish(world, waiting.close());
  expect(await runOn(world, 'a', isUnusedOn)).toBe(true);

  await open('b', members);
  const a = await open('a', members);
  const restoredIndex = a.status().appliedIndex;
  await world.runUntil(() => a.status().appliedIndex > restoredIndex + 1, { withinMs: 60_000 });
  world.crash('b');
  await finish(world, a.takeSnapshot());
  await finish(world, a.close({ transfer: false }));
  expect(await runOn(world, 'a', isUnusedOn)).toBe(false);
});
