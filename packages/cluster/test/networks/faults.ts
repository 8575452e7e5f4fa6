/** The lasting faults of the availability simulation. */
import { drawOne, drawPartition, type Random } from '@ds/sim';
import { SINGLE_STORE } from './gray-checks.ts';
import { exactly, type Network } from './network.ts';

export interface Fault {
  /** The blocked directions. */
  readonly cut?: readonly (readonly [from: string, to: string])[];
  readonly paused?: string;
  readonly wrongClock?: string;
  /** The ends of the link that drops large packets. */
  readonly narrow?: readonly [string, string];
  readonly slowDisk?: string;
  /** Its callers have ended with its former process. */
  readonly restarted?: string;
}

type Inject = (network: Network, nodes: readonly string[], random: Random) => Fault;

/** Usually a leader. */
function victim(network: Network, random: Random): string {
  const { cluster, shards } = network.leaders();
  const any = drawOne(random, network.members);
  return drawOne(random, [cluster, shards[0], any]) ?? any;
}

function block({ world }: Network, cut: NonNullable<Fault['cut']>): Fault {
  for (const [from, to] of cut) world.block(from, to);
  return { cut };
}

function stepClock(network: Network, id: string, random: Random): void {
  const offsetMs = drawOne(random, [-1, 1]) * drawOne(random, [30_000, 600_000, 864_000_000]);
  network.world.node(id).clock.step(offsetMs);
}

export const FAULTS: Readonly<Record<string, Inject>> = {
  /** Between a member and another, or a client, in one direction or both. */
  brokenLink(network, nodes, random) {
    const one = victim(network, random);
    const other = drawOne(
      random,
      nodes.filter((id) => id !== one),
    );
    const [there, back] = [[one, other] as const, [other, one] as const];
    return block(network, drawOne(random, [[there], [back], [there, back]]));
  },
  /** Halves, a bridge, a ring, a line, or a member that is isolated, mute or deaf. */
  partition(network, _nodes, random) {
    const { members } = network;
    if (random() < 0.75) return block(network, drawPartition(random, members).cut);
    return block(
      network,
      members.flatMap((one, i) => members.slice(i + 2).map((other) => [one, other] as const)),
    );
  },
  /** Each direction by chance, which yields lines, stars and every other shape. */
  randomLinks(network, nodes, random) {
    const share = 0.1 + 0.3 * random();
    const directions = nodes.flatMap((from) => nodes.map((to) => [from, to] as const));
    return block(
      network,
      directions.filter(([from, to]) => from !== to && random() < share),
    );
  },
  pause(network, _nodes, random) {
    const paused = victim(network, random);
    network.world.pause(paused);
    return { paused };
  },
  wrongClock(network, _nodes, random) {
    const wrongClock = victim(network, random);
    stepClock(network, wrongClock, random);
    return { wrongClock };
  },
  /** A round trip of 300 ms, to one member or between all nodes. */
  latency(network, nodes, random) {
    const slow = random() < 0.5 ? [victim(network, random)] : nodes;
    for (const from of nodes) {
      for (const to of nodes.filter((id) => id !== from)) {
        if (!slow.includes(from) && !slow.includes(to)) continue;
        network.world.link(from, to).configure({ delay: exactly(150) });
      }
    }
    return {};
  },
  /** Between two members. It drops the puts, and passes pings. */
  narrowLink(network, _nodes, random) {
    const one = victim(network, random);
    const others = network.members.filter((id) => id !== one);
    const narrow = [one, drawOne(random, others)] as const;
    network.narrow(...narrow);
    return { narrow };
  },
  slowDisk(network, _nodes, random) {
    const sync = exactly(drawOne(random, [200, 500, 1_000]));
    const slowDisk = victim(network, random);
    network.world.node(slowDisk).disk.configure({ sync });
    return { slowDisk };
  },
  /** Its network comes up a few seconds after it. It often holds the only replica of a store. */
  wrongClockAtBoot(network, nodes, random) {
    const { world, members } = network;
    const host = members.find((id) =>
      network
        .at(id)
        .stores.localStatus()
        .some(({ store }) => store === SINGLE_STORE),
    )!;
    const wrongClock = drawOne(random, [host, victim(network, random)]);
    world.crash(wrongClock);
    stepClock(network, wrongClock, random);
    world.partition([[wrongClock], nodes.filter((id) => id !== wrongClock)]);
    world.after(3_500 * random(), () => world.heal());
    world.restart(wrongClock);
    return { wrongClock, restarted: wrongClock };
  },
  wrongClockAfterSuspend(network, _nodes, random) {
    const { world } = network;
    const wrongClock = victim(network, random);
    world.suspend(wrongClock);
    world.after(1_500 * random(), () => {
      world.resume(wrongClock);
      stepClock(network, wrongClock, random);
    });
    return { wrongClock };
  },
};

/**
 * The members that `caller` reaches over links that work in both directions, through any number of
 * other members. A client reaches several such groups if they are partitioned from each other.
 */
export function groupsOf(caller: string, members: readonly string[], fault: Fault): string[][] {
  const isLinked = (one: string, other: string): boolean =>
    one !== fault.paused &&
    other !== fault.paused &&
    !fault.cut?.some((ends) => ends.includes(one) && ends.includes(other) && one !== other);
  const entries = members.includes(caller) ? [caller] : members;
  return entries
    .filter((entry) => isLinked(caller, entry))
    .map((entry) => {
      const group = new Set([entry]);
      for (const reached of group)
        for (const id of members) if (isLinked(reached, id)) group.add(id);
      return [...group];
    });
}
