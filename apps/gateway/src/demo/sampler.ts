/** Samples the state of the demo four times per second, for the page. */
import { setTimeout as sleep } from 'node:timers/promises';
import { p99 } from './measurement.ts';
import type { DemoProcesses } from './processes.ts';
import { Rates } from './rates.ts';
import type { CallerView, FlowView, Picture, ProcessView } from './state.ts';
import { PLANS, PROCESSES, TENANTS } from './tenants.ts';

const EVERY_MS = 250;
/** Latency is computed over this many reports, which is three seconds. */
const REPORTS = 12;

export class Sampler {
  readonly #processes: DemoProcesses;
  readonly #rates = new Rates();
  readonly #listeners = new Set<(picture: Picture) => void>();
  readonly #stopListening: () => void;
  #waits: (readonly number[])[] = [];
  readonly #sampling: Promise<void>;
  #isClosed = false;

  constructor(demo: DemoProcesses) {
    this.#processes = demo;
    this.#stopListening = demo.onReports((reports) => {
      const good = Object.entries(reports).filter(([name]) => TENANTS[name]!.isGood);
      if (good.length === 0) return;
      this.#waits.push(good.flatMap(([, { servedMs }]) => servedMs));
      this.#waits = this.#waits.slice(-REPORTS);
    });
    this.#sampling = this.#sampleLoop();
  }

  onPicture(listener: (picture: Picture) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Resolves when the last status request has finished. */
  close(): Promise<void> {
    this.#stopListening();
    this.#isClosed = true;
    return this.#sampling;
  }

  async #sampleLoop(): Promise<void> {
    while (!this.#isClosed) {
      const picture = await this.#sample();
      for (const listener of this.#listeners) listener(picture);
      await sleep(EVERY_MS);
    }
  }

  async #sample(): Promise<Picture> {
    const statuses = await this.#processes.statuses();
    const counts = statuses.flatMap((status) => status.flows);
    const flows = this.#rates.next(counts, performance.now());
    const breakers = statuses.flatMap((status) => Object.values(status.breakers));
    const processes = PROCESSES.map((id): ProcessView => {
      const { program, url } = this.#processes.services.get(id)!;
      const isCalled = breakers.some((states) => states[url] === 'closed');
      return { id, isUp: program.isRunning, isCalled };
    });
    const callers = Object.entries(TENANTS).map(([name, { isGood, plan }]): CallerView => {
      const own = flows.filter(({ caller }) => caller === name);
      const served = own.filter(({ outcome }) => outcome === 'admitted' || outcome === 'cached');
      return { name, isGood, limit: PLANS[plan]!.limit, asked: sum(own), served: sum(served) };
    });
    return { callers, flows, processes, goodP99Ms: p99(this.#waits.flat()) ?? null };
  }
}

function sum(flows: readonly FlowView[]): number {
  return flows.reduce((total, { perSecond }) => total + perSecond, 0);
}
