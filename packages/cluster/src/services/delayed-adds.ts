/**
 * Holds back a queue's new jobs while the member cannot tell the time, as after a suspend. A job's
 * delay counts from the moment of `add`, so a time that lags would make the job run early.
 *
 * Invariant: a held call differs from any other only in when it starts. It adds the values that it
 * was given, whatever the caller does to them next, and `close` commits it.
 */
import type { JobOptions, NewJob, Queue } from '@ds/broker';
import { sleep } from '@ds/clock';
import {
  closeSignalOf,
  isPlainObject,
  jsonText,
  partOfTransaction,
  type ShutdownOptions,
  sharedByCopies,
  waitUnless,
} from '@ds/internal';
import type { ServiceContext } from './service-context.ts';

const POLL_MS = 20;

const wrapped = /* @__PURE__ */ sharedByCopies('cluster/delayed-adds', () => new WeakSet<object>());

export function awaitingTime<Data>({ clock }: ServiceContext, queue: Queue<Data>): Queue<Data> {
  if (clock.isInDoubt === undefined || wrapped.has(queue)) return queue;
  wrapped.add(queue);
  /** All calls wait for the same promise, which keeps them in order. */
  let waiting: Promise<void> | undefined;
  const untilCertain = async (): Promise<void> => {
    do await sleep(clock, POLL_MS);
    while (clock.isInDoubt!() && !queue.closed);
    waiting = undefined;
  };
  const holding =
    <Given, Options, Result>(
      call: (given: Given, options?: Options) => Promise<Result>,
      copy: (given: Given) => Given,
    ) =>
    (given: Given, options?: Options): Promise<Result> => {
      if (queue.closed || (waiting === undefined && !clock.isInDoubt!()))
        return call(given, options);
      let copied: [Given, Options | undefined];
      try {
        copied = [copy(given), copyOfOptions(options)];
      } catch {
        // The queue rejects the same value, with an error that names the call.
        return call(given, options);
      }
      waiting ??= untilCertain();
      return partOfTransaction(
        options,
        waiting.then(() => call(...copied)),
      );
    };
  const close = queue.close.bind(queue);
  queue.add = holding(queue.add.bind(queue), copyOfData);
  queue.addMany = holding(queue.addMany.bind(queue), copyOfJobs);
  queue.close = (options: ShutdownOptions = {}) =>
    waiting === undefined
      ? close(options)
      : waitUnless(closeSignalOf(options), waiting).then(() => close(options));
  return queue;
}

/** @throws if it is not JSON data */
function copyOfData<Data>(data: Data): Data {
  return JSON.parse(jsonText('the data', data));
}

function copyOfOptions<Options>(options: Options): Options {
  if (!isPlainObject(options)) return options;
  const { backoff } = options as JobOptions;
  return { ...options, ...(isPlainObject(backoff) && { backoff: { ...backoff } }) };
}

function copyOfJobs<Data>(jobs: readonly NewJob<Data>[]): readonly NewJob<Data>[] {
  if (!Array.isArray(jobs)) return jobs;
  return jobs.map((job) =>
    isPlainObject(job) ? { ...copyOfOptions(job), data: copyOfData(job.data) } : job,
  );
}
