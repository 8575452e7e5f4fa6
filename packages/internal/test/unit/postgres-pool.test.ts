import { expect, it, vi } from 'vitest';
import { withConnection } from '../../src/postgres/connections.ts';
import { requestClient } from '../../src/postgres/pool.ts';
import { reviewShare, shareOf } from '../../src/postgres/share.ts';

/** Like `pg`'s pool before a server that answers no handshake. */
function stalledPool(max: number) {
  const clients: object[] = [];
  const closed = new Set<number>();
  return {
    closed,
    options: { max },
    _clients: clients,
    connect() {
      const at = clients.length;
      const stream = { destroy: () => closed.add(at) };
      if (at < max) clients.push({ _connecting: true, connection: { stream } });
      return new Promise<never>(() => {});
    },
  };
}

function clockAt(nowMs: number) {
  const clock = { nowMs, monotonic: () => clock.nowMs, setTimer: () => ({ cancel() {} }) };
  return clock;
}

it.each([
  ['a component with a short timeout', 250, 10, 10_000],
  ['a component with a long timeout', 60_000, 10, 60_000],
  ['a component with a long timeout, in a full pool', 60_000, 1, 60_000],
  ['the application, in a full pool', undefined, 1, 30_000],
])('closes a handshake of %s at its own limit', (_, timeoutMs, max, limitMs) => {
  const [pool, clock] = [stalledPool(max), clockAt(0)];
  void (timeoutMs ? requestClient(pool, clock, timeoutMs) : pool.connect());
  const isClosedAt = (nowMs: number): boolean => {
    clock.nowMs = nowMs;
    void requestClient(pool, clock, 250);
    return pool.closed.has(0);
  };
  expect([0, limitMs - 1, limitMs].map(isClosedAt)).toEqual([false, false, true]);
});

it("never compares one component's clock with another's", () => {
  const pool = stalledPool(10);
  void requestClient(pool, clockAt(0), 250);
  void requestClient(pool, clockAt(3_600_000), 250);
  expect([...pool.closed]).toEqual([]);
});

it('forgets an abandoned session if a wrapped client loses the rows of several statements', async () => {
  const owner = {};
  const abandoned = new Set([{ owner, pid: 7, needsStandIn: false, ageMs: () => 1_000 }]);
  const client = { query: async () => ({ rows: undefined }) };
  const share = { size: 1, abandoned, writesInFlight: 0 };
  expect(await reviewShare(share, client as never, owner)).toBe(true);
  expect(abandoned.size).toBe(0);
});

/** One component on a pool whose reviews find every abandoned session stuck. */
function component(idleCount?: number) {
  const [release, destroy] = [vi.fn(), vi.fn()];
  const query = async () => ({ rows: [{ at: '0', state: 'stuck' }] });
  const client = {
    query,
    release,
    on() {},
    removeListener() {},
    connection: { stream: { destroy } },
  };
  const pool = { connect: async () => client, idleCount };
  const database = { pool, clock: clockAt(0), timeoutMs: 250, share: shareOf(pool, 'tests', 10) };
  const write = (answer: () => Promise<unknown>, signal?: AbortSignal) =>
    withConnection(database, { isWrite: true, signal }, (connection) => connection.watch(answer()));
  return { ...database, write, release, destroy };
}

it.each([
  ['we give up', undefined, 1],
  ["pg's query_timeout ends it", new Error('Query read timeout'), 1],
  ['a proxy resets the connection', Object.assign(new Error(), { code: 'ECONNRESET' }), 1],
  ['a pooler gives up', Object.assign(new Error(), { code: '08P01' }), 1],
  ['the server rejects it', Object.assign(new Error(), { code: '23505' }), 0],
])(
  'counts a statement, and destroys its socket, unless it has ended: %s',
  async (_, error, count) => {
    const { write, share, destroy } = component();
    const caller = new AbortController();
    const answer = () => new Promise((_, reject) => (error ? reject(error) : caller.abort()));
    const thrown = await write(answer, caller.signal).catch((reason) => reason);
    expect(thrown).toBe(error ?? caller.signal.reason);
    expect([share.abandoned.size, destroy.mock.calls.length]).toEqual([count, count]);
  },
);

it.each([
  [0, [true, false, false, true, false]],
  [1, [true, true, true, true, true]],
  [undefined, [true, true, true, true, true]],
])(
  'refused writes close their connections, but the last only once a second (%s idle)',
  async (idleCount, closed) => {
    const { write, clock, release } = component(idleCount);
    await expect(write(() => Promise.reject(new Error('lost')))).rejects.toThrow('lost');
    release.mockClear();
    for (clock.nowMs of [0, 1, 999, 1_000, 1_001]) {
      await expect(write(async () => {})).rejects.toThrow('synchronous standby');
    }
    expect(release.mock.calls.flat()).toEqual(closed);
  },
);
