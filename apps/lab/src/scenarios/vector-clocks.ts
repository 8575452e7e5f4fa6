/** Nodes exchange messages, and their timestamps are compared with the true causal order. */
import { VectorClock, VersionVector } from '@ds/clock';
import { drawOne, type NodeEnvironment } from '@ds/sim';
import { bytesOf, openStore, poll, save, textOf } from '../machine.ts';
import type { Check } from '../recording.ts';
import type { Scenario, Stage } from '../stage.ts';

interface Event {
  readonly vector: VersionVector;
  readonly wallMs: number;
  /** The indexes of all events that happened before it, found without any clock. */
  readonly causes: ReadonlySet<number>;
  /** False until it is synced. After a crash, the vector of an unsynced event may be reused. */
  isDurable: boolean;
}

/** A message, and a node's stored state. `event` is an index that only the checker uses. */
interface Stamp {
  readonly event: number;
  readonly vector: Record<string, number>;
}

const vectorOf = ({ vector }: Stamp): VersionVector => VersionVector.from(Object.entries(vector));

function show(vector: VersionVector, nodes: readonly string[]): string {
  return `[${nodes.map((id) => vector.get(id)).join(' ')}]`;
}

async function openProcess(environment: NodeEnvironment, stage: Stage, events: Event[]) {
  const { self, transport, clock } = environment;
  const { nodes } = stage.info;
  const store = await openStore(environment);
  const stored = store.get(bytesOf('last'));
  let last = stored && (JSON.parse(textOf(stored)) as Stamp);
  const vectors = new VectorClock({ id: self, ...(last && { resume: vectorOf(last) }) });

  /** Syncs the timestamp before anything can depend on it. */
  const record = async (vector: VersionVector, received?: Stamp): Promise<Stamp> => {
    const parents = [last, received].flatMap((each) => (each ? [each.event] : []));
    const causes = new Set(parents.flatMap((index) => [index, ...events[index]!.causes]));
    const event = { vector, wallMs: clock.now(), causes, isDurable: false };
    const stamp = { event: events.push(event) - 1, vector: vector.toJSON() };
    last = stamp;
    await save(store, 'last', bytesOf(JSON.stringify(stamp)));
    event.isDurable = true;
    return stamp;
  };

  const channel = transport.channel('events', (plain) => plain as Stamp);
  channel.onMessage((_from, stamp) => {
    const [own, remote] = [vectors.timestamp, vectorOf(stamp)];
    const merged = vectors.receive(remote);
    const relation = remote.compare(own).replace('concurrent', 'concurrent with');
    const text = `${self} gets ${show(remote, nodes)}, which is ${relation} its own ${show(own, nodes)}, and moves to ${show(merged, nodes)}`;
    stage.note('protocol', self, text);
    if (clock.now() < events[stamp.event]!.wallMs) {
      stage.note('request', self, 'By the wall clocks, it arrived before it was sent', 'warn');
    }
    return record(merged, stamp);
  });
  return {
    vectors,
    wallMs: poll(clock, async () => clock.now()),
    async send(to: string): Promise<void> {
      channel.send(to, await record(vectors.tick()));
    },
  };
}

function checkCausality(events: readonly Event[]): Check {
  const counts = { ordered: 0, concurrent: 0, wrongByVector: 0, wrongByWall: 0 };
  for (const [index, later] of events.entries()) {
    for (const [earlierIndex, earlier] of events.slice(0, index).entries()) {
      if (!earlier.isDurable || !later.isDurable) continue;
      const isCause = later.causes.has(earlierIndex);
      counts[isCause ? 'ordered' : 'concurrent'] += 1;
      const expected = isCause ? 'before' : 'concurrent';
      if (earlier.vector.compare(later.vector) !== expected) counts.wrongByVector += 1;
      if (isCause && earlier.wallMs > later.wallMs) counts.wrongByWall += 1;
    }
  }
  return {
    property: 'Causality',
    holds: counts.wrongByVector === 0,
    detail:
      `Of ${counts.ordered} causal and ${counts.concurrent} concurrent pairs of events, the ` +
      `vectors misjudge ${counts.wrongByVector}. Wall clocks put ${counts.wrongByWall} effects ` +
      'before their causes.',
  };
}

export const vectorClocks: Scenario = (stage) => {
  const { nodes } = stage.info;
  const events: Event[] = [];
  const processes = stage.addNodes(
    nodes,
    (environment) => openProcess(environment, stage, events),
    ({ vectors, wallMs }, self) => ({
      role: 'process',
      detail: `wall clock ${new Date(wallMs() ?? 0).toISOString().slice(14, 21)}`,
      cells: nodes.map((id) => ({
        text: `${id}:${vectors.timestamp.get(id)}`,
        tone: id === self ? 'accent' : 'violet',
      })),
    }),
  );
  const random = stage.world.fork('messages');
  stage.every(200, 500, async () => {
    const from = drawOne(random, nodes);
    const to = drawOne(
      random,
      nodes.filter((id) => id !== from),
    );
    if (!stage.isRepaired) await processes(from)?.send(to);
  });
  return {
    label: (message) => ({ text: show(vectorOf(message as Stamp), nodes), tone: 'accent' }),
    async call(from) {
      const to = nodes[(nodes.indexOf(from) + 1) % nodes.length]!;
      stage.note('protocol', from, `You ask ${from} to send a message to ${to}`, 'violet');
      await processes(from)?.send(to);
    },
    async script({ wait, inject }) {
      await wait(2_500);
      await inject({ kind: 'clock', node: 'b', setting: 'behind' });
    },
    isSettled: () => nodes.every(processes),
    checks: () => [checkCausality(events)],
  };
};
