import { ManualClock } from '@ds/clock/memory';
import { stallFreeClock } from '@ds/internal/stall-free-clock';
import { sweepValidation } from '@ds/internal/sweep';
import { follow } from '@ds/journal';
import { seededRandom } from '@ds/sim';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Change, LockHandle, MemberHandle } from '../../src/index.ts';
import * as memory from '../../src/memory.ts';

const group = await memory.openMemoryCluster({ clock: stallFreeClock });
const { a, b, c } = group.members as Readonly<Record<'a' | 'b' | 'c', MemberHandle>>;
afterAll(() => group.close());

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

  it('are written concurrently without a listener leak warning', async () => {
    const group = await memory.openMemoryCluster({ members: ['a'], clock: stallFreeClock });
    const warned: string[] = [];
    const note = ({ name }: Error): void => void warned.push(name);
    process.on('warning', note);
    await Promise.all(Array.from({ length: 50 }, (_, i) => group.members.a!.put(`many/${i}`, i)));
    // Warnings are emitted in the next tick.
    await new Promise((resolve) => setImmediate(resolve));
    process.off('warning', note);
    await group.close();
    expect(warned).toEqual([]);
  });

  it('reject values that would not round-trip', async () => {
    await expect(a.put('at', new Date())).rejects.toThrow('what JSON can hold');
    await expect(a.put('at', undefined)).rejects.toThrow('what JSON can hold');
    const ring: Record<string, unknown> = {};
    ring.next = ring;
    // The message stays short.
    await expect(a.put('at', ring)).rejects.toThrow(/^.{0,130}or holds itself$/);
  });

  it('and values that exceed a limit are rejected before they are sent', async () => {
    for (const name of ['k'.repeat(1_001), '\ud800', '']) {
      const kind = 'a well-formed string of 1 to 1000 bytes without a NUL character';
      await expect(a.put(name, 1)).rejects.toThrow(`put: the key must be ${kind}`);
      await expect(b.get(name)).rejects.toThrow(`get: the key must be ${kind}`);
      await expect(c.lock(name, () => 1)).rejects.toThrow(`lock: the name must be ${kind}`);
      if (name !== '')
        expect(() => a.watch(name)).toThrow('a well-formed string of up to 1000 bytes');
    }
    const longest = '\u{1f600}'.repeat(250);
    await a.put(longest, new Uint8Array(1_000_000));
    expect(await group.connect().get(longest)).toHaveLength(1_000_000);
    await a.delete(longest);
    const large = { text: 'x'.repeat(1_000_000) };
    await expect(a.put('large', large)).rejects.toThrow(
      '1000011 bytes exceed the limit of 1000000',
    );
    const event = { stream: 'large', records: [{ type: 'read', data: large }] };
    await expect(b.journal.append([event])).rejects.toThrow('split it into several appends');
  });

  it('are watched: the current ones first, then each change', async () => {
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

it("closing a waiting watch's iterator ends it immediately", async () => {
  const watching = a.watch('nothing/')[Symbol.asyncIterator]();
  const next = watching.next();
  await a.get('nothing/');
  expect(await watching.return?.()).toEqual({ done: true, value: undefined });
  expect(await next).toEqual({ done: true, value: undefined });
});

describe('a lock', () => {
  it('has one holder at a time across members', async () => {
    let holders = 0;
    let most = 0;
    const work = async (): Promise<void> => {
      holders += 1;
      most = Math.max(most, holders);
      await new Promise((resolve) => setImmediate(resolve));
      holders -= 1;
    };
    await Promise.all([a, b, c, a, b, c].map((member) => member.lock('charge/7', work)));
    expect([most, holders]).toEqual([1, 0]);
    expect(await a.lock('charge/7', () => 'the result')).toBe('the result');
  });

  it('has a separate namespace from keys', async () => {
    await a.lock('shared', async () => {
      await b.put('shared', 'a key');
      expect(await c.get('shared')).toBe('a key');
    });
  });

  it('fences writes from earlier holders', async () => {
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

  it("propagates the callback's error and is released", async () => {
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

describe('a member that is partitioned for longer than its lease', () => {
  it('stops waiting for a lock when its caller aborts', async () => {
    const { cluster, clock } = await timed();
    const { y } = cluster.members as Readonly<Record<string, MemberHandle>>;
    for (const other of ['x', 'z']) cluster.network.cut('y', other);
    const abort = new AbortController();
    const waiting = y!.lock('charge', () => 'done', { signal: abort.signal });
    const refused = expect(waiting).rejects.toThrow('enough');
    await pass(clock, 1_000);
    abort.abort(new Error('enough'));
    await refused;
    await closed(cluster, clock);
  });

  it('campaigns again after the partition heals', async () => {
    const { cluster, clock } = await timed();
    const { x, y } = cluster.members as Readonly<Record<string, MemberHandle>>;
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

  it('reports the lost lock even if the callback ignores its signal', async () => {
    const { cluster, clock } = await timed();
    const { y } = cluster.members as Readonly<Record<string, MemberHandle>>;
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

  it('detects a suspend immediately, before any timer fires', async () => {
    const { cluster, clock } = await timed();
    const { y } = cluster.members as Readonly<Record<string, MemberHandle>>;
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

  it('does not run the callback if the lock was granted too late', async () => {
    const { cluster, clock } = await timed();
    const { y } = cluster.members as Readonly<Record<string, MemberHandle>>;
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

  it('is abandoned by a client that watches through it', async () => {
    const { cluster, clock } = await timed();
    const { x } = cluster.members as Readonly<Record<string, MemberHandle>>;
    const changes = cluster.connect().watch('')[Symbol.asyncIterator]();
    const first = changes.next();
    const written = x!.put('before', 1);
    await pass(clock, 2_000);
    expect([(await first).value.key, await written]).toEqual(['before', expect.any(Number)]);
    // The client uses this member and can still reach it.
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
  // A sequence of its own, because `group` draws from the shared one in real time.
  const { random } = Math;
  Math.random = seededRandom(1);
  onTestFinished(() => {
    Math.random = random;
  });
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

it('a job fails over when its member closes, and the others continue', async () => {
  const cluster = await memory.openMemoryCluster({
    members: ['x', 'y', 'z'],
    clock: stallFreeClock,
  });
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

it('any member can remove and add members', async () => {
  const cluster = await memory.openMemoryCluster({
    members: ['x', 'y', 'z'],
    clock: stallFreeClock,
  });
  const { x, y } = cluster.members as Readonly<Record<string, MemberHandle>>;
  await x!.put('k', 1);
  const before = x!.members();
  expect(before.nodes).toEqual(['x', 'y', 'z']);
  await x!.remove('z');
  await y!.put('k', 2);
  await expect.poll(() => y!.members().nodes, { timeout: 60_000 }).toEqual(['x', 'y']);
  expect(y!.members().epoch).toBeGreaterThan(before.epoch);
  await cluster.close();
});

it('ring() on a closed member starts no refresh loop', async () => {
  const clock = new ManualClock();
  const cluster = await memory.openMemoryCluster({ members: ['x'], clock });
  await cluster.close();
  const { x } = cluster.members;
  expect(x!.ring()).toBeUndefined();
  // A recurring timer would keep the process alive.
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
  it('rejects appends from a former lock holder, and reopens after being closed', async () => {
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

  it('has consumers that resume on another member', async () => {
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

  it('closes with the cluster, ending its consumers', async () => {
    const cluster = await memory.openMemoryCluster({ members: ['a'], clock: stallFreeClock });
    const { journal } = cluster.members.a!;
    const next = journal.read({ follow: true })[Symbol.asyncIterator]().next();
    await journal.append([{ stream: 'runs', records: [{ type: 'done' }] }]);
    expect((await next).value).toHaveLength(1);
    await cluster.close();
    await expect(journal.head('runs')).rejects.toMatchObject({ code: 'JOURNAL_CLOSED' });
  });
});
