/** Hosts the shared journal, publishes the flights, kills workers and collects their output. */
import { randomInt, randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { openBroker } from '@ds/broker';
import { openCluster } from '@ds/cluster';
import { DemoError, freePorts } from '@ds/demo';
import type { Observed } from './audit.ts';
import { DAY_MINUTES, type Dataset, MAX_OUT_OF_ORDER_MINUTES } from './dataset.ts';
import { Monitor } from './monitor.ts';
import { WorkerProcess } from './supervisor.ts';
import { openTopics, PARTITIONS, type Topics } from './topics.ts';
import type { ViewModel } from './view-model.ts';

/**
 * Each batch causes commits that rewrite the open windows of its airports, so large batches are
 * cheaper. This many flights fit one append.
 */
const MAX_BATCH_SIZE = 4_000;
/** At a limited rate, so that the page moves smoothly. */
const BATCHES_PER_SECOND = 4;
/** Publishing pauses at this lag. */
const MAX_LAG = 20_000;
const POLL_MS = 50;
const SHOWN_ROUTES = 50;
/** The replay fails if nothing changes for this long. */
const STALL_MS = 180_000;

export interface Plan {
  readonly flightsPerSecond: number;
  /** The number of workers to kill, spread evenly over the flights. */
  readonly kills: number;
}

export async function openReplay(dataset: Dataset, plan: Plan): Promise<Replay> {
  const directory = mkdtempSync(join(tmpdir(), 'ds-flights-'));
  await using opened = new AsyncDisposableStack();
  opened.defer(() => rmSync(directory, { recursive: true, force: true }));
  const [port] = await freePorts(1);
  const [address, key, token] = [`ws://127.0.0.1:${port}`, randomUUID(), randomUUID()];
  const members = { a: address };
  const cluster = await openCluster({
    name: 'flights',
    bootstrap: true,
    directory,
    self: 'a',
    members,
    key,
    token,
  });
  opened.use(cluster);
  const broker = opened.use(await openBroker({ journal: cluster.journal }));
  const topics = await openTopics(broker);
  await topics.airports.publish(dataset.airports.map((value) => ({ key: value.code, value })));
  const env = { FLIGHTS_ADDRESS: address, FLIGHTS_TOKEN: token };
  const parts = opened.move();
  return new Replay(dataset, plan, topics, env, () => parts.disposeAsync());
}

export class Replay {
  readonly workers: readonly WorkerProcess[];
  readonly #dataset: Dataset;
  readonly #plan: Plan;
  readonly #topics: Topics;
  readonly #monitor: Monitor;
  readonly #closeJournal: () => Promise<void>;
  readonly #failure = new AbortController();
  /** The last published and the last committed offset of each partition of the flights. */
  readonly #ends: number[] = Array(PARTITIONS).fill(0);
  readonly #committed: number[] = Array(PARTITIONS).fill(0);
  #published = 0;
  #outOfOrder = 0;

  constructor(
    dataset: Dataset,
    plan: Plan,
    topics: Topics,
    env: NodeJS.ProcessEnv,
    closeJournal: () => Promise<void>,
  ) {
    const fail = (error: unknown): void => this.#failure.abort(error);
    this.#dataset = dataset;
    this.#plan = plan;
    this.#topics = topics;
    this.#closeJournal = closeJournal;
    this.#monitor = new Monitor(topics, fail);
    this.workers = [1, 2, 3].map((number) => new WorkerProcess(`worker-${number}`, env, fail));
  }

  get kills(): number {
    return this.workers.reduce((sum, worker) => sum + worker.view().kills, 0);
  }

  /** Resolves with the output when the workers have processed every flight and notice. */
  async run(signal: AbortSignal): Promise<Observed> {
    const { flights, airports } = this.#dataset;
    await this.#publish(signal);
    const codes = new Set(airports.map(({ code }) => code));
    const located = flights.filter(({ origin }) => codes.has(origin)).length;
    const monitor = this.#monitor;
    await this.#until(signal, () => {
      const { hours, states } = monitor.flights;
      return this.#totalLag() === 0 && hours >= flights.length && states >= located;
    });
    // Every flight has passed the join, whose commits include the notices.
    await this.#until(signal, async () => {
      const { waiting, delayed, leased } = await monitor.refresh();
      return waiting + delayed + leased === 0;
    });
    return monitor.readAll();
  }

  async #publish(signal: AbortSignal): Promise<void> {
    const { flights } = this.#dataset;
    const { kills, flightsPerSecond } = this.#plan;
    const batchSize = Math.ceil(
      Math.min(MAX_BATCH_SIZE, flightsPerSecond / BATCHES_PER_SECOND, flights.length / (kills + 1)),
    );
    let latest = -Infinity;
    while (this.#published < flights.length) {
      const batch = flights.slice(this.#published, this.#published + batchSize);
      const pace = wait((1_000 * batch.length) / flightsPerSecond);
      await this.#send(batch.map((value) => ({ key: value.origin, value })));
      this.#published += batch.length;
      for (const { minute } of batch) {
        if (minute < latest) this.#outOfOrder += 1;
        else latest = minute;
      }
      const due = Math.min(kills, Math.floor((this.#published * (kills + 1)) / flights.length));
      while (this.kills < due) await this.#killOne(signal);
      await this.#until(signal, () => this.#totalLag() < MAX_LAG);
      await pace;
    }
    const value = { minute: latest + DAY_MINUTES + MAX_OUT_OF_ORDER_MINUTES };
    await this.#send(this.#ends.map((_, partition) => ({ partition, value })));
  }

  async #send(messages: Parameters<Topics['flights']['publish']>[0]): Promise<void> {
    const { offsets } = await this.#topics.flights.publish(messages);
    for (const { partition, offset } of offsets) this.#ends[partition] = offset;
  }

  /** Kills a random worker among those that have state to lose. */
  async #killOne(signal: AbortSignal): Promise<void> {
    await this.#until(signal, () => {
      const busy = this.workers.filter((worker) =>
        worker.view().partitions.some(({ offset }) => offset > 0),
      );
      if (busy.length > 0) busy[randomInt(busy.length)]!.kill();
      return busy.length > 0;
    });
  }

  async #until(signal: AbortSignal, isMet: () => boolean | Promise<boolean>): Promise<void> {
    let [progress, changedAt] = ['', 0];
    for (;;) {
      signal.throwIfAborted();
      this.#failure.signal.throwIfAborted();
      if (await isMet()) return;
      if (progress !== this.progress())
        [progress, changedAt] = [this.progress(), performance.now()];
      if (performance.now() - changedAt > STALL_MS) {
        throw new DemoError(`No progress for ${STALL_MS / 1_000} s: ${progress}.`);
      }
      await wait(POLL_MS);
    }
  }

  #lag(): number[] {
    for (const { partition, offset } of this.workers.flatMap((each) => each.view().partitions)) {
      this.#committed[partition] = Math.max(this.#committed[partition]!, offset);
    }
    return this.#ends.map((end, partition) => Math.max(0, end - this.#committed[partition]!));
  }

  #totalLag(): number {
    return this.#lag().reduce((a, b) => a + b);
  }

  progress(): string {
    const { flights, counts } = this.#monitor;
    const percent = Math.floor((100 * flights.hours) / this.#dataset.flights.length);
    const pending = counts.waiting + counts.delayed + counts.leased;
    return (
      `${this.#published} flights published, lag ${this.#totalLag()}, ${flights.hours} in closed ` +
      `windows (${percent}%), ${counts.completed} notices sent, ${pending} pending, ` +
      `${this.kills} workers killed`
    );
  }

  view(): Omit<ViewModel, 'verdict'> {
    const { flights } = this.#dataset;
    const end = this.#published < flights.length ? this.#published : 0;
    const landed = flights.slice(Math.max(0, end - SHOWN_ROUTES), end);
    return {
      total: flights.length,
      landed: landed.map(({ origin, destination }) => [origin, destination]),
      published: this.#published,
      outOfOrder: this.#outOfOrder,
      workers: this.workers.map((worker) => worker.view()),
      lag: this.#lag(),
      ...this.#monitor.view(),
    };
  }

  async close(): Promise<void> {
    this.#monitor.close();
    await Promise.all(this.workers.map((worker) => worker.close()));
    await this.#closeJournal();
  }
}
