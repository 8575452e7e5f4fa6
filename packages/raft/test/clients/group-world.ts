/** A simulated group whose state is a few named numbers, and processes that connect to it. */
import { type NodeEnvironment, World } from '@ds/sim';
import { onTestFinished } from 'vitest';
import { connectRaftGroup, type RaftGroupClient, type RaftMember } from '../../src/index.ts';
import { openApplyingMember } from '../applying-member.ts';

type State = Record<string, number>;
export type Member = RaftMember<State, unknown, string, number | undefined>;
export type Client = RaftGroupClient<Member>;

export const FOUNDERS: readonly string[] = ['a', 'b', 'c'];

interface Settling {
  readonly world: World;
  readonly problems: string[];
  until(holds: () => boolean, withinMs?: number): Promise<void>;
  settle<T>(call: Promise<T>, withinMs?: number): Promise<T>;
  /** Adds a process, and resolves with what it has opened. */
  add<T>(id: string, open: (ports: Ports, host: NodeEnvironment) => T): Promise<Awaited<T>>;
}

type Ports = Pick<NodeEnvironment, 'transport' | 'clock' | 'random'> & {
  onProblem(problem: string): void;
};

export function simulatedWorld(maxMessageBytes?: number): Settling {
  const world = new World({ seed: 1, ...(maxMessageBytes && { network: { maxMessageBytes } }) });
  onTestFinished(() => world.close());
  const problems: string[] = [];
  const until = (holds: () => boolean, withinMs = 30_000) => world.runUntil(holds, { withinMs });
  return {
    world,
    problems,
    until,
    async settle(call, withinMs) {
      let isSettled = false;
      void Promise.allSettled([call]).then(() => (isSettled = true));
      await until(() => isSettled, withinMs);
      return call;
    },
    async add(id, open) {
      const node = world.addNode(id, (host) => {
        const { transport, clock, random } = host;
        const onProblem = (problem: string) => void problems.push(`${id}: ${problem}`);
        return open({ transport, clock, random, onProblem }, host);
      });
      await until(() => node.state === 'running');
      return node.handle as never;
    },
  };
}

interface GroupWorld extends Settling {
  readonly members: Record<string, Member>;
  /** How often the members have run a query. */
  readonly counts: { queries: number };
  join(id: string): Promise<Member>;
  connect(id: string, members?: readonly string[]): Promise<Client>;
}

/** `a` leads. The query `now` reads the time, and `wrong` throws while that number is positive. */
export async function groupWorld(rule: 'execute' | 'apply' = 'execute'): Promise<GroupWorld> {
  const simulated = simulatedWorld();
  const members: Record<string, Member> = {};
  const counts = { queries: 0 };

  async function join(id: string): Promise<Member> {
    const isFounder = FOUNDERS.includes(id);
    const member = await simulated.add(id, (ports, { fileSystem }) =>
      openApplyingMember({
        ...{ ...ports, fileSystem, directory: 'data', segmentBytes: 2 ** 16 },
        ...{ members: isFounder ? FOUNDERS : [], bootstrap: isFounder },
        electionPriority: id === 'a' ? 1 : 0,
        initial: {},
        [rule]: (state: State, set: State) => void Object.assign(state, set),
        query: ((state: State, name: string) => {
          counts.queries += 1;
          if (name === 'wrong' && state.wrong! > 0) throw new Error('the query is wrong');
          return name === 'now' ? ports.clock.monotonic() : state[name];
        }) as never,
      }),
    );
    members[id] = member as never;
    return members[id]!;
  }

  for (const id of FOUNDERS) await join(id);
  await simulated.settle(members.a!.propose({ x: 0 }));
  await simulated.until(() => members.a!.status().role === 'leader');
  const connect = (id: string, given = FOUNDERS) =>
    simulated.add(id, (ports) => connectRaftGroup<Member>({ ...ports, members: given }));
  return { ...simulated, members, counts, join, connect };
}

/** Collects what `answers` yields. `ended` resolves with the error that ends it. */
export function collect<T>(answers: AsyncIterable<T>): { seen: T[]; ended: Promise<unknown> } {
  const seen: T[] = [];
  const reading = (async () => {
    for await (const answer of answers) seen.push(answer);
  })();
  return { seen, ended: reading.catch((error: unknown) => error) };
}
