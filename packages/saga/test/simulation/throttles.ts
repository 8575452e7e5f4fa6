/**
 * Orders that call a throttled service far more often than it allows. Their calls fail and are retried, fan
 * out, wait beside a sleep, and are compensated or cancelled. Workers crash, pause, close and lose replies.
 * A ledger outside the workers checks:
 *
 *  1. No period has more calls of a tenant than the limit.
 *  2. Waiting costs no attempt: only the few calls that a fault meets just before their start lose one.
 *  3. A call starts only while its saga's history does not say that it waits.
 *  4. Every order ends, and a completed one has made all its calls.
 */
import { type Journal, openJournal } from '@ds/journal';
import { drawOne, type NodeEnvironment, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import {
  type Definition,
  NonRetryableError,
  openSagas,
  type SagaContext,
  type Sagas,
  type StepCall,
  saga,
  throttle,
} from '../../src/index.ts';
import { distant } from './distant-journal.ts';
import type { JobSite } from './jobs.ts';

export type ThrottlesRun = Record<'calls' | 'full periods' | 'faults' | 'undone', number>;

interface Order {
  readonly tenant: string;
  readonly shape: 'single' | 'fan-out' | 'sleeps' | 'declined';
}

const WORKERS = ['w1', 'w2', 'w3'];
const LEASE_MS = 1_500;
const LIMIT = 5;
const WINDOW_MS = 1_000;
const ORDERS = 60;
const STORM_MS = 12_000;
const CALLS = { single: 1, 'fan-out': 3, sleeps: 2, declined: 1 } as const;
/** Two tenants, for each of which a worker holds two permits. */
const LOST_ATTEMPTS_PER_FAULT = 4;

export async function runThrottles(seed: number): Promise<ThrottlesRun> {
  const world = new World({ seed });
  try {
    const store = new MemoryStore();
    const database = world.addNode('database', ({ clock }) => openJournal({ store, clock }));
    await world.runFor(1);
    return await runThrottlesAt({ world, connect: (host) => distant(database.handle, host) });
  } finally {
    await world.close();
  }
}

export function runThrottlesAt(site: JobSite): Promise<ThrottlesRun> {
  return new Shop(site).run();
}

class Shop {
  readonly #counts: ThrottlesRun = { calls: 0, 'full periods': 0, faults: 0, undone: 0 };
  readonly #site: JobSite;
  readonly #world: World;
  readonly #random: () => number;
  readonly #faults: string[] = [];
  /** By tenant, the times of its calls. */
  readonly #times = new Map<string, number[]>();
  /** By idempotency key, the number of its last attempt. */
  readonly #attempts = new Map<string, number>();
  /** By order, the steps that have succeeded. */
  readonly #done = new Map<string, Set<string>>();
  /** By order, the steps that its stored events show as throttled. */
  readonly #throttled = new Map<string, Set<string>>();
  #lostAttempts = 0;
  #unended = 0;
  #isDisturbed = false;
  #isCalm = true;

  constructor(site: JobSite) {
    this.#site = site;
    this.#world = site.world;
    this.#random = site.world.fork('throttles');
  }

  async run(): Promise<ThrottlesRun> {
    const [world, random] = [this.#world, this.#random];
    const nodes = [...WORKERS, 'web'].map((id) => world.addNode(id, (host) => this.#open(host)));
    const isUp = (): boolean => nodes.every(({ state }) => state === 'running');
    await world.runUntil(isUp, { withinMs: 60_000 });
    await world.runFor(LEASE_MS);

    this.#isCalm = false;
    for (let atMs = 1_000; atMs < STORM_MS; atMs += 1_000 + random() * 3_000) {
      world.after(atMs, () => this.#disturb(drawOne(random, WORKERS)));
    }
    world.after(STORM_MS, () => (this.#isCalm = true));
    for (let n = 0; n < ORDERS; n += 1) {
      this.#unended += 1;
      void this.#serve(nodes.at(-1)!.handle, `o${n}`).then(() => (this.#unended -= 1));
      await world.runFor(random() * 60);
    }

    const isOver = (): boolean => this.#unended === 0 || this.#faults.length > 0;
    if (!(await world.reaches(isOver, { withinMs: 120_000 }))) {
      this.#faults.push(`${this.#unended} orders never ended`);
    }
    if (this.#lostAttempts > LOST_ATTEMPTS_PER_FAULT * this.#counts.faults) {
      this.#faults.push(
        `${this.#lostAttempts} attempts were lost in ${this.#counts.faults} faults`,
      );
    }
    if (this.#faults.length > 0) throw new Error(this.#faults[0]);
    return this.#counts;
  }

  async #serve(web: Sagas, id: string): Promise<void> {
    const random = this.#random;
    const tenant = drawOne(random, ['acme', 'acme', 'globex']);
    const name = random() < 0.2 ? 'builder' : 'order';
    const shapes = ['single', 'single', 'fan-out', 'sleeps', 'declined'] as const;
    const shape = name === 'builder' ? 'single' : drawOne(random, shapes);
    const priorityMs = random() < 0.2 ? 60_000 : 0;
    // Each key has sagas of several tenants, which take turns at it.
    const options = { priorityMs, tenant: drawOne(random, [undefined, 'north', 'south']) };
    const run = await web.startByName(name, id, { tenant, shape }, options);

    const isCancelled = random() < 0.1;
    if (isCancelled) {
      const cancel = () => web.cancel(id).catch(() => 'its pivot has started');
      this.#world.after(random() * 5_000, cancel);
    }
    const outcome = await run.result().then(
      () => 'completed',
      ({ code }) => code,
    );
    const isUndone = outcome === 'SAGA_COMPENSATED' && (isCancelled || shape === 'declined');
    if (isUndone) this.#counts.undone += 1;
    else if (outcome !== 'completed' || this.#done.get(id)?.size !== CALLS[shape]) {
      this.#faults.push(`${id} (${shape}) is ${outcome} after ${[...(this.#done.get(id) ?? [])]}`);
    }
  }

  #disturb(id: string): void {
    const [world, random] = [this.#world, this.#random];
    if (this.#isDisturbed || world.node(id).state !== 'running') return;
    this.#isDisturbed = true;
    this.#counts.faults += 1;
    const kind = drawOne(random, ['crash', 'crash', 'pause', 'close', 'journal'] as const);

    if (kind === 'journal') this.#site.disturb?.(random);
    else if (kind === 'crash') world.crash(id);
    else if (kind === 'pause') world.pause(id);
    else void world.node<Sagas>(id).handle.close({ graceMs: 0 });

    world.after(500 + random() * 4_000, () => {
      this.#isDisturbed = false;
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
      this.#observe(self, writes);
      if (isOpen && !this.#isCalm && random() < 0.02) throw new Error('the reply is lost');
      return appended;
    };
    const methods = ['read', 'head', 'retain', 'deleteStream'] as const;
    const bound = Object.fromEntries(methods.map((name) => [name, remote[name].bind(remote)]));
    const journal = { ...bound, store: null, append } as unknown as Journal;

    const sagas = self === 'web' ? [] : this.#definitions(host);
    const options = { journal, sagas, clock, random, leaseMs: LEASE_MS, maxRunning: 2 };
    const opened = await openSagas({ ...options, onProblem() {} });
    isOpen = true;
    return opened;
  }

  /** A worker's own appends say what it has promised. It may hear of them after another's. */
  #observe(worker: string, writes: Parameters<Journal['append']>[0]): void {
    for (const { stream, records } of writes.filter((each) => each.stream.startsWith('saga:'))) {
      const key = `${worker} ${stream.slice('saga:'.length)}`;
      const steps = this.#throttled.get(key) ?? new Set();
      this.#throttled.set(key, steps);
      for (const { type, data } of records) {
        if (type === 'resumed') steps.clear();
        for (const step of Object(data).steps ?? []) {
          if (type === 'throttled') steps.add(step);
          if (type === 'permitted') steps.delete(step);
        }
      }
    }
  }

  #definitions(host: NodeEnvironment): Definition[] {
    const service = throttle('service', { limit: LIMIT, windowMs: WINDOW_MS });
    const retry = { attempts: 50, initialMs: 50, maxMs: 300 };
    const optionsOf = (step: string, tenant: string) => ({
      throttle: service.for(tenant),
      retry,
      timeoutMs: 500,
      run: (call: StepCall) => this.#call(host, tenant, step, call),
    });

    const order = saga('order', async (ctx: SagaContext, { tenant, shape }: Order) => {
      const step = (name: string) => {
        const options = optionsOf(name, tenant);
        return ctx.step(name, { ...options, compensate: options.run });
      };
      if (shape === 'single') return ctx.pivot('a', optionsOf('a', tenant));
      if (shape === 'fan-out') return Promise.all(['a', 'b', 'c'].map(step));
      if (shape === 'sleeps') return Promise.all([step('a'), ctx.sleep(700).then(() => step('b'))]);
      await step('a');
      throw new NonRetryableError('declined');
    });
    return [order, saga('builder').step('a', { ...optionsOf('a', 'acme'), compensate: null })];
  }

  async #call(host: NodeEnvironment, tenant: string, step: string, call: StepCall): Promise<void> {
    const { sagaId, idempotencyKey, attempt } = call;
    const nowMs = this.#world.now;
    const times = (this.#times.get(tenant) ?? []).filter((atMs) => atMs > nowMs - WINDOW_MS);
    this.#times.set(tenant, [...times, nowMs]);
    this.#counts.calls += 1;
    if (times.length + 1 === LIMIT) this.#counts['full periods'] += 1;
    if (times.length >= LIMIT) this.#faults.push(`${sagaId} exceeds the limit of ${tenant}`);

    if (this.#throttled.get(`${host.self} ${sagaId}`)?.has(step)) {
      this.#faults.push(`${step} of ${sagaId} was called while its history says that it waits`);
    }
    this.#lostAttempts += Math.max(0, attempt - 1 - (this.#attempts.get(idempotencyKey) ?? 0));
    this.#attempts.set(idempotencyKey, attempt);

    await new Promise<void>((resolve) => host.clock.setTimer(host.random() * 100, resolve));
    if (host.random() < 0.1) throw new Error('the service is busy');
    this.#done.set(sagaId, (this.#done.get(sagaId) ?? new Set<string>()).add(step));
  }
}
