import { readFileSync } from 'node:fs';
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { type Journal, openJournal, type StreamWrite } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { type Job, openBroker, type QueueOptions } from '../../src/index.ts';
import { inboxStream, logStream } from '../../src/queue/records.ts';

const OPTIONS: QueueOptions = { leaseMs: 1_000, backoff: { initialMs: 100, jitter: 'none' } };
const EMPTY = { waiting: 0, delayed: 0, leased: 0, dead: 0, completed: 0 };
const hang = () => new Promise<void>(() => {});
const range = (length: number) => Array.from({ length }, (_, i) => i);

beforeEach(() => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  return () => warn.mockRestore();
});

async function setUp(options: QueueOptions = {}) {
  const clock = new ManualClock({ wallMs: 1_000_000 });
  const journal = await openJournal({ store: new MemoryStore(), clock });
  const store = new MemoryStore();
  const open = async (via: Journal = journal, ownClock = clock) => {
    const broker = await openBroker({ journal: via, store, clock: ownClock });
    return broker.queue('q', { ...OPTIONS, ...options });
  };
  const records = async (stream: string) => {
    const all = [];
    for await (const page of journal.read({ stream })) all.push(...page);
    return all;
  };
  return { clock, journal, store, open, records, queue: await open() };
}

function withAppend(journal: Journal, append: Journal['append']): Journal {
  return new Proxy(journal, {
    get: (target, name) => (name === 'append' ? append : Reflect.get(target, name).bind(target)),
  });
}

describe('a work queue', () => {
  it('delivers by priority, then in order, and delayed jobs when they are due', async () => {
    const { queue, clock } = await setUp();
    await queue.addMany([
      { data: 'later', delayMs: 500, priority: 9 },
      { data: 'low', priority: -1 },
      { data: 'a' },
      { data: 'b' },
      { data: 'high', priority: 1 },
    ]);
    expect(await queue.counts()).toEqual({ ...EMPTY, waiting: 4, delayed: 1 });
    const seen: unknown[] = [];
    queue.work((job) => seen.push(job.data));
    await clock.run(499);
    expect(seen).toEqual(['high', 'a', 'b', 'low']);
    await clock.run(1);
    expect(seen.at(-1)).toBe('later');
    await queue.close();
    expect(clock.pendingTimers).toBe(0);
  });

  it('retries a handler that throws with backoff, then keeps a dead letter', async () => {
    const { queue, clock } = await setUp({ maxAttempts: 3 });
    const id = await queue.add({ n: 1 });
    const times: number[] = [];
    queue.work(() => {
      if (times.push(clock.monotonic()) <= 3) throw new Error('no route');
    });
    await clock.run(5_000);
    expect(times).toEqual([0, 100, 300]);
    expect(console.warn).toHaveBeenCalledTimes(3);
    expect(await queue.deadLetters()).toEqual([
      { id, data: { n: 1 }, attempts: 3, error: 'no route' },
    ]);
    expect(await Promise.all([queue.retry(id), queue.retry(id)])).toEqual([true, false]);
    await clock.run(0);
    expect(await queue.counts()).toEqual({ ...EMPTY, completed: 1 });
  });

  it('pages and discards dead letters, whatever the handler threw', async () => {
    const { queue, clock } = await setUp({ maxAttempts: 1 });
    const thrown: [unknown, string][] = [
      [undefined, 'undefined'],
      [Object.create(null), '{}'],
      [{ status: 503 }, '{"status":503}'],
      [{ size: 1n }, 'the handler threw a value that cannot be printed'],
      [Object.assign(new AggregateError([]), { code: 'ECONNREFUSED' }), 'ECONNREFUSED'],
      [`x${'😀'.repeat(1e5)}`, `x${'😀'.repeat(249)}\ufffd`],
    ];
    const ids = await queue.addMany(range(thrown.length).map((data) => ({ data })));
    queue.work((job) => Promise.reject(thrown[job.data as number]?.[0]));
    await clock.run(0);
    expect(await queue.deadLetters()).toMatchObject(thrown.map(([, error]) => ({ error })));
    expect(await queue.deadLetters({ after: ids[0], limit: 1 })).toMatchObject([{ id: ids[1] }]);
    for (const id of ids) expect(await queue.discard(id)).toBe(true);
    expect(await queue.counts()).toEqual(EMPTY);
  });

  it('aborts a hanging handler before a broker with a fast wall clock redelivers', async () => {
    const { queue, clock, journal, open } = await setUp();
    const events: string[] = [];
    await queue.add(1);
    const worker = queue.work((job, { signal }) => {
      signal.addEventListener('abort', () => events.push(`${job.token} ${signal.reason.code}`));
      return hang();
    });
    await clock.run(0);
    const closing = worker.close();
    const fast = new ManualClock({ wallMs: clock.now() + 30_000 });
    (await open(journal, fast)).work((job) => events.push(`${job.token} attempt ${job.attempt}`));
    await fast.run(999);
    await clock.run(1_000);
    await fast.run(1);
    await closing;
    expect(events).toEqual(['1 BROKER_LEASE_EXPIRED', '2 attempt 2']);
  });

  it('frees the slot of a hanging handler, and dead-letters its job in the end', async () => {
    const { queue, clock } = await setUp({ maxAttempts: 2 });
    await queue.addMany([{ data: 'hang' }, { data: 'ok' }]);
    queue.work((job) => job.data === 'hang' && hang());
    await clock.run(2_000);
    expect(await queue.counts()).toEqual({ ...EMPTY, dead: 1, completed: 1 });
  });

  it('rejects the acknowledgement of a handler that blocks, and spares its batch', async () => {
    const { queue, clock } = await setUp();
    await queue.addMany([{ data: 'block' }, { data: 'next' }]);
    const seen: string[] = [];
    const handler = ({ data, attempt }: Job) => {
      if (seen.push(`${data} ${attempt}`) === 1) clock.advance(1_500);
    };
    queue.work(handler, { concurrency: 2 });
    // Not `clock.run`, because the handler moves the clock.
    await new Promise((resolve) => setImmediate(resolve));
    await clock.run(0);
    expect(seen).toEqual(['block 1', 'block 2', 'next 1']);
    expect(queue.status()).toMatchObject({ acknowledged: 2, rejected: 1 });
  });

  it('rejects by its token the acknowledgement of a process whose clock stood still', async () => {
    const { queue, clock, journal, open } = await setUp();
    await queue.add(1);
    const paused = await open(journal, new ManualClock({ wallMs: clock.now() }));
    let finish = () => {};
    paused.work(() => new Promise<void>((resolve) => (finish = resolve)));
    await clock.run(0);
    queue.work(hang);
    await clock.run(1_000);
    finish();
    await clock.run(0);
    expect(paused.status()).toMatchObject({ acknowledged: 0, rejected: 1 });
    expect(await queue.counts()).toEqual({ ...EMPTY, leased: 1 });
  });

  it('extends a lease only while it is held', async () => {
    const { queue, clock } = await setUp({ maxAttempts: 1 });
    await queue.add(1);
    let extend = hang;
    queue.work((_, context) => {
      extend = context.extend;
      return hang();
    });
    await clock.run(900);
    await extend();
    await clock.run(999);
    expect(await queue.counts()).toEqual({ ...EMPTY, leased: 1 });
    await clock.run(1);
    await expect(extend()).rejects.toMatchObject({ code: 'BROKER_LEASE_EXPIRED' });
  });

  it('deduplicates across brokers and writes() until the job ends', async () => {
    const { queue, clock, journal, open } = await setUp({ maxAttempts: 1 });
    const other = await open();
    const once = { deduplicationId: 'd' };
    const [first, second] = await Promise.all([queue.add(1, once), other.add(1, once)]);
    expect(second).toBe(first);
    await journal.append(queue.writes([{ data: 1, ...once }]));
    expect(await queue.counts()).toEqual({ ...EMPTY, waiting: 1 });
    queue.work((job) => job.data === 'bad' && Promise.reject(new Error('bad')));
    for (const data of ['bad', 2]) {
      await clock.run(0);
      expect(await other.add(data, once)).not.toBe(first);
    }
    await clock.run(0);
    expect(await other.counts()).toEqual({ ...EMPTY, dead: 1, completed: 2 });
  });

  it('runs each job once and each key in order on two brokers, despite retries', async () => {
    const { queue, clock, journal, open } = await setUp();
    const queues = [queue, await open()];
    const done: number[][] = range(10).map(() => []);
    const handler = async ({ data, key, attempt }: Job) => {
      if (attempt === 1 && (data as number) % 7 === 0) throw new Error('again');
      done[Number(key)]?.push(data as number);
    };
    for (const each of queues) each.work(handler, { concurrency: 3 });
    for (const i of range(100)) {
      const key = String(i % 10);
      if (i % 3 === 2) await journal.append(queue.writes([{ value: i, key, timestamp: 0 }]));
      else await queues[i % 3]?.add(i, { key });
    }
    await clock.run(1_000);
    expect(done).toEqual(range(10).map((key) => range(10).map((i) => 10 * i + key)));
    for (const each of queues) expect(each.status().acknowledged).toBeGreaterThan(0);
  });

  it('commits many leases and acknowledgements in one append', async () => {
    const { queue, clock, journal } = await setUp();
    await queue.addMany(range(256).map((data) => ({ data })));
    queue.work(async () => {}, { concurrency: 64 });
    await clock.run(0);
    expect(queue.status().acknowledged).toBe(256);
    expect(await journal.head('ds-queue/q')).toBeLessThanOrEqual(6);
  });

  it('spills a large backlog to the store, in order, and clears it on close', async () => {
    const { queue, store } = await setUp();
    const padding = 'x'.repeat(500);
    const jobs = range(4_000).map((i) => ({ data: [i, padding], priority: (i % 3) - 1 }));
    await queue.addMany(jobs);
    await queue.counts();
    expect([...store.range()].length).toBeGreaterThan(4_000);
    const seen: unknown[] = [];
    await new Promise<void>((resolve) => {
      const handler = (job: Job) => seen.push((job.data as number[])[0]) === 4_000 && resolve();
      queue.work(handler, { concurrency: 100 });
    });
    expect(seen).toEqual(jobs.sort((a, b) => b.priority - a.priority).map((job) => job.data[0]));
    await queue.close();
    expect([...store.range()]).toEqual([]);
  });

  it('trims history behind old jobs, and a lagging broker rebuilds from the rest', async () => {
    const { queue, clock, open, records } = await setUp({ leaseMs: 10_000 });
    const lagging = await open();
    const id = await lagging.add('first', { key: 'k', delayMs: 500, deduplicationId: 'd' });
    const seen: unknown[] = [];
    const worker = queue.work(() => {});
    for (const i of range(700)) {
      await queue.add('x'.repeat(2_000));
      if (i === 400) await queue.add('second', { key: 'k' });
    }
    await clock.run(0);
    await worker.close();
    expect((await records('ds-queue/q'))[0]?.version).toBeGreaterThan(256);
    expect(await lagging.counts()).toEqual({ ...EMPTY, waiting: 1, delayed: 1, completed: 700 });
    expect(await lagging.add(0, { deduplicationId: 'd' })).toBe(id);
    lagging.work((job) => seen.push(job.data), { concurrency: 2 });
    await clock.run(500);
    expect(seen).toEqual(['first', 'second']);
  });

  it.each([1, 100])(
    'keeps about 1 MiB of large jobs that %i handlers have finished',
    async (concurrency) => {
      const { queue, clock, open, records } = await setUp();
      const producer = await open();
      for (const _ of range(100)) await producer.add('x'.repeat(40_000));
      let done = 0;
      queue.work(() => void (done += 1), { concurrency });
      await clock.run(500);
      expect(done).toBe(100);
      for (const stream of [logStream('q'), inboxStream('q')]) {
        expect(JSON.stringify(await records(stream)).length).toBeLessThan(1.5 * 2 ** 20);
      }
      expect(await producer.counts()).toEqual({ ...EMPTY, completed: 100 });
    },
  );

  it('keeps the jobs of the inbox that it reads during a trim', async () => {
    const { queue, clock, journal, open } = await setUp();
    const retain = journal.retain.bind(journal);
    const trims = vi.spyOn(journal, 'retain').mockImplementation(async (...given) => {
      await sleep(clock, 50);
      return retain(...given);
    });
    const producer = await open();
    for (const i of range(300)) await producer.add(i);
    await queue.cancel(await producer.add('unwanted'));
    expect(trims).toHaveBeenCalled();
    for (const i of range(300)) await producer.add(i);
    await queue.counts();
    await clock.run(500);
    expect(await producer.counts()).toEqual({ ...EMPTY, waiting: 600 });
  });

  it('runs a job once although the reply to every append is lost', async () => {
    const { queue, clock, journal, open } = await setUp();
    await queue.add(1);
    const lossy = await open(
      withAppend(journal, async (writes) => {
        const appended = await journal.append(writes);
        if (writes[0]?.stream === 'ds-queue/q') throw new Error('connection reset');
        return appended;
      }),
    );
    const attempts: number[] = [];
    lossy.work((job) => attempts.push(job.attempt));
    await clock.run(3_000);
    expect(attempts).toEqual([1]);
    expect(lossy.status()).toMatchObject({ acknowledged: 1, lastError: 'connection reset' });
  });

  it('times out on a journal that hangs, and stops workers on one that is closed', async () => {
    const { queue, clock, journal, open } = await setUp({ timeoutMs: 200 });
    const stuck = await open(
      withAppend(journal, (writes) =>
        writes[0]?.stream === 'ds-inbox/q' ? new Promise(() => {}) : journal.append(writes),
      ),
    );
    const adding = expect(stuck.add(1)).rejects.toMatchObject({ code: 'BROKER_TIMEOUT' });
    const worker = queue.work(() => {});
    await clock.run(200);
    await adding;
    await journal.close();
    await expect(worker.done).rejects.toMatchObject({ code: 'JOURNAL_CLOSED' });
  });

  it('aborts and releases running jobs on close', async () => {
    const { queue, clock, open } = await setUp();
    await queue.add(1);
    const signals: AbortSignal[] = [];
    const worker = queue.work((_, { signal }) => signals.push(signal) && hang());
    await clock.run(0);
    await Promise.all([queue.close(), worker.done]);
    expect(signals[0]?.reason).toMatchObject({ code: 'BROKER_CLOSED' });
    await expect(queue.add(2)).rejects.toMatchObject({ code: 'BROKER_CLOSED' });
    expect(await (await open()).counts()).toEqual({ ...EMPTY, waiting: 1 });
  });

  it('is opened once per broker, and rejects other options', async () => {
    const broker = await openBroker({ journal: (await setUp()).journal });
    const [queue, same] = await Promise.all([broker.queue('q', OPTIONS), broker.queue('q')]);
    expect(same).toBe(queue);
    expect(await broker.queue('q', { ...OPTIONS })).toBe(queue);
    await expect(broker.queue('q', { leaseMs: 5 })).rejects.toThrow(/leaseMs 1000, got 5/);
    await queue.close();
    expect((await broker.queue('q', { leaseMs: 5 })).closed).toBe(false);
    await broker.close();
  });

  it('is opened and counted without a write if it exists, like a topic', async () => {
    const { journal } = await setUp();
    await (await openBroker({ journal })).topic('t', { partitions: 2 });
    const readOnly = withAppend(journal, () => Promise.reject(new Error('read-only')));
    const broker = await openBroker({ journal: readOnly });
    expect(await (await broker.queue('q')).counts()).toEqual(EMPTY);
    expect((await broker.topic('t')).partitions).toBe(2);
    await expect(broker.queue('new')).rejects.toThrow('read-only');
    expect(broker.status().queues).toEqual(['q']);
    await broker.close();
  });

  it('is closed with its broker although another queue fails to close', async () => {
    const { journal, store } = await setUp();
    const broker = await openBroker({ journal, store });
    const queues = [await broker.queue('a'), await broker.queue('b')];
    await queues[0]?.counts();
    await store.close();
    await expect(broker.close()).rejects.toMatchObject({ code: 'STORAGE_CLOSED' });
    expect(queues.map(({ closed }) => closed)).toEqual([true, true]);
  });

  it('rejects oversized and invalid jobs, and adds nothing of their batch', async () => {
    const { queue } = await setUp();
    const adding = queue.addMany([{ data: 1 }, { data: 'é'.repeat(131_072) }]);
    await expect(adding).rejects.toMatchObject({ code: 'BROKER_TOO_LARGE' });
    for (const data of [undefined, 1n, Number.NaN, new Date(0)]) {
      await expect(queue.add(data)).rejects.toThrow(TypeError);
    }
    await expect(queue.addMany([{ to: 'a' } as never])).rejects.toThrow(/no data field/);
    await expect(queue.add(1, { delay: 5 } as never)).rejects.toThrow(TypeError);
    await expect(queue.add(1, { priority: 0.5 })).rejects.toThrow(RangeError);
    expect(() => queue.work(() => {}, { concurrency: 0 })).toThrow(RangeError);
    await queue.add('x'.repeat(262_142));
    expect(await queue.counts()).toEqual({ ...EMPTY, waiting: 1 });
  });

  it('rejects a log of another format without modifying it', async () => {
    const { queue, journal } = await setUp();
    const records = [{ type: 'changes', data: { format: 3 } }];
    await journal.append([{ stream: 'ds-queue/q', records }]);
    await expect(queue.counts()).rejects.toMatchObject({ code: 'BROKER_CORRUPT' });
    expect(await journal.head('ds-queue/q')).toBe(1);
  });

  it('opens the records of format 1', async () => {
    const { queue, clock, journal } = await setUp();
    const golden = readFileSync(new URL('../golden/queue-v1.json', import.meta.url), 'utf8');
    await journal.append(JSON.parse(golden) as StreamWrite[]);
    expect(await queue.counts()).toEqual({
      waiting: 2,
      delayed: 1,
      leased: 1,
      dead: 1,
      completed: 1,
    });
    expect(await queue.deadLetters()).toMatchObject([{ data: 'dead', error: 'failed' }]);
    const seen: unknown[] = [];
    queue.work((job) => seen.push(job.data));
    await clock.run(5_000);
    expect(seen).toEqual(['inbox', 'leased', 'blocked', 'delayed']);
  });
});
