/**
 * One seeded run in which a cluster permanently loses two of three disks, or all of them except a
 * backup of one. The survivor forces a new cluster and the others rejoin empty. Every write up to
 * the reported `keptVersion` must survive.
 */
import { sleep } from '@ds/clock';
import type { RaftError } from '@ds/raft';
import { chaos, drawFaults, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import type { MemberHandle } from '../../src/index.ts';
import {
  type ForceNewClusterResult,
  forceNewClusterOn,
} from '../../src/operator/backup/force-new-cluster.ts';
import { copyDirectory } from '../copy-directory.ts';
import { endWorld, MEMBERS, openSimulated } from '../simulated-member.ts';

const CHAOS_MS = 4_000;
const SETTLES_WITHIN_MS = 60_000;

export interface RecoveryRun {
  /** Runs in which only a backup survived. */
  readonly copies: number;
  readonly kept: number;
  /** Lost writes that were reported to the operator. */
  readonly certain: number;
  readonly lost: number;
  readonly events: number;
}

/** A key and a record, each written once by one client, in this order. */
interface Written {
  readonly name: string;
  readonly version: number;
}

/** Transforms the result reported to the operator; a planted bug falsifies it. */
export type Tell = (told: ForceNewClusterResult) => ForceNewClusterResult;

export async function runRecovery(seed: number, tell: Tell = (told) => told): Promise<RecoveryRun> {
  const { network, disk } = drawFaults(seededRandom(seed, 'faults'));
  const world = new World({ seed, network, disk });
  try {
    return await new Life(world, seededRandom(seed, 'operator'), tell).run();
  } finally {
    await endWorld(world);
  }
}

class Life {
  readonly #world: World;
  readonly #random: () => number;
  readonly #tell: Tell;
  readonly #written: Written[] = [];
  #made = 0;
  #told: ForceNewClusterResult | undefined;
  /** The survivor was not yet a voter, so recovery is impossible. */
  #isHopeless = false;

  constructor(world: World, random: () => number, tell: Tell) {
    this.#world = world;
    this.#random = random;
    this.#tell = tell;
  }

  async run(): Promise<RecoveryRun> {
    const world = this.#world;
    for (const id of MEMBERS) world.addNode(id, (environment) => this.#open(environment));
    const pace = { crashEveryMs: 1_500, partitionEveryMs: 2_000, partitionMs: 1_000 };
    const faults = { ...pace, downMs: 300, durationMs: CHAOS_MS };
    const storm = chaos(world, { ...faults, nodes: [...MEMBERS] });
    await world.runFor(CHAOS_MS * (0.5 + this.#random() / 2));
    storm.stop();
    const isCopy = this.#random() < 0.5;
    const left = MEMBERS[Math.floor(this.#random() * MEMBERS.length)]!;
    // Back it up while it is stopped and the others continue.
    if (isCopy) world.restart(left);
    // The survivor may lack the latest writes.
    else if (this.#random() < 0.5) {
      world.partition([[left], MEMBERS.filter((id) => id !== left)]);
    }
    await world.runFor(1_500);
    for (const id of MEMBERS) world.crash(id, { disk: id === left ? 'random' : 'lost' });
    world.heal();
    const before = this.#written.length;
    world.restart(left, (environment) => this.#recover(environment, isCopy));
    for (const id of MEMBERS) if (id !== left) world.restart(id);
    const isDecided = (): boolean => this.#told !== undefined || this.#isHopeless;
    await this.#reaches(isDecided, 'nobody could go on alone');
    if (this.#isHopeless) {
      return { copies: 0, kept: 0, certain: 0, lost: before, events: world.counts().events };
    }
    await this.#reaches(() => this.#written.length > before + 5, 'the members do not go on');
    const written = this.#written.slice(0, before);
    const lost = await this.#check(left, written);
    const certain = written.filter(({ version }) => version <= this.#told!.keptVersion).length;
    const { events } = world.counts();
    return { copies: isCopy ? 1 : 0, kept: before - lost, certain, lost, events };
  }

  async #reaches(condition: () => boolean, otherwise: string): Promise<void> {
    const isDone = await this.#world.reaches(condition, { withinMs: SETTLES_WITHIN_MS });
    if (!isDone) throw this.#world.stalled(otherwise);
  }

  async #open(environment: NodeEnvironment): Promise<{ cluster: MemberHandle }> {
    const { fileSystem, clock, random } = environment;
    await copyDirectory(fileSystem, 'data', 'copy');
    const cluster = await openSimulated(environment);
    const write = async (): Promise<void> => {
      for (;;) {
        this.#made += 1;
        const name = `${this.#made}`;
        await cluster.journal.append([{ stream: 'written', records: [{ type: 'one', id: name }] }]);
        const version = await cluster.put(`written/${name}`, name);
        this.#written.push({ name, version });
        await sleep(clock, random() * 300);
      }
    };
    // A failed append ends the loop; the next incarnation resumes it.
    write().catch(() => {});
    return { cluster };
  }

  async #recover(
    environment: NodeEnvironment,
    isCopy: boolean,
  ): Promise<{ cluster?: MemberHandle }> {
    const { fileSystem, self } = environment;
    if (isCopy) await copyDirectory(fileSystem, 'copy', 'data');
    const options = { name: 'simulated', directory: 'data', self };
    try {
      this.#told = this.#tell(await forceNewClusterOn(fileSystem, options, environment));
    } catch (error) {
      if ((error as RaftError).code !== 'RAFT_UNSAFE_CHANGE') throw error;
      this.#isHopeless = true;
      return {};
    }
    return this.#open(environment);
  }

  /** @returns how many acknowledged writes are lost */
  async #check(member: string, written: readonly Written[]): Promise<number> {
    const { cluster } = this.#world.node<{ cluster: MemberHandle }>(member).handle;
    let found: ReadonlySet<string> | undefined;
    const read = async (): Promise<void> => {
      const all = new Set<string>();
      for (const { key } of await cluster.entries('written/')) all.add(key);
      for await (const page of cluster.journal.read({ stream: 'written' })) {
        for (const { id } of page) all.add(id!);
      }
      found = all;
    };
    void read();
    await this.#reaches(() => found !== undefined, 'the member cannot be read');
    const { keptVersion } = this.#told!;
    let lost = 0;
    for (const { name, version } of written) {
      if (found!.has(`written/${name}`) && found!.has(name)) continue;
      lost += 1;
      if (version > keptVersion) continue;
      const text = `${name} of version ${version} is lost, and all up to ${keptVersion} was kept`;
      throw this.#world.violated('told', text, member);
    }
    return lost;
  }
}
