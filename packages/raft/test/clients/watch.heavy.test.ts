import { channel } from 'node:diagnostics_channel';
import { ManualClock } from '@ds/clock/memory';
import { orAborted } from '@ds/internal';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createWatch, digestOf, type WatchedAnswer } from '../../src/clients/watch.ts';
import { CODECS } from '../../src/member/codec.ts';
import { HeldRequests } from '../../src/member/queries/held-requests.ts';
import { WatchedQueries } from '../../src/member/queries/watched-queries.ts';
import { collect, groupWorld } from './group-world.ts';

describe.each(['the leader', 'a follower', 'a client'])('a watch on %s', (entrance) => {
  async function watching(rule?: 'apply') {
    const group = await groupWorld(rule);
    const { a, b, c } = group.members;
    const own = entrance === 'the leader' ? a! : b!;
    const watcher = entrance === 'a client' ? await group.connect('web') : own;
    const write = (set: Record<string, number>) => group.settle(c!.propose(set));
    return { ...group, watcher, write };
  }

  it.each([undefined, 'apply'] as const)(
    'gives the answer, and then each changed answer within a heartbeat (%s)',
    async (rule) => {
      const { world, watcher, write, until } = await watching(rule);
      const { seen } = collect(watcher.watch('x'));
      await world.runFor(1_000);

      for (const x of [1, 2, 1]) {
        await write({ y: x });
        await write({ x });
        await until(() => seen.at(-1) === x, 200);
      }
      await write({ x: 1 });
      await world.runFor(1_000);
      expect(seen).toEqual([0, 1, 2, 1]);
    },
  );

  it('writes no entry and raises no alert while nothing changes, and ends by its signal', async () => {
    const { world, watcher, members, counts, problems, settle } = await watching();
    const stop = new AbortController();
    const { seen, ended } = collect(watcher.watch('missing', { signal: stop.signal }));
    const { lastIndex } = members.a!.status();
    await world.runFor(25_000);
    expect([seen, problems, members.a!.status().lastIndex]).toEqual([[undefined], [], lastIndex]);
    expect(counts.queries).toBeLessThanOrEqual(6);

    stop.abort(new Error('enough'));
    expect(await settle(ended, 1)).toBe(stop.signal.reason);
  });

  it('ends when a stream that waits for its next answer is cancelled', async () => {
    const { world, watcher, counts, write, settle } = await watching();
    const answers = watcher.watch('x')[Symbol.asyncIterator]();
    await settle(answers.next());
    const waiting = answers.next();
    await world.runFor(500);

    await settle(answers.return!(), 1);
    expect(await waiting).toEqual({ done: true, value: undefined });
    await world.runFor(500);
    counts.queries = 0;
    await write({ x: 1 });
    await world.runFor(500);
    expect(counts.queries).toBe(0);
  });

  it('costs no more with 500 equal ones, which all get each answer', async () => {
    const { world, watcher, counts, write } = await watching();
    const watches = Array.from({ length: 500 }, () => collect(watcher.watch('x')));
    await world.runFor(25_000);
    expect(counts.queries).toBeLessThanOrEqual(8);

    await write({ x: 1 });
    await world.runFor(500);
    expect(new Set(watches.map(({ seen }) => seen.join()))).toEqual(new Set(['0,1']));
  });

  it('begins with every acknowledged command, although an equal watch is behind', async () => {
    const { watcher, write, settle } = await watching();
    collect(watcher.watch('x'));
    for (let x = 1; x <= 10; x += 1) {
      await write({ x });
      const { value } = await settle(watcher.watch('x')[Symbol.asyncIterator]().next());
      expect(value).toBe(x);
    }
  });

  it('is not affected when an equal watch is aborted, busy or abandoned', async () => {
    const { world, watcher, write, settle } = await watching();
    const stop = new AbortController();
    const aborted = collect(watcher.watch('x', { signal: stop.signal }));
    const busy = watcher.watch('x')[Symbol.asyncIterator]();
    const { seen } = collect(watcher.watch('x'));
    await settle(busy.next());

    stop.abort();
    for (const x of [1, 2]) {
      await write({ x });
      await world.runFor(500);
    }
    expect([aborted.seen.length <= 1, seen]).toEqual([true, [0, 1, 2]]);
    expect((await settle(busy.next())).value).toBe(2);
  });

  it('rests although its query reads the time', async () => {
    const { world, watcher } = await watching();
    const { seen } = collect(watcher.watch('now'));
    await world.runFor(5_000);
    expect(seen.length).toBeLessThanOrEqual(2);
  });

  it('throws the error of its query, and RAFT_CLOSED after a close', async () => {
    const { world, watcher, write, settle } = await watching();
    const [wrong, right] = [collect(watcher.watch('wrong')), collect(watcher.watch('x'))];
    await world.runFor(500);
    await write({ wrong: 1 });
    expect(String(await settle(wrong.ended, 1_000))).toContain('the query is wrong');

    await settle(Promise.resolve(watcher.close()));
    expect(await settle(right.ended, 1_000)).toMatchObject({ code: 'RAFT_CLOSED' });
  });
});

it('equal watches share one run of their query', async () => {
  const { world, members, counts, connect, settle } = await groupWorld();
  const client = await connect('web');
  const watches = Array.from({ length: 50 }, () => collect(client.watch('x')));
  await world.runFor(1_000);

  counts.queries = 0;
  await settle(members.a!.propose({ y: 1 }));
  await world.runFor(500);
  expect([counts.queries, watches[49]!.seen]).toEqual([1, [0]]);
});

describe('a watch that joins an equal one', () => {
  /** Each query waits until the test settles it, and each held request until it is aborted. */
  function stepping() {
    const clock = new ManualClock();
    const queries: PromiseWithResolvers<Uint8Array>[] = [];
    const watch = createWatch({
      ...CODECS.json,
      clock,
      closed: new AbortController().signal,
      query: () => queries[queries.push(Promise.withResolvers()) - 1]!.promise,
      hold: (_query, _known, signal) => orAborted(new Promise(() => {}), signal),
    });
    const answer = (value: number) => {
      queries.at(-1)!.resolve(CODECS.json.encode('', value));
      return clock.run(1);
    };
    return { clock, queries, watch, answer };
  }

  it('ignores the answer of a query that began before it, and shares the next', async () => {
    const { queries, watch, answer } = stepping();
    const watches = [collect(watch('x')), collect(watch('x')), collect(watch('x'))];
    await answer(1);
    await answer(2);
    expect(watches.map(({ seen }) => seen)).toEqual([[1, 2], [2], [2]]);
    expect(queries).toHaveLength(2);
  });

  it('ignores the error of a query that began before it', async () => {
    const { clock, queries, watch, answer } = stepping();
    const [first, second] = [collect(watch('x')), collect(watch('x'))];
    queries[0]!.reject(new Error('an older state'));
    await clock.run(1);
    await answer(2);
    expect([String(await first.ended), second.seen]).toEqual(['Error: an older state', [2]]);
  });
});

describe('a held request', () => {
  /** The state is its own index, and the watch has the answer 5. */
  function holding(knownIndex = 5) {
    const clock = new ManualClock();
    const held = new HeldRequests(clock, () => true);
    const member = { applied: 3, visible: 3, reads: 0 };
    const read = Promise.withResolvers<void>();
    const watches = new WatchedQueries({
      held,
      readIndex: () => {
        member.reads += 1;
        return read.promise;
      },
      appliedIndex: () => member.applied,
      isApplying: () => member.visible > member.applied,
      runQuery: () => Uint8Array.of(member.visible),
      isReady: () => true,
    });
    const next = watches.next(
      new Uint8Array(0),
      [knownIndex, ...digestOf(Uint8Array.of(5))],
      undefined,
    );
    const apply = (applied: number, visible = applied) => {
      Object.assign(member, { applied, visible });
      held.checkSoon();
      return clock.run(10);
    };
    return { member, next, apply, read };
  }

  it('waits until the member is past the index of its answer, and needs no read index', async () => {
    const { member, next, apply } = holding();
    for (const index of [4, 5, 6, 7]) await apply(index);
    expect(await next).toMatchObject({ index: 6, answer: Uint8Array.of(6) });
    expect(member.reads).toBe(0);
  });

  it('waits for a read index if its answer has no index', async () => {
    const { next, apply, read } = holding(0);
    for (const index of [4, 5, 6]) await apply(index);
    read.resolve();
    expect(await next).toMatchObject({ index: 6, answer: Uint8Array.of(6) });
  });

  it('gets no index with an answer from the middle of a write', async () => {
    const { next, apply } = holding();
    await apply(6, 8);
    expect(await next).toMatchObject({ index: 0, answer: Uint8Array.of(8) });
  });
});

it('watches beyond the number that can be held still get each change', async () => {
  const { world, members, connect, settle, until } = await groupWorld();
  const client = await connect('web');
  const names = ['x', ...Array.from({ length: 1_030 }, (_, at) => `x${at}`)];
  const watches = names.map((name) => collect(client.watch(name)));
  await world.runFor(600);

  await settle(members.a!.propose(Object.fromEntries(names.map((name) => [name, 1]))));
  await until(() => watches.every(({ seen }) => seen.at(-1) === 1), 600);
  expect(await settle(client.query('x'))).toBe(1);
});

it.each(['crash', 'pause'] as const)(
  "a client's watch survives a %s of the leader",
  async (fault) => {
    const { world, members, connect, settle, until } = await groupWorld();
    const { seen } = collect((await connect('web')).watch('x'));
    await world.runFor(1_000);

    world[fault]('a');
    await settle(members.b!.propose({ x: 1 }));
    await until(() => seen.length === 2, 3_000);
    expect(seen).toEqual([0, 1]);
  },
);

describe('pushed answers', () => {
  const { encode } = CODECS.json;

  /** Each query answers `state.value`, and each held request waits until the test ends it. */
  function pushing() {
    const clock = new ManualClock();
    const state = { value: 0 };
    const holds: { push(index: number): void; end(index?: number): void; signal: AbortSignal }[] =
      [];
    const answerAt = (index: number) => ({ index, answer: encode('', index) });
    const watch = createWatch({
      ...CODECS.json,
      clock,
      closed: new AbortController().signal,
      query: async () => encode('', state.value),
      hold(_query, _known, signal, onPush) {
        const { promise, resolve } = Promise.withResolvers<WatchedAnswer | undefined>();
        holds.push({
          push: (index) => onPush(answerAt(index)),
          end: (index) => resolve(index === undefined ? undefined : answerAt(index)),
          signal: signal!,
        });
        return orAborted(promise, signal);
      },
    });
    const after = (action: () => unknown) => {
      action();
      return clock.run(300);
    };
    return { state, holds, watch, after };
  }

  it('need no new request, and never go back in time when they are reordered or repeated', async () => {
    const { holds, watch, after } = pushing();
    const { seen } = collect(watch('x'));
    await after(() => {});
    for (const index of [1, 3, 2, 3, 4]) await after(() => holds[0]!.push(index));
    expect([seen, holds.length]).toEqual([[0, 1, 3, 4], 1]);
  });

  it('are not followed by the older response to a duplicate of their request', async () => {
    const { state, holds, watch, after } = pushing();
    const { seen } = collect(watch('x'));
    await after(() => {});
    await after(() => holds[0]!.push(5));
    state.value = 6;
    await after(() => holds[0]!.end(4));
    expect(seen).toEqual([0, 5, 6]);
  });

  it('are ignored once their request has been given up', async () => {
    const { state, holds, watch, after } = pushing();
    const { seen } = collect(watch('x'));
    await after(() => {});
    state.value = 6;
    await after(() => holds[0]!.end());
    await after(() => holds[0]!.push(5));
    expect(seen).toEqual([0, 6]);
  });

  it('are skipped by a caller that was busy until after the end of their request', async () => {
    const { state, holds, watch, after } = pushing();
    const answers = watch('x')[Symbol.asyncIterator]();
    await answers.next();
    await after(() => answers.next());
    for (const index of [1, 2]) await after(() => holds[0]!.push(index));
    await after(() => holds[0]!.end());
    expect(holds).toHaveLength(1);

    state.value = 9;
    expect((await answers.next()).value).toBe(9);
  });

  it('end when the last watch leaves its loop', async () => {
    const { holds, watch, after } = pushing();
    const answers = watch('x')[Symbol.asyncIterator]();
    await answers.next();
    await after(() => answers.next());
    await after(() => holds[0]!.push(1));
    expect(holds[0]!.signal.aborted).toBe(false);
    await answers.return!();
    expect(holds[0]!.signal.aborted).toBe(true);
  });

  it.each([
    ['33 small changes', 0, 2],
    ['128 KiB of answers', 20_000, 10],
  ])(
    "cost a client one request for %s, which bounds a slow client's backlog",
    async (_, bytes, expected) => {
      const { world, members, connect, settle, until } = await groupWorld();
      let requests = 0;
      const { seen } = collect((await connect('web')).watch('x'));
      await world.runFor(1_000);

      const count = (operation: unknown): void => {
        if (Object(operation).facts.self === 'web') requests += 1;
      };
      const requested = channel('ds:transport:request');
      requested.subscribe(count);
      onTestFinished(() => void requested.unsubscribe(count));
      for (let change = 1; change <= 70; change += 1) {
        const x = `${change}`.padEnd(bytes) as never;
        await settle(members.a!.propose({ x }));
        await until(() => seen.at(-1) === x, 100);
      }
      expect(requests).toBe(expected);
    },
  );
});

it("a client's watch only moves forward on a network that loses, repeats and reorders", async () => {
  const { world, members, connect, settle, until } = await groupWorld();
  const { seen } = collect((await connect('web')).watch('x'));
  await world.runFor(500);

  world.configureNetwork({ loss: 0.01, duplicate: 0.2, reorder: 0.3 });
  for (let x = 1; x <= 100; x += 1) await settle(members.a!.propose({ x }));
  await until(() => seen.at(-1) === 100);
  expect(seen).toEqual([...new Set(seen)].sort((a, b) => a! - b!));
  expect(seen.length).toBeGreaterThan(20);
});
