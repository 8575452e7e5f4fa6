/**
 * One seeded run of the ring under crashes, partitions, pauses and long outages. It checks:
 *  1. Two rings with the same epoch are equal.
 *  2. A process's epochs only increase.
 *  3. After the faults, a down member loses its keys and regains some when it returns.
 */
import { chaos, drawFaults, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import type { MemberHandle } from '../../src/index.ts';
import { endWorld, MEMBERS, openSimulated } from '../simulated-member.ts';

const CHAOS_MS = 12_000;
/** Usually about four seconds; lossy or slow links take longer. */
const SETTLES_WITHIN_MS = 60_000;
const LOOK_EVERY_MS = 50;

export interface RingRun {
  /** How many different rings were shown. */
  readonly rings: number;
  /** How often a member was excluded. */
  readonly away: number;
  readonly events: number;
}

interface Handle {
  readonly cluster: MemberHandle;
  epoch: number;
}

export async function runRing(seed: number): Promise<RingRun> {
  const { network, disk, chaos: faults } = drawFaults(seededRandom(seed, 'faults'));
  const world = new World({ seed, network, disk });
  const open = async (environment: NodeEnvironment): Promise<Handle> => {
    return { cluster: await openSimulated(environment), epoch: 0 };
  };
  /** The ring's members, by epoch. */
  const shown = new Map<number, string>();
  let violation: Error | undefined;

  const nodesAt = (id: string): string | undefined => {
    const node = world.node<Handle>(id);
    if (node.state !== 'running') return undefined;
    const { handle } = node;
    const ring = handle.cluster.ring();
    if (ring === undefined) return undefined;
    const nodes = ring.nodes.map(({ id: node }) => node).join();
    const known = shown.get(ring.epoch) ?? nodes;
    shown.set(ring.epoch, known);
    const text = `in epoch ${ring.epoch} keys belong to ${nodes}, and for others to ${known}`;
    if (known !== nodes) violation ??= world.violated('one ring for an epoch', text, id);
    const { epoch } = handle;
    const older = `epoch ${ring.epoch} was shown after epoch ${epoch}`;
    if (ring.epoch < epoch) violation ??= world.violated('newer rings only', older, id);
    handle.epoch = ring.epoch;
    return nodes;
  };
  const look = (): void => {
    for (const id of MEMBERS) nodesAt(id);
    world.after(LOOK_EVERY_MS, look);
  };
  const allShow = async (there: readonly string[]): Promise<void> => {
    const isShown = (): boolean => there.every((id) => nodesAt(id) === there.join());
    if (await world.reaches(isShown, { withinMs: SETTLES_WITHIN_MS })) return;
    throw world.stalled(`the ring of ${there.join()} is not shown`);
  };

  try {
    for (const id of MEMBERS) world.addNode(id, open);
    look();
    const pace = { crashEveryMs: 3_000, partitionEveryMs: 4_000, partitionMs: 4_000 };
    const pauses = { pauseEveryMs: 4_000, pauseMs: 4_000, downMs: 4_000 };
    chaos(world, { ...faults, ...pace, ...pauses, nodes: [...MEMBERS], durationMs: CHAOS_MS });
    await world.runFor(CHAOS_MS);
    await allShow(MEMBERS);
    const down = MEMBERS[seed % MEMBERS.length]!;
    world.crash(down);
    const others = MEMBERS.filter((id) => id !== down);
    await allShow(others);
    world.restart(down);
    await allShow(MEMBERS);
    if (violation) throw violation;
    const away = [...shown.values()].filter((nodes) => nodes !== MEMBERS.join()).length;
    return { rings: shown.size, away, events: world.counts().events };
  } catch (error) {
    // Report the first violation.
    throw violation ?? error;
  } finally {
    await endWorld(world);
  }
}
