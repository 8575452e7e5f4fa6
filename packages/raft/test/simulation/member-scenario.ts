/**
 * Members with an object as their state, which all propose under crashes, partitions and pauses, and
 * take frequent snapshots. It checks:
 *  1. An acknowledged command is in the state exactly once, at the position that its result named.
 *  2. No command is in it twice, and none that `execute` refused halfway.
 *  3. A query sees every command that was acknowledged before it started.
 *  4. The checksums raise no false alarm.
 */
import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import { chaos, drawFaults, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { openRaftMember } from '../../src/index.ts';

const MEMBERS = ['a', 'b', 'c'];
const CHAOS_MS = 5_000;

export interface MemberRun {
  readonly acknowledged: number;
  /** Starts of a member whose log had been compacted. */
  readonly startsFromSnapshot: number;
}

export async function runMembers(seed: number): Promise<MemberRun> {
  const { network, disk } = drawFaults(seededRandom(seed, 'faults'));
  const world = new World({ seed, network, disk });
  const positions = new Map<number, number>();
  const finalLists = new Map<string, readonly number[]>();
  let lastCommand = 0;
  let startsFromSnapshot = 0;
  let isOver = false;
  let violation: unknown;

  const open = async ({ self, transport, fileSystem, clock, random }: NodeEnvironment) => {
    finalLists.delete(self);
    const member = await openRaftMember({
      ...{ members: MEMBERS, bootstrap: true, transport, fileSystem, clock, random },
      onProblem(problem) {
        if (/diverged|deterministic/.test(problem)) violation ??= new Error(problem);
      },
      ...{ directory: 'data', segmentBytes: 4_096 },
      ...{ snapshotEveryEntries: 8, compactionTailEntries: 2 },
      initial: [] as number[],
      execute(list, command: number) {
        list.push(command);
        if (command % 7 === 0) throw new Error('refused');
        return list.length - 1;
      },
    });
    if (member.status().firstIndex > 1) startsFromSnapshot += 1;
    const work = async (): Promise<void> => {
      while (!isOver) {
        const command = ++lastCommand;
        if (command % 7 === 0) await assert.rejects(member.propose(command), /refused/);
        else positions.set(command, await member.propose(command));
        const known = Math.max(-1, ...positions.values());
        assert.ok((await member.query()).length > known, 'a query missed an acknowledged command');
        if (random() < 0.1) await member.takeSnapshot();
        await sleep(clock, 100 * random());
      }
      finalLists.set(self, await member.query());
    };
    work().catch((error) => {
      // A simulated crash inside a disk call fails the node just before it ends.
      if (error.code !== 'RAFT_FAILED' && error.code !== 'RAFT_CLOSED') violation ??= error;
    });
    return member;
  };

  try {
    for (const id of MEMBERS) world.addNode(id, open);
    chaos(world, { durationMs: CHAOS_MS, crashEveryMs: 700, maxDown: 3 });
    await world.runFor(CHAOS_MS);
    isOver = true;
    const isDone = () => violation !== undefined || finalLists.size === MEMBERS.length;
    await world.runUntil(isDone, { withinMs: 120_000 });
    if (violation !== undefined) throw violation;
    const [longest = []] = [...finalLists.values()].sort((a, b) => b.length - a.length);
    for (const list of finalLists.values()) assert.deepEqual(list, longest.slice(0, list.length));
    assert.equal(new Set(longest).size, longest.length, 'a command was applied twice');
    assert.ok(!longest.some((command) => command % 7 === 0), 'a refused command had an effect');
    for (const [command, position] of positions) assert.equal(longest[position], command);
    return { acknowledged: positions.size, startsFromSnapshot };
  } finally {
    for (const id of MEMBERS) world.crash(id);
    await world.close();
  }
}
