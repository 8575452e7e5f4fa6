/**
 * The broker's behaviour on any journal, including the bugs reported against other brokers. Tests
 * wait for events. A short lease is only ever expected to expire, so load cannot fail them.
 */
import { type Journal, JournalError } from '@ds/journal';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Broker, openBroker, type Queue, type Topic } from '../src/index.ts';

const FAST_RETRY = { initialMs: 1, maxMs: 1 };
const range = (length: number): number[] => Array.from({ length }, (_, n) => n);
const until = (check: () => unknown) => vi.waitFor(check, { timeout: 60_000, interval: 5 });
const drained = (queue: Pick<Queue, 'counts'>, counts: object) =>
  until(async () => expect(await queue.counts()).toMatchObject({ leased: 0, ...counts }));
const caughtUp = (topic: Pick<Topic, 'groups'>) =>
  until(async () => expect(await topic.groups()).toMatchObject([{ lag: 0 }]));

function gate(): { readonly opened: Promise<void>; open(): void } {
  let open!: () => void;
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open };
}

async function valuesOf<V, Tx>(topic: Topic<V, Tx>, after?: number): Promise<V[]> {
  const values: V[] = [];
  for (let partition = 0; partition < topic.partitions; partition += 1) {
    for await (const page of topic.read(partition, { after })) {
      values.push(...page.map(({ value }) => value));
    }
  }
  return values;
}

/** `connect` returns a handle to one shared journal. Each test uses names of its own. */
export function describeBroker<Tx>(connect: () => Journal<Tx>): void {
  /** Opens a broker as another process would. `append` intercepts its appends. */
  async function open(
    append?: (send: () => Promise<unknown>, streams: string) => Promise<unknown>,
  ): Promise<Broker<Tx>> {
    const inner = connect();
    const journal = new Proxy(inner, {
      get(target, name: keyof Journal<Tx>) {
        if (name === 'append' && append) {
          return (...args: Parameters<Journal<Tx>['append']>) =>
            append(() => target.append(...args), args[0].map(({ stream }) => stream).join());
        }
        const member = target[name];
        return typeof member === 'function' ? member.bind(target) : member;
      },
    });
    const broker = await openBroker({ journal });
    onTestFinished(() => broker.close());
    return broker;
  }

  describe('topics', () => {
    it('store a message once per id, and replay from an offset', async () => {
      const topic = await (await open()).topic('replay');
      const bytes = Uint8Array.of(0, 255);
      await topic.publish([{ value: { text: 'é\u0000' }, id: 'first' }, { value: bytes }]);
      expect((await topic.publish({ value: 'again', id: 'first' })).added).toBe(0);
      const other = await (await open()).topic('replay');
      expect(await valuesOf(other)).toEqual([{ text: 'é\u0000' }, bytes]);
      expect(await valuesOf(other, 1)).toEqual([bytes]);
    });

    it('commit output exactly once and in key order although a handler throws', async () => {
      let calls = 0;
      for (const broker of [await open(), await open()]) {
        const input = await broker.topic<number>('once-in', { partitions: 3 });
        const output = await broker.topic<number>('once-out');
        const options = { batchSize: 4, onError: () => {} };
        input.consume(
          'copy',
          (messages, { publish }) => {
            publish(
              output,
              messages.map(({ value }) => ({ value })),
            );
            if (calls++ % 3 === 0) throw new Error('failed after publishing');
          },
          options,
        );
      }
      const broker = await open();
      const input = await broker.topic('once-in');
      await input.publish(range(40).map((value) => ({ key: `k${value % 5}`, value })));
      await caughtUp(input);
      const byKey = (a: number, b: number): number => (a % 5) - (b % 5);
      const output = await valuesOf(await broker.topic<number>('once-out'));
      expect(output.sort(byKey)).toEqual(range(40).sort(byKey));
    });

    it('carry the largest message, and split a batch whose output exceeds an append', async () => {
      const broker = await open();
      const [input, output] = [
        await broker.topic('i'.repeat(100)),
        await broker.topic('o'.repeat(100)),
      ];
      const largest = new Uint8Array(960 * 1024);
      await input.publish([{ value: 1 }, { value: 2 }, { value: 3 }]);
      input.consume(
        'g'.repeat(100),
        (messages, { publish }) => {
          publish(
            output,
            messages.map(() => ({ value: largest })),
          );
        },
        { onError: () => {} },
      );
      await caughtUp(input);
      const sizes = (await valuesOf(output)).map((value) => (value as Uint8Array).length);
      expect(sizes).toEqual(range(3).map(() => largest.length));
    });

    it('report offsets that retention removed', async () => {
      const topic = await (await open()).topic('retained');
      await topic.publish(range(5).map((value) => ({ value })));
      expect(await topic.retain({ maxRecords: 2 })).toBe(3);
      await expect(valuesOf(topic, 1)).rejects.toMatchObject({ code: 'BROKER_OFFSET_REMOVED' });
      expect(await valuesOf(topic)).toEqual([3, 4]);
    });
  });

  describe('queues', () => {
    it('share jobs between brokers, once each and in key order', async () => {
      const seen: number[] = [];
      for (const broker of [await open(), await open()]) {
        const queue = await broker.queue<number>('shared');
        queue.work(({ data }) => seen.push(data), { concurrency: 4 });
      }
      const queue = await (await open()).queue<number>('shared');
      await queue.addMany(range(30).map((data) => ({ data, key: `k${data % 5}` })));
      await drained(queue, { completed: 30, waiting: 0 });
      const byKey = (a: number, b: number): number => (a % 5) - (b % 5);
      expect(seen.sort(byKey)).toEqual(range(30).sort(byKey));
    });

    it('keep priorities and delays across a restart', async () => {
      const first = await open();
      await (await first.queue('order')).addMany([
        { data: 'low' },
        { data: 'later', priority: 9, delayMs: 3_600_000 },
        { data: 'high', priority: 1 },
      ]);
      await first.close();
      const queue = await (await open()).queue('order');
      const seen: unknown[] = [];
      queue.work(({ data }) => seen.push(data));
      await drained(queue, { completed: 2, delayed: 1 });
      expect(seen).toEqual(['high', 'low']);
    });

    it('keep a failing job as a dead letter until it is retried', async () => {
      const queue = await (await open()).queue('dead', { maxAttempts: 2, backoff: FAST_RETRY });
      let calls = 0;
      queue.work(() => {
        if (++calls <= 2) throw new Error('no stock');
      });
      await queue.add('order');
      await drained(queue, { dead: 1 });
      const [letter] = await queue.deadLetters();
      expect(letter).toMatchObject({ data: 'order', attempts: 2, error: 'no stock' });
      expect(await queue.retry(letter!.id)).toBe(true);
      await drained(queue, { dead: 0, completed: 1 });
    });

    it('store more dead letters than fit in one append, with any text', async () => {
      const queue = await (await open()).queue('verbose', { maxAttempts: 1, leaseMs: 600_000 });
      const [data, error] = ['\u0000\ud800', '\u0000'.repeat(500)];
      await queue.addMany(range(400).map(() => ({ data })));
      queue.work(() => Promise.reject(new Error(error)), { concurrency: 1_000, onError: () => {} });
      await drained(queue, { dead: 400 });
      const other = await (await open()).queue('verbose');
      expect(await other.deadLetters({ limit: 1 })).toMatchObject([{ data, error }]);
    });

    it("receive jobs in the commit of a topic's consumer", async () => {
      const broker = await open();
      const [topic, queue] = [await broker.topic('feed'), await broker.queue('fed')];
      const seen: unknown[] = [];
      queue.work(({ data }) => seen.push(data));
      topic.consume('feeder', (messages, { publish }) => {
        publish(
          queue,
          messages.map(({ value }) => ({ data: value })),
        );
      });
      await topic.publish(range(3).map((value) => ({ value })));
      await drained(queue, { completed: 3 });
      expect(seen).toEqual(range(3));
    });
  });

  describe('bugs reported against other brokers', () => {
    /** Starts a job whose handler outlives its lease, and returns once that lease has expired. */
    async function overrun(name: string) {
      const queue = await (await open()).queue(name, { leaseMs: 100, maxAttempts: 1_000 });
      const [started, finish] = [gate(), gate()];
      const first = { token: 0, signal: undefined as AbortSignal | undefined };
      const worker = queue.work(({ token }, { signal }) => {
        Object.assign(first, { token, signal });
        void worker.close();
        started.open();
        return finish.opened;
      });
      await queue.add('job');
      await started.opened;
      const other = await (await open()).queue(name, { maxAttempts: 1_000 });
      return { queue, other, first, finish };
    }

    it("pg-boss#555: a handler's signal aborts before its job is redelivered", async () => {
      const { other, first, finish } = await overrun('expired');
      const second = await new Promise((resolve) => {
        other.work(({ token }) => resolve([first.signal!.aborted, token > first.token]));
      });
      expect(second).toEqual([true, true]);
      finish.open();
      await drained(other, { completed: 1 });
    });

    it('bullmq#3056: a handler that blocks past its lease does not complete the job', async () => {
      const queue = await (await open()).queue('blocked', { leaseMs: 50, maxAttempts: 1 });
      queue.work(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60));
      await queue.add('job');
      await drained(queue, { dead: 1, completed: 0 });
    });

    it('redis#9745: the job of a worker that is gone does not stay pending', async () => {
      const { queue, other } = await overrun('orphan');
      await queue.close();
      other.work(() => {});
      await drained(other, { completed: 1, waiting: 0, delayed: 0 });
    });

    it('bullmq#4311: a deduplication id ends in the same commit as its job', async () => {
      let isOutage = false;
      const broker = await open(async (send) => {
        const result = await send();
        if (!isOutage) return result;
        isOutage = false;
        throw new JournalError('JOURNAL_FAILED', 'the response was lost');
      });
      const queue = await broker.queue('deduplicated');
      const options = { deduplicationId: 'report' };
      const id = await queue.add(1, options);
      expect(await queue.add(2, options)).toBe(id);
      queue.work(({ data }) => {
        isOutage = data === 1;
      });
      const other = await (await open()).queue('deduplicated');
      await drained(other, { completed: 1 });
      expect(await other.add(3, options)).not.toBe(id);
      await drained(other, { completed: 2 });
    });

    it('kafkajs#1097: the old owner of a partition stops before the new one starts', async () => {
      const owners = new Map<number, string>();
      const overlaps: number[] = [];
      const join = async (name: string): Promise<void> => {
        const options = { group: 'handover', partitions: 2, sessionTimeoutMs: 120_000 };
        void (await open()).assign(options, async (partition, signal) => {
          if (owners.has(partition)) overlaps.push(partition);
          owners.set(partition, name);
          await new Promise((resolve) => signal.addEventListener('abort', resolve));
          // Stopping takes several round trips to the journal.
          for (const _ of range(5)) await connect().append([FLUSH]);
          owners.delete(partition);
        });
      };
      await join('old');
      await until(() => expect([...owners.values()]).toEqual(['old', 'old']));
      await join('new');
      await until(() => expect([...owners.values()].sort()).toEqual(['new', 'old']));
      expect(overlaps).toEqual([]);
    });

    it('kafkajs#1414: a committed offset goes back only on a reset', async () => {
      const seen: unknown[] = [];
      const start = async () => {
        const topic = await (await open()).topic('resume');
        const consumer = topic.consume('group', (all) => seen.push(...all.map((m) => m.value)), {
          from: 'earliest',
        });
        await topic.publish({ value: seen.length });
        await caughtUp(topic);
        return { topic, consumer };
      };
      await (await start()).consumer.close();
      const { topic } = await start();
      expect(seen).toEqual([0, 1]);
      await topic.resetGroup('group', 'earliest');
      await until(() => expect(seen).toEqual([0, 1, 0, 1]));
    });

    it('KIP-890, franz-go#581: a delayed commit is rejected, and blocks no reader', async () => {
      let delayed: (() => Promise<unknown>) | undefined;
      const broker = await open(async (send, streams) => {
        if (delayed || !streams.includes('late-out')) return send();
        delayed = send;
        throw new JournalError('JOURNAL_FAILED', 'the request is still in transit');
      });
      const [input, output] = [await broker.topic('late-in'), await broker.topic('late-out')];
      input.consume('copy', (_, { publish }) => publish(output, { value: 'copy' }), {
        onError: () => {},
      });
      await input.publish({ value: 'original' });
      await caughtUp(input);
      expect(await valuesOf(output)).toEqual(['copy']);
      await expect(delayed!()).rejects.toMatchObject({ code: 'JOURNAL_CONFLICT' });
    });
  });
}

const FLUSH = { stream: 'flush', records: [{ type: 'flushed' }] };
