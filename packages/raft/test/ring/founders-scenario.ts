/**
 * Replaces all founders of a ring and its groups, under crashes and partitions. The seed
 * chooses the program: the numbers of founders and joiners, the groups, and who removes whom. A node
 * is switched off for good in the moment that `remove` resolves.
 */
import { drawOne } from '@ds/sim';
import { followingWorld } from './following-world.ts';

export class ReplacementViolation extends Error {}

export type ReplacementCounts = Record<
  'acknowledged' | 'faults' | 'joinedBySnapshot' | 'selfRemovals',
  number
>;

export async function runFounders(seed: number): Promise<ReplacementCounts> {
  const founders = [...'abcde'].slice(0, [3, 1, 3, 2, 5][seed % 5]);
  const groups = ([['executed'], ['applied'], ['executed', 'applied']] as const)[seed % 3]!;
  const options = { snapshotEveryEntries: 10, compactionTailEntries: 2 };
  const { world, start, on, until, settle } = followingWorld(seed, { founders, groups, options });
  const random = world.fork('program');
  const joiners = [...'vwxyz'].slice(0, drawOne(random, [1, 2, 3, 3, 4]));
  const counts = { acknowledged: 0, faults: 0, joinedBySnapshot: 0, selfRemovals: 0 };
  const acknowledged = groups.map(() => new Map<string, number>());
  const present = new Set(founders);
  const isUp = (id: string) => world.node(id).state === 'running';
  const anyUp = () => {
    const up = [...present].filter(isUp);
    return up.length > 0 ? drawOne(random, up) : undefined;
  };
  const violations: string[] = [];
  let isActive = true;

  let sent = 0;
  const write = (): void => {
    const id = anyUp();
    const command = `${++sent}`;
    for (const [at, group] of id ? on(id).groups.entries() : []) {
      group.propose(command).then(
        (length) => acknowledged[at]!.set(command, length - 1),
        (error) => violations.push(`a proposal on ${id} failed: ${error}`),
      );
      if (group.status().configuration.voters.length > 5) violations.push('over five voters');
    }
    if (isActive) world.after(150, write);
  };

  const disturb = (): void => {
    const id = anyUp();
    const lastsMs = 200 + 4_500 * random() ** 2;
    if (!isActive) return;
    world.after(lastsMs + 1_500 * random(), disturb);
    if (id === undefined) return;
    counts.faults += 1;
    if (random() < 0.5 || world.nodes.length === 1) {
      world.crash(id);
      world.after(lastsMs, () => present.has(id) && world.restart(id));
    } else {
      world.partition([[id], world.nodes.map((node) => node.id).filter((each) => each !== id)]);
      world.after(lastsMs, () => world.heal());
    }
  };

  /** Repeats a call whose node crashes. */
  const complete = async (
    pick: () => string | undefined,
    call: (id: string) => Promise<unknown>,
  ) => {
    for (let isDone = false; !isDone; await world.runFor(100)) {
      const id = pick();
      if (id === undefined || !isUp(id)) continue;
      const calling = call(id).finally(() => (isDone = true));
      void Promise.allSettled([calling]);
      await until(() => isDone || !isUp(id));
      if (isDone) await calling;
    }
  };

  const switchOff = (id: string): void => {
    // If the removal is committed, the log of some node has it.
    const statuses = [...present]
      .filter(isUp)
      .map((each) => on(each).groups.map((group) => group.status()));
    for (const at of statuses.length === present.size ? groups.keys() : []) {
      if (statuses.every((each) => each[at]!.members.includes(id))) {
        violations.push(`${id} was still a member when remove resolved`);
      }
    }
    present.delete(id);
    if (world.node(id).state !== 'crashed') world.crash(id);
  };

  try {
    for (const id of founders) start(id);
    await until(() => founders.every(isUp));
    write();
    await until(() => acknowledged[0]!.size > 25);
    disturb();

    const [waiting, remaining] = [[...joiners], [...founders]];
    while (waiting.length + remaining.length > 0) {
      if (waiting.length > 0 && (present.size === 1 || remaining.length === 0 || random() < 0.6)) {
        const id = waiting.shift()!;
        const sources = [...present].filter(isUp).map((each) => on(each).group.status());
        if (sources.some(({ role, firstIndex }) => role === 'leader' && firstIndex > 1))
          counts.joinedBySnapshot += 1;
        start(id);
        await until(() => isUp(id));
        // A node that crashes before the ring has admitted it needs an operator, so it is spared.
        await settle(on(id).ring.ready());
        present.add(id);
      } else {
        const id = remaining.splice(Math.floor(random() * remaining.length), 1)[0]!;
        await complete(anyUp, async (caller) => {
          await on(caller).ring.remove(id);
          if (caller === id) counts.selfRemovals += 1;
          switchOff(id);
        });
      }
    }

    isActive = false;
    await until(() => joiners.every(isUp));
    for (const id of joiners) {
      for (const [at, group] of on(id).groups.entries()) {
        await settle(group.propose(`last of ${id}`));
        const expected = [...acknowledged[at]!];
        const { ids } = await settle(group.query());
        if (new Set(ids).size !== ids.length) violations.push(`${id} has a command twice`);
        if (expected.some(([command, index]) => ids[index] !== command))
          violations.push(`${id} has lost a command`);
        await until(() => `${group.status().configuration.voters.toSorted()}` === `${joiners}`);
      }
    }
    if (violations.length > 0) throw new ReplacementViolation(violations.join('\n'));
    return { ...counts, acknowledged: acknowledged[0]!.size };
  } finally {
    await world.close();
  }
}
