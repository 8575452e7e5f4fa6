/** Simulated nodes, each with a ring and groups that follow it. A group's state is a list of commands. */
import { type NodeEnvironment, World } from '@ds/sim';
import type { RaftMember } from '../../src/index.ts';
import { openRing, type Ring } from '../../src/ring.ts';
import { openApplyingMember } from '../applying-member.ts';

const add = (state: { ids: string[] }, id: string) => state.ids.push(id);
const RULES = { executed: { execute: add }, applied: { apply: add } };

export interface Program {
  readonly founders: readonly string[];
  readonly groups?: readonly ('executed' | 'applied')[];
  /** Further options of the groups. */
  readonly options?: object;
  readonly onProblem?: (problem: string) => void;
}

export async function openFollowingNode(
  host: NodeEnvironment,
  program: Program,
): Promise<FollowingNode> {
  const { transport, fileSystem, clock, random } = host;
  const { founders: members, onProblem = () => {} } = program;
  const sizes = { segmentBytes: 2 ** 16, heartbeatIntervalMs: 200 };
  const common = { transport, fileSystem, clock, random, onProblem, members, ...sizes };
  const ring = await openRing({ bootstrap: true, ...common, directory: 'ring' });
  const groups: Group[] = [];
  for (const name of program.groups ?? ['executed']) {
    const state = { initial: { ids: [] as string[] }, ...(RULES[name] as typeof RULES.executed) };
    groups.push(
      await openApplyingMember({
        bootstrap: true,
        ...common,
        ring,
        name,
        directory: name,
        ...state,
        ...program.options,
      }),
    );
  }
  return { ring, groups, group: groups[0]! };
}

type Group = RaftMember<string, number, void, { ids: string[] }>;

export interface FollowingNode {
  readonly ring: Ring;
  readonly groups: readonly Group[];
  /** The first of them. */
  readonly group: Group;
}

interface FollowingWorld {
  readonly world: World;
  until(holds: () => boolean): Promise<void>;
  on(id: string): FollowingNode;
  start(id: string, own?: Partial<Program>): void;
  settle<T>(call: Promise<T>): Promise<T>;
}

export function followingWorld(seed: number, program: Program): FollowingWorld {
  const world = new World({ seed });
  const until = (holds: () => boolean) => world.runUntil(holds, { withinMs: 120_000 });
  return {
    world,
    until,
    on: (id: string) => world.node<FollowingNode>(id).handle,
    start(id: string, own: Partial<Program> = {}): void {
      const open = (host: NodeEnvironment) => openFollowingNode(host, { ...program, ...own });
      if (world.nodes.some((node) => node.id === id)) world.restart(id, open);
      else world.addNode(id, open);
    },
    async settle<T>(call: Promise<T>): Promise<T> {
      let isSettled = false;
      void Promise.allSettled([call]).then(() => (isSettled = true));
      await until(() => isSettled);
      return call;
    },
  };
}
