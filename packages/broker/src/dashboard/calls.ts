/** The calls of the dashboard's page. None creates a queue, and only the actions write. */
import { checkOptions, type Fields, messageOf, oneOf, required, text } from '@ds/internal';
import type { Broker } from '../broker.ts';
import type { JobInfo, JobStatus, Queue } from '../queue/api.ts';
import { retryAll, searchJobs } from './search.ts';

interface Call {
  readonly call:
    | 'overview'
    | 'jobs'
    | 'pause'
    | 'resume'
    | 'retry'
    | 'retryAll'
    | 'discard'
    | 'cancel'
    | 'promote';
  readonly queue?: string | undefined;
  readonly id?: string | undefined;
  readonly state?: string | undefined;
  readonly after?: string | undefined;
  readonly search?: string | undefined;
}

const CALL: Fields<Call> = {
  call: required(
    oneOf(
      'overview',
      'jobs',
      'pause',
      'resume',
      'retry',
      'retryAll',
      'discard',
      'cancel',
      'promote',
    ),
  ),
  queue: text,
  id: text,
  state: text,
  after: text,
  search: text,
};
const MAX_SHOWN_LENGTH = 2_000;

export class DashboardCalls {
  readonly #broker: Broker<never>;
  #sibling: Broker<never> | undefined;

  constructor(broker: Broker<never>) {
    this.#broker = broker;
  }

  async answer(body: unknown): Promise<object> {
    const {
      call,
      queue: name = '',
      id = '',
      state,
      after,
      search = '',
    } = checkOptions('the call', body as Call, CALL);
    if (call === 'overview') return this.#overview();
    if (!(await this.#broker.queues()).includes(name))
      throw new RangeError(`there is no queue '${name}'`);
    const queue = await this.#open(name);
    if (call === 'jobs') {
      const { jobs, next } = await searchJobs(queue, state as JobStatus, search, after);
      return { jobs: jobs.map(shown), next };
    }
    if (call === 'retryAll') return { retried: await retryAll(queue, search) };
    if (call === 'pause' || call === 'resume') await queue[call]();
    else if (!(await queue[call](id)))
      throw new RangeError(`cannot ${call} job '${id}': its state has changed`);
    return {};
  }

  /** Opening a queue on the application's broker would fix its options before the application can. */
  #open(name: string): Promise<Queue> {
    if (this.#broker.status().queues.includes(name)) return this.#broker.queue(name);
    this.#sibling ??= this.#broker.sibling();
    return this.#sibling.queue(name);
  }

  async #overview(): Promise<object> {
    const broker = this.#broker;
    const queues = await Promise.all((await broker.queues()).map((name) => this.#describe(name)));
    const groups = [];
    for (const { name: topic } of await broker.topics()) {
      for (const { name, lag, partitions } of await (await broker.topic(topic)).groups()) {
        groups.push({ topic, name, lag, partitions: partitions.length });
      }
    }
    return { queues, groups, streamJobs: await broker.streamJobs() };
  }

  /** A damaged queue shows its error, and leaves the others visible. */
  async #describe(name: string): Promise<object> {
    try {
      const queue = await this.#open(name);
      const [counts, isPaused, schedules] = await Promise.all([
        queue.counts(),
        queue.isPaused(),
        queue.schedules(),
      ]);
      return { name, counts, isPaused, schedules: schedules.map(({ data: _, ...rest }) => rest) };
    } catch (error) {
      return { name, error: messageOf(error), schedules: [] };
    }
  }
}

/** Replaces the job's values by their JSON text, shortened. */
function shown({ data, progress, result, ...job }: JobInfo): object {
  const textOf = (value: unknown): string | undefined => {
    const json = JSON.stringify(value) as string | undefined;
    return json && json.length > MAX_SHOWN_LENGTH ? `${json.slice(0, MAX_SHOWN_LENGTH)}…` : json;
  };
  return { ...job, data: textOf(data), progress: textOf(progress), result: textOf(result) };
}
