/**
 * One seeded run of six nodes and a node of another cluster:
 * 1. Join. Then cut one link and step the wall clocks: no node may be suspected.
 * 2. Crashes, pauses, partitions and message faults, with metadata changes and broadcasts.
 * 3. A partition that lasts until each side has declared the other dead.
 * 4. After healing, one node crashes and one leaves. All views must converge, and rumors must end.
 */
import type { Clock } from '@ds/clock';
import { chaos, skewClocks, World } from '@ds/sim';
import type { Transport } from '@ds/transport';
import { GossipDriver } from '../../src/driver.ts';
import type { Gossip, GossipOptions } from '../../src/index.ts';
import { resolveOptions } from '../../src/options.ts';

export interface Mutant {
  readonly clock?: (clock: Clock) => Clock;
  readonly transport?: (transport: Transport, cluster: string) => Transport;
  readonly options?: Partial<GossipOptions>;
}

export class Violation extends Error {
  readonly events: number;

  constructor(message: string, events: number) {
    super(message);
    this.events = events;
  }
}

export type Counts = Record<
  'changes' | 'suspicions' | 'deaths' | 'restarts' | 'deliveries',
  number
>;

const IDS = ['a', 'b', 'c', 'd', 'e', 'f'];

export async function runCluster(seed: number, mutant: Mutant = {}): Promise<Counts> {
  const world = new World({ seed });
  const random = world.fork('scenario');
  const counts = { changes: 0, suspicions: 0, deaths: 0, restarts: 0, deliveries: 0 };
  const violations: string[] = [];
  const running = new Map<string, Gossip>();
  const node = (id: string): Gossip => running.get(id)!;
  const check = (holds: boolean, property: string): void => {
    const message = violations[0] ?? (holds ? undefined : property);
    if (message !== undefined) throw new Violation(message, counts.changes + counts.deliveries);
  };
  const eventually = async (property: string, holds: () => boolean): Promise<void> => {
    for (let i = 0; i < 300 && !holds() && violations.length === 0; i += 1) await world.runFor(200);
    check(holds(), property);
  };
  const agree = (ids: string[]): boolean => {
    const own = (id: string) =>
      node(id)
        .members()
        .find((member) => member.id === id);
    const truth = JSON.stringify(ids.map(own));
    return ids.every((id) => JSON.stringify(node(id).members()) === truth);
  };

  let starts = 0;
  for (const id of [...IDS, 'foreign']) {
    world.addNode(id, ({ clock, transport, random: nodeRandom }) => {
      const cluster = id === 'foreign' ? 'other' : 'shop';
      starts += 1;
      const options = resolveOptions({
        cluster,
        transport: mutant.transport?.(transport, cluster) ?? transport,
        clock: mutant.clock?.(clock) ?? clock,
        random: nodeRandom,
        seeds: ['a', 'b'],
        address: `host-${starts}`,
        preset: 'local',
        onProblem: () => {},
        ...mutant.options,
      });
      const gossip = new GossipDriver(options);
      const delivered = new Set<unknown>();
      gossip.onChange(({ member, previous }) => {
        counts.changes += 1;
        if (member.state === 'suspect') counts.suspicions += 1;
        if (member.state === 'dead') counts.deaths += 1;
        if (member.incarnation < (previous?.incarnation ?? 0))
          violations.push('an incarnation decreased');
        if ((member.id === 'foreign') !== (id === 'foreign'))
          violations.push('two clusters merged');
      });
      gossip.onBroadcast(({ payload }) => {
        counts.deliveries += 1;
        if (delivered.has(payload)) violations.push('a broadcast was delivered twice');
        delivered.add(payload);
      });
      running.set(id, gossip);
      return gossip;
    });
  }
  await eventually('the nodes did not join', () => running.size > IDS.length && agree(IDS));

  world.block('c', 'd');
  world.block('d', 'c');
  for (let i = 0; i < 8; i += 1) {
    world.node(IDS[i % IDS.length]!).clock.step((random() - 0.5) * 1e11);
    await world.runFor(250);
  }
  check(counts.suspicions === 0, 'a reachable node was suspected');
  world.unblock('c', 'd');
  world.unblock('d', 'c');

  skewClocks(world, { maxOffsetMs: 3_600_000, maxDriftPpm: 50_000 });
  world.configureNetwork({ loss: random() * 0.2, duplicate: 0.05, reorder: 0.05 });
  const nemesis = chaos(world, {
    nodes: IDS,
    maxDown: 4,
    crashEveryMs: 800,
    crashInDiskCall: 0,
    downMs: 1_000,
    pauseMs: 1_000,
    clockEveryMs: 1_000,
  });
  for (let step = 0; step < 12; step += 1) {
    await world.runFor(400);
    check(violations.length === 0, 'an invariant was violated');
    const id = IDS[Math.floor(random() * IDS.length)]!;
    if (world.node(id).state !== 'running') continue;
    node(id).broadcast(step);
    if (random() < 0.5) node(id).setMetadata({ step: `${step}` });
  }
  nemesis.stop();
  world.configureNetwork({ loss: 0 });
  await world.runFor(100);
  await eventually('the views did not converge after the faults', () => agree(IDS));

  // Each side has a seed, or one side has both.
  const left = random() < 0.5 ? ['a', 'c', 'e'] : ['a', 'b'];
  const right = IDS.filter((id) => !left.includes(id));
  world.partition([left, [...right, 'foreign']]);
  await eventually('a partition was not detected', () => agree(left) && agree(right));
  world.heal();
  await eventually('the cluster stayed split', () => agree(IDS));

  world.crash('e');
  const leaving = node('f').leave();
  const rest = IDS.slice(0, 4);
  await eventually('a node did not finish leaving', () => node('f').status().state === 'closed');
  await leaving;
  await eventually('a stopped node stayed alive', () => agree(rest));
  const stateOfF = (id: string) =>
    node(id)
      .members({ all: true })
      .find((each) => each.id === 'f')?.state;
  await eventually('a departure was taken for a failure', () =>
    rest.every((id) => stateOfF(id) === 'left'),
  );
  await eventually('the rumors did not die out', () =>
    rest.every((id) => node(id).status().queuedUpdates + node(id).status().queuedBroadcasts === 0),
  );
  counts.restarts = starts - running.size;
  await world.close();
  return counts;
}
