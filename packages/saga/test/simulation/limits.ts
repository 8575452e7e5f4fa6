/**
 * Generated sagas with concurrency limits, on an embedded or a shared journal. Workers crash, pause, close
 * slowly, fill their slots and lose replies, and a deploy changes `per` or only renames its field. An
 * operator signals, cancels, retries and abandons meanwhile. Against limit-model.ts:
 *
 *  - a saga begins only behind fewer than `limit` unfinished ones, which gives the limit and the order;
 *  - no child begins whose turn comes after its parent was stopped, and all children are cancelled;
 *  - a saga is admitted within two seconds of its turn, if a worker has its version and a free slot;
 *  - a saga that has begun continues within two seconds too, also if its owner is closing or full;
 *  - after a calm spell, each saga that may begin has begun;
 *  - all sagas end, and then each key has all of its places again.
 *
 * Every append and every call is also checked against history-invariants.ts.
 */
import { type Journal, type NewRecord, openJournal } from '@ds/journal';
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
import { HistoryInvariants } from './history-invariants.ts';
import { type Limit, LimitModel, type ModelRun } from './limit-model.ts';

export type LimitsRun = Record<string, number>;

const OPERATIONS = [
  ...(['step', 'step', 'step', 'sleep', 'receive', 'fail', 'park'] as const),
  ...(['child', 'children', 'children after a pivot'] as const),
];
type Operation = (typeof OPERATIONS)[number];

interface Job {
  readonly tenant: string;
  /** The tenant of the first round, under the name that version 2 may give that field. */
  readonly customer?: string;
  readonly account?: string;
  readonly rounds: readonly (readonly Operation[])[];
}

/** What the simulation knows of a worker's process. */
interface Process {
  readonly maxRunning: number;
  readonly versions: number;
  isClosing: boolean;
  /** When it was last seen unable to begin a saga. */
  unableAtMs: number;
}

const LEASE_MS = 1_500;
const BEGINS_WITHIN_MS = 2_000;
/** The duration of a step that keeps a slot taken, and a closing worker alive. */
const LONG_STEP_MS = 3_000;
const SLEEP_MS = 100;
/** Other workers leave a sleep that has ended to its owner for this long. */
const OVERDUE_MS = 2_000;
const STORM_MS = 4_000;
/** Enough for the tickets' stream to be trimmed while some are in use. */
const BURST = 200;
const FIRST_VERSION = { name: 'job', version: 1 };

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
  readonly #invariants = new HistoryInvariants((fault) => this.model.faults.push(fault));
  readonly #seed: number;
  readonly #random: () => number;
  readonly #limits: { readonly job: number; readonly part: number };
  readonly #tenants: readonly string[];
  readonly #workers: readonly string[];
  readonly #store = new MemoryStore();
  /** The limit of version 2 of `job`. */
  readonly #nextLimit: Limit | undefined;
  readonly #processes = new Map<string, Process>();
  /** When the simulation first saw that a run's turn had come. */
  readonly #dueAtMs = new WeakMap<ModelRun, number>();
  /** By id: since when a saga has had something to do, and has made no progress. */
  readonly #readySinceMs = new Map<string, number>();
  /** The ids of expired sagas. If their remover has crashed, a parent's step waits long to reuse one. */
  readonly #sealed = new Set<string>();
  /** Until when a crash, a pause or a lost reply may delay any saga that has begun. */
  #disturbedUntilMs = 0;
  #isDeployed = false;
  #isCalm = false;

  constructor(seed: number) {
    this.world = new World({ seed });
    this.#seed = seed;
    this.#random = this.world.fork('program');
    this.#limits = { job: 1 + this.#below(3), part: 1 + this.#below(2) };
    const limit = 1 + this.#below(3);
    this.#nextLimit = drawOne(this.#random, [
      { limit, per: 'account' },
      { limit, per: 'customer' },
      { limit, per: 'customer' },
      { limit },
      undefined,
    ]);
    this.model = new LimitModel((name, version) =>
      version === 2
        ? this.#nextLimit
        : name === 'long'
          ? undefined
          : { limit: this.#limits[name as 'job'], per: 'tenant' },
    );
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
    for (const id of this.#workers) world.addNode(id, (host) => this.#open(id, host));
    if (!this.#isEmbedded) world.addNode('client', (host) => this.#open('client', host));
    await world.runFor(500);

    for (let n = 0; n < 16; n += 1) world.after(this.#below(STORM_MS), () => this.#startAny(n));
    if (this.#seed % 7 === 0) {
      for (let n = 0; n < BURST; n += 1) {
        const job = { tenant: `burst ${n % 8}`, rounds: [[]] };
        world.after(10 * n, () =>
          this.#call((sagas) => sagas.startByName(FIRST_VERSION, `b${n}`, job)),
        );
      }
    }
    for (let atMs = this.#below(2_000); atMs < STORM_MS; atMs += 200 + this.#below(2_000)) {
      world.after(atMs, () => this.#disturb(drawOne(this.#random, this.#workers)));
    }
    if (this.#random() < 0.5) world.after(this.#below(STORM_MS / 2), () => this.#deploy());
    for (const endMs = world.now + STORM_MS; world.now < endMs;) await this.#operate();
  }

  async calm(): Promise<void> {
    const { world, model } = this;
    this.#isCalm = true;
    await this.#watch(6 * LEASE_MS);
    for (const { id } of model.uncancelled)
      model.faults.push(`${id} has outlived its parent's abandon`);
    const overdue = model.overdue;
    await this.#watch(500);
    for (const run of model.overdue) {
      if (overdue.includes(run)) model.faults.push(`${run.id} may begin, but waits`);
    }
    await this.#drain();

    if (!this.#isEmbedded) await this.#cancelHolderOfBusyWorker();

    // A new worker reads the tickets afresh. A leaked place would leave one of these waiting.
    for (const id of this.#workers) world.restart(id);
    await world.runFor(3 * LEASE_MS);
    const tenants = this.#seed % 7 === 0 ? [...this.#tenants, 'burst 0'] : this.#tenants;
    for (const [at, tenant] of tenants.entries()) {
      for (let n = 0; n <= this.#limits.job; n += 1) {
        const job = { tenant, rounds: [['receive']] };
        this.#call((sagas) => sagas.startByName(FIRST_VERSION, `last-${at}-${n}`, job));
      }
    }
    const nextPlaces = (this.#isDeployed && this.#nextLimit?.limit) || 0;
    for (let n = 0; nextPlaces > 0 && n <= nextPlaces; n += 1) {
      const job = { tenant: 'any', customer: 'a', account: 'a', rounds: [['receive']] };
      this.#call((sagas) => sagas.startByName('job', `last-next-${n}`, job));
    }
    await this.#watch(2 * LEASE_MS);
    const started = tenants.length * (this.#limits.job + 1) + (nextPlaces && nextPlaces + 1);
    if (model.runs.size !== started) model.faults.push('a start has failed in the calm');
    if (model.overdue.length > 0) model.faults.push('a place has leaked');
  }

  /** In the storm, a crash nearly always excuses the delay of a saga that has a place. Here none does. */
  async #cancelHolderOfBusyWorker(): Promise<void> {
    const id = drawOne(this.#random, this.#workers);
    const { state, handle } = this.world.node<Sagas>(id);
    if (state !== 'running' || this.#processes.get(id)!.isClosing) return;
    const job = { tenant: 'holder', rounds: [['step', 'receive']] };
    handle.startByName(FIRST_VERSION, 'holder', job).catch((error) => this.#expectRefusal(error));
    await this.#watch(300);

    void this.#keepBusy(id, { closes: this.#random() < 0.5 });
    await this.#watch(100);
    this.#call((sagas) => sagas.cancel('holder'));
    await this.#drain();
    await this.#watch(LEASE_MS);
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
    const rounds = some(drawOne(random, [1, 3, 3]), () =>
      some(2, () => drawOne(random, OPERATIONS)),
    );
    // Some accounts have the names of tenants, and some inputs have none.
    const account = random() < 0.9 && { account: drawOne(random, ['a', 'b']) };
    const tenant = drawOne(random, this.#tenants);
    const input: Job = { tenant, customer: tenant, ...account, rounds };
    const id = `j${random() < 0.25 ? this.#below(3) : n}`;

    // An unread signal starts the next run in the append that ends this one.
    const withSignal = { input, name: 'again', reuseId: true };
    const job = random() < 0.6 ? FIRST_VERSION : 'job';
    if (random() < 0.3) this.#call((sagas) => sagas.signalWithStart(job, id, withSignal));
    else this.#call((sagas) => sagas.startByName(job, id, input, { reuseId: true }));
    if (random() < 0.2) {
      this.world.after(this.#below(400), () => this.#call((sagas) => sagas.cancel(id)));
    }
  }

  #disturb(id: string): void {
    const { world, model } = this;
    if (world.node(id).state !== 'running' || this.#processes.get(id)!.isClosing) return;
    const lastsMs = 50 + this.#below(2 * LEASE_MS);
    const kind = this.#random();
    if (kind < 0.4) {
      void this.#keepBusy(id, { closes: !this.#isEmbedded && kind < 0.25 });
    } else if (this.#isEmbedded || kind < 0.8) {
      model.count('crashes');
      this.#mayDelay(2 * LEASE_MS);
      world.crash(id);
      world.after(lastsMs, () => world.restart(id));
    } else {
      model.count('pauses');
      this.#mayDelay(lastsMs + LEASE_MS);
      world.pause(id);
      world.after(lastsMs, () => world.resume(id));
    }
  }

  #mayDelay(forMs: number): void {
    this.#disturbedUntilMs = Math.max(this.#disturbedUntilMs, this.world.now + forMs);
  }

  /** Gives a worker two long steps, which fill it if it has two slots. */
  async #keepBusy(id: string, { closes }: { closes: boolean }): Promise<void> {
    const { world, model } = this;
    const sagas = world.node<Sagas>(id).handle;
    const process = this.#processes.get(id)!;
    const starts = [1, 2].map((n) => sagas.startByName('long', `long-${world.now}-${n}`));
    await Promise.all(starts).catch((error) => this.#expectRefusal(error));
    if (process.maxRunning === 2) model.count('full workers');
    if (!closes) return;

    model.count('closing workers');
    process.isClosing = true;
    await sagas.close({ graceMs: 2 * LONG_STEP_MS });
    world.after(1, () => void (this.#processes.get(id) === process && world.restart(id)));
  }

  /** Restarts one worker after another with version 2 of `job` beside version 1. */
  #deploy(): void {
    this.#isDeployed = true;
    this.#mayDelay(700 * this.#workers.length + 2 * LEASE_MS);
    for (const [at, id] of this.#workers.entries()) {
      this.world.after(700 * at, () => this.world.restart(id));
    }
  }

  /** Lets time pass, and checks that no saga waits for long beside a worker that could begin it. */
  async #watch(forMs: number): Promise<void> {
    const { world, model } = this;
    for (const endMs = world.now + forMs; world.now < endMs; await world.runFor(100)) {
      for (const [id, process] of this.#processes) {
        const node = world.node<Sagas>(id);
        const isUp = node.state === 'running' && !process.isClosing;
        if (!isUp || node.handle.status().running >= process.maxRunning)
          process.unableAtMs = Math.max(process.unableAtMs, world.now);
      }

      for (const run of model.overdue.filter(({ isAdmitted }) => !isAdmitted)) {
        if (!this.#dueAtMs.has(run)) this.#dueAtMs.set(run, world.now);
        this.#checkWait(run, this.#dueAtMs.get(run)!);
      }
      for (const [id, sinceMs] of this.#readySinceMs) {
        const holder = model.runs.get(id);
        const mayAwaitId = [...this.#sealed].some((child) => child.startsWith(`${id}/`));
        if (holder?.isAdmitted && !mayAwaitId)
          this.#checkWait(holder, Math.max(sinceMs, this.#disturbedUntilMs));
      }
    }
  }

  #checkWait(run: ModelRun, sinceMs: number): void {
    for (const [id, { versions, unableAtMs }] of this.#processes) {
      const waitedMs = this.world.now - Math.max(unableAtMs, sinceMs);
      if (run.version > versions || waitedMs < BEGINS_WITHIN_MS) continue;
      this.model.faults.push(`${run.id} has waited ${waitedMs} ms, while ${id} has a free slot`);
    }
  }

  async #operate(): Promise<void> {
    for (const { id, hasBegun, queue } of this.model.runs.values()) {
      // A saga that is parked for lack of a key is in no queue.
      if (this.#random() < (hasBegun || !queue ? 0.3 : 0.98)) continue;
      this.#call(async (sagas) => {
        const { state, waitingForPlace, children } = await sagas.describe(id);
        if (waitingForPlace?.holders.length) this.model.count('holders described');
        if (state === 'waiting' && children && this.#random() < 0.3) {
          return sagas.cancel(id).catch(() => sagas.abandon(id));
        }
        if (state === 'waiting') await sagas.signal(id, 'go');
        if (state !== 'parked') return;
        if (this.#random() < 0.3) this.#call((other) => other.retry(id));
        await sagas.abandon(id);
      });
    }
    await this.#watch(200);
  }

  /** Makes a call in any running process. It may be refused, or lose its reply. */
  #call(call: (sagas: Sagas) => Promise<unknown>): void {
    const running = this.world.nodes.filter(
      ({ id, state }) => id !== 'database' && state === 'running',
    );
    if (running.length === 0) return;
    call(drawOne(this.#random, running).handle as Sagas).catch((error) =>
      this.#expectRefusal(error),
    );
  }

  #expectRefusal(error: Error & { code?: string }): void {
    const isExpected = error.code?.startsWith('SAGA_') || error.message === 'the reply is lost';
    if (!isExpected) this.model.faults.push(`a call failed: ${error.stack}`);
  }

  async #open(id: string, host: NodeEnvironment): Promise<Sagas> {
    const isWorker = id !== 'client';
    const { clock, random } = host;
    const maxRunning = drawOne(random, [2, 1_000]);
    const versions = this.#isDeployed ? 2 : 1;
    const process = { maxRunning, versions, isClosing: false, unableAtMs: this.world.now };
    if (isWorker) this.#processes.set(id, process);
    const losesReply = (): boolean => {
      const isLost = !this.#isEmbedded && !this.#isCalm && random() < 0.01;
      // The worker pauses for a second before it tries again.
      if (isLost) process.unableAtMs = this.world.now + 1_000;
      if (isLost) this.#mayDelay(1_000);
      return isLost;
    };
    const store = this.#isEmbedded ? this.#store : null;
    const journal = Object.assign(distant(this.#observedJournal(), host, losesReply), { store });
    for (;;) {
      try {
        return await openSagas({
          ...{ clock, random, onProblem() {} },
          sagas: isWorker ? this.#definitions(host, versions) : [],
          maxRunning,
          retentionMs: this.#seed % 2 === 0 ? 1_000 : 86_400_000,
          ...(store ? { journal, store } : { journal, leaseMs: LEASE_MS }),
        });
      } catch (error) {
        if ((error as Error).message !== 'the reply is lost') throw error;
      }
    }
  }

  /** A shared journal has the index in its records, so this sees when a saga has something to do. */
  #observeIndex(stream: string, { type, metadata }: NewRecord): void {
    const id = stream.slice('saga-index/'.length);
    if (Object(metadata).sealed) this.#sealed.add(id);
    else this.#sealed.delete(id);

    if (type === 'ready') this.#readySinceMs.set(id, this.world.now);
    else if (type === 'asleep') this.#readySinceMs.set(id, this.world.now + SLEEP_MS + OVERDUE_MS);
    else this.#readySinceMs.delete(id);
  }

  #observeProgress(id: string): void {
    const sinceMs = this.#readySinceMs.get(id);
    if (sinceMs !== undefined) this.#readySinceMs.set(id, Math.max(sinceMs, this.world.now));
  }

  #observedJournal(): Journal {
    const inner = this.world.node<Journal>('database').handle;
    const append: Journal['append'] = async (writes, options) => {
      const appended = await inner.append(writes, options);
      this.#invariants.observe(writes, appended);
      for (const { stream, records } of writes) {
        if (records[0]?.type === 'copies')
          this.model.count(Object(records[0].data).begun ? 'marks' : 'copies');
        if (stream.startsWith('saga-index/')) this.#observeIndex(stream, records.at(-1)!);
        if (!stream.startsWith('saga:')) continue;
        this.#observeProgress(stream.slice('saga:'.length));
        for (const record of records) this.model.observe(stream.slice('saga:'.length), record);
      }
      return appended;
    };
    return new Proxy(inner, {
      get: (_, name: keyof Journal) =>
        name === 'append' ? append : (inner[name] as () => unknown).bind(inner),
    });
  }

  #definitions({ clock, random }: NodeEnvironment, versions: number) {
    type Context = Parameters<HistoryInvariants['callBegins']>[0];
    const call = (context: Context, durationMs: number): Promise<void> => {
      this.#invariants.callBegins(context);
      return new Promise((resolve) => clock.setTimer(durationMs, resolve));
    };
    const work = (context: Context) => call(context, 40 * random());
    const decline = async (context: Context): Promise<never> => {
      await work(context);
      throw new NonRetryableError('declined');
    };
    const body = async (ctx: SagaContext, job: Job): Promise<unknown> => {
      const { tenant, rounds } = job;
      const [operations, ...later] = rounds;
      for (const operation of operations!) {
        if (operation === 'step') await ctx.step('work', { run: work, compensate: work });
        if (operation === 'fail') await ctx.step('decline', { run: decline });
        if (operation === 'sleep') await ctx.sleep(SLEEP_MS);
        if (operation === 'receive') await ctx.receive('go');
        if (operation === 'child') await ctx.child('part', part, { tenant, rounds: [['step']] });
        if (operation === 'children after a pivot') await ctx.pivot('pivot', { run: work });
        if (operation.startsWith('children')) {
          const inputs: Job[] = [...'abcd'].map((_, n) => ({
            tenant,
            rounds: [[n < 2 ? 'receive' : 'step']],
          }));
          await Promise.all(inputs.map((input) => ctx.child('part', part, input)));
        }
        if (operation !== 'park') continue;
        await ctx.pivot('pivot', { run: work });
        throw new Error('after the pivot');
      }
      // Under the same `per`, a later round keeps the place of the first, whatever its input says.
      return later.length > 0
        ? ctx.continueAsNew({ ...job, tenant: 'later', rounds: later })
        : 'done';
    };
    const limited = (name: 'job' | 'part') =>
      saga(name, { concurrency: { limit: this.#limits[name], per: 'tenant' } }, body);
    const part = limited('part');
    const run = (context: Context) => call(context, LONG_STEP_MS);
    const long = saga('long', (ctx) => ctx.step('encode', { run }));
    const next = saga('job', { version: 2, concurrency: this.#nextLimit as never }, body);
    return [limited('job'), part, long, ...(versions === 2 ? [next] : [])];
  }
}
