/**
 * A handler may change the batch that it is given, for example by `splice` or `sort`. That changes
 * neither what counts as handled, nor what a retry receives.
 */
import { openBroker } from '@ds/broker';
import { Cache } from '@ds/cache';
import { openWriteBehind } from '@ds/cache/write-behind';
import { sleep } from '@ds/clock';
import { follow, openJournal } from '@ds/journal';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createHost, type ManualHost } from '../manual-host.ts';
import { overwrite } from './overwrite.ts';

/** Receives the whole argument of a handler, and the application's values in it. */
type Handle = (given: unknown, values: readonly unknown[]) => void;

const orders = () => [{ sku: 'a' }, { sku: 'b' }];
const ignore = (): void => {};

const journalOf = async ({ own, store, clock }: ManualHost) =>
  own(await openJournal({ store: await store(), clock }));

async function brokerOf(host: ManualHost) {
  const { own, clock, random } = host;
  return own(await openBroker({ journal: await journalOf(host), clock, random }));
}

/** Each stores `orders()`, and starts a handler. */
const HANDLERS: Readonly<Record<string, (host: ManualHost, handle: Handle) => Promise<unknown>>> = {
  async 'a queue’s worker'(host, handle) {
    const queue = await (await brokerOf(host)).queue<unknown[]>('jobs');
    await queue.add(orders());
    queue.work((job) => handle(job, job.data), { onError: ignore });
  },
  async 'a topic’s consumer'(host, handle) {
    const topic = await (await brokerOf(host)).topic('orders', { partitions: 1 });
    await topic.publish(orders().map((value) => ({ value })));
    topic.consume(
      'group',
      (messages) =>
        handle(
          messages,
          messages.map(({ value }) => value),
        ),
      {
        onError: ignore,
      },
    );
  },
  async 'a journal’s follower'(host, handle) {
    const journal = await journalOf(host);
    const records = orders().map((data) => ({ type: 'placed', data }));
    await journal.append([{ stream: 'log', records }]);
    const stop = new AbortController();
    const run = (): Promise<unknown> =>
      follow(journal, {
        name: 'mail',
        handle: ({ data }) => handle(data, [data]),
        signal: stop.signal,
      });
    const done = run().catch(run).catch(ignore);
    host.own({ close: () => Promise.all([stop.abort(), done]) });
  },
  async 'a write-behind cache'({ own, store, clock, random }, handle) {
    const writer = own(
      await openWriteBehind({
        cache: new Cache<string, object>({ maxEntries: 10, clock }),
        write: async (changes) =>
          handle(
            changes,
            changes.map(({ value }) => value),
          ),
        onError: ignore,
        store: await store(),
        clock,
        random,
      }),
    );
    await Promise.all(orders().map((order) => writer.set(order.sku, order)));
  },
};

describe.each(Object.entries(HANDLERS))('%s', (_, start) => {
  it.each([
    ['handles it once', 0],
    ['gets the original at its retry', 1],
  ])('that overwrites its batch %s', async (_, failures) => {
    const host = createHost();
    onTestFinished(host.close);
    const seen: unknown[] = [];
    let calls = 0;
    const handle: Handle = (given, values) => {
      calls += 1;
      if (calls > 5) return;
      if (calls > failures) seen.push(...structuredClone(values));
      overwrite(given);
      if (calls <= failures) throw new Error('try again');
    };

    await host.drive(start(host, handle));
    await host.drive(sleep(host.clock, 30_000));
    expect(seen).toEqual(orders());
  });
});
