/**
 * Three members with the shipped timeouts, file sizes and reserves. One of them gets a fault, as the
 * leader of the cluster and of the store's shard, or as a follower of both. The operator works at
 * another member, and does only what `status` advises.
 */
import { drawInteger, type Random, seededRandom } from '@ds/sim';
import type { OpenMemberOptions } from '../../src/api/embedded/open-member.ts';
import type { MemberHandle } from '../../src/index.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { exactly, Network, THREE } from '../networks/network.ts';
import { Operator } from '../stores/operator.ts';

export type Fault =
  /** The disk fills with a store's keys, with objects, with the cluster's own keys, or with other files. */
  'store' | 'objects' | 'keys' | 'files' | 'hang' | 'ahead' | 'behind';

export type Remedy = 'delete' | 'add' | 'free' | 'repair' | 'synchronize';

/** The words with which an alert names each remedy. */
const ADVICE: Readonly<Record<Remedy, RegExp>> = {
  delete: /delete keys/,
  add: /add a member/,
  free: /free (disk )?space|enlarge its disk/,
  repair: /repair its disk/,
  synchronize: /synchronize the clocks/,
};

export const CASES: readonly (readonly [Fault, Remedy])[] = [
  ['store', 'delete'],
  ['store', 'add'],
  ['objects', 'delete'],
  ['keys', 'free'],
  ['files', 'free'],
  ['hang', 'repair'],
  ['ahead', 'synchronize'],
  ['behind', 'synchronize'],
  ['store', 'free'],
];

const MIB = 2 ** 20;
const YEAR_MS = 365 * 86_400_000;
/** The member's five ticks, and a second each for it to hear of the log's end and to report. */
export const NOTICED_MS = 8_000;
const CURED_MS = 60_000;
const WRITE_TIMEOUT_MS = 3_000;

/** Its disks report their size, and have the clock by which engines free deleted data, as real ones do. */
class MeasuredNetwork extends Network {
  /**
   * Space that the disks have but do not report. It stands for the headroom of a real volume, which,
   * unlike that of a few megabytes, is large enough for a pause to begin before the reserves are used.
   */
  unreportedBytes = 0;

  override opener(more?: Partial<OpenMemberOptions>): ReturnType<Network['opener']> {
    const open = super.opener(more);
    return (node) => {
      const status = () => this.world.node(node.self).disk.status();
      const volumeBytes = () => status().capacityBytes - this.unreportedBytes;
      const freeBytes = () => Math.max(0, volumeBytes() - status().bytes);
      const fileSystem = Object.assign(node.fileSystem, {
        volumeBytes,
        freeBytes,
        clock: node.clock,
      });
      return open({ ...node, fileSystem });
    };
  }
}

export class OneMemberSite implements AsyncDisposable {
  readonly network: MeasuredNetwork;
  readonly victim: string;
  readonly fault: Fault;
  readonly #leads: boolean;
  readonly #random: Random;
  readonly #healthy: string;
  /** Each removes something that has filled the disk. */
  readonly #deletions: (() => Promise<unknown>)[] = [];

  /** @param isAlone whether the victim is the only member until `grow` */
  constructor(seed: number, fault: Fault, leads: boolean, { isAlone }: { isAlone?: true } = {}) {
    this.#random = seededRandom(seed, 'one member');
    const at = drawInteger(this.#random, 0, 2);
    this.victim = THREE[at]!;
    this.#healthy = THREE[(at + 1) % 3]!;
    const members = isAlone ? [this.victim] : THREE;
    this.network = new MeasuredNetwork(members, () => ({ log: undefined, store: undefined }), {
      seed,
    });
    this.fault = fault;
    this.#leads = leads;
  }

  /** A member without the fault. */
  get other(): MemberHandle {
    return this.network.at(this.#healthy);
  }

  /** The member that is meant to lead. */
  get leader(): string {
    return this.#leads ? this.victim : this.#healthy;
  }

  /** Creates the store 's'. */
  async start(): Promise<void> {
    const { network, leader } = this;
    await network.started();
    await network.run(this.other.store('s', { topology: 'raft' }));
    await network.run(this.other.stores.promote('s', leader));
    const { node } = (await storeHostOf(network.at(network.leaders().cluster!))).parts;
    if (node.self !== leader) await network.run(node.transferLeadership(leader));
    await network.world.runFor(1_500);
    const { cluster, shards } = network.leaders();
    this.check(
      cluster === leader && shards[0] === leader,
      'the roles are set',
      `${cluster} ${shards}`,
    );
  }

  /** Adds the other two members to a victim that is alone. */
  async grow(): Promise<void> {
    const { network, victim, leader } = this;
    for (const id of THREE) if (id !== victim) await network.add(id, network.at(victim));
    const { node } = (await storeHostOf(network.at(victim))).parts;
    if (leader !== victim) await network.run(node.transferLeadership(leader));
    await network.until(() => this.other.status().leader === leader);
  }

  correctClock(): void {
    this.network.world.node(this.victim).clock.step(-this.#clockErrorMs);
  }

  async inject(): Promise<void> {
    const { network, fault } = this;
    const { disk, clock } = network.world.node(this.victim);
    if (fault === 'hang') return disk.configure({ sync: exactly(YEAR_MS) });
    if (fault === 'ahead' || fault === 'behind') return clock.step(this.#clockErrorMs);
    const { other } = this;
    const store = await network.run(other.store('s'));
    const objects = fault === 'objects' ? await network.run(other.objects('o')) : undefined;
    const roomBytes = fault === 'files' ? 0 : drawInteger(this.#random, 2 * MIB, 3 * MIB);
    if (fault === 'files')
      disk
        .fileSystem()
        .open('other', { mode: 'create' })
        .preallocate(32 * MIB);
    disk.configure({ capacityBytes: disk.status().bytes + roomBytes });
    const target = objects ?? (fault === 'store' ? store : other);
    // More than the disk and every reserve hold, unless the cluster stops taking it.
    const loadBytes = roomBytes + (fault === 'objects' ? MIB : 3 * MIB);
    for (let i = 0; (i * MIB) / 5 < loadBytes; i += 1) {
      const key = `load/${i}`;
      const signal = this.#timeout();
      this.#deletions.push(() => target.delete(key));
      const put = target.put(key, this.incompressible(MIB / 5), { signal });
      await network.run(Promise.allSettled([put]));
      await network.world.runFor(25);
    }
  }

  problems(): Promise<readonly string[]> {
    return new Operator(this.network, this.#healthy).problems();
  }

  /** How many entries of the cluster's log the victim has not applied. */
  get lag(): number {
    return this.other.status().version - this.network.at(this.victim).status().version;
  }

  /** Whether the victim, after that time, still lacks an entry that is committed now. */
  async isStuckAfter(waitMs: number): Promise<boolean> {
    const { version } = this.other.status();
    await this.network.world.runFor(waitMs);
    return this.network.at(this.victim).status().version < version;
  }

  /**
   * Checks that `status` names the victim and `remedy`, applies it, and waits until `status` is clean.
   * @param afterwards ends any other fault
   */
  async follow(remedy: Remedy, afterwards?: () => void): Promise<void> {
    const { network, victim } = this;
    const { world } = network;
    const named = new RegExp(`'${victim}'|^${victim}:`);
    const alerts = (await this.problems()).filter((problem) => named.test(problem));
    this.check(alerts.length > 0, 'status names the member that has a fault', `lag ${this.lag}`);
    const isAdvised = alerts.some((alert) => ADVICE[remedy].test(alert));
    this.check(isAdvised, `status advises to ${remedy}`, alerts.join('\n'));

    const { disk } = world.node(victim);
    if (remedy === 'delete') for (const each of this.#deletions) await network.run(each());
    if (remedy === 'add') await network.add('d', this.other, false);
    if (remedy === 'free') disk.configure({ capacityBytes: 2 ** 30 });
    if (remedy === 'synchronize') this.correctClock();
    if (remedy === 'repair') {
      world.crash(victim);
      disk.configure({ sync: exactly(1) });
      world.restart(victim);
    }
    afterwards?.();
    // It must stay clean for longer than a fault takes to be noticed.
    const endMs = world.now + CURED_MS;
    for (let cleanMs = world.now; world.now < cleanMs + NOTICED_MS; await world.runFor(2_000)) {
      const problems = await this.problems();
      if (problems.length === 0) continue;
      cleanMs = world.now;
      this.check(world.now < endMs, `to ${remedy} cures the fault`, problems.join('\n'));
    }
  }

  check(holds: boolean, property: string, facts: string): void {
    if (holds) return;
    const role = this.#leads ? 'leader' : 'follower';
    throw this.network.world.violated(
      property,
      `${this.fault} on a ${role}: ${facts}`,
      this.victim,
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.network[Symbol.asyncDispose]();
  }

  get #clockErrorMs(): number {
    return this.fault === 'ahead' ? YEAR_MS : -YEAR_MS;
  }

  #timeout(): AbortSignal {
    const controller = new AbortController();
    this.network.world.after(WRITE_TIMEOUT_MS, () => controller.abort());
    return controller.signal;
  }

  incompressible(bytes: number): Uint8Array {
    const words = new Uint32Array(Math.floor(bytes / 4));
    let state = drawInteger(this.#random, 1, 2 ** 30);
    for (let i = 0; i < words.length; i += 1) {
      state = Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + i;
      words[i] = state;
    }
    return new Uint8Array(words.buffer);
  }
}
