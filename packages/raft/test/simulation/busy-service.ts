/**
 * A service of three groups that follow a ring, and refer to each other. Each of its callers counts up,
 * and writes every number to `x`, then to `y`, then to `z`. So at any one instant, a caller's numbers
 * satisfy x >= y >= z >= x - 1.
 */
import assert from 'node:assert/strict';
import type { NodeEnvironment, World } from '@ds/sim';
import { openLsmStore } from '@ds/storage-lsm';
import {
  connectRaftGroup,
  type RaftMember,
  restoreRaftBackup,
  type TypedReader,
  type TypedTransaction,
} from '../../src/index.ts';
import { openRing, type Ring } from '../../src/ring.ts';
import { openApplyingMember } from '../applying-member.ts';
import { runOn } from './backup-scenario.ts';

export const NODES: readonly string[] = ['a', 'b', 'c'];
export const GROUPS = ['x', 'y', 'z'] as const;
const CALLERS = ['ada', 'bob'];

export type GroupName = (typeof GROUPS)[number];
/** The latest number of each caller. */
type Numbers = Record<string, number>;
type Command = [caller: string, number: number];
type Member = RaftMember<Command, unknown, void, Numbers>;
export type Service = Record<GroupName, Member>;

function onObject(state: Numbers, [caller, number]: Command): void {
  state[caller] = number;
}

const PROGRAMS: Readonly<Record<GroupName, object>> = {
  x: { initial: {}, execute: onObject },
  y: {
    openStore: openLsmStore,
    execute: (store: TypedTransaction<number>, [caller, number]: Command) =>
      void store.put(caller, number),
    query: (store: TypedReader<number>) =>
      Object.fromEntries([...store.range({})].map(({ key, value }) => [key, value])),
  },
  z: { initial: {}, apply: onObject },
};

/** Opens this node's member of one group, in the directory of that name. */
export function openGroup(
  { transport, fileSystem, clock, random }: NodeEnvironment,
  name: GroupName,
  options: { members?: readonly string[]; ring?: Ring | undefined },
): Promise<Member> {
  return openApplyingMember({
    ...{ members: NODES, bootstrap: true, transport, fileSystem, clock, random, onProblem() {} },
    ...{ name, directory: name, segmentBytes: 2 ** 16, ...PROGRAMS[name], ...options },
  } as never);
}

export async function openService(
  host: NodeEnvironment,
  { hasRing = true }: { hasRing?: boolean } = {},
): Promise<Service> {
  const { transport, fileSystem, clock, random } = host;
  const ports = { transport, fileSystem, clock, random, onProblem() {} };
  const options = hasRing
    ? { ring: await openRing({ ...ports, members: NODES, bootstrap: true, directory: 'ring' }) }
    : {};
  const open = (name: GroupName) => openGroup(host, name, options);
  return { x: await open('x'), y: await open('y'), z: await open('z') };
}

export interface Callers {
  /** The numbers that all three groups have acknowledged. */
  readonly acknowledged: Numbers;
  /** The longest that one write has taken. A test may reset it. */
  longestWriteMs: number;
  readonly errors: unknown[];
}

/** Starts the callers on a host of their own, and resolves when each has written to every group. */
export async function startCallers(world: World): Promise<Callers> {
  const callers: Callers = { acknowledged: {}, longestWriteMs: 0, errors: [] };
  world.addNode('callers', ({ transport, clock, random }) => {
    const ports = { members: NODES, transport, clock, random, onProblem() {} };
    const clients = GROUPS.map((name) => connectRaftGroup<Member>({ ...ports, name }));
    const count = async (caller: string): Promise<never> => {
      for (let number = 1; ; number += 1) {
        for (const client of clients) {
          const startMs = world.now;
          await client.propose([caller, number]);
          callers.longestWriteMs = Math.max(callers.longestWriteMs, world.now - startMs);
        }
        callers.acknowledged[caller] = number;
      }
    };
    for (const caller of CALLERS) count(caller).catch((error) => callers.errors.push(error));
  });

  const haveBegun = () => CALLERS.every((caller) => caller in callers.acknowledged);
  await world.runUntil(haveBegun, { withinMs: 30_000 });
  return callers;
}

/** Restores all groups on an empty host, and resolves with their states. */
export async function restoreService(
  world: World,
  backup: Uint8Array,
): Promise<Record<GroupName, Numbers>> {
  const states = await runOn(world, 'clone', async (host) => {
    const { self, fileSystem, clock, random } = host;
    const members = [self];
    await restoreRaftBackup({
      ...{ read: () => backup, directory: { x: 'x', y: 'y', z: 'z' }, skipIndexes: 1_000 },
      ...{ self, members, fileSystem, clock, random },
    });
    const stateOf = async (name: GroupName) => (await openGroup(host, name, { members })).query();
    return { x: await stateOf('x'), y: await stateOf('y'), z: await stateOf('z') };
  });
  world.crash('clone', { disk: 'lost' });
  return states;
}

/** Restores `backup`, and asserts that it is of one instant, at which `acknowledged` was past. */
export async function checkBackup(
  world: World,
  backup: Uint8Array,
  acknowledged: Numbers,
): Promise<void> {
  const states = await restoreService(world, backup);
  for (const caller of CALLERS) {
    const [x = 0, y = 0, z = 0] = GROUPS.map((name) => states[name][caller]);
    assert.ok(x >= y && y >= z && z >= x - 1, `a backup is of no one instant: ${x}, ${y}, ${z}`);
    assert.ok(z >= acknowledged[caller]!, 'a backup lacks an acknowledged command');
  }
}
