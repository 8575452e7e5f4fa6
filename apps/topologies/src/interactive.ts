/** The interactive demo: serves the page, measures every topology, then obeys the buttons. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { DemoError, PageServer, type Send } from '@ds/demo';
import type { AnomalyResult } from './bank/anomalies.ts';
import type { Comparison } from './comparison.ts';
import type { Experiment } from './experiment.ts';
import { Sampler } from './sampler.ts';
import { SHARDS, SLOTS } from './shards.ts';
import { BUCKET_MS, type Snapshot } from './snapshot.ts';
import type { Topology } from './topology.ts';
import type { Result } from './verdict.ts';

/** A manual run is measured and restarted after this long, which bounds its history. */
const MANUAL_RUN_MS = 600_000;
/** These commands can wait for another fault to heal, so they must not block the other buttons. */
const WAITING_VERBS = ['add', 'restart', 'add-shard', 'drain', 'move'];

export interface InteractiveOptions {
  readonly port: number;
  readonly signal: AbortSignal;
  onListening(url: string): void;
  onMeasured(results: readonly Result[]): void;
}

export class InteractiveDemo {
  readonly #comparison: Comparison;
  readonly #anomalies: readonly AnomalyResult[];
  readonly #viewers = new Set<Send>();
  /** The topology of the next manual run; undefined to run the scripted comparison. */
  #next: Topology | undefined;
  #task = new AbortController();
  /** Set while the fault buttons are enabled. */
  #manual: { readonly experiment: Experiment; finish(): void } | undefined;
  #manualResult: Result | undefined;
  /** Faults are applied one at a time, so that a restart cannot overtake its kill. */
  #faults: Promise<unknown> = Promise.resolve();

  constructor(comparison: Comparison, anomalies: readonly AnomalyResult[]) {
    this.#anomalies = anomalies;
    this.#comparison = comparison;
  }

  /** Resolves after `signal` has aborted and everything is closed. */
  async run({ port, signal, onListening, onMeasured }: InteractiveOptions): Promise<void> {
    const page = await PageServer.listen({
      directory: fileURLToPath(new URL('./web', import.meta.url)),
      port,
      follows: {
        '/snapshots': (send) => {
          this.#viewers.add(send);
          return () => this.#viewers.delete(send);
        },
      },
      obey: (path) => this.#obey(path),
    });
    onListening(page.url);
    signal.addEventListener('abort', () => this.#task.abort(), { once: true });
    const publishing = this.#publish(() => page.server.listening);
    try {
      while (!signal.aborted) {
        this.#task = new AbortController();
        await this.#runNext(this.#task.signal, onMeasured).catch((error: unknown) => {
          if (!this.#task.signal.aborted) throw error;
        });
      }
    } finally {
      await page.close();
      await publishing;
    }
  }

  async #runNext(signal: AbortSignal, onMeasured: InteractiveOptions['onMeasured']): Promise<void> {
    const comparison = this.#comparison;
    if (this.#next === undefined) {
      onMeasured(await comparison.measureAll(signal));
      this.#next ??= comparison.topologies.at(-1);
      return;
    }
    let timer: NodeJS.Timeout | undefined;
    try {
      this.#manualResult = await comparison.run(this.#next, signal, async (experiment) => {
        if (experiment.supervisor.topology.hasBank) await experiment.openBank();
        await new Promise<void>((finish) => {
          timer = setTimeout(finish, MANUAL_RUN_MS);
          this.#manual = { experiment, finish };
        });
        this.#manual = undefined;
        await this.#faults;
      });
    } finally {
      clearTimeout(timer);
      this.#manual = undefined;
    }
  }

  /** `/compare`, `/try/raft`, `/finish`, a fault such as `/kill/n1`, or `/move/7/s2`. */
  #obey(path: string): Promise<unknown> | undefined {
    const [, verb = '', target = ''] = path.split('/');
    const topology = this.#comparison.topologies.find(({ name }) => name === target);
    if (path === '/compare' || (verb === 'try' && topology)) {
      this.#next = topology;
      this.#manual = undefined;
      return Promise.resolve(this.#task.abort());
    }
    const experiment = this.#comparison.experiment;
    if (experiment === undefined) return undefined;
    const commands = new Map<string, () => unknown>([
      ['/heal', () => experiment.isolate(undefined)],
      ['/recover', () => experiment.slowDown(undefined)],
      ['/add', () => experiment.addNode()],
      ['/finish', () => this.#manual?.finish()],
    ]);
    for (const node of experiment.supervisor.members) {
      commands.set(`/kill/${node}`, () => experiment.kill(node));
      commands.set(`/restart/${node}`, () => experiment.restart(node));
      commands.set(`/isolate/${node}`, () => experiment.isolate(node));
      commands.set(`/slow/${node}`, () => experiment.slowDown(node));
    }
    for (const shard of experiment.supervisor.topology.isSharded ? SHARDS : []) {
      commands.set(`/add-shard/${shard}`, () => experiment.reshard({ type: 'add', shard }));
      commands.set(`/drain/${shard}`, () => experiment.reshard({ type: 'drain', shard }));
      for (let slot = 0; slot < SLOTS; slot++) {
        commands.set(`/move/${slot}/${shard}`, () =>
          experiment.reshard({ type: 'move', shard, slot }),
        );
      }
    }
    const command = commands.get(path);
    if (command === undefined) return undefined;
    if (this.#manual === undefined) {
      return Promise.reject(new DemoError('No manual run is active: choose a topology first.'));
    }
    if (WAITING_VERBS.includes(verb)) return this.#faults.then(command);
    const done = this.#faults.then(command);
    this.#faults = Promise.allSettled([done]);
    return done;
  }

  async #publish(isOpen: () => boolean): Promise<void> {
    const comparison = this.#comparison;
    const topologies = comparison.topologies.map(({ open: _, ...description }) => description);
    const samplers = new WeakMap<Experiment, Sampler>();
    while (isOpen()) {
      await sleep(BUCKET_MS);
      const { experiment } = comparison;
      if (experiment === undefined || this.#viewers.size === 0) continue;
      if (!samplers.has(experiment)) samplers.set(experiment, new Sampler(experiment));
      const cluster = await samplers.get(experiment)!.sample();
      const modeWithoutButtons = this.#next === undefined ? 'scripted' : 'busy';
      const snapshot: Snapshot = {
        ...cluster,
        topologies,
        transport: comparison.transport,
        current: experiment.supervisor.topology.name,
        mode: this.#manual?.experiment === experiment ? 'manual' : modeWithoutButtons,
        bank: experiment.bank?.ledger.audits ? experiment.bank.ledger : undefined,
        anomalies: this.#anomalies,
        narration: comparison.narration,
        results: [...comparison.results.values()],
        manualResult: this.#manualResult,
      };
      for (const send of this.#viewers) send('message', snapshot);
    }
  }
}
