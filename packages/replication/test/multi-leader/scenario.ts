/**
 * One seeded run of the multi-leader store: sessions work under faults, the faults end, and the
 * leaders must converge unaided. Consecutive seeds cover every layout with every conflict policy.
 *
 *  1. No state shows an effect before its cause, and a bookmark gives the session guarantees.
 *  2. After healing, all leaders hold the same values and versions, which reflect every
 *     acknowledged write whose disk still exists.
 *  3. Then no change is sent or stored again.
 */
import { chaos, drawFaults, drawOne, type Random, seededRandom, skewClocks, World } from '@ds/sim';
import { UNION } from '../simulation/cluster.ts';
import { type Conflicts, isExpected } from '../simulation/workload.ts';
import { LAYOUTS, type Layout, SimulatedLeaders } from './cluster.ts';
import { type Home, Workload } from './workload.ts';

const CHAOS_MS = 2_000;
const OPERATION_EVERY_MS = 35;
const MODES: readonly Conflicts[] = ['siblings', 'merge', 'last-wins'];
/** These leaders never leave, because they are the homes. */
const FOUNDERS = ['n1', 'n2'];
const HOME: Home = (key) => FOUNDERS[key.at(-1)! % 3];

/** How often each fault, operation and repair occurred. */
export type MultiLeaderRun = Readonly<Record<'events' | 'bookmarkReads' | 'writes', number>>;

export async function runMultiLeader(seed: number): Promise<MultiLeaderRun> {
  const random = seededRandom(seed, 'configuration');
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const layout = Object.keys(LAYOUTS)[seed % 3] as Layout;
  const conflicts = MODES[Math.floor(seed / 3) % 3]!;
  const home = seed % 4 === 0 ? HOME : undefined;
  const network = { ...faults.network, loss: (faults.network.loss ?? 0) / 3 };
  const detect = { minMs: 20, meanMs: 100, maxMs: 400 };
  const world = new World({ seed, network: { ...network, detect }, maxEvents: 500_000 });
  try {
    const options = {
      conflicts: conflicts === 'merge' ? UNION : conflicts,
      timeoutMs: 1_000,
      maxLogBytes: drawOne(random, [200, 1_000, 2 ** 20]),
      ...(home && { home }),
    };
    const cluster = new SimulatedLeaders(world, {
      nodes: ['n1', 'n2', 'n3', 'n4', 'n5'].slice(
        0,
        drawOne(random, layout === 'ring' ? [4, 4, 5] : [3, 3, 4]),
      ),
      layout,
      options: () => options,
      syncMs: drawOne(random, [1, 5, 30]),
    });
    skewClocks(world, faults.clocks);
    const workload = new Workload(cluster, conflicts, home);
    const operator = new Operator(cluster, workload);
    await world.runFor(50);

    const nemesis = chaos(world, {
      ...faults.chaos,
      crashEveryMs: drawOne(random, [300, 1_000, 4_000]),
      downMs: 300,
      partitionEveryMs: drawOne(random, [700, 1_500, 4_000]),
      partitionMs: 700,
      crashInDiskCall: 0,
      durationMs: CHAOS_MS,
    });
    const pace = world.fork('pace');
    const endMs = world.now + CHAOS_MS;
    const operate = (): void => {
      if (world.now >= endMs) return;
      const running = cluster.members.filter((id) => operator.serves(id));
      if (running.length > 0) workload.step(drawOne(pace, running));
      operator.step();
      world.after(2 * OPERATION_EVERY_MS * pace(), operate);
    };
    operate();
    await world.runFor(CHAOS_MS);
    nemesis.stop();
    world.configureNetwork({
      delay: { kind: 'constant', ms: 1 },
      bytesPerMs: Number.POSITIVE_INFINITY,
      loss: 0,
      duplicate: 0,
      reorder: 0,
    });
    if (workload.failure !== undefined) throw workload.failure;

    await operator.finish();
    await checkConvergence(cluster, workload);
    await checkSilence(cluster);
    if (workload.failure !== undefined) throw workload.failure;
    const { events, crashes, partitions } = world.counts();
    const snapshots = cluster.members.reduce(
      (sum, id) => sum + cluster.node(id).status().snapshots,
      0,
    );
    const { archivedWriters } = cluster.node(cluster.members[0]!).status();
    const counts = { events, crashes, partitions, snapshots, archivedWriters };
    return { ...counts, ...workload.counts, ...operator.counts };
  } finally {
    for (const { id } of world.nodes) world.crash(id);
    await world.close();
  }
}

async function checkConvergence(cluster: SimulatedLeaders, workload: Workload): Promise<void> {
  const { world, members } = cluster;
  // Clients finish, and delayed messages arrive.
  await world.runFor(500);
  await cluster.level();
  // Levelling uses only the links between neighbors. A delayed message may still block the link to
  // a home leader.
  const put = (id: string, retries = 3): Promise<unknown> =>
    workload.put(id).catch((error) => {
      if (retries === 0 || error?.cause?.code !== 'REQUEST_TIMED_OUT') throw error;
      return put(id, retries - 1);
    });
  await cluster.run(Promise.all(members.map((id) => put(id))));
  await cluster.level();
  const states = await cluster.run(
    Promise.all(members.map((id) => workload.read(id, undefined, true))),
  );
  const entries = states.map((state) => state.split(' '));
  const odd = entries.map((own) => own.filter((one) => !entries.every((all) => all.includes(one))));
  if (new Set(states).size === 1) return;
  throw world.violated('convergence', members.map((id, at) => `\n${id}: ${odd[at]}`).join(''));
}

async function checkSilence(cluster: SimulatedLeaders): Promise<void> {
  const { world, members } = cluster;
  const stored = (): number[] => members.map((id) => cluster.disk(id).batches.length);
  const before = stored();
  const [sender] = await cluster.changesSent(() => world.runFor(400));
  if (sender) throw world.violated('traffic stops', 'a change was sent again', sender);
  const writer = members[stored().findIndex((count, at) => count !== before[at])];
  if (writer) throw world.violated('changes apply once', 'an idle leader wrote to disk', writer);
}

/** Lost disks, joins, leaves and removals. They overlap with the faults of `chaos`. */
class Operator {
  readonly counts = { lostDisks: 0, joins: 0, leaves: 0, removals: 0 };
  readonly #cluster: SimulatedLeaders;
  readonly #workload: Workload;
  readonly #random: Random;
  readonly #faults: (() => void)[];
  /** A call that is repeated until it succeeds, also across crashes of its node. */
  #task: { node: string; call(): Promise<void>; isLeave: boolean; boot?: number } | undefined;

  constructor(cluster: SimulatedLeaders, workload: Workload) {
    this.#cluster = cluster;
    this.#workload = workload;
    this.#random = cluster.world.fork('operator');
    const faults = [() => this.#loseDisk(), () => this.#join(), () => this.#depart()];
    this.#faults = faults.filter(() => this.#random() < 0.5);
  }

  serves(id: string): boolean {
    return this.#cluster.isRunning(id) && !(this.#task?.isLeave && this.#task.node === id);
  }

  step(): void {
    if (this.#task === undefined && this.#faults.length > 0 && this.#random() < 0.05) {
      drawOne(this.#random, this.#faults)();
    }
    this.#continueTask();
  }

  async finish(): Promise<void> {
    await this.#cluster.started();
    // A leader that was paused or starting has missed the last change of its neighbors.
    this.#cluster.relink();
    await this.#cluster.until(() => {
      this.#continueTask();
      return this.#task === undefined || this.#workload.failure !== undefined;
    }, 'a leave or a removal did not complete');
  }

  #loseDisk(): void {
    const id = drawOne(this.#random, this.#cluster.members);
    this.counts.lostDisks += 1;
    this.#workload.loseDisk(id);
    this.#cluster.replaceDisk(id);
  }

  #join(): void {
    if (this.#cluster.members.length < 6) this.#cluster.join(`m${++this.counts.joins}`);
  }

  #depart(): void {
    const cluster = this.#cluster;
    const candidates = cluster.members.filter((id) => !FOUNDERS.includes(id));
    if (candidates.length === 0) return;
    const id = drawOne(this.#random, candidates);
    if (this.#random() < 0.5) {
      this.counts.leaves += 1;
      this.#workload.leave(id);
      const call = async (): Promise<void> => {
        await cluster.node(id).leave();
        cluster.world.after(0, () => {
          cluster.retire(id);
          this.#task = undefined;
        });
      };
      this.#task = { node: id, call, isLeave: true };
      return;
    }
    this.counts.removals += 1;
    this.#workload.loseDisk(id);
    cluster.retire(id);
    const node = drawOne(this.#random, cluster.members);
    const call = async (): Promise<void> => {
      await cluster.node(node).removeLeader(id);
      this.#task = undefined;
    };
    this.#task = { node, call, isLeave: false };
  }

  #continueTask(): void {
    const task = this.#task;
    if (task === undefined || !this.#cluster.isRunning(task.node)) return;
    const { boot } = this.#cluster.world.node(task.node);
    if (task.boot === boot) return;
    task.boot = boot;
    task.call().catch((error: unknown) => {
      delete task.boot;
      if (!isExpected(error)) this.#workload.failure ??= error;
    });
  }
}
