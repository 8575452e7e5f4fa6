/** Semi-synchronous replication, and a monitor that promotes a follower when the leader is silent. */
import { sleep } from '@ds/clock';
import { KvError } from '@ds/kv';
import { openSingleLeader, type SingleLeader } from '@ds/replication';
import type { NodeEnvironment } from '@ds/sim';
import { Requests } from '@ds/transport';
import { requestLabels, routine } from '../labels.ts';
import { openStore, poll, textOf, unlessFault } from '../machine.ts';
import type { Cell } from '../recording.ts';
import { agree, type Scenario, type Setup, type Stage, type View } from '../stage.ts';
import { Workload } from '../workload.ts';

const REPLICAS = ['a', 'b', 'c'];
const PROBE_MS = 300;
const MISSED_PROBES = 2;
const SHOWN_ENTRIES = 5;

type Command = 'status' | 'promote';

interface Report extends Pick<ReturnType<SingleLeader['status']>, 'role' | 'epoch' | 'position'> {
  /** A replica whose disk has failed still answers, but can neither lead nor vote. */
  readonly isStopped: boolean;
}

interface Replica {
  readonly kv: SingleLeader;
  readonly register: () => string | undefined;
}

function monitorChannel({ transport, clock, random }: NodeEnvironment): Requests<Command, Report> {
  return new Requests({
    transport,
    clock,
    random,
    name: 'monitor',
    decodeRequest: (plain) => plain as Command,
    decodeResponse: (plain) => plain as Report,
  });
}

function isStopped(kv: SingleLeader): boolean {
  const { error } = kv.status();
  return error instanceof KvError && error.code === 'KV_FAILED';
}

async function openReplica(environment: NodeEnvironment): Promise<Replica> {
  const { transport, clock, random } = environment;
  const kv = await openSingleLeader({
    cluster: 'lab',
    bootstrap: true,
    replicas: REPLICAS,
    leader: 'a',
    timeoutMs: 1_600,
    transport,
    clock,
    random,
    store: await openStore(environment),
  });
  monitorChannel(environment).serve(async (_from, command) => {
    if (command === 'promote') await unlessFault(kv.promote());
    const { role, epoch, position } = kv.status();
    return { role, epoch, position, isStopped: isStopped(kv) };
  });
  const register = poll(clock, async () => {
    const entry = await kv.get('x', { consistency: 'stale' });
    return entry ? `x = ${textOf(entry.value)}` : 'x is absent';
  });
  return { kv, register };
}

/** A wrong suspicion is safe, because a promotion first fences a quorum. */
function startMonitor(environment: NodeEnvironment, stage: Stage): { belief: string } {
  const requests = monitorChannel(environment);
  const state = { belief: 'looking for the leader' };
  const watch = async (): Promise<void> => {
    for (let missed = 0; ; await sleep(environment.clock, PROBE_MS)) {
      const answers = await Promise.all(
        REPLICAS.map(async (id) => {
          const report = await unlessFault(requests.request(id, 'status', { timeoutMs: PROBE_MS }));
          return report && !report.isStopped ? [{ id, ...report }] : [];
        }),
      );
      const reports = answers.flat().sort((a, b) => b.epoch - a.epoch || b.position - a.position);
      const leader = reports.find(
        ({ role, epoch }) => role === 'leader' && epoch === reports[0]!.epoch,
      );
      missed = leader ? 0 : missed + 1;
      state.belief = leader ? `${leader.id} leads` : 'no leader answers';
      if (missed < MISSED_PROBES || reports.length < 2) continue;
      const { id } = reports[0]!;
      stage.note('protocol', 'monitor', `The monitor finds no leader, and promotes ${id}`);
      await unlessFault(requests.request(id, 'promote', { timeoutMs: 2_000 }));
      missed = 0;
    }
  };
  environment.clock.setTimer(3 * PROBE_MS, watch);
  return state;
}

const view: View<Replica> = ({ kv, register }, id) => {
  const { role, epoch, position, committed, leader } = kv.status();
  const shown = Math.min(position, SHOWN_ENTRIES);
  const positions = Array.from({ length: shown }, (_, index) => position - shown + index + 1);
  const following = leader && epoch > 1 ? `${id} follows ${leader} in epoch ${epoch}` : undefined;
  const news: Partial<Record<typeof role, string | undefined>> = {
    leader: `${id} leads epoch ${epoch}`,
    follower: following,
  };
  const detail = `epoch ${epoch} · ${register() ?? 'x is absent'}`;
  const cells = positions.map(
    (at): Cell => ({ text: `${at}`, tone: 'good', isTentative: at > committed }),
  );
  if (isStopped(kv)) return { role: 'stopped', tone: 'bad', detail, cells, news: '' };
  return {
    role,
    tone: role === 'leader' ? 'accent' : role === 'follower' ? 'quiet' : 'warn',
    detail,
    cells,
    news: news[role],
  };
};

function labels(): Setup['label'] {
  const monitor = requestLabels<Command, Report>((command) =>
    command === 'promote' ? { text: 'promote', tone: 'warn' } : routine('status?'),
  );
  const control = requestLabels<[unknown, unknown, unknown, unknown, [string]], unknown>(
    ([, , , , [command]]) =>
      command === 'prepare' ? { text: 'fence', tone: 'warn' } : routine(command),
  );
  const durable = new Map<string, unknown>();
  return (message, channel, from) => {
    if (channel === 'monitor') return monitor(message);
    const [tag, , ...fields] = message as [string, ...unknown[]];
    if (channel.endsWith('/forward')) {
      if (tag === 'calls') return { text: 'forward', tone: 'violet' };
      return tag === 'results' ? { text: 'result', tone: 'violet' } : routine(tag);
    }
    if (!channel.endsWith('/ship')) return control(message);
    if (tag === 'append')
      return fields[4] ? { text: 'append', tone: 'accent' } : routine('heartbeat');
    if (tag === 'fenced') return { text: 'fenced', tone: 'bad' };
    if (tag !== 'ack' || durable.get(from) === fields[2]) return routine(tag);
    durable.set(from, fields[2]);
    return { text: 'ack', tone: 'good' };
  };
}

export const singleLeader: Scenario = (stage) => {
  const replicas = stage.addNodes(REPLICAS, openReplica, view);
  stage.addNodes(
    ['monitor'],
    (environment) => startMonitor(environment, stage),
    ({ belief }) => ({ role: 'watching', detail: belief }),
  );
  const workload = new Workload(stage, {
    nodes: REPLICAS,
    keys: ['x'],
    firstMs: 900,
    intervalMs: 450,
    writeShare: 0.65,
    kvOf: (id) => replicas(id)?.kv,
  });
  const stateOf = (id: string): string | undefined => {
    const replica = replicas(id);
    return replica && `${replica.register()} at position ${replica.kv.status().committed}`;
  };
  return {
    label: labels(),
    call: (node, name) => workload.call(node, name),
    async script({ wait, inject }) {
      await wait(2_500);
      await inject({ kind: 'isolate', node: 'a' });
      await wait(4_000);
      await inject({ kind: 'reconnect', node: 'a' });
    },
    isSettled: () => workload.isVerified && agree(REPLICAS, stateOf),
    checks: () => [workload.check(), stage.convergence(REPLICAS, stateOf)],
  };
};
