/**
 * A handler's listener or timer may report progress and extend a lease without awaiting the call.
 * Nobody can catch an error there, so such a call neither throws nor leaves a rejection unhandled.
 */
import { openBroker } from '@ds/broker';
import { sleep } from '@ds/clock';
import { openJournal } from '@ds/journal';
import { openSagas, saga } from '@ds/saga';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createHost, type ManualHost } from '../manual-host.ts';

/** Returns a host, and the rejections that would have ended its process. */
function setUp(): { host: ManualHost; unhandled: unknown[] } {
  const host = createHost();
  const unhandled: unknown[] = [];
  const record = (reason: unknown): void => void unhandled.push(reason);
  process.on('unhandledRejection', record);
  onTestFinished(async () => {
    process.off('unhandledRejection', record);
    await host.close();
  });
  return { host, unhandled };
}

/** Node reports unhandled rejections before the next turn of its event loop. */
const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function queueOf({ own, store, clock, random }: ManualHost) {
  const journal = own(await openJournal({ store: await store(), clock }));
  const broker = own(await openBroker({ journal, clock, random }));
  return broker.queue('jobs', { leaseMs: 1_000, retentionMs: 60_000 });
}

/** Each reports `value` from a handler, and returns what an observer then sees, and the errors. */
const REPORTERS = {
  async 'a job'(host: ManualHost, value: unknown) {
    const queue = await queueOf(host);
    const errors: unknown[] = [];
    const onError = (error: unknown): void => void errors.push(error);
    queue.work(
      (_, { progress }) => {
        void progress(value);
        return sleep(host.clock, 200);
      },
      { onError },
    );
    const id = await queue.add(1);
    await sleep(host.clock, 100);
    return { shown: (await queue.get(id))!.progress, errors };
  },

  async 'a saga’s step'({ own, store, clock, random }: ManualHost, value: unknown) {
    const errors: unknown[] = [];
    const upload = saga('upload', (context) =>
      context.step('send', {
        async run({ progress, signal }) {
          void progress(value);
          if (signal.aborted) errors.push(signal.reason);
          await sleep(clock, 200);
        },
      }),
    );
    const sagas = own(await openSagas({ store: await store(), sagas: [upload], clock, random }));
    await sagas.start(upload, 'upload');
    await sleep(clock, 100);
    return { shown: (await sagas.describe('upload')).stepProgress?.send, errors };
  },
};

describe.each(Object.entries(REPORTERS))('the progress of %s', (_, report) => {
  it('has null for a fraction of an unknown total', async () => {
    const { host, unhandled } = setUp();
    const outcome = await host.drive(report(host, { done: Number.NaN, rate: 1 / 0 }));
    await nextTurn();
    expect({ ...outcome, unhandled }).toEqual({
      shown: { done: null, rate: null },
      errors: [],
      unhandled: [],
    });
  });

  it.each([
    ['is not JSON data', { at: new Date(0) }],
    ['is too long', 'x'.repeat(70_000)],
  ])('reports a value that %s, and the process goes on', async (_, value) => {
    const { host, unhandled } = setUp();
    const outcome = await host.drive(report(host, value));
    await nextTurn();
    expect({ ...outcome, unhandled }).toEqual({
      shown: undefined,
      errors: [expect.any(Error)],
      unhandled: [],
    });
  });
});

it.each([
  ['has been cancelled', 200],
  ['has lost its lease', 2_000],
])('the extension of a job that %s rejects only if it is awaited', async (reason, afterMs) => {
  const { host, unhandled } = setUp();
  const queue = await host.drive(queueOf(host));
  const { promise, resolve } = Promise.withResolvers<unknown>();
  queue.work(
    async (_, { extend, signal }) => {
      await sleep(host.clock, afterMs);
      void extend();
      const [{ status }] = await Promise.allSettled([extend()]);
      resolve({ status, isAborted: signal.aborted });
    },
    { onError: () => {} },
  );
  const id = await host.drive(queue.add(1, { maxAttempts: 1 }));
  await host.drive(sleep(host.clock, 50));
  if (reason === 'has been cancelled') await host.drive(queue.cancel(id));

  expect(await host.drive(promise)).toEqual({ status: 'rejected', isAborted: true });
  await nextTurn();
  expect(unhandled).toEqual([]);
});
