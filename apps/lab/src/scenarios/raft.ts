/** A Raft group that stores one register, with or without the planted bug. */
import type { Kv } from '@ds/kv';
import type { RaftNode } from '@ds/raft';
import { type CoordinationMachine, openCoordinationMachine } from '@ds/raft/coordination';
import { createRaftKv } from '@ds/raft/kv';
import { openReplica, type Replica } from '@ds/raft/server';
import type { NodeEnvironment, SimNode } from '@ds/sim';
import { requestLabels, routine } from '../labels.ts';
import { openStore, textOf } from '../machine.ts';
import { plantBug } from '../planted-bug.ts';
import type { Cell, Countdown } from '../recording.ts';
import { agree, type Scenario, type Setup, type Stage, type View } from '../stage.ts';
import { Workload } from '../workload.ts';
import { raftLabel } from './raft-messages.ts';

export const PLANTED_REQUESTS = 28;
const ELECTION_TIMEOUT_MS = 600;
const SHOWN_ENTRIES = 6;
const TERM_TONES = ['good', 'accent', 'violet', 'warn'] as const;

interface Member extends Replica<CoordinationMachine> {
  readonly kv: Kv;
  readonly clock: NodeEnvironment['clock'];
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
  const replica = await openReplica({
    self,
    clusterId: 'lab',
    fileSystem,
    directory: 'raft',
    segmentBytes: 16_384,
    random,
    openStore: (location) => openStore({ fileSystem }, location.directory),
    openMachine: (store) => openCoordinationMachine({ store }),
    raft: {
      transport,
      members,
      bootstrap: true,
      clock,
      onProblem,
      electionTimeoutMs: ELECTION_TIMEOUT_MS,
      heartbeatIntervalMs: 250,
      // The lab never restores a disk from a copy, which is what skipped terms help to detect.
      consecutiveTerms: true,
    },
  });
  const [node, machine] = [mutate(replica.node), replica.machine];
  const kv = createRaftKv({ node, machine, transport, clock, random, timeoutMs: 1_500 });
  return { ...replica, kv, clock };
}

function raftGroup(stage: Stage, intervalMs: number, mutate: Mutation): Setup {
  const { nodes } = stage.info;
  const leaders = new Map<number, Set<string>>();
  const members = stage.addNodes(
    nodes,
    async (environment) => {
      const { self } = environment;
      const warn = (problem: string): void => stage.alert(self, problem);
      const member = await openMember(environment, nodes, mutate, warn);
      member.node.onChange(({ role, term }) => {
        if (role === 'leader') leaders.set(term, (leaders.get(term) ?? new Set()).add(self));
      });
      return member;
    },
    (member, id) => ({ ...view(member, id), timer: electionTimer(member, stage.world.node(id)) }),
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
  const forwarded = requestLabels(() => ({
    text: 'forward',
    tone: 'violet',
    meaning: "Only the leader appends to the log, so a follower passes its client's write on.",
  }));
  return {
    label: (message, channel) => {
      if (channel === 'raft-kv') return forwarded(message);
      return channel === 'raft' ? raftLabel(message as unknown[]) : routine('disk space');
    },
    call: (node, name) => workload.call(node, name),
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

/** Converts the deadline from the member's own clock, which may drift, to the world's time. */
function electionTimer({ node, clock }: Member, machine: SimNode): Countdown | undefined {
  const deadlineMs = node.electionDeadlineMs;
  if (deadlineMs === undefined) return undefined;
  const bootMs = machine.clock.elapsedMs - clock.monotonic();
  const dueMs = Math.ceil(machine.clock.virtualTime(bootMs + deadlineMs));
  return { dueMs, maxMs: 2 * ELECTION_TIMEOUT_MS };
}

const view: View<Member> = (member, id) => {
  const { state, role, term, firstIndex, lastIndex, commitIndex } = member.node.status();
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
    'pre-candidate': `The election timer of ${id} expires, and it asks who would vote for it`,
    candidate: `${id} starts term ${term}, and requests votes`,
  };
  const detail = `term ${term} · ${registerOf(member)}`;
  if (state === 'failed') return { role: 'stopped', tone: 'bad', detail, cells, news: '' };
  return {
    role,
    tone: role === 'leader' ? 'accent' : role === 'follower' ? 'quiet' : 'warn',
    detail,
    cells,
    news: news[role] ?? '',
  };
};
