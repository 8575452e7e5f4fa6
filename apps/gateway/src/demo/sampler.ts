/** Takes a picture of the stage four times a second, for the page. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CAST, PLANS, PROCESSES } from './tenants.ts';
import { p99 } from './measurement.ts';
import { Rates } from './rates.ts';
import type { Stage } from './processes.ts';
import type { CallerView, FlowView, Picture, ProcessView } from './state.ts';

const EVERY_MS = 250;
/** The good callers' waiting times are those of the last three seconds. */
const REPORTS = 12;

export class Painter {
  readonly #stage: Stage;
  readonly #rates = new Rates();
  readonly #listeners = new Set<(picture: Picture) => void>();
  readonly #stopListening: () => void;
  #waits: (readonly number[])[] = [];
  readonly #painting: Promise<void>;
  #isClosed = false;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#stopListening = stage.onReports((reports) => {
      const good = Object.entries(reports).filter(([name]) => CAST[name]!.isGood);
      if (good.length === 0) return;
      this.#waits.push(good.flatMap(([, { servedMs }]) => servedMs));
      this.#waits = this.#waits.slice(-REPORTS);
    });
    this.#painting = this.#paintAll();
  }

  onPicture(listener: (picture: Picture) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Resolves when nobody is asked any more. */
  close(): Promise<void> {
    this.#stopListening();
    this.#isClosed = true;
    return this.#painting;
  }

  async #paintAll(): Promise<void> {
    while (!this.#isClosed) {
      const picture = await this.#paint();
      for (const listener of this.#listeners) listener(picture);
      await sleep(EVERY_MS);
    }
  }

  async #paint(): Promise<Picture> {
    const statuses = await this.#stage.statuses();
    const counts = statuses.flatMap((status) => status.flows);
    const flows = this.#rates.next(counts, performance.now());
    const breakers = statuses.flatMap((status) => Object.values(status.breakers));
    const processes = PROCESSES.map((id): ProcessView => {
      const { program, url } = this.#stage.services.get(id)!;
      const isCalled = breakers.some((states) => states[url] === 'closed');
      return { id, isUp: program.isRunning, isCalled };
    });
    const callers = Object.entries(CAST).map(([name, { isGood, plan }]): CallerView => {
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
