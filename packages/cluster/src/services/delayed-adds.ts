/**
 * Holds back a queue's new jobs while the member cannot tell the time, as after a suspend. A job's
 * delay counts from the moment of `add`, so a time that lags would make the job run early.
 */
import type { Queue } from '@ds/broker';
import { sleep } from '@ds/clock';
import { partOfTransaction, sharedByCopies } from '@ds/internal';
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
  const held = <T>(options: unknown, call: () => Promise<T>): Promise<T> => {
    if (waiting === undefined && !clock.isInDoubt!()) return call();
    waiting ??= untilCertain();
    return partOfTransaction(options, waiting.then(call));
  };
  const [add, addMany] = [queue.add.bind(queue), queue.addMany.bind(queue)];
  queue.add = (data, options) => held(options, () => add(data, options));
  queue.addMany = (jobs, options) => held(options, () => addMany(jobs, options));
  return queue;
}
