/** Follows the workers' output for the page, and reads all of it for the audit. */
import { setTimeout as wait } from 'node:timers/promises';
import type { DeadLetter, Message, QueueCounts, Topic } from '@ds/broker';
import type { Windowed } from '@ds/streams';
import type { Observed } from './audit.ts';
import { MINUTE_MS } from './dataset.ts';
import { DAY_MS, type Delays, type Notice } from './pipeline.ts';
import type { Topics } from './topics.ts';
import type { ViewModel } from './view-model.ts';

const REFRESH_MS = 250;
const SHOWN_DEAD_LETTERS = 4;

export class Monitor {
  /** The number of flights in the closed windows of each output. */
  readonly flights = { hours: 0, states: 0 };
  counts: QueueCounts = { waiting: 0, delayed: 0, leased: 0, dead: 0, completed: 0 };
  readonly #topics: Topics;
  readonly #closing = new AbortController();
  #deadLetters: DeadLetter<Notice>[] = [];
  /** The hourly windows of the 24 hours before `#closedUntil`. */
  #recent: Message<Windowed<Delays>>[] = [];
  #closedUntil = 0;

  constructor(topics: Topics, onFailure: (error: unknown) => void) {
    this.#topics = topics;
    Promise.all([this.#follow('hours'), this.#follow('states'), this.#poll()]).catch((error) => {
      if (!this.#closing.signal.aborted) onFailure(error);
    });
  }

  async #follow(name: 'hours' | 'states'): Promise<void> {
    const { signal } = this.#closing;
    for await (const page of this.#topics[name].read(0, { follow: true, signal })) {
      for (const { value } of page) this.flights[name] += value.value[0];
      if (name === 'states') continue;
      for (const { value } of page) this.#closedUntil = Math.max(this.#closedUntil, value.end);
      const since = this.#closedUntil - DAY_MS;
      this.#recent = this.#recent.concat(page).filter(({ value }) => value.start >= since);
    }
  }

  async #poll(): Promise<void> {
    for (;;) {
      await this.refresh();
      await wait(REFRESH_MS, undefined, { signal: this.#closing.signal });
    }
  }

  /** Rereads the state of the queue. */
  async refresh(): Promise<QueueCounts> {
    const { notices } = this.#topics;
    const counts = await notices.counts();
    this.counts = counts;
    if (counts.dead > this.#deadLetters.length) {
      this.#deadLetters = await notices.deadLetters({ limit: counts.dead });
    }
    return counts;
  }

  view(): Pick<ViewModel, 'closedUntil' | 'delays' | 'queue' | 'deadLetters'> {
    const delays = new Map<string, { flights: number; delay: number }>();
    for (const { key, value } of this.#recent) {
      const { flights = 0, delay = 0 } = delays.get(key!) ?? {};
      delays.set(key!, { flights: flights + value.value[0], delay: delay + value.value[1] });
    }
    return {
      closedUntil: this.#closedUntil,
      delays: Object.fromEntries(delays),
      queue: this.counts,
      deadLetters: this.#deadLetters
        .slice(-SHOWN_DEAD_LETTERS)
        .map(({ data, error }) => ({ notice: data.text, error })),
    };
  }

  async readAll(): Promise<Observed> {
    const { hours, states, sent } = this.#topics;
    const { completed } = await this.refresh();
    const rowOf = ({ key, value }: Message<Windowed<Delays>>) =>
      [key!, value.start / MINUTE_MS, ...value.value] as const;
    return {
      hours: await read(hours, rowOf),
      states: (await read(states, rowOf)).map(([key, day, count, sum]) => [key, day, count, sum]),
      sent: await read(sent, ({ value }) => value),
      dead: this.#deadLetters.map(({ data }) => data.row),
      completed,
    };
  }

  close(): void {
    this.#closing.abort();
  }
}

async function read<V, R>(topic: Topic<V, unknown>, map: (message: Message<V>) => R): Promise<R[]> {
  const rows: R[] = [];
  for await (const page of topic.read(0)) rows.push(...page.map(map));
  return rows;
}
