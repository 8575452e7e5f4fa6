/** A queue on a journal with size limits, latency, unknown outcomes and outside retention. */
import { ManualClock } from '@ds/clock/memory';
import { type Journal, openJournal } from '@ds/journal';
import type { KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { openBroker, type QueueOptions } from '../../src/index.ts';

const EMPTY = { waiting: 0, delayed: 0, leased: 0, dead: 0, completed: 0 };
const jobs = (length: number, data: unknown = 1) => Array.from({ length }, () => ({ data }));
/** The largest job, with the longest escaped form. */
const LARGEST = '"'.repeat(131_071);

interface Process {
  readonly append?: Journal['append'];
  readonly clock?: ManualClock;
  readonly store?: KeyValueStore;
}

beforeEach(() => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  return () => warn.mockRestore();
});

async function setUp() {
  const clock = new ManualClock({ wallMs: 1_000_000 });
  const store = new MemoryStore();
  const journal = await openJournal({ store, clock });
  const open = async (options: QueueOptions = {}, { append, ...ports }: Process = {}) => {
    const intercepted: Journal['append'] = (writes) =>
      append && writes[0]?.stream.endsWith('/q') ? append(writes) : journal.append(writes);
    const via = new Proxy(journal, {
      get: (target, name) =>
        name === 'append' ? intercepted : Reflect.get(target, name).bind(target),
    });
    const broker = await openBroker({ journal: via, clock, ...ports });
    // A plain close would wait for the hanging jobs, which have a single attempt.
    onTestFinished(async () => {
      await Promise.allSettled([broker.close({ signal: AbortSignal.abort() })]);
    });
    return broker.queue('q', { leaseMs: 1_000, maxAttempts: 1, ...options });
  };
  const limitedTo = (maxBytes: number): Process => ({
    append: async (writes) => {
      if (Buffer.byteLength(JSON.stringify(writes)) > maxBytes) throw new RangeError('too large');
      return journal.append(writes);
    },
  });
  return { clock, store, journal, open, limitedTo };
}

describe('a queue on a journal that limits an append to 1 MB', () => {
  it('dead-letters many jobs with long errors', async () => {
    const { open, clock, limitedTo } = await setUp();
    const queue = await open({}, limitedTo(1e6));
    await queue.addMany(jobs(512));
    queue.work(() => Promise.reject(new Error('\u0001'.repeat(500))), { concurrency: 1_000 });
    await clock.run(0);
    expect(await queue.counts()).toEqual({ ...EMPTY, dead: 512 });
  });

  it('admits and compacts the largest jobs', async () => {
    const { open, clock, limitedTo } = await setUp();
    const queue = await open({}, limitedTo(1e6));
    for (const data of ['語'.repeat(87_000), '語'.repeat(40_000), LARGEST]) {
      await queue.add(data, { delayMs: 1e6 });
    }
    queue.work(() => {});
    for (let i = 0; i < 12; i += 1) await queue.add(LARGEST);
    await clock.run(0);
    expect(await queue.counts()).toEqual({ ...EMPTY, delayed: 3, completed: 12 });
    expect(queue.status().lastError).toBeUndefined();
  });

  it('rejects a larger addMany with a typed error, and keeps working', async () => {
    const { open, clock, limitedTo } = await setUp();
    const queue = await open({}, limitedTo(1e6));
    queue.work(() => {});
    const results = Promise.allSettled([queue.addMany(jobs(2, LARGEST)), queue.add(1)]);
    await clock.run(100);
    expect(await results).toMatchObject([
      { reason: { code: 'BROKER_TOO_LARGE' } },
      { status: 'fulfilled' },
    ]);
    expect(await queue.counts()).toEqual({ ...EMPTY, completed: 1 });
  });
});

describe('a worker stops instead of retrying forever', () => {
  it('if the journal can never take its append', async () => {
    const { open, limitedTo } = await setUp();
    await (await open()).add(LARGEST);
    const { done } = (await open({}, limitedTo(1e5))).work(() => {});
    await expect(done).rejects.toMatchObject({ code: 'BROKER_TOO_LARGE' });
  });

  it('if the index store can never take a job', async () => {
    const { open } = await setUp();
    const queue = await open({ cacheBytes: 1 }, { store: new MemoryStore({ maxValueBytes: 10 }) });
    await queue.add(1);
    await expect(queue.work(() => {}).done).rejects.toMatchObject({
      code: 'STORAGE_INVALID_VALUE',
    });
  });

  it("if the journal's store was closed", async () => {
    const { open, store, clock } = await setUp();
    const queue = await open();
    await queue.add(1);
    const { done } = queue.work(() => store.close());
    await clock.run(0);
    await expect(done).rejects.toThrow(/closed/);
  });
});

it('onError receives failures of jobs, and an outage once', async () => {
  const { open, clock, journal } = await setUp();
  let isDown = false;
  const [thrown, outage] = [new Error('typo'), new Error('unreachable')];
  const queue = await open(
    {},
    { append: (writes) => (isDown ? Promise.reject(outage) : journal.append(writes)) },
  );
  const ids = await queue.addMany([{ data: 'throws' }, { data: 'hangs' }]);
  const onError = vi.fn();
  queue.work(({ data }) => (data === 'throws' ? Promise.reject(thrown) : new Promise(() => {})), {
    onError,
  });
  await clock.run(500);
  isDown = true;
  await clock.run(5_000);
  isDown = false;
  expect(onError.mock.calls).toMatchObject([
    [thrown, ids[0]],
    [{ code: 'BROKER_LEASE_EXPIRED' }, ids[1]],
    [outage, undefined],
  ]);
});

describe('leases', () => {
  it('are reported if they are shorter than a commit, and use no attempts', async () => {
    const { open, clock, journal } = await setUp();
    let latencyMs = 10;
    const append: Journal['append'] = async (writes) => {
      if (latencyMs > 0) await new Promise<void>((resolve) => clock.setTimer(latencyMs, resolve));
      return journal.append(writes);
    };
    await (await open()).add(1);
    const queue = await open({ leaseMs: 5 }, { append });
    queue.work(() => {});
    await clock.run(100);
    expect(queue.status().lastError).toMatch(/took 10 ms; raise leaseMs/);
    latencyMs = 0;
    await clock.run(100);
    expect(await queue.counts()).toEqual({ ...EMPTY, completed: 1 });
  });

  it('are respected by a running worker whose wall clock is an hour ahead', async () => {
    const { open, clock } = await setUp();
    const queue = await open();
    let finish = () => {};
    const ahead = await open({}, { clock: new ManualClock({ wallMs: clock.now() + 3_600_000 }) });
    ahead.work(() => new Promise(() => {}));
    await queue.add('occupies the other worker');
    await clock.run(0);
    queue.work(() => new Promise<void>((resolve) => (finish = resolve)));
    await queue.add(1);
    await clock.run(500);
    finish();
    await clock.run(0);
    expect(await queue.counts()).toEqual({ ...EMPTY, leased: 1, completed: 1 });
  });

  it('are delivered if the first of several failed appends commits late', async () => {
    const { open, clock, journal } = await setUp();
    const producer = await open();
    await producer.add(1, { deduplicationId: 'in the log' });
    const failed: Parameters<Journal['append']>[0][] = [];
    const append: Journal['append'] = async (writes) => {
      if (failed.length === 3) return journal.append(writes);
      if (failed.push(writes) === 3) await journal.append(failed[0]!);
      throw new Error('connection reset');
    };
    (await open({}, { append })).work(() => {});
    await clock.run(2_000);
    expect(await producer.counts()).toEqual({ ...EMPTY, completed: 1 });
  });

  it('do not expire while timely acknowledgements wait for room in an append', async () => {
    const { open, clock } = await setUp();
    const queue = await open();
    await queue.addMany(jobs(601));
    const finish: (() => void)[] = [];
    const handler = () => new Promise<void>((resolve) => finish.push(resolve));
    queue.work(handler, { concurrency: 1_000 });
    await clock.run(999);
    for (const each of finish) each();
    // The thread is blocked after the handlers have returned, and before the next decision.
    await undefined;
    clock.advance(10);
    await clock.run(0);
    expect(await queue.counts()).toEqual({ ...EMPTY, completed: 601 });
  });
});

describe.each(['ds-queue/q', 'ds-inbox/q'])('outside retention of %s', (stream) => {
  it('is reported, and can be skipped', async () => {
    const { open, journal } = await setUp();
    const producer = await open();
    for (const data of [1, 2, 3]) {
      await producer.add(data);
      // Any call that may write admits the inbox.
      if (stream === 'ds-queue/q') await producer.resume();
    }
    await journal.retain(stream, { maxRecords: 1 });
    const queue = await open();
    const removed = { code: 'BROKER_OFFSET_REMOVED' };
    await expect(queue.counts()).rejects.toMatchObject(removed);
    await expect(queue.work(() => {}).done).rejects.toMatchObject(removed);
    const remaining = { ...EMPTY, waiting: 1 };
    expect(await (await open({ whenRemoved: 'skip' })).counts()).toEqual(remaining);
    expect(await queue.counts()).toEqual(remaining);
  });
});

it('a process with workers answers reads while the journal rejects appends', async () => {
  const { open, clock, journal } = await setUp();
  let isFull = true;
  const full = Object.assign(new Error('out of space'), { code: 'JOURNAL_FAILED' });
  const queue = await open(
    {},
    { append: (w) => (isFull ? Promise.reject(full) : journal.append(w)) },
  );
  const [id] = await (await open()).addMany(jobs(3));
  const handler = vi.fn();
  queue.work(handler, { concurrency: 3 });
  const reads = Promise.all([queue.counts(), queue.get(id!)]);
  await clock.run(100);
  expect(await reads).toMatchObject([{ waiting: 3 }, { state: 'waiting' }]);
  isFull = false;
  await clock.run(2_000);
  expect(handler).toHaveBeenCalledTimes(3);
  expect(await queue.counts()).toEqual({ ...EMPTY, completed: 3 });
});
