import { RaftClient } from '@ds/raft';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ClusterHandle, LockHandle } from '../../src/index.ts';
import { Ticket } from '../../src/member/locks/lock-ticket.ts';
import { openManualCluster } from '../manual-cluster.ts';

describe('waiters', () => {
  it('are served in order of arrival across members and clients, skipping those that left', async () => {
    const { group, a, pass, settled, hold } = await openManualCluster({ members: ['a', 'b', 'c'] });
    const { b, c } = group.members;
    const client = group.connect();
    const release = await hold(a, 'job');
    const served: number[] = [];
    const leaving = new AbortController();
    const calls: Promise<unknown>[] = [];
    for (const [i, one] of ([b, client, b, c, a, client, a] as ClusterHandle[]).entries()) {
      const signal = i === 3 ? leaving.signal : undefined;
      calls.push(one.lock('job', () => served.push(i), { signal }).catch((error) => error.message));
      await pass(300);
    }
    leaving.abort(new Error('left'));
    await release();
    expect((await settled(Promise.all(calls)))[3]).toBe('left');
    expect(served).toEqual([0, 1, 2, 4, 5, 6]);
  });

  it('skip the check for a free lock once after contention', async () => {
    const { a, pass, settled, hold } = await openManualCluster();
    const release = await hold(a, 'job');
    const first = a.lock('job', () => {});
    await pass(200);
    const second = a.lock('job', () => {});
    await pass(200);
    await release();
    await settled(Promise.all([first, second]));
    const join = vi.spyOn(Ticket.prototype, 'join');
    onTestFinished(() => join.mockRestore());
    for (const value of [1, 2]) expect(await settled(a.lock('job', () => value))).toBe(value);
    expect(join).toHaveBeenCalledTimes(1);
  });

  it('cost two log entries each, and keep their order beyond the queue limit', async () => {
    const { a, settled } = await openManualCluster();
    const before = await settled(a.put('mark', 0));
    const order = Array.from({ length: 150 }, (_, i) => i);
    const served: number[] = [];
    await settled(Promise.all(order.map((i) => a.lock('job', () => served.push(i)))));
    expect(served).toEqual(order);
    expect((await settled(a.put('mark', 0))) - before).toBeLessThan(150 * 2.5);
  });

  it.each(['member', 'client'])('pass on a lock that reaches a %s as it leaves', async (kind) => {
    const { group, a, pass, settled, hold } = await openManualCluster();
    const leaver = kind === 'member' ? a : group.connect();
    const release = await hold(a, 'job');
    const leaving = new AbortController();
    const calls: Promise<unknown>[] = [];
    // The abort comes just after the hand-over was sent.
    const first = async (held: LockHandle): Promise<void> =>
      held.signal.addEventListener('abort', async () => {
        for (let i = 0; i < 3; i += 1) await undefined;
        leaving.abort(new Error('left'));
      });
    for (const call of [
      () => a.lock('job', first),
      () => leaver.lock('job', () => 'ran', { signal: leaving.signal }).catch((e) => e.message),
      () => a.lock('job', () => 'last'),
    ]) {
      calls.push(call());
      await pass(200);
    }
    await release();
    expect(await settled(Promise.all(calls))).toEqual([undefined, 'left', 'last']);
    expect(await settled(a.tryLock('job', () => 1))).toEqual({ acquired: true, value: 1 });
  });

  it('are handed the lock by their predecessor, with a working fence', async () => {
    const { group, a, pass, settled, hold } = await openManualCluster({ members: ['a', 'b', 'c'] });
    const release = await hold(a, 'job');
    const claim = vi.spyOn(Ticket.prototype, 'claim');
    onTestFinished(() => claim.mockRestore());
    const tokens: number[] = [];
    const calls: Promise<unknown>[] = [];
    for (const one of [a, group.connect(), group.members.b!, group.connect()]) {
      const work = async (held: LockHandle): Promise<void> => {
        expect(await one.lockHolder('job')).toEqual({ owner: one.self, token: held.token });
        await one.put('n', 1, { fence: held });
        tokens.push(held.token);
      };
      calls.push(one.lock('job', work));
      await pass(200);
    }
    await release();
    await settled(Promise.all(calls));
    // Only the first waiter needs a command of its own; the others receive their token.
    expect(claim.mock.calls.map(([due]) => due.token)).toEqual([0, ...tokens.slice(1)]);
  });
});

describe('a task that a callback starts without awaiting it', () => {
  it('gets the same lock after the callback', async () => {
    const { a, pass, settled } = await openManualCluster();
    let followUp: Promise<string> | undefined;
    await settled(
      a.lock('order', async () => {
        followUp = (async () => await a.lock('order', () => 'shipped'))();
        await pass(3_000);
      }),
    );
    expect(await settled(followUp!)).toBe('shipped');
  });

  it('keeps waiting behind a long callback, with one alert', async () => {
    const { a, pass, settled } = await openManualCluster();
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    let followUp: Promise<string> | undefined;
    await settled(
      a.lock('order', async () => {
        followUp = a.lock('order', () => 'shipped');
        await pass(25_000);
      }),
    );
    expect(await settled(followUp!)).toBe('shipped');
    expect(warn.mock.calls).toEqual([[expect.stringContaining("'order' has waited 10 s")]]);
  });

  it('is rejected once the callback begins to await it', async () => {
    const { a, pass, settled } = await openManualCluster();
    const late = async (): Promise<void> => {
      const inner = a.lock('order', () => 'never');
      await pass(2_500);
      await inner;
    };
    await expect(settled(a.lock('order', late))).rejects.toMatchObject({
      code: 'CLUSTER_REENTRANT',
    });
  });
});

it('tryLock runs its work only if the lock is free, and lockHolder names the holder', async () => {
  const { group, a, settled, hold } = await openManualCluster({ members: ['a', 'b', 'c'] });
  const everyone = [a, group.members.b!, group.connect()];
  for (const holder of everyone) {
    const release = await hold(holder, 'job');
    for (const one of everyone) {
      expect(await settled(one.tryLock('job', () => 1))).toEqual({ acquired: false });
      expect(await settled(one.lockHolder('job'))).toMatchObject({ owner: holder.self });
    }
    await release();
    expect(await settled(holder.tryLock('job', () => 1))).toEqual({ acquired: true, value: 1 });
    expect(await settled(holder.lockHolder('job'))).toBeUndefined();
  }
});

it('leaseMs sets how long a partitioned holder keeps its lock', async () => {
  const members = ['a', 'b', 'c'];
  const { group, a, pass, hold } = await openManualCluster({ members, leaseMs: 1_000 });
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await hold(a, 'job');
  for (const other of ['b', 'c']) group.network.cut('a', other);
  const work = vi.fn();
  const next = group.members.b!.lock('job', work);
  await pass(4_900);
  expect(work).toHaveBeenCalled();
  await next;
});

describe('lead', () => {
  it('warns once if its work returns immediately', async () => {
    const { a, settled } = await openManualCluster();
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    await settled(a.lead('once', () => {}, { holdUntilAborted: false }));
    for (const _ of [1, 2]) await settled(a.lead('cron', () => {}));
    expect(warn.mock.calls).toEqual([
      [expect.stringContaining("lead('cron') returned immediately")],
    ]);
  });

  it('keeps the leadership until aborted if asked to', async () => {
    const { group, a, pass, settled } = await openManualCluster();
    const stop = new AbortController();
    const work = vi.fn();
    const first = a.lead('cron', work, { holdUntilAborted: true, signal: stop.signal });
    await pass(500);
    const second = group.connect().lead('cron', work, { holdUntilAborted: false });
    await pass(2_000);
    expect(work).toHaveBeenCalledTimes(1);
    stop.abort();
    await settled(Promise.all([first, second]));
    expect(work).toHaveBeenCalledTimes(2);
  });
});

it('a client reads from the leader only while it holds a lock', async () => {
  const { group, settled } = await openManualCluster();
  const client = group.connect();
  const query = vi.spyOn(RaftClient.prototype, 'query');
  onTestFinished(() => query.mockRestore());
  const read = async () => {
    query.mockClear();
    await Promise.all([client.get('k'), client.entries('k')]);
    return query.mock.calls.map(([, options]) => options?.preferLeader);
  };
  expect(await settled(client.lock('job', read))).toEqual([true, true]);
  expect(await settled(read())).toEqual([false, false]);
});
