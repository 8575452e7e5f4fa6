/** A Raft group that stores one register, with or without the planted bug. */
import type { Kv } from '@ds/kv';
import type { RaftNode } from '@ds/raft';
import { type CoordinationMachine, openCoordinationMachine } from '@ds/raft/coordination';
import { createRaftKv } from '@ds/raft/kv';
import { openReplica, type Replica } from '@ds/raft/server';
import type { NodeEnvironment } from '@ds/sim';
import { requestLabels, routine } from '../labels.ts';
import { openStore, textOf } from '../machine.ts';
import { plantBug } from '../planted/mutant.ts';
import type { Cell, Label } from '../recording.ts';
import { agree, type Scenario, type Setup, type Stage, type View } from '../stage.ts';
import { Workload } from '../workload.ts';

export const PLANTED_REQUESTS = 28;
const SHOWN_ENTRIES = 6;
const TERM_TONES = ['good', 'accent', 'violet', 'warn'] as const;

interface Member extends Replica<CoordinationMachine> {
  readonly kv: Kv;
}

type Mutation = (node: RaftNode) => RaftNode;

export const raft: Scenario = (stage) => raftGroup(stage, 550, (node) => node);

export const plantedBug: Scenario = (stage) =>
  raftGroup(stage, 200, stage.plan.isBugRemoved ? (node) => node : plantBug);

async function openMember(
  { self, transport, fileSystem, clock, random }: NodeEnvironment,
  members: readonly string[],
  mutate: Mutation,
  onProblem: (problem: string) => void,
): Promise<Member> {
  const timing = { electionTimeoutMs: 600, heartbeatIntervalMs: 250 };
  const replica = await openReplica({
    self,
    clusterId: 'lab',
    fileSystem,
    directory: 'raft',
    segmentBytes: 16_384,
    random,
    openStore: (location) => openStore({ fileSystem }, location.directory),
    openMachine: (store) => openCoordinationMachine({ store }),
    raft: { transport, members, clock, onProblem, ...timing },
  });
  const [node, machine] = [mutate(replica.node), replica.machine];
  const kv = createRaftKv({ node, machine, transport, clock, random, timeoutMs: 1_500 });
  return { ...replica, kv };
}

function raftGroup(stage: Stage, intervalMs: number, mutate: Mutation): Setup {
  const { nodes } = stage.info;
  const leaders = new Map<number, Set<string>>();
  const members = stage.addNodes(
    nodes,
    async (environment) => {
      const { self } = environment;
      const warn = (problem: string): void => stage.note('protocol', self, problem, 'warn');
      const member = await openMember(environment, nodes, mutate, warn);
      member.node.onChange(({ role, term }) => {
        if (role === 'leader') leaders.set(term, (leaders.get(term) ?? new Set()).add(self));
      });
      return member;
    },
    view,
  );
  const kvOf = (id: string): Kv | undefined => members(id)?.kv;
  const load = { nodes, kvOf, keys: ['x'], firstMs: 1_500, intervalMs, writeShare: 0.55 };
  const workload = new Workload(stage, load);
  const leader = (): string | undefined =>
    nodes.find((id) => members(id)?.node.status().role === 'leader');
  const stateOf = (id: string): string | undefined => {
    const member = members(id);
    return member && `${registerOf(member)} at index ${member.node.status().appliedIndex}`;
  };
  const forwarded = requestLabels(() => ({ text: 'forward', tone: 'violet' }));
  return {
    label: (message, channel) => {
      if (channel === 'raft-kv') return forwarded(message);
      return channel === 'raft' ? labelOf(message as unknown[]) : routine('disk space');
    },
    async script({ wait, until, inject }) {
      await wait(3_000);
      await until(() => leader() !== undefined);
      const first = leader() ?? 'a';
      await inject({ kind: 'crash', node: first });
      await wait(2_800);
      await inject({ kind: 'restart', node: first });
      await wait(1_400);
      const second = leader() ?? 'b';
      await inject({ kind: 'isolate', node: second });
      await wait(2_800);
      await inject({ kind: 'reconnect', node: second });
    },
    isSettled: () => workload.isVerified && agree(nodes, stateOf),
    checks() {
      const shared = [...leaders].find(([, ids]) => ids.size > 1);
      const detail = shared
        ? `${[...shared[1]].join(' and ')} both led term ${shared[0]}.`
        : `No term had two leaders. Elections won: ${leaders.size}.`;
      return [
        workload.check(),
        { property: 'Election safety', holds: shared === undefined, detail },
        stage.convergence(nodes, stateOf),
      ];
    },
  };
}

function registerOf({ machine }: Member): string {
  const record = machine.lookup('x');
  return record ? `x = ${textOf(record.value)}` : 'x is absent';
}

const view: View<Member> = (member, id) => {
  const { role, term, firstIndex, lastIndex, commitIndex } = member.node.status();
  const { terms } = member.log.recovered();
  const cells: Cell[] = [];
  const firstShown = Math.max(firstIndex, lastIndex - SHOWN_ENTRIES + 1);
  for (let index = firstShown; index <= lastIndex; index += 1) {
    const run = terms.findLastIndex((each) => each.firstIndex <= index);
    const tone = TERM_TONES.at(run % TERM_TONES.length)!;
    cells.push({ text: `${index}`, tone, isTentative: index > commitIndex });
  }
  const news: Partial<Record<typeof role, string>> = {
    leader: `${id} has a majority of the votes, and leads term ${term}`,
    candidate: `${id} gets no heartbeat, and requests votes in term ${term}`,
  };
  return {
    role,
    tone: role === 'leader' ? 'accent' : role === 'follower' ? 'quiet' : 'warn',
    detail: `term ${term} · ${registerOf(member)}`,
    cells,
    news: news[role],
  };
};

/** By the code in a message's first field. */
const LABELS: readonly Label[] = [
  { text: 'pre-vote?', tone: 'warn' },
  { text: 'yes', tone: 'good' },
  { text: 'vote?', tone: 'warn' },
  { text: 'vote', tone: 'good' },
  { text: 'append', tone: 'accent' },
  { text: 'ack', tone: 'good' },
  { text: 'log differs', tone: 'warn' },
  routine('heartbeat'),
  routine('heartbeat reply'),
  { text: 'read index?', tone: 'violet' },
  { text: 'read index', tone: 'violet' },
];

function labelOf([code, , isGranted]: readonly unknown[]): Label {
  if ((code === 1 || code === 3) && !isGranted) return { text: 'no', tone: 'bad' };
  return LABELS[code as number] ?? routine('hello');
}
