import { readFileSync } from 'node:fs';
import { ManualClock } from '@ds/clock/memory';
import { type Journal, JournalError, type JournalRecord, openJournal } from '@ds/journal';
import { seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it, onTestFinished } from 'vitest';
import { rebalance } from '../../src/group/rebalance.ts';
import { type Message, type MessageHandler, openBroker, type Topic } from '../../src/index.ts';

async function setUp() {
  const clock = new ManualClock();
  const store = new MemoryStore();
  const journal = await openJournal({ store, clock });
  const random = seededRandom(1);
  const errors: unknown[] = [];
  const tick = async () => {
    await new Promise((resolve) => setImmediate(resolve));
    await clock.advance(50);
  };
  const until = async (condition: () => unknown) => {
    for (let ticks = 0; !(await condition()); ticks += 1) {
      if (ticks > 2_000) throw new Error(`never happened: ${condition}`);
      await tick();
    }
  };
  const pass = (ms: number) => {
    const endMs = clock.monotonic() + ms;
    return until(() => clock.monotonic() >= endMs);
  };
  const finish = async <T>(promise: Promise<T>) => {
    let settled = false;
    void Promise.allSettled([promise]).then(() => {
      settled = true;
    });
    await until(() => settled);
    return promise;
  };
  /** Opens a broker whose appends pass through `append`, and whose wall clock is skewed. */
  const open = async (append: Journal['append'] = journal.append.bind(journal), skewMs = 0) => {
    const broker = await openBroker({
      journal: new Proxy(journal, {
        get(target, name: keyof Journal) {
          const member = name === 'append' ? append : target[name];
          return typeof member === 'function' ? member.bind(target) : member;
        },
      }),
      clock: {
        now: () => clock.now() + skewMs,
        monotonic: () => clock.monotonic() + skewMs,
        setTimer: (delayMs, fire) => clock.setTimer(delayMs, fire),
      },
      random,
    });
    onTestFinished(() => finish(broker.close()));
    return broker;
  };
  const options = { onError: (error: unknown) => errors.push(error) };
  return {
    clock,
    store,
    journal,
    errors,
    options,
    until,
    pass,
    finish,
    open,
    broker: await open(),
  };
}

async function all<T>(pages: AsyncIterable<readonly T[]>): Promise<T[]> {
  const items: T[] = [];
  for await (const page of pages) items.push(...page);
  return items;
}

const valuesOf = (messages: readonly Message[]) => messages.map(({ value }) => value);
const numbers = (count: number) => Array.from({ length: count }, (_, value) => ({ value }));
const drained = (topic: Topic) => async () => (await topic.groups())[0]?.lag === 0;
const code = (name: string) => expect.objectContaining({ code: `BROKER_${name}` });

describe('a topic', () => {
  it('keeps the order of a key, and deduplicates retries from any broker', async () => {
    const { broker, open } = await setUp();
    const topic = await broker.topic('t', { partitions: 4 });
    const { offsets } = await topic.publish(numbers(5).map((each) => ({ ...each, key: 'k' })));
    expect(valuesOf(await all(topic.read(offsets[0]!.partition)))).toEqual([0, 1, 2, 3, 4]);
    const retried = numbers(9).map((each) => ({ ...each, id: `id-${each.value}` }));
    expect((await topic.publish(retried)).added).toBe(9);
    expect((await (await (await open()).topic('t')).publish(retried.reverse())).added).toBe(0);
  });

  it('keeps the partition count of its first creation', async () => {
    const { broker, open } = await setUp();
    const other = await open();
    const racing = [broker.topic('t', { partitions: 2 }), other.topic('t', { partitions: 3 })];
    expect(await Promise.allSettled(racing)).toMatchObject([
      { status: 'fulfilled' },
      { reason: code('PARTITIONS_CHANGED') },
    ]);
    expect(await other.topics()).toEqual([{ name: 't', partitions: 2 }]);
  });

  it('publishes none of a batch with an oversized or invalid message', async () => {
    const topic = await (await setUp()).broker.topic('t');
    const publish = (value: unknown) => topic.publish([{ value: 1 }, { value }]);
    await expect(publish('é'.repeat(600_000))).rejects.toEqual(code('TOO_LARGE'));
    const escaped = { key: '\0'.repeat(200_000), value: 1 };
    await expect(topic.publish(escaped)).rejects.toEqual(code('TOO_LARGE'));
    for (const timestamp of [Number.NaN, Number.POSITIVE_INFINITY]) {
      await expect(topic.publish({ value: 1, timestamp })).rejects.toThrow(RangeError);
    }
    await expect(topic.publish({ total: 4 } as never)).rejects.toThrow('payload as { value }');
    await expect(publish(new Date())).rejects.toThrow(TypeError);
    expect(await topic.offsets()).toEqual([{ partition: 0, first: 1, last: 0 }]);
  });

  it('replays and retains by the time of the append, whatever the timestamps say', async () => {
    const { broker, clock, pass } = await setUp();
    const topic = await broker.topic('t');
    await topic.publish({ value: 'future', timestamp: 1e15 });
    await pass(1_000);
    const sinceMs = clock.now();
    await topic.publish([{ value: 'past', timestamp: -1 }, { value: 'missing' }]);
    const read = await all(topic.read(0, { sinceMs }));
    expect(read.map(({ timestamp }) => timestamp)).toEqual([-1, Math.floor(sinceMs)]);
    expect(await topic.retain({ maxAgeMs: 500 })).toBe(1);
  });

  it('ends its readers and rejects calls when the broker closes', async () => {
    const { broker } = await setUp();
    const topic = await broker.topic('t');
    const reading = expect(all(topic.read(0, { follow: true }))).rejects.toEqual(code('CLOSED'));
    await broker.close();
    await reading;
    await expect(topic.publish({ value: 1 })).rejects.toEqual(code('CLOSED'));
  });

  it('times out if the journal does not respond', async () => {
    const { open, finish } = await setUp();
    const broker = await open(() => new Promise(() => {}));
    await expect(finish(broker.topic('t'))).rejects.toEqual(code('TIMEOUT'));
  });
});

describe('a group', () => {
  it('is balanced, and moves only the partitions of a member that joins or leaves', () => {
    const random = seededRandom(2);
    for (let partitions = 1; partitions < 30; partitions += 1) {
      let members = ['first'];
      let before = rebalance(new Array(partitions).fill(null), members);
      for (let step = 0; step < 20; step += 1) {
        const joins = members.length === 1 || random() < 0.6;
        const who = joins ? `m${step}` : members[Math.floor(random() * members.length)]!;
        members = joins ? [...members, who] : members.filter((id) => id !== who);
        const after = rebalance(before, members);
        const loads = members.map((id) => after.filter((owner) => owner === id).length);
        expect(after).not.toContain(null);
        expect(Math.max(...loads) - Math.min(...loads)).toBeLessThanOrEqual(1);
        const moved = after.filter((owner, index) => owner !== before[index]).length;
        const ofLeaver = before.filter((owner) => owner === who).length;
        expect(moved).toBe(joins ? Math.floor(partitions / members.length) : ofLeaver);
        before = after;
      }
    }
  });

  function tracker(stopping: (stopped: () => void) => unknown) {
    const events: string[] = [];
    const handler = (who: string) => async (partition: number, signal: AbortSignal) => {
      events.push(`${who} starts ${partition}`);
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      await new Promise<void>(stopping);
      events.push(`${who} stops ${partition}`);
    };
    return { events, handler };
  }

  it('starts the new owner after the old one has returned', async () => {
    const { broker, open, clock, until, pass } = await setUp();
    const { events, handler } = tracker((stopped) => clock.setTimer(5_000, stopped));
    void broker.assign({ group: 'g', partitions: 2 }, handler('a'));
    await until(() => events.length === 2);
    void (await open()).assign({ group: 'g', partitions: 2 }, handler('b'));
    await pass(30_000);
    expect(events).toEqual(['a starts 0', 'a starts 1', 'a stops 1', 'b starts 1']);
  });

  it('abandons a handler that ignores its revocation', async () => {
    const { broker, until } = await setUp();
    const { events, handler } = tracker(() => {});
    const leave = new AbortController();
    void broker.assign({ group: 'g', partitions: 1, signal: leave.signal }, handler('a'));
    await until(() => events.length === 1);
    void broker.assign({ group: 'g', partitions: 1 }, handler('b'));
    leave.abort();
    await until(() => events.length === 2);
    expect(events).toEqual(['a starts 0', 'b starts 0']);
  });

  it.each([-1e9, 1e9])('evicts only a silent member, with a clock skew of %d ms', async (skew) => {
    const { journal, open, until, pass } = await setUp();
    const { events, handler } = tracker((stopped) => stopped());
    let isCut = false;
    const a = await open((...args) => (isCut ? new Promise(() => {}) : journal.append(...args)));
    void a.assign({ group: 'g', partitions: 1 }, handler('a'));
    await until(() => events.length === 1);
    void (await open(undefined, skew)).assign({ group: 'g', partitions: 1 }, handler('b'));
    await pass(30_000);
    expect(events).toEqual(['a starts 0']);
    isCut = true;
    await pass(11_000);
    isCut = false;
    await pass(20_000);
    expect(events).toEqual(['a starts 0', 'a stops 0', 'b starts 0']);
  });

  it('stores a bounded number of heartbeats', async () => {
    const { broker, journal, pass } = await setUp();
    void broker.assign({ group: 'g', partitions: 1, sessionTimeoutMs: 500 }, () => {});
    await pass(40_000);
    expect(await journal.head('ds-group/g')).toBeGreaterThan(200);
    expect((await all(journal.read({ stream: 'ds-group/g' }))).length).toBeLessThanOrEqual(80);
  });

  it("rejects with a handler's error, and rejects another partition count", async () => {
    const { broker, finish } = await setUp();
    const fail = () => Promise.reject(new Error('broken'));
    const join = (partitions: number) => finish(broker.assign({ group: 'g', partitions }, fail));
    await expect(join(2)).rejects.toThrow('broken');
    await expect(join(3)).rejects.toEqual(code('PARTITIONS_CHANGED'));
  });
});

describe('a consumer', () => {
  it('commits offsets, output and data once, despite failures and lost responses', async () => {
    const { journal, store, open, until, options } = await setUp();
    let [commits, calls] = [0, 0];
    const broker = await open(async (writes, given) => {
      const fault = given?.with ? commits++ % 3 : -1;
      if (fault === 0) throw new Error('request lost');
      const appended = await journal.append(writes, given);
      if (fault === 1) throw new Error('response lost');
      return appended;
    });
    const [input, output] = [await broker.topic('in'), await broker.topic('out')];
    await input.publish(numbers(20));
    const count = Uint8Array.of(200);
    input.consume(
      'g',
      (messages, context) => {
        for (const { value } of messages) {
          context.publish(output, { value });
          context.with((tx) => tx.put(count, Uint8Array.of((tx.get(count)?.[0] ?? 0) + 1)));
        }
        if (++calls % 4 === 0) throw new Error('handler failed');
      },
      { ...options, batchSize: 3 },
    );
    await until(drained(input));
    expect(valuesOf(await all(output.read(0)))).toEqual(numbers(20).map(({ value }) => value));
    expect(store.get(count)?.[0]).toBe(20);
  });

  it("has a stale owner's delayed commit rejected", async () => {
    const { broker, journal, open, until, errors, options } = await setUp();
    const held: (() => void)[] = [];
    let isCut = false;
    const stale = await open(async (writes, given) => {
      isCut ||= writes.some(({ stream }) => stream === 'ds-topic/out/0');
      if (isCut) await new Promise<void>((resolve) => held.push(resolve));
      return journal.append(writes, { with: given?.with });
    });
    const [input, output] = [await broker.topic('in'), await broker.topic('out')];
    await input.publish({ value: 1 });
    let proceed = () => {};
    const gate = new Promise<void>((resolve) => {
      proceed = resolve;
    });
    let isTakenOver = false;
    const [staleInput, staleOutput] = [await stale.topic('in'), await stale.topic('out')];
    staleInput.consume('g', (_, c) => c.publish(staleOutput, { value: 'old' }), options);
    await until(() => isCut);
    input.consume('g', async (_, context) => {
      isTakenOver = true;
      await gate;
      context.publish(output, { value: 'new' });
    });
    // The old commit arrives after the new owner's claim and before its first commit.
    await until(() => isTakenOver);
    isCut = false;
    for (const release of held) release();
    await until(() => errors.length === 3);
    proceed();
    await until(drained(input));
    expect(errors).toEqual([code('TIMEOUT'), code('FENCED'), code('FENCED')]);
    expect(valuesOf(await all(output.read(0)))).toEqual(['new']);
  });

  it('aborts a hanging handler, and stops after maxAttempts without committing', async () => {
    const { broker, finish, options } = await setUp();
    const topic = await broker.topic('t');
    await topic.publish(numbers(2));
    const signals: AbortSignal[] = [];
    const { done } = topic.consume('g', (_, c) => new Promise(() => signals.push(c.signal)), {
      ...options,
      timeoutMs: 500,
      maxAttempts: 2,
    });
    await expect(finish(done)).rejects.toMatchObject({
      code: 'BROKER_HANDLER_FAILED',
      cause: code('TIMEOUT'),
    });
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, true]);
    expect(await topic.groups()).toMatchObject([{ name: 'g', lag: 2, members: [] }]);
  });

  it('halves a batch whose output is too large, and fails on a single message', async () => {
    const { journal, open, finish, errors, options } = await setUp();
    const broker = await open(async (writes, given) => {
      if (writes.some(({ records }) => records.length > 20)) throw new RangeError('too large');
      return journal.append(writes, given);
    });
    const [input, output] = [await broker.topic<number>('in'), await broker.topic('out')];
    await expect(input.publish(numbers(21))).rejects.toEqual(code('TOO_LARGE'));
    await input.publish([9, 9, 9, 9, 9, 21, 1].map((value) => ({ value })));
    const { done } = input.consume(
      'g',
      (messages, { publish }) =>
        publish(
          output,
          messages.flatMap(({ value }) => numbers(value)),
        ),
      { ...options, maxAttempts: 1 },
    );
    await expect(finish(done)).rejects.toMatchObject({
      code: 'BROKER_HANDLER_FAILED',
      cause: code('TOO_LARGE'),
    });
    expect(errors[0]).toEqual(code('TOO_LARGE'));
    expect(await input.groups()).toMatchObject([{ lag: 2 }]);
    expect(await output.offsets()).toMatchObject([{ last: 45 }]);
  });

  it('commits nothing if its output is for another journal', async () => {
    const { broker, finish, options } = await setUp();
    const other = (await setUp()).broker;
    const topic = await broker.topic('t');
    await topic.publish({ value: 1 });
    const [far, jobs] = [await other.topic('t'), await other.queue('jobs')];
    const handlers: MessageHandler<unknown, unknown>[] = [
      (_, { publish }) => publish(far, { value: 1 }),
      (_, { publish }) => publish(jobs, [{ data: 1 }]),
    ];
    for (const handler of handlers) {
      const { done } = topic.consume('g', handler, { ...options, maxAttempts: 1 });
      await expect(finish(done)).rejects.toThrow('is on another journal');
    }
    expect(await topic.groups()).toMatchObject([{ lag: 1 }]);
  });

  it('counts effects that the journal rejects as failures of the handler', async () => {
    const { journal, broker, open, finish, options } = await setUp();
    const refusal = new JournalError('JOURNAL_REFUSED', 'a deferred constraint failed');
    const refusing = await open((writes, given) =>
      given?.with ? Promise.reject(refusal) : journal.append(writes),
    );
    await (await broker.topic('t')).publish({ value: 1 });
    for (const [each, cause] of [
      [refusing, refusal],
      [broker, expect.any(TypeError)],
    ] as const) {
      const topic = await each.topic('t');
      const { done } = topic.consume('g', (_, c) => c.with(async () => {}), {
        ...options,
        maxAttempts: 2,
      });
      await expect(finish(done)).rejects.toMatchObject({ code: 'BROKER_HANDLER_FAILED', cause });
    }
  });

  it('runs no second `with` beside one that hangs, and rolls that one back', async () => {
    const { journal, open, finish, options } = await setUp();
    const transactions: Promise<unknown>[] = [];
    const broker = await open(async (writes, given) => {
      if (given?.with) {
        transactions.push(Promise.resolve(given.with(undefined as never)));
        await transactions.at(-1);
      }
      return journal.append(writes);
    });
    const topic = await broker.topic('t');
    await topic.publish({ value: 1 });
    let resume = () => {};
    const hang = () =>
      new Promise<void>((resolve) => {
        resume = resolve;
      });
    const { done } = topic.consume('g', (_, c) => c.with(hang), {
      ...options,
      timeoutMs: 500,
      maxAttempts: 3,
    });
    await expect(finish(done)).rejects.toMatchObject({ cause: code('TIMEOUT') });
    expect(transactions).toHaveLength(1);
    resume();
    await expect(transactions[0]).rejects.toEqual(code('TIMEOUT'));
    expect(await topic.groups()).toMatchObject([{ lag: 1 }]);
  });

  it('does not wait for the timeout of an abandoned handler', async () => {
    const { broker, until, finish } = await setUp();
    const topic = await broker.topic('t');
    await topic.publish({ value: 1 });
    const stop = new AbortController();
    const hang = () => new Promise(() => stop.abort());
    const options = { signal: stop.signal, sessionTimeoutMs: 500, timeoutMs: 1e9 };
    const consumer = topic.consume('g', hang, options);
    await until(() => stop.signal.aborted);
    await finish(consumer.close());
    expect(await topic.groups()).toMatchObject([{ lag: 1, members: [] }]);
  });

  it('reports a session timeout that is too short for the journal, once', async () => {
    const { journal, clock, open, pass, errors, options } = await setUp();
    const broker = await open(async (writes) => {
      const appended = await journal.append(writes);
      if (!writes[0]!.stream.startsWith('ds-members/')) return appended;
      return new Promise((resolve) => clock.setTimer(100, () => resolve(appended)));
    });
    (await broker.topic('t')).consume('g', () => {}, { ...options, sessionTimeoutMs: 100 });
    await pass(1_000);
    expect(errors).toMatchObject([{ message: expect.stringContaining('raise sessionTimeoutMs') }]);
  });

  it('lets timers fire between the calls of a handler that blocks', async () => {
    const broker = await openBroker({ journal: await openJournal({ store: new MemoryStore() }) });
    onTestFinished(() => broker.close());
    const topic = await broker.topic('t', { partitions: 3 });
    await topic.publish(numbers(6));
    const turns: number[] = [];
    let turn = 0;
    await new Promise<void>((resolve) => {
      const block = () => {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
        setImmediate(() => turn++);
        if (turns.push(turn) === 6) resolve();
      };
      topic.consume('g', block, { batchSize: 1 });
    });
    expect(new Set(turns).size).toBeGreaterThan(2);
  });

  it('commits its running batch on close, and resumes there whatever `from` says', async () => {
    const { broker, clock, until, finish } = await setUp();
    const topic = await broker.topic('t');
    await topic.publish({ value: 'before' });
    const seen: unknown[] = [];
    const handler = (messages: readonly Message[]) => {
      seen.push(...valuesOf(messages));
      return new Promise<void>((resolve) => clock.setTimer(1_000, resolve));
    };
    const first = topic.consume('g', handler, { from: 'latest' });
    await first.ready;
    await topic.publish({ value: 'a' });
    await until(() => seen.length > 0);
    await finish(first.close());
    await topic.publish({ value: 'b' });
    topic.consume('g', handler, { from: 'earliest' });
    await until(drained(topic));
    expect(seen).toEqual(['a', 'b']);
  });

  it('replays from an offset or a time when its group is reset', async () => {
    const { broker, clock, until, pass } = await setUp();
    const topic = await broker.topic('t');
    await topic.publish(numbers(3));
    await pass(100);
    const sinceMs = clock.now();
    await topic.publish({ value: 3 });
    const seen: unknown[] = [];
    topic.consume('g', (messages) => seen.push(...valuesOf(messages)));
    await until(drained(topic));
    for (const to of [{ after: 2 }, { sinceMs }]) {
      await topic.resetGroup('g', to);
      await until(drained(topic));
    }
    expect(seen).toEqual([0, 1, 2, 3, 2, 3, 3]);
    await expect(topic.resetGroup('g', { after: 5 })).rejects.toThrow(RangeError);
  });

  it('skips offsets removed by retention only on request', async () => {
    const { broker, until, finish, errors, options } = await setUp();
    const topic = await broker.topic('t');
    await topic.publish(numbers(6));
    expect(await topic.retain({ consumed: true })).toBe(0);
    await topic.resetGroup('g', { after: 1 });
    expect(await topic.retain({ consumed: true })).toBe(1);
    expect(await topic.retain({ maxRecords: 2 })).toBe(3);
    await expect(topic.resetGroup('g', { after: 3 })).rejects.toEqual(code('OFFSET_REMOVED'));
    const seen: unknown[] = [];
    const handler = (messages: readonly Message[]) => seen.push(...valuesOf(messages));
    const { done } = topic.consume('g', handler, options);
    await expect(finish(done)).rejects.toEqual(code('OFFSET_REMOVED'));
    topic.consume('g', handler, { ...options, whenRemoved: 'skip' });
    await until(drained(topic));
    expect(seen).toEqual([4, 5]);
    expect(errors).toEqual([code('OFFSET_REMOVED'), code('OFFSET_REMOVED')]);
  });
});

describe('format 1', () => {
  const file = new URL('../golden/topics-1.json', import.meta.url);

  it('opens with its messages, partitioning, offsets and members', async () => {
    const { journal, broker, until } = await setUp();
    const records = JSON.parse(readFileSync(file, 'utf8')) as JournalRecord[];
    for (const { stream, type, data, metadata, id } of records) {
      await journal.append([{ stream, records: [{ type, data, metadata, ...(id && { id }) }] }]);
    }
    const topic = await broker.topic('orders');
    expect(await topic.groups()).toMatchObject([{ name: 'billing', lag: 1, members: ['m1'] }]);
    const seen: Message[] = [];
    topic.consume('billing', (messages) => seen.push(...messages));
    await until(drained(topic));
    const message = { key: 'hello', value: { total: 2 }, timestamp: 7, headers: { trace: 'x' } };
    expect(seen).toEqual([{ ...message, partition: 1, offset: 2 }]);
    const offsets = [{ partition: 1, offset: 2 }];
    expect(await topic.publish({ ...message, id: 'order-2' })).toEqual({ added: 0, offsets });
  });

  it('is the only format accepted', async () => {
    const { journal } = await setUp();
    const records = [{ type: 'topic', data: { format: 2 } }];
    await journal.append([{ stream: 'ds-broker/catalog', records }]);
    await expect(openBroker({ journal })).rejects.toEqual(code('CORRUPT'));
  });
});
