/**
 * Generated sagas with concurrency limits, on an embedded or a shared journal. Workers crash, pause and
 * lose replies, while an operator signals, cancels, retries and abandons. Against limit-model.ts:
 *
 *  - a saga begins only behind fewer than `limit` unfinished ones, which gives the limit and the order;
 *  - after a calm spell, each saga that may begin has begun;
 *  - all sagas end, and then each key has all of its places again.
 */
import { type Journal, openJournal } from '@ds/journal';
import { drawOne, type NodeEnvironment, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import {
  NonRetryableError,
  openSagas,
  type SagaContext,
  type Sagas,
  saga,
} from '../../src/index.ts';
import { distant } from './distant-journal.ts';
import { LimitModel } from './limit-model.ts';

export type LimitsRun = Record<string, number>;

const OPERATIONS = ['step', 'step', 'step', 'sleep', 'receive', 'child', 'fail', 'park'] as const;
type Operation = (typeof OPERATIONS)[number];

interface Job {
  readonly tenant: string;
  readonly rounds: readonly (readonly Operation[])[];
}

const LEASE_MS = 1_500;
const STORM_MS = 4_000;
/** Enough for the tickets' stream to be trimmed while some are in use. */
const BURST = 200;

export async function runLimits(seed: number): Promise<LimitsRun> {
  const run = new LimitsSimulation(seed);
  try {
    await run.storm();
    await run.calm();
  } finally {
    await run.world.close();
  }
  const { faults, counts } = run.model;
  if (faults.length > 0) throw new Error(faults.slice(0, 3).join('; '));
  return counts;
}

class LimitsSimulation {
  readonly world: World;
  readonly model: LimitModel;
  readonly #seed: number;
  readonly #random: () => number;
  readonly #limits: { readonly job: number; readonly part: number };
  readonly #tenants: readonly string[];
  readonly #workers: readonly string[];
  readonly #store = new MemoryStore();
  #isCalm = false;

  constructor(seed: number) {
    this.world = new World({ seed });
    this.#seed = seed;
    this.#random = this.world.fork('program');
    this.#limits = { job: 1 + this.#below(3), part: 1 + this.#below(2) };
    this.model = new LimitModel(this.#limits);
    this.#tenants = ['a', '__proto__', ''].slice(0, 1 + this.#below(3));
    this.#workers = ['w1', 'w2', 'w3'].slice(0, 1 + (seed % 3));
  }

  get #isEmbedded(): boolean {
    return this.#workers.length === 1;
  }

  #below(bound: number): number {
    return Math.floor(this.#random() * bound);
  }

  async storm(): Promise<void> {
    const { world } = this;
    world.addNode('database', ({ clock }) => openJournal({ store: this.#store, clock }));
    await world.runFor(1);
    for (const id of this.#workers) world.addNode(id, (host) => this.#open(host, true));
    if (!this.#isEmbedded) world.addNode('client', (host) => this.#open(host, false));
    await world.runFor(500);

    for (let n = 0; n < 16; n += 1) world.after(this.#below(STORM_MS), () => this.#startAny(n));
    if (this.#seed % 7 === 0) {
      for (let n = 0; n < BURST; n += 1) {
        const job = { tenant: `burst ${n % 8}`, rounds: [[]] };
        world.after(10 * n, () => this.#call((sagas) => sagas.startByName('job', `b${n}`, job)));
      }
    }
    for (let atMs = this.#below(2_000); atMs < STORM_MS; atMs += 200 + this.#below(2_000)) {
      world.after(atMs, () => this.#disturb(drawOne(this.#random, this.#workers)));
    }
    for (const endMs = world.now + STORM_MS; world.now < endMs; ) await this.#operate();
  }

  async calm(): Promise<void> {
    const { world, model } = this;
    this.#isCalm = true;
    await world.runFor(6 * LEASE_MS);
    const overdue = model.overdue;
    await world.runFor(500);
    for (const run of model.overdue) {
      if (overdue.includes(run)) model.faults.push(`${run.id} may begin, but waits`);
    }
    await this.#drain();

    // A new worker reads the tickets afresh. A leaked place would leave one of these waiting.
    for (const id of this.#workers) world.restart(id);
    await world.runFor(3 * LEASE_MS);
    const tenants = this.#seed % 7 === 0 ? [...this.#tenants, 'burst 0'] : this.#tenants;
    for (const [at, tenant] of tenants.entries()) {
      for (let n = 0; n <= this.#limits.job; n += 1) {
        const job = { tenant, rounds: [['receive']] };
        this.#call((sagas) => sagas.startByName('job', `last-${at}-${n}`, job));
      }
    }
    await world.runFor(2 * LEASE_MS);
    const begun = [...model.runs.values()].filter(({ hasBegun }) => hasBegun).length;
    if (begun !== tenants.length * this.#limits.job) model.faults.push('a place has leaked');
  }

  async #drain(): Promise<void> {
    const { world, model } = this;
    const endMs = world.now + 60_000;
    while (model.runs.size > 0 && model.faults.length === 0 && world.now < endMs) {
      await this.#operate();
    }
    if (model.runs.size > 0) model.faults.push(`${[...model.runs.keys()]} never ended`);
  }

  #startAny(n: number): void {
    const random = this.#random;
    const some = <T>(most: number, make: () => T) =>
      Array.from({ length: 1 + this.#below(most) }, make);
    const rounds = some(drawOne(random, [1, 1, 3]), () =>
      some(2, () => drawOne(random, OPERATIONS)),
    );
    const input: Job = { tenant: drawOne(random, this.#tenants), rounds };
    const id = `j${random() < 0.25 ? this.#below(3) : n}`;

    // An unread signal starts the next run in the append that ends this one.
    const withSignal = { input, name: 'again', reuseId: true };
    if (random() < 0.3) this.#call((sagas) => sagas.signalWithStart('job', id, withSignal));
    else this.#call((sagas) => sagas.startByName('job', id, input, { reuseId: true }));
    if (random() < 0.2) {
      this.world.after(this.#below(400), () => this.#call((sagas) => sagas.cancel(id)));
    }
  }

  #disturb(id: string): void {
    const { world, model } = this;
    if (world.node(id).state !== 'running') return;
    const lastsMs = 50 + this.#below(2 * LEASE_MS);
    if (this.#isEmbedded || this.#random() < 0.6) {
      model.count('crashes');
      world.crash(id);
      world.after(lastsMs, () => world.restart(id));
    } else {
      model.count('pauses');
      world.pause(id);
      world.after(lastsMs, () => world.resume(id));
    }
  }

  async #operate(): Promise<void> {
    for (const { id, hasBegun } of this.model.runs.values()) {
      if (this.#random() < (hasBegun ? 0.3 : 0.98)) continue;
      this.#call(async (sagas) => {
        const { state, waitingForPlace } = await sagas.describe(id);
        if (waitingForPlace?.holders.length) this.model.count('holders described');
        if (state === 'waiting') await sagas.signal(id, 'go');
        if (state !== 'parked') return;
        if (this.#random() < 0.3) this.#call((other) => other.retry(id));
        await sagas.abandon(id);
      });
    }
    await this.world.runFor(200);
  }

  /** Makes a call in any running process. It may be refused, or lose its reply. */
  #call(call: (sagas: Sagas) => Promise<unknown>): void {
    const running = this.world.nodes.filter(
      ({ id, state }) => id !== 'database' && state === 'running',
    );
    if (running.length === 0) return;
    call(drawOne(this.#random, running).handle as Sagas).catch((error) => {
      const isExpected = /^SAGA_/.test(error.code) || error.message === 'the reply is lost';
      if (!isExpected) this.model.faults.push(`a call failed: ${error.stack}`);
    });
  }

  async #open(host: NodeEnvironment, isWorker: boolean): Promise<Sagas> {
    const { clock, random } = host;
    const losesReply = () => !this.#isEmbedded && !this.#isCalm && random() < 0.01;
    const store = this.#isEmbedded ? this.#store : null;
    const journal = Object.assign(distant(this.#observedJournal(), host, losesReply), { store });
    for (;;) {
      try {
        return await openSagas({
          ...{ clock, random, onProblem() {} },
          sagas: isWorker ? this.#definitions(host) : [],
          maxRunning: drawOne(random, [2, 1_000]),
          retentionMs: this.#seed % 2 === 0 ? 1_000 : 86_400_000,
          ...(store ? { journal, store } : { journal, leaseMs: LEASE_MS }),
        });
      } catch (error) {
        if ((error as Error).message !== 'the reply is lost') throw error;
      }
    }
  }

  #observedJournal(): Journal {
    const inner = this.world.node<Journal>('database').handle;
    const append: Journal['append'] = async (writes, options) => {
      const appended = await inner.append(writes, options);
      for (const { stream, records } of writes) {
        if (records[0]?.type === 'copies') this.model.count('copies');
        if (!stream.startsWith('saga:')) continue;
        for (const record of records) this.model.observe(stream.slice('saga:'.length), record);
      }
      return appended;
    };
    return new Proxy(inner, {
      get: (_, name: keyof Journal) =>
        name === 'append' ? append : (inner[name] as () => unknown).bind(inner),
    });
  }

  #definitions({ clock, random }: NodeEnvironment) {
    const work = () => new Promise<void>((resolve) => clock.setTimer(40 * random(), resolve));
    const decline = async (): Promise<never> => {
      await work();
      throw new NonRetryableError('declined');
    };
    const body = async (ctx: SagaContext, { tenant, rounds }: Job): Promise<unknown> => {
      const [operations, ...later] = rounds;
      for (const operation of operations!) {
        if (operation === 'step') await ctx.step('work', { run: work, compensate: work });
        if (operation === 'fail') await ctx.step('decline', { run: decline });
        if (operation === 'sleep') await ctx.sleep(100);
        if (operation === 'receive') await ctx.receive('go');
        if (operation === 'child') await ctx.child('part', part, { tenant, rounds: [['step']] });
        if (operation !== 'park') continue;
        await ctx.pivot('pivot', { run: work });
        throw new Error('after the pivot');
      }
      // A later round keeps the place of the first, whatever its input says.
      return later.length > 0 ? ctx.continueAsNew({ tenant: 'later', rounds: later }) : 'done';
    };
    const limited = (name: 'job' | 'part') =>
      saga(name, { concurrency: { limit: this.#limits[name], per: 'tenant' } }, body);
    const part = limited('part');
    return [limited('job'), part];
  }
}
