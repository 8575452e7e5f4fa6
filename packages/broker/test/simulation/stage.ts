/** Three broker processes on one journal, and the nemesis that disturbs them. */
import { type Clock, sleep } from '@ds/clock';
import { type Journal, openJournal } from '@ds/journal';
import { drawOne, type Random, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { type Broker, openBroker } from '../../src/index.ts';
import { advisoryLock } from './advisory-lock.ts';
import { connect, type Network } from './faulty-journal.ts';

export const LEASE_MS = 600;
const PROCESSES = ['a', 'b', 'c'];

/** One incarnation of a process. */
export interface Process {
  readonly id: string;
  readonly name: string;
  readonly broker: Broker;
  /** Opens another broker on the same connection. */
  open(): Promise<Broker>;
  readonly clock: Clock;
  readonly random: Random;
  /** False once it has crashed, and while it is paused: it cannot react to anything then. */
  isResponsive(): boolean;
  /** Resolves to undefined if the call fails because of an injected fault. */
  attempt<T>(call: () => Promise<T>): Promise<T | undefined>;
  /** Repeats a call until it succeeds. */
  insist<T>(call: () => Promise<T>): Promise<T>;
}

/** Changes a process's connection to the journal, to plant a bug. */
export type Tamper = (journal: Journal) => Journal;

/** How often each fault and each outcome occurred in a run. */
export type Coverage = Record<string, number> & { events: number };

export class Stage {
  readonly world: World;
  readonly store: MemoryStore = new MemoryStore();
  readonly random: Random;
  /** Whether wall clocks differ and jump in this run. */
  readonly isSkewed: boolean;
  isStormy = true;
  readonly #network: Network;
  readonly #tamper: Tamper;
  /** For each process, the time from which it has run without a pause. */
  readonly #runsSinceMs = new Map<string, number>();
  #violation: string | undefined;

  constructor(seed: number, tamper: Tamper = (journal) => journal) {
    const world = new World({ seed, maxEvents: 300_000 });
    this.world = world;
    this.random = world.fork('stage');
    this.isSkewed = this.random() < 0.5;
    this.#tamper = tamper;
    this.#network = {
      world,
      random: world.fork('connections'),
      faultRate: drawOne(this.random, [0, 0.05, 0.2]),
      lock: seed % 2 === 0 ? advisoryLock(world) : undefined,
      counts: { lostRequests: 0, lostResponses: 0, lateAppends: 0, duplicates: 0 },
    };
    world.addNode('journal', ({ clock }) => openJournal({ store: this.store, clock }));
    world.always('broker', () => this.#violation);
  }

  get journal(): Journal {
    return this.world.node<Journal>('journal').handle;
  }

  /** Ends the run unless `holds`. It does not throw, since the broker catches a handler's errors. */
  check(holds: boolean, describe: () => string): void {
    if (!holds) this.#violation ??= describe();
  }

  /** Runs `main` in every incarnation of every process under faults, then repairs everything. */
  async storm(main: (process: Process) => Promise<void>, durationMs: number): Promise<void> {
    const { world, random } = this;
    await world.runFor(1);
    for (const id of PROCESSES) {
      const node = world.addNode(id, async ({ clock, random, boot }) => {
        const journal = this.#tamper(connect(this.journal, clock, this.#network));
        const attempt: Process['attempt'] = (call) => call().catch(unlessInjected);
        const insist: Process['insist'] = async (call) => {
          for (; ; await sleep(clock, 50)) {
            const result = await attempt(async () => [await call()] as const);
            if (result !== undefined) return result[0];
          }
        };
        const open = (): Promise<Broker> => insist(() => openBroker({ journal, clock, random }));
        const broker = await open();
        const isResponsive = (): boolean =>
          world.node(id).boot === boot &&
          world.node(id).state !== 'crashed' &&
          (this.#runsSinceMs.get(id) ?? 0) < world.now;
        const name = `${id}${boot}`;
        await main({ id, name, broker, open, clock, random, isResponsive, attempt, insist });
      });
      if (this.isSkewed) {
        node.clock.setOffset((random() - 0.5) * 4 * LEASE_MS);
        node.clock.setDrift((random() - 0.5) * 2_000);
      }
    }
    while (world.now < durationMs) {
      await world.runFor(random() * 700);
      this.#disturb(drawOne(random, PROCESSES));
    }
    this.isStormy = false;
    this.#network.faultRate = 0;
    for (const id of PROCESSES) this.#repair(id);
  }

  /** Runs the world until `read` has finished on a broker of its own, which has no faults. */
  async inspect<T>(read: (broker: Broker, clock: Clock) => Promise<T>): Promise<T> {
    let result: readonly [T] | undefined;
    this.world.addNode(`inspector${this.world.nodes.length}`, async ({ clock, random }) => {
      const broker = await openBroker({ journal: this.journal, clock, random });
      const value = await read(broker, clock);
      await broker.close();
      result = [value];
    });
    await this.world.runUntil(() => result !== undefined, { withinMs: 120_000 });
    return result![0];
  }

  /** Crashes the process of the calling handler, and restarts it soon. Never resolves. */
  crash({ id, isResponsive }: Process): Promise<never> {
    this.world.after(0, () => {
      if (!isResponsive()) return;
      this.world.crash(id);
      this.#runsSinceMs.set(id, Number.POSITIVE_INFINITY);
      this.world.after(this.random() * LEASE_MS, () => this.#repair(id));
    });
    return new Promise(() => {});
  }

  counts(): Coverage {
    const { events, crashes, pauses } = this.world.counts();
    return { events, crashes, pauses, skewedRuns: Number(this.isSkewed), ...this.#network.counts };
  }

  #disturb(id: string): void {
    const { world, random } = this;
    const node = world.node(id);
    if (node.state === 'crashed' || node.paused) return;
    const fault = random();
    if (fault < 0.2 && this.isSkewed) {
      node.clock.step((random() - 0.5) * 4 * LEASE_MS);
      return;
    }
    if (fault < 0.5) world.crash(id);
    else world.pause(id);
    this.#runsSinceMs.set(id, Number.POSITIVE_INFINITY);
    world.after(random() * 4 * LEASE_MS, () => this.#repair(id));
  }

  #repair(id: string): void {
    const node = this.world.node(id);
    if (node.state === 'crashed') this.world.restart(id);
    else if (node.paused) this.world.resume(id);
    else return;
    this.#runsSinceMs.set(id, this.world.now);
  }
}

function unlessInjected(error: unknown): undefined {
  const code = (error as { code?: string }).code;
  if (code === 'JOURNAL_FAILED' || code === 'BROKER_TIMEOUT') return undefined;
  throw error;
}

/** The queue stores the stack. A real one has file paths, which would make a run depend on the machine. */
export function handlerError(): Error {
  return Object.assign(new Error('failed'), { stack: 'Error: failed\n    at handler' });
}
