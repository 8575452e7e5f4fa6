/**
 * A job service under overload. Paid jobs arrive faster than the workers can run them, beside a few free
 * ones. Steps report their frames, fail and are compensated, jobs continue as new, and ids are reused.
 * Workers crash, pause, close and lose replies. A ledger outside the workers checks:
 *
 *  1. No job starves: none begins long after one that was started much more than its priority later.
 *  2. No more jobs run than their limit allows, which admits them by priority.
 *  3. A report reaches only its own step of its own round, in `lastProgress` and in `watch`.
 *  4. An attempt begins at or after the last report that was acknowledged.
 *  5. Every job ends.
 */
import { type Journal, openJournal } from '@ds/journal';
import { drawOne, type NodeEnvironment, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import {
  type Definition,
  openSagas,
  type SagaContext,
  type Sagas,
  type StepCall,
  saga,
} from '../../src/index.ts';
import { distant } from './distant-journal.ts';

/** Where the journal is. */
export interface JobSite {
  readonly world: World;
  /** Called in each life of a worker or client. */
  connect(host: NodeEnvironment): Journal | Promise<Journal>;
  /** Causes a fault of the journal itself. */
  disturb?(random: () => number): void;
}

export type JobsRun = Record<'overtakes' | 'resumed' | 'watched' | 'faults' | 'reused', number>;

interface Job {
  /** Unique for each run. */
  readonly run: string;
  readonly round: number;
  readonly fate: 'ends' | 'continues' | 'fails';
}

interface Report {
  readonly call: string;
  readonly frame: number;
}

interface Started {
  readonly name: string;
  readonly run: string;
  readonly calledAtMs: number;
  readonly storedAtMs: number;
}

const WORKERS = ['w1', 'w2', 'w3'];
const LEASE_MS = 1_500;
const LIMIT = 2;
const FRAMES = 2;
const FRAME_MS = 400;
const PRIORITY_MS = 3_000;
/** A job waits for the takeover from a dead worker, and counts as one lease later in other workers. */
const SLACK_MS = 8 * LEASE_MS;
/** Workers serve their lines independently, so a job may wait this long for its own worker's slot. */
const NEIGHBOURS_MS = 4 * LEASE_MS;
const STORM_MS = 24_000;
const FAILS_ONCE = 0.1;

export async function runJobs(seed: number): Promise<JobsRun> {
  const world = new World({ seed });
  try {
    const store = new MemoryStore();
    const database = world.addNode('database', ({ clock }) => openJournal({ store, clock }));
    await world.runFor(1);
    return await runJobsAt({ world, connect: (host) => distant(database.handle, host) });
  } finally {
    await world.close();
  }
}

export async function runJobsAt(site: JobSite): Promise<JobsRun> {
  const service = new JobService(site);
  await service.storm();
  await service.drain();
  return service.counts;
}

class JobService {
  readonly counts: JobsRun = { overtakes: 0, resumed: 0, watched: 0, faults: 0, reused: 0 };
  readonly #site: JobSite;
  readonly #world: World;
  readonly #random: () => number;
  readonly #faults: string[] = [];
  readonly #started: Started[] = [];
  readonly #begunAtMs = new Map<string, number>();
  /** The runs under the limit that have begun, and have not reached their last call. */
  readonly #running = new Set<string>();
  /** By call, the last frame whose report was acknowledged. */
  readonly #stored = new Map<string, number>();
  readonly #finished = new Set<string>();
  /** The workers that are down, paused or closing. */
  readonly #disturbed = new Set<string>();
  #unended = 0;
  #isCalm = true;

  constructor(site: JobSite) {
    this.#site = site;
    this.#world = site.world;
    this.#random = site.world.fork('jobs');
  }

  async storm(): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    const nodes = [...WORKERS, 'web'].map((id) => world.addNode(id, (host) => this.#open(host)));
    await world.runUntil(() => nodes.every(({ state }) => state === 'running'), {
      withinMs: 60_000,
    });
    await world.runFor(LEASE_MS);
    this.#isCalm = false;

    for (let atMs = 1_000; atMs < STORM_MS; atMs += 2_000 + random() * 5_000) {
      world.after(atMs, () => this.#disturb(drawOne(random, WORKERS)));
    }
    for (let n = 0, endMs = world.now + STORM_MS; world.now < endMs; n += 1) {
      this.#unended += 1;
      void this.#serve(nodes.at(-1)!.handle, `j${n}`).then(() => (this.#unended -= 1));
      await world.runFor(random() * 600);
      this.#throwFault();
    }
  }

  async drain(): Promise<void> {
    this.#isCalm = true;
    const isOver = (): boolean => this.#unended === 0 || this.#faults.length > 0;
    if (!(await this.#world.reaches(isOver, { withinMs: 300_000 }))) {
      this.#faults.push(`${this.#unended} jobs never ended`);
    }
    this.#throwFault();

    for (const early of this.#started) {
      for (const late of this.#started.filter(({ name }) => name === early.name)) {
        const laterByMs = late.calledAtMs - early.storedAtMs;
        const leadMs = this.#begunAtMs.get(early.run)! - this.#begunAtMs.get(late.run)!;
        if (laterByMs <= 0 || leadMs <= 0) continue;
        this.counts.overtakes += 1;
        if (laterByMs > PRIORITY_MS + SLACK_MS && leadMs > NEIGHBOURS_MS) {
          this.#faults.push(`${early.run} starved behind ${late.run}, ${laterByMs} ms younger`);
        }
      }
    }
    this.#throwFault();
  }

  #throwFault(): void {
    if (this.#faults.length > 0) throw new Error(this.#faults[0]);
  }

  /** Starts a job and watches it to its end, sometimes twice under one id. */
  async #serve(web: Sagas, id: string): Promise<void> {
    const random = this.#random;
    const name = drawOne(random, ['plain', 'plain', 'limited']);
    const runs = random() < 0.15 ? [`${id} first`, `${id} second`] : [id];
    this.counts.reused += runs.length - 1;

    for (const run of runs) {
      const fate = drawOne(random, ['ends', 'ends', 'ends', 'continues', 'fails'] as const);
      const options = { priorityMs: random() < 0.85 ? PRIORITY_MS : 0, reuseId: run !== runs[0] };
      const calledAtMs = this.#world.now;
      await web.startByName(name, id, { run, round: 1, fate }, options);
      this.#started.push({ name, run, calledAtMs, storedAtMs: this.#world.now });

      for await (const { input, direction, stepProgress = {} } of web.watch(id)) {
        for (const [step, report] of Object.entries(stepProgress)) {
          this.counts.watched += 1;
          this.#checkReport(report as Report, callOf(input as Job, step, direction));
        }
      }
    }
  }

  #checkReport(report: Report | undefined, call: string): void {
    if (report && report.call !== call) this.#faults.push(`${call} got a report of ${report.call}`);
  }

  #disturb(id: string): void {
    const [world, random] = [this.#world, this.#random];
    if (this.#disturbed.size > 0 || world.node(id).state !== 'running') return;
    this.#disturbed.add(id);
    this.counts.faults += 1;
    const kind = drawOne(random, ['crash', 'crash', 'pause', 'close', 'journal'] as const);

    if (kind === 'journal') this.#site.disturb?.(random);
    else if (kind === 'crash') world.crash(id);
    else if (kind === 'pause') world.pause(id);
    else void world.node<Sagas>(id).handle.close({ graceMs: 0 });

    world.after(500 + random() * 2 * LEASE_MS, () => {
      this.#disturbed.delete(id);
      if (kind === 'pause') world.resume(id);
      else if (kind !== 'journal') world.restart(id);
    });
  }

  async #open(host: NodeEnvironment): Promise<Sagas> {
    const { clock, random, self } = host;
    const remote = await this.#site.connect(host);
    let isOpen = false;
    const append: Journal['append'] = async (writes) => {
      const appended = await remote.append(writes);
      if (isOpen && !this.#isCalm && random() < 0.01) throw new Error('the reply is lost');
      return appended;
    };
    const methods = ['read', 'head', 'retain', 'deleteStream'] as const;
    const bound = Object.fromEntries(methods.map((name) => [name, remote[name].bind(remote)]));
    const journal = { ...bound, store: null, append } as unknown as Journal;

    const sagas = self === 'web' ? [] : this.#definitions(host);
    const options = { journal, sagas, clock, random, leaseMs: LEASE_MS, maxRunning: 1 };
    const opened = await openSagas({ ...options, onProblem() {} });
    isOpen = true;
    return opened;
  }

  #definitions(host: NodeEnvironment): Definition[] {
    const body = (isLimited: boolean) => async (ctx: SagaContext, job: Job) => {
      const step = (name: string) =>
        ctx.step(name, {
          retry: { attempts: job.fate === 'fails' && name === 'b' ? 2 : 100, maxMs: 200 },
          run: async (call) => {
            this.#begin(job, isLimited);
            await this.#encode(host, callOf(job, name, 'forward'), call);
            if (name !== 'b' || job.fate === 'continues') return;
            // The job keeps its place a little longer, so this undercounts.
            this.#running.delete(job.run);
            if (job.fate === 'fails') throw new Error('the codec has failed');
          },
          compensate: (call) => {
            // A step may use up its attempts before it reaches its end.
            this.#running.delete(job.run);
            return this.#encode(host, callOf(job, name, 'backward'), call);
          },
        });
      await step('a');
      await step('b');
      if (job.fate === 'continues') return ctx.continueAsNew({ ...job, round: 2, fate: 'ends' });
    };
    const concurrency = { limit: LIMIT, order: 'priority' } as const;
    return [saga('plain', body(false)), saga('limited', { concurrency }, body(true))];
  }

  #begin({ run }: Job, isLimited: boolean): void {
    if (this.#begunAtMs.has(run)) return;
    this.#begunAtMs.set(run, this.#world.now);
    if (isLimited && this.#running.add(run).size > LIMIT) {
      this.#faults.push(`${[...this.#running]} run under a limit of ${LIMIT}`);
    }
  }

  async #encode(
    { clock, random }: NodeEnvironment,
    call: string,
    context: StepCall,
  ): Promise<void> {
    const { progress, lastProgress, signal } = context;
    const acknowledged = this.#stored.get(call) ?? 0;
    const last = await lastProgress<Report>();
    this.#checkReport(last, call);
    // A deposed worker may ask after another has finished the call, whose reports are then gone.
    if ((last?.frame ?? 0) < acknowledged && !this.#finished.has(call)) {
      this.#faults.push(`${call} resumed at ${last?.frame} after ${acknowledged} was stored`);
    }
    if (last) this.counts.resumed += 1;

    for (let frame = (last?.frame ?? 0) + 1; frame <= FRAMES; frame += 1) {
      await new Promise<void>((resolve) => clock.setTimer(FRAME_MS, resolve));
      signal.throwIfAborted();
      const reported = progress({ call, frame });
      if (random() < 0.5) continue;
      await reported;
      this.#stored.set(call, Math.max(frame, this.#stored.get(call) ?? 0));
      if (random() < FAILS_ONCE) throw new Error('the disk is full');
    }
    this.#finished.add(call);
  }
}

function callOf({ run, round }: Job, step: string, direction: string): string {
  return `${run}/${round}/${step}/${direction}`;
}
