/**
 * Members whose `execute` differs on every member and after every restart, and draws random numbers.
 * They run under crashes, partitions, full disks, changes of the membership, and a power loss on all.
 * Odd seeds keep the state in an object, and even ones in a store. Every third group begins with `apply`.
 *
 * The state is a ledger, in which each line holds a digest of all lines before it. It checks:
 *  1. An acknowledged command is in the ledger exactly once, as the line that its result named.
 *  2. The digests form one chain, so each command ran on the outcome of the one before.
 *  3. A refused command is not in the ledger, and what its refusal saw is a prefix of the ledger.
 *  4. A query sees every command that was acknowledged before it started.
 *  5. A subscriber is told of the same lines, in order.
 *  6. The members end equal, and none has reported that it diverged.
 */
import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import { chaos, drawFaults, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { openLsm } from '@ds/storage-lsm';
import {
  CommandRefusal,
  type ObjectChange,
  type RaftError,
  type RaftMember,
  type StoreChange,
  type TypedTransaction,
} from '../../src/index.ts';
import type { StoreLocation } from '../../src/server/replica.ts';
import { openApplyingMember } from '../applying-member.ts';

const FOUNDERS = ['a', 'b', 'c'];
const NODES = [...FOUNDERS, 'd'];
const CHAOS_MS = 5_000;
const CALLERS = 3;

interface Line {
  readonly at: number;
  readonly command: number;
  readonly stamp: number;
  readonly digest: number;
}

interface Ledger {
  last(): Line | undefined;
  add(line: Line): void;
}

const digestOf = (before: Line | undefined, stamp: number) =>
  (Math.imul(before?.digest ?? 1, 31) + stamp) | 0;

function book(ledger: Ledger, command: number, stamp: number, isRefused: boolean): Line {
  const before = ledger.last();
  const line = { at: (before?.at ?? -1) + 1, command, stamp, digest: digestOf(before, stamp) };
  ledger.add(line);
  if (isRefused) throw new CommandRefusal('refused', { data: before ?? null });
  return line;
}

type State = { lines: Line[] };
type Change = ObjectChange | StoreChange;
type Member = RaftMember<number, Line, void, State, Change>;
type Rule = (ledger: Ledger, command: number) => Line;

function inObject(rules: Record<string, Rule>, release: number) {
  const wrapped = Object.entries(rules).map(([name, rule]) => [
    name,
    (state: State, command: number) =>
      rule({ last: () => state.lines.at(-1), add: (line) => state.lines.push(line) }, command),
  ]);
  return {
    initial: { release: rules.apply ? 0 : release, lines: [] },
    ...Object.fromEntries(wrapped),
  };
}

function inStore(rules: Record<string, Rule>) {
  const ledgerOf = (tx: TypedTransaction<Line>): Ledger => ({
    last: () => [...tx.range({ reverse: true, limit: 1 })][0]?.value,
    add: (line) => tx.put(line.at, line),
  });
  const wrapped = Object.entries(rules).map(([name, rule]) => [
    name,
    (tx: TypedTransaction<Line>, command: number) => rule(ledgerOf(tx), command),
  ]);
  return {
    openStore: ({ directory, fileSystem }: StoreLocation) => openLsm(directory, { fileSystem }),
    query: (tx: TypedTransaction<Line>) => ({
      lines: Array.from(tx.range(), ({ value }) => value),
    }),
    ...Object.fromEntries(wrapped),
  };
}

function linesOf(change: Change): Line[] {
  return (change.type === 'splice' ? change.items : [Object(change).value]) as Line[];
}

export interface ExecuteRun {
  readonly acknowledged: number;
  readonly refused: number;
  readonly announced: number;
  readonly memberChanges: number;
  readonly startsFromSnapshot: number;
  /** 1 if the group began with `apply`, and moved. */
  readonly moves: number;
}

export async function runExecute(seed: number): Promise<ExecuteRun> {
  const { network, disk } = drawFaults(seededRandom(seed, 'faults'));
  const world = new World({ seed, network, disk });
  const beginsWithApply = seed % 3 === 0;
  const acknowledged: Line[] = [];
  const refused = new Map<number, Line | null>();
  const announced: Line[] = [];
  const finals = new Map<string, { lines: Line[] }>();
  const counts = { memberChanges: 0, startsFromSnapshot: 0 };
  let lastCommand = 0;
  let highest = -1;
  let hasDeployed = !beginsWithApply;
  let phase: 'chaos' | 'draining' | 'comparing' = 'chaos';
  const busy = new Set<string>();
  const hasOpened = new Set<string>();
  let violation: unknown;

  const open = async ({ self, transport, fileSystem, clock, random }: NodeEnvironment) => {
    finals.delete(self);
    busy.add(self);
    const draw = (below: number) => Math.floor(random() * below);
    const [release, refusesEvery] = [1 + draw(1_000), 3 + draw(6)];
    const apply: Rule = (ledger, command) => book(ledger, command, 0, command % 7 === 0);
    const execute: Rule = (ledger, command) =>
      book(ledger, command, release * 1_000 + draw(1_000), command % refusesEvery === 0);
    const rules = { ...(beginsWithApply && { apply }), ...(hasDeployed && { execute }) };
    const options = {
      ...{ members: self === 'd' ? [] : FOUNDERS, transport, fileSystem, clock, random },
      ...{ bootstrap: true, directory: 'data', segmentBytes: 4_096 },
      ...{ snapshotEveryEntries: 16, compactionTailEntries: 4 },
      ...(seed % 2 === 1 ? inObject(rules, release) : inStore(rules)),
      onProblem(problem: string) {
        if (/diverged|deterministic/.test(problem)) violation ??= new Error(problem);
      },
    };
    // A full disk prevents the first start of a member. It is repeated, as by a supervisor.
    const start = (): Promise<unknown> =>
      openApplyingMember(options as never).catch((error) => {
        if (error.code !== 'STORAGE_FULL' || hasOpened.has(self)) throw error;
        return sleep(clock, 100).then(start);
      });
    const member = (await start()) as Member;
    hasOpened.add(self);
    if (member.status().firstIndex > 1) counts.startsFromSnapshot += 1;
    let expected: number | undefined;
    member.subscribe((event) => {
      if (event.type === 'reset') expected = undefined;
      for (const line of event.type === 'changes' ? event.changes.flatMap(linesOf) : []) {
        if (line.at !== (expected ?? line.at)) violation ??= new Error('a change was skipped');
        expected = line.at + 1;
        announced.push(line);
      }
    });

    const call = async (): Promise<void> => {
      while (phase === 'chaos') {
        const command = ++lastCommand;
        try {
          const line = await member.propose(command);
          acknowledged.push(line);
          highest = Math.max(highest, line.at);
        } catch (error) {
          const { refusalCode, refusalData } = error as RaftError;
          if (refusalCode === 'refused') refused.set(command, refusalData as Line | null);
          else throw error;
        }
        const known = highest;
        if (random() < 0.3) {
          assert.ok((await member.query()).lines.length > known, 'a query missed a command');
        }
        await sleep(clock, 150 * random());
      }
    };
    const changeMembers = async (): Promise<void> => {
      const isComplete = () => member.status().members.includes('d');
      while (phase === 'chaos' || !isComplete()) {
        await sleep(clock, 400 * random());
        if (member.status().role !== 'leader') continue;
        const id = isComplete() && random() < 0.5 ? 'c' : 'd';
        const change = { type: random() < 0.5 ? 'voter' : 'learner', id } as const;
        // It fails if leadership is lost, or while another change is under way.
        const [{ status }] = await Promise.allSettled([member.node.changeMembers([change])]);
        if (status === 'fulfilled') counts.memberChanges += 1;
      }
    };
    const work = async (): Promise<void> => {
      await Promise.all([
        changeMembers(),
        ...Array.from({ length: self === 'd' ? 0 : CALLERS }, call),
      ]);
      busy.delete(self);
      while (phase !== 'comparing') await sleep(clock, 100);
      finals.set(self, await member.query());
    };
    work().catch((error) => {
      // A simulated crash inside a disk call fails the node just before it ends.
      if (error.code !== 'RAFT_FAILED' && error.code !== 'RAFT_CLOSED') violation ??= error;
    });
    return member;
  };

  const until = async (isDone: () => boolean): Promise<void> => {
    await world.runUntil(() => violation !== undefined || isDone(), { withinMs: 30_000 });
    if (violation !== undefined) throw violation;
  };
  try {
    for (const id of NODES) world.addNode(id, open);
    const faults = { crashEveryMs: 1_500, fullDiskEveryMs: 3_000, maxDown: 2 };
    chaos(world, { durationMs: CHAOS_MS, ...faults });
    await world.runFor(CHAOS_MS / 3);
    hasDeployed = true;
    await world.runFor((2 * CHAOS_MS) / 3);
    await until(() => acknowledged.length > 0);
    for (const id of NODES) world.crash(id);
    for (const id of NODES) world.restart(id);
    const before = acknowledged.length;
    await until(() => acknowledged.length > before + 5 && acknowledged.at(-1)!.stamp > 0);
    phase = 'draining';
    await until(() => busy.size === 0);
    phase = 'comparing';
    await until(() => finals.size === NODES.length);

    const final = finals.get('a')!;
    for (const other of finals.values()) assert.deepEqual(other, final, 'the members differ');
    const { lines } = final;
    for (const [at, line] of lines.entries()) {
      assert.equal(line.at, at);
      assert.equal(line.digest, digestOf(lines[at - 1], line.stamp), 'the chain is broken');
      assert.ok(!refused.has(line.command), 'a refused command had an effect');
    }
    const commands = new Set(lines.map(({ command }) => command));
    assert.equal(commands.size, lines.length, 'a command took effect twice');
    for (const line of [...acknowledged, ...announced, ...refused.values()]) {
      if (line) assert.deepEqual(line, lines[line.at], 'an outcome is not in the final order');
    }
    return {
      ...{ acknowledged: acknowledged.length, refused: refused.size, announced: announced.length },
      ...{ ...counts, moves: Number(lines[0]!.stamp === 0) },
    };
  } finally {
    for (const id of NODES) world.crash(id);
    await world.close();
  }
}
