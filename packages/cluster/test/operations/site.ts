/** A simulated installation with the store 's', as its operator sees and commands it. */
import { drawInteger, drawOne, type Random, seededRandom, type World } from '@ds/sim';
import type { StoreInfo } from '../../src/index.ts';
import { wireError } from '../../src/operator/admin/admin-protocol.ts';
import type { Operations } from '../../src/operator/admin/cluster-operations.ts';
import { type Given, Operator } from '../stores/operator.ts';
import type { SimulatedCluster } from '../stores/simulated-cluster.ts';
import { DailyLimit } from './daily-limit.ts';
import { Readers } from './readers.ts';
import type { Workload } from './workload.ts';

export const NAMES: readonly string[] = [...'abcdefghi'];
/** A member is taken for lost after this long, and so a command that needs it is stalled. */
const STALL_TIMEOUT_MS = 6_000;
const HEALTHY_WITHIN_MS = 60_000;
const MAX_REPEATS = 3;
/** These stay until an operator has looked at the data. */
const HARMLESS = /is set aside|lost-writes/;
/** How a command may fail while something is down. */
const EXPLAINED =
  /^(CLUSTER_(STALLED|UNSAFE_CHANGE)|REQUEST_(INTERRUPTED|UNREACHABLE)|(KV|TXN|TRANSPORT|RAFT)_[A-Z_]+)$/;
const INTERRUPT = new Error('the operator has pressed Ctrl-C');

export type Ending = 'done' | 'refused' | 'failed';

export class Site {
  readonly cluster: SimulatedCluster;
  readonly world: World;
  readonly random: Random;
  readonly workload: Workload;
  readonly readers: Readers;
  readonly dailyLimit: DailyLimit;
  readonly counts = { commands: 0, refusals: 0, stalls: 0, interrupts: 0, backups: 0 };
  /** What has happened, for the message of a failure. */
  readonly history: string[] = [];
  members: string[];
  operator: Operator;
  #lastFailure = '';

  constructor(cluster: SimulatedCluster, random: Random, workload: Workload, members: string[]) {
    this.cluster = cluster;
    this.world = cluster.world;
    this.random = random;
    this.workload = workload;
    this.readers = new Readers(cluster, seededRandom(cluster.world.seed, 'readers'));
    this.dailyLimit = new DailyLimit(cluster);
    this.members = members;
    this.operator = new Operator(cluster, members[0]!, STALL_TIMEOUT_MS);
  }

  /** Sends the next commands to another member than `avoided`. */
  moveOperator(avoided?: string): void {
    const id = drawOne(this.random, this.membersBut(avoided));
    this.operator = new Operator(this.cluster, id, STALL_TIMEOUT_MS);
  }

  membersBut(...excluded: (string | undefined)[]): string[] {
    return this.members.filter((id) => !excluded.includes(id));
  }

  unusedName(): string {
    return NAMES.find((name) => !this.world.nodes.some(({ id }) => id === name))!;
  }

  async info(): Promise<StoreInfo> {
    return ((await this.operator.run('list', {})) as StoreInfo[])[0]!;
  }

  note(event: string): void {
    this.history.push(`${Math.round(this.world.now)}: ${event}`);
  }

  /** Runs a command once. `SimulatedCluster.run` fails the seed if it does not end. */
  async attempt<Name extends keyof Operations>(
    name: Name,
    given: Given<Name>,
    signal?: AbortSignal,
  ): Promise<Ending> {
    this.counts.commands += 1;
    this.note(`${this.operator.id} runs ${name} ${JSON.stringify(given)}`);
    try {
      await this.operator.run(name, given, signal);
      return 'done';
    } catch (error) {
      const { code: ownCode, message } = wireError(error);
      // A store's failure on another member is judged like one on this member.
      const { remoteCode } = Object(error);
      const code: string = remoteCode?.startsWith('KV_') ? remoteCode : ownCode;
      if (error !== INTERRUPT && !EXPLAINED.test(code)) throw error;
      this.#lastFailure = `${code}: ${message}`;
      this.note(this.#lastFailure);
      if (error === INTERRUPT) this.counts.interrupts += 1;
      if (code === 'CLUSTER_STALLED') this.counts.stalls += 1;
      if (code !== 'CLUSTER_UNSAFE_CHANGE') return 'failed';
      this.counts.refusals += 1;
      return 'refused';
    }
  }

  /** While all members are up, a command that is repeated succeeds or is refused for a reason. */
  async insist<Name extends keyof Operations>(name: Name, given: Given<Name>): Promise<Ending> {
    for (let repeat = 0; repeat < MAX_REPEATS; repeat += 1) {
      const ending = await this.attempt(name, given);
      if (ending !== 'failed') return ending;
      await this.world.runFor(1_000);
    }
    throw this.world.violated('a command succeeds without faults', this.#lastFailure);
  }

  /** Runs a command beside a fault or until an interrupt, and if need be again afterwards. */
  async command<Name extends keyof Operations>(name: Name, given: Given<Name>): Promise<Ending> {
    const interrupt = new AbortController();
    if (this.random() < 0.15) {
      this.world.after(drawInteger(this.random, 0, 600), () => interrupt.abort(INTERRUPT));
    }
    const ending = await this.besideFault(() => this.attempt(name, given, interrupt.signal));
    if (ending === 'done') return ending;
    await this.awaitMembers();
    return this.insist(name, given);
  }

  /** A member crashes, pauses or is cut off during `work`: briefly, or until `work` has ended. */
  async besideFault<T>(work: () => Promise<T>): Promise<T> {
    const { world, random } = this;
    const victim = drawOne(random, this.membersBut(this.operator.id));
    const kind = drawOne(random, ['none', 'crash', 'crash', 'pause', 'partition'] as const);
    const startMs = drawInteger(random, 0, drawOne(random, [50, 400, 1_500]));
    const lastsMs = random() < 0.3 ? 1e9 : drawInteger(random, 100, 2_500);
    let isActive = false;
    const begin = (): void => {
      if (kind === 'none' || world.node(victim).state !== 'running') return;
      isActive = true;
      this.note(`${kind} of ${victim}`);
      if (kind === 'crash') world.crash(victim);
      else if (kind === 'pause') world.pause(victim);
      else {
        const others = world.nodes.map(({ id }) => id).filter((id) => id !== victim);
        world.partition([[victim], others]);
      }
    };
    const end = (): void => {
      if (!isActive) return;
      isActive = false;
      this.note(`${victim} is back`);
      if (kind === 'crash') world.restart(victim);
      else if (kind === 'pause') world.resume(victim);
      else world.heal();
    };
    const timers = [world.after(startMs, begin), world.after(startMs + lastsMs, end)];
    try {
      return await work();
    } finally {
      for (const timer of timers) timer.cancel();
      end();
    }
  }

  awaitMembers(): Promise<void> {
    return this.#await('the members answer', (problems) =>
      problems.filter((problem) => /unreachable|majority of the voters/.test(problem)),
    );
  }

  /** Also checks that a clean `status` means that the store accepts a write. */
  async awaitHealth(): Promise<void> {
    await this.#await('status becomes clean', async (problems) => {
      const harmful = problems.filter((problem) => !HARMLESS.test(problem));
      if (harmful.length > 0) return harmful;
      const { state, alteration, shards } = await this.info();
      const isQuiet = state === 'ready' && !alteration;
      const leaving = shards.flatMap((shard) => shard.leaving);
      return isQuiet && leaving.length === 0 ? [] : [JSON.stringify({ alteration, shards })];
    });
    // The first may meet a leader's handover, or a connection to a member that has restarted.
    const put = () => this.cluster.run(this.workload.put());
    await put()
      .catch(put)
      .catch((error) => {
        throw this.world.violated('a store with a clean status serves', error.message);
      });
  }

  async #await(
    property: string,
    obstaclesOf: (problems: readonly string[]) => string[] | Promise<string[]>,
  ): Promise<void> {
    const endsAtMs = this.world.now + HEALTHY_WITHIN_MS;
    for (; ; await this.world.runFor(400)) {
      const obstacles = await obstaclesOf(await this.operator.problems());
      if (obstacles.length === 0) return;
      if (this.world.now > endsAtMs) throw this.world.violated(property, obstacles.join('\n'));
    }
  }
}
