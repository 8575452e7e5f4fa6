/** A simulated group on the LSM tree, its faults, and the specification that watches it. */
import { chaos, drawOne, type Random, World, type WorldOptions } from '@ds/sim';
import { openLsmStore } from '@ds/storage-lsm';
import type { PaxosOptions, PaxosStatus } from '../../src/index.ts';
import { Specification } from './specification.ts';

export const CHANNEL = 'test';

export class Group<Handle extends { status(): PaxosStatus }> {
  readonly world: World;
  readonly random: Random;
  readonly members: readonly string[];
  readonly specification: Specification;
  lostDisks = 0;
  /** The latest boot of each member that has finished opening. */
  readonly #started = new Map<string, number>();
  #isFounded = false;

  constructor(
    options: WorldOptions & { readonly size?: number },
    open: (options: PaxosOptions) => Promise<Handle>,
  ) {
    const { size, ...worldOptions } = options;
    const world = new World(worldOptions);
    this.world = world;
    this.random = world.fork('scenario');
    const members = [...'abcde'].slice(0, size ?? drawOne(this.random, [3, 3, 3, 3, 3, 3, 4, 5]));
    this.members = members;
    const specification = new Specification(members);
    this.specification = specification;
    world.always('the specification', () => specification.violation);
    for (const id of members) {
      world.addNode(id, async ({ transport, fileSystem, clock, random }) => {
        const buffers = { logPreallocateBytes: 4096, logBufferBytes: 4096, memtableBytes: 65_536 };
        const store = await openLsmStore({ fileSystem, directory: 'data', ...buffers });
        const tapped = specification.tap(transport, CHANNEL);
        // Only a first start founds, so a later one must do without.
        const bootstrap = !this.#isFounded;
        const options = { name: CHANNEL, store, members, bootstrap, clock, random };
        return open({ ...options, transport: tapped, onProblem() {} });
      });
    }
  }

  /** The member's API, unless it is down or starting. A paused member still takes calls. */
  member(id: string): Handle | undefined {
    const node = this.world.node<Handle>(id);
    if (node.state === 'running') this.#started.set(id, node.boot);
    const isUp = node.state === 'running' || node.state === 'paused';
    return isUp && this.#started.get(id) === node.boot ? node.handle : undefined;
  }

  allVote(): boolean {
    return this.members.every((id) => this.member(id)?.status().state === 'open');
  }

  async untilAllVote(): Promise<void> {
    const poll = async (): Promise<void> => {
      while (!this.allVote()) await this.sleep(20);
    };
    await this.run(poll());
    this.#isFounded = true;
  }

  loseDisk(id: string): void {
    this.world.node(id).disk.crash('lost');
    this.specification.loseDisk(id);
    this.world.restart(id);
    this.lostDisks += 1;
  }

  /** Calls `step` again and again under every kind of fault, and then heals the group. */
  async underFaults(steps: number, stepMs: number, step: (count: number) => void): Promise<void> {
    const { world, random } = this;
    const durationMs = steps * stepMs;
    world.configureNetwork({ loss: 0.1 * random() ** 2, duplicate: 0.05, reorder: 0.1 * random() });
    const [rare, often] = [durationMs / 2, durationMs / 4];
    const nemesis = chaos(world, {
      maxDown: this.members.length,
      crashEveryMs: rare,
      blackoutEveryMs: 2 * durationMs,
      downMs: often / 4,
      partitionEveryMs: often,
      partitionMs: often,
      pauseEveryMs: rare,
      pauseMs: often,
      clogEveryMs: often,
      slowDiskEveryMs: rare,
      spellMs: often / 2,
      clockEveryMs: rare,
    });
    // Always the same member, so that a majority of the disks stays intact.
    const unlucky = drawOne(random, this.members);
    for (let count = 0; count < steps; count += 1) {
      world.after((count + random()) * stepMs, () => {
        if (random() < 0.7 / steps) this.loseDisk(unlucky);
        step(count);
      });
    }
    await world.runFor(durationMs);
    nemesis.stop();
    await this.untilAllVote();
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.world.after(ms, resolve));
  }

  /** Runs the world until `promise` settles. */
  async run<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = () => (isSettled = true);
    promise.then(settle, settle);
    await this.world.runUntil(() => isSettled, { withinMs: 60_000 });
    return promise;
  }

  counts(): Record<string, number> & { events: number } {
    const { events, crashes, partitions } = this.world.counts();
    return { ...this.specification.counts, events, crashes, partitions, lostDisks: this.lostDisks };
  }
}
