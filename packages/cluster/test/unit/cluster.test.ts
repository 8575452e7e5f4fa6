import { ManualClock } from '@ds/clock/memory';
import { sweepValidation } from '@ds/internal/sweep';
import { follow } from '@ds/journal';
import { afterAll, describe, expect, it } from 'vitest';
import type { Change, Cluster, LockHandle } from '../../src/index.ts';
import * as memory from '../../src/memory.ts';

const group = await memory.openMemoryCluster();
const { a, b, c } = group.members as Readonly<Record<'a' | 'b' | 'c', Cluster>>;
afterAll(() => group.close());

const WITHIN = { signal: AbortSignal.timeout(30_000) };

describe('keys', () => {
  it('written on one member are read on every other, as they were written', async () => {
    const values = [{ hour: 3, days: ['mon'] }, 'text', 0, null, Uint8Array.of(1, 2)];
    for (const [i, value] of values.entries()) await a.put(`key/${i}`, value);
    for (const member of [a, b, c]) {
      const entries = await member.entries('key/');
      expect(entries.map((entry) => entry.value)).toEqual(values);
      expect(await member.get('key/0')).toEqual(values[0]);
      expect(await member.get('key')).toBeUndefined();
    }
    await c.delete('key/0');
    expect(await b.get('key/0')).toBeUndefined();
  });

  it('are written only under the version that was expected', async () => {
    const version = await a.put('counter', 1, { ifVersion: 0 });
    expect(await b.entry('counter')).toEqual({ key: 'counter', value: 1, version });
    await b.put('counter', 2, { ifVersion: version });
    const late = c.put('counter', 3, { ifVersion: version });
    await expect(late).rejects.toMatchObject({ code: 'CLUSTER_CONFLICT' });
    expect(await a.get('counter')).toBe(2);
  });

  it('are written many at once, without a word about a leak', async () => {
    const group = await memory.openMemoryCluster({ members: ['a'] });
    const warned: string[] = [];
    const note = ({ name }: Error): void => void warned.push(name);
    process.on('warning', note);
    await Promise.all(Array.from({ length: 50 }, (_, i) => group.members.a!.put(`many/${i}`, i)));
    // Warnings come a turn later.
    await new Promise((resolve) => setImmediate(resolve));
    process.off('warning', note);
    await group.close();
    expect(warned).toEqual([]);
  });

  it('refuse what would not be read as it was written', async () => {
    await expect(a.put('at', new Date())).rejects.toThrow('what JSON can hold');
    await expect(a.put('at', undefined)).rejects.toThrow('what JSON can hold');
    const ring: Record<string, unknown> = {};
    ring.next = ring;
    // Short enough to be read to its end.
    await expect(a.put('at', ring)).rejects.toThrow(/^.{0,130}or holds itself$/);
  });

  it('and values that not every member could take are refused before they are sent', async () => {
    for (const name of ['k'.repeat(1_001), '\ud800', '']) {
      const kind = 'a string of 1 to 1000 bytes, of whole characters';
      await expect(a.put(name, 1)).rejects.toThrow(`put: the key has to be ${kind}`);
      await expect(b.get(name)).rejects.toThrow(`get: the key has to be ${kind}`);
      await expect(c.lock(name, () => 1)).rejects.toThrow(`lock: the name has to be ${kind}`);
      if (name !== '') expect(() => a.watch(name)).toThrow('with which keys can begin');
    }
    const longest = '\u{1f600}'.repeat(250);
    await a.put(longest, new Uint8Array(1_000_000));
    expect(await group.connect().get(longest)).toHaveLength(1_000_000);
    await a.delete(longest);
    const large = { text: 'x'.repeat(1_000_000) };
    await expect(a.put('large', large)).rejects.toThrow('takes 1000011 bytes, and at most 1000000');
    const event = { stream: 'large', records: [{ type: 'read', data: large }] };
    await expect(b.journal.append([event])).rejects.toThrow('append less at once');
  });

  it('are watched: first those that are there, then each that changes', async () => {
    await a.put('config/one', 1);
    const seen: Change[] = [];
    const controller = new AbortController();
    const watching = (async () => {
      for await (const change of c.watch('config/', { signal: controller.signal })) {
        seen.push(change);
        if (seen.length === 1) await b.put('config/two', 2);
        if (seen.length === 2) await b.delete('config/one');
        if (seen.length === 3) break;
      }
    })();
    await watching;
    expect(seen.map(({ key, value }) => [key, value])).toEqual([
      ['config/one', 1],
      ['config/two', 2],
      ['config/one', undefined],
    ]);
  });
});

it('a watch ends at once when its iterator is closed while it waits', async () => {
  const watching = a.watch('nothing/')[Symbol.asyncIterator]();
  const next = watching.next();
  await a.get('nothing/');
  expect(await watching.return?.()).toEqual({ done: true, value: undefined });
  expect(await next).toEqual({ done: true, value: undefined });
});

describe('a lock', () => {
  it('is held by one at a time, whoever asks', async () => {
    let holders = 0;
    let most = 0;
    const work = async (): Promise<void> => {
      holders += 1;
      most = Math.max(most, holders);
      await new Promise((resolve) => setImmediate(resolve));
      holders -= 1;
    };
    await Promise.all([a, b, c, a, b, c].map((member) => member.lock('charge/7', work, WITHIN)));
    expect([most, holders]).toEqual([1, 0]);
    expect(await a.lock('charge/7', () => 'the result')).toBe('the result');
  });

  it('has names of its own, apart from those of keys', async () => {
    await a.lock('shared', async () => {
      await b.put('shared', 'a key');
      expect(await c.get('shared')).toBe('a key');
    });
  });

  it('protects what is written under it from earlier holders', async () => {
    let earlier: LockHandle | undefined;
    await a.lock('cron', async (held) => {
      earlier = held;
      await a.put('last-run', 1, { fence: held });
    });
    await b.lock('cron', async (held) => {
      const late = a.put('last-run', 'late', { fence: earlier! });
      await expect(late).rejects.toMatchObject({ code: 'CLUSTER_LOCK_LOST' });
      const lateToo = a.delete('last-run', { fence: earlier! });
      await expect(lateToo).rejects.toMatchObject({ code: 'CLUSTER_LOCK_LOST' });
      expect(await c.get('last-run')).toBe(1);
      await b.put('last-run', 2, { fence: held });
      expect(held.token).toBeGreaterThan(earlier!.token);
    });
    expect(await c.get('last-run')).toBe(2);
  });

  it('passes on what the work throws, and is free again', async () => {
    const failing = a.lock('job', () => Promise.reject(new Error('a bug')));
    await expect(failing).rejects.toThrow('a bug');
    expect(await b.lock('job', () => 'free')).toBe('free');
  });
});

it.each(['x', 'y', 'z'])(
  'a job moves when its member %s is removed, before that is stopped',
  async (gone) => {
    const { cluster, clock } = await timed();
    const others = ['x', 'y', 'z'].filter((name) => name !== gone);
    let holder: LockHandle | undefined;
    const leading = cluster.members[gone]!.lead('cron', (held) => {
      holder = held;
      return new Promise((_, stop) => held.signal.addEventListener('abort', stop));
    });
    await pass(clock, 2_000);
    let next: LockHandle | undefined;
    const waiting = cluster.members[others[0]!]!.lead('cron', (held) => (next = held));
    await pass(clock, 1_000);
    expect([holder?.signal.aborted, next]).toEqual([false, undefined]);
    const removing = cluster.members[others[1]!]!.remove(gone);
    await pass(clock, 10_000);
    await Promise.all([removing, waiting]);
    expect(holder!.signal.aborted).toBe(true);
    expect(next!.token).toBeGreaterThan(holder!.token);
    await closed(cluster, clock);
    await leading;
  },
);

describe('a member that is cut off for longer than its lease', () => {
  it('gives up waiting for a lock when its caller does', async () => {
    const { cluster, clock } = await timed();
    const { y } = cluster.members as Readonly<Record<string, Cluster>>;
    for (const other of ['x', 'z']) cluster.network.cut('y', other);
    const abort = new AbortController();
    const waiting = y!.lock('charge', () => 'done', { signal: abort.signal });
    const refused = expect(waiting).rejects.toThrow('enough');
    await pass(clock, 1_000);
    abort.abort(new Error('enough'));
    await refused;
    await closed(cluster, clock);
  });

  it('is a candidate again when it is back', async () => {
    const { cluster, clock } = await timed();
    const { x, y } = cluster.members as Readonly<Record<string, Cluster>>;
    let free = (): void => {};
    const first = x!.lead('cron', () => new Promise<void>((resolve) => (free = resolve)));
    await pass(clock, 2_000);
    let leads: LockHandle | undefined;
    const second = y!.lead('cron', (held) => (leads = held));
    await pass(clock, 2_000);
    for (const other of ['x', 'z']) cluster.network.cut('y', other);
    await pass(clock, 10_000);
    expect(leads).toBeUndefined();
    for (const other of ['x', 'z']) cluster.network.heal('y', other);
    free();
    await pass(clock, 10_000);
    await Promise.all([first, second]);
    expect(leads?.token).toBeGreaterThan(0);
    await closed(cluster, clock);
  });

  it('learns that its work was done without the lock, also when the work does not look', async () => {
    const { cluster, clock } = await timed();
    const { y } = cluster.members as Readonly<Record<string, Cluster>>;
    let finish = (): void => {};
    const work = () => new Promise<void>((resolve) => (finish = resolve));
    const late = expect(y!.lock('charge', work)).rejects.toMatchObject({
      code: 'CLUSTER_LOCK_LOST',
    });
    await pass(clock, 2_000);
    for (const other of ['x', 'z']) cluster.network.cut('y', other);
    await pass(clock, 10_000);
    finish();
    await late;
    await closed(cluster, clock);
  });

  it('sees at once that it was suspended, before any timer fires', async () => {
    const { cluster, clock } = await timed();
    const { y } = cluster.members as Readonly<Record<string, Cluster>>;
    let isLost = false;
    const work = async (held: LockHandle): Promise<void> => {
      clock.setWall(clock.now() + 10_000);
      isLost = held.signal.aborted;
    };
    const late = expect(y!.lock('charge', work)).rejects.toThrow('lost');
    await pass(clock, 2_000);
    await late;
    expect(isLost).toBe(true);
    await closed(cluster, clock);
  });

  it('begins no work under a lock that came too late', async () => {
    const { cluster, clock } = await timed();
    const { y } = cluster.members as Readonly<Record<string, Cluster>>;
    for (const other of ['x', 'z']) cluster.network.cut('y', other);
    const wasLost: boolean[] = [];
    const charged = y!.lock('charge', ({ signal }) => wasLost.push(signal.aborted));
    await pass(clock, 20_000);
    for (const other of ['x', 'z']) cluster.network.heal('y', other);
    await pass(clock, 10_000);
    await charged;
    expect(wasLost).toEqual([false]);
    await closed(cluster, clock);
  });

  it('is left by a client that watches through it', async () => {
    const { cluster, clock } = await timed();
    const { x } = cluster.members as Readonly<Record<string, Cluster>>;
    const changes = cluster.connect().watch('')[Symbol.asyncIterator]();
    const first = changes.next();
    const written = x!.put('before', 1);
    await pass(clock, 2_000);
    expect([(await first).value.key, await written]).toEqual(['before', expect.any(Number)]);
    // The client asked this one, and still reaches it.
    for (const other of ['y', 'z']) cluster.network.cut('x', other);
    const next = changes.next();
    await pass(clock, 5_000);
    const late = cluster.members.y!.put('after', 1);
    await pass(clock, 15_000);
    await late;
    expect((await next).value.key).toBe('after');
    await closed(cluster, clock);
  });
});

async function timed(): Promise<{ cluster: memory.MemoryCluster; clock: ManualClock }> {
  const clock = new ManualClock();
  const cluster = await memory.openMemoryCluster({ members: ['x', 'y', 'z'], clock });
  await pass(clock, 3_000);
  return { cluster, clock };
}

async function closed(cluster: memory.MemoryCluster, clock: ManualClock): Promise<void> {
  const closing = cluster.close();
  await pass(clock, 20_000);
  await closing;
}

async function pass(clock: ManualClock, ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 50) {
    clock.advance(50);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

it('a job moves when the member that does it closes, and others go on', async () => {
  const cluster = await memory.openMemoryCluster({ members: ['x', 'y', 'z'] });
  const began: string[] = [];
  let next = (): void => {};
  const jobs = Object.values(cluster.members).map((member) =>
    member.lead('cron', async ({ signal }) => {
      began.push(member.self);
      next();
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
    }),
  );
  for (let count = 1; count <= 2; count += 1) {
    if (began.length < count) await new Promise<void>((resolve) => (next = resolve));
    expect(began).toHaveLength(count);
    await cluster.members[began.at(-1)!]!.close();
  }
  await cluster.close();
  await Promise.all(jobs);
  expect(new Set(began).size).toBe(began.length);
});

it('members are let out and in, asked on any of them', async () => {
  const cluster = await memory.openMemoryCluster({ members: ['x', 'y', 'z'] });
  const { x, y } = cluster.members as Readonly<Record<string, Cluster>>;
  await x!.put('k', 1);
  const before = x!.members();
  expect(before.nodes).toEqual(['x', 'y', 'z']);
  await x!.remove('z', WITHIN);
  await y!.put('k', 2);
  await expect.poll(() => y!.members().nodes).toEqual(['x', 'y']);
  expect(y!.members().epoch).toBeGreaterThan(before.epoch);
  await cluster.close();
});

it('a member that is closed asks nobody who owns a key, for as long as the process lives', async () => {
  const clock = new ManualClock();
  const cluster = await memory.openMemoryCluster({ members: ['x'], clock });
  await cluster.close();
  const { x } = cluster.members;
  expect(x!.ring()).toBeUndefined();
  // A timer that is set again and again would keep the process from ending.
  await new Promise((resolve) => setImmediate(resolve));
  expect(clock.pendingTimers).toBe(0);
});

sweepValidation(memory, {
  openMemoryCluster: {
    args: () => [{ members: ['a'] }],
    close: (cluster: memory.MemoryCluster) => cluster.close(),
  },
});

describe('the journal', () => {
  it('takes nothing from who has lost the lock, and is there again for who has closed it', async () => {
    const write = { stream: 'runs', records: [{ type: 'done' }] };
    const late = await a.lock('runs', async (held) => {
      await b.journal.append([write], { fence: held });
      return held;
    });
    const refused = b.journal.append([write], { fence: late });
    await expect(refused).rejects.toMatchObject({ code: 'CLUSTER_LOCK_LOST' });
    await c.journal.close();
    expect(await c.journal.head('runs')).toBe(1);
  });

  it('has followers that go on at another member', async () => {
    const handled: unknown[] = [];
    for (const member of [a, b, c]) {
      const records = [{ type: 'mail', data: member.self }];
      await c.journal.append([{ stream: 'mail/1', records }]);
      const controller = new AbortController();
      const { signal } = controller;
      const handle = ({ data }: { data: unknown }): void => {
        handled.push(data);
        controller.abort();
      };
      const options = { name: 'mailer', category: 'mail', handle, signal };
      await follow(member.journal, options).catch(() => {});
    }
    expect(handled).toEqual(['a', 'b', 'c']);
  });

  it('ends with the cluster, also for who follows it', async () => {
    const cluster = await memory.openMemoryCluster({ members: ['a'] });
    const { journal } = cluster.members.a!;
    const next = journal.read({ follow: true })[Symbol.asyncIterator]().next();
    await journal.append([{ stream: 'runs', records: [{ type: 'done' }] }]);
    expect((await next).value).toHaveLength(1);
    await cluster.close();
    await expect(journal.head('runs')).rejects.toMatchObject({ code: 'JOURNAL_CLOSED' });
  });
});
