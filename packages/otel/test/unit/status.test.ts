import { ManualClock } from '@ds/clock/memory';
import { DataPointType } from '@opentelemetry/sdk-metrics';
import { expect, it, onTestFinished, vi } from 'vitest';
import { startSdk, startTelemetry } from '../sdk.ts';

/** Observes a status, and describes its metrics as `name type unit {attributes} value` lines. */
async function report(status: unknown, counters?: string[]): Promise<string[]> {
  const sdk = startSdk();
  startTelemetry().observe('x', { status: () => status }, { counters });
  return [...(await sdk.collect()).values()]
    .flatMap(({ descriptor: { name, unit }, dataPointType, dataPoints }) =>
      dataPoints.map(({ attributes, value }) => {
        const type = dataPointType === DataPointType.SUM ? 'counter' : 'gauge';
        const labels = Object.entries(attributes).map((entry) => entry.join('='));
        return [name.replace('ds.x.status.', ''), type, unit, ...labels, `${value}`]
          .filter(Boolean)
          .join(' ');
      }),
    )
    .slice(1);
}

it('numbers are gauges or counters in base units', async () => {
  const status = {
    entries: 2,
    hits: 3n,
    p99LoadMs: 250,
    logBytesWritten: 9,
    weight: Number.NaN,
    limit: Number.POSITIVE_INFINITY,
    removals: { expired: 1 },
    orders: 4,
  };
  expect(await report(status, ['orders'])).toEqual([
    'entries gauge 2',
    'hits counter 3',
    'p99_load gauge s 0.25',
    'log_bytes_written counter By 9',
    'removals.expired counter 1',
    'orders counter 4',
  ]);
});

it.each([
  [{ committed: 1, deadlocks: 0 }, 'counter'],
  [{ committed: 1, position: 2 }, 'gauge'],
])('committed in %j is a %s', async (status, type) => {
  expect(await report(status)).toContain(`committed ${type} 1`);
});

it('booleans, states and problems are 0 or 1, and other strings are left out', async () => {
  const status = {
    isAway: false,
    role: 'leader',
    state: 'user 7',
    self: 'a',
    server: 'localhost:4222',
    configuration: { group: 211294753, former: { group: 7 } },
    problem: 'key x',
    error: undefined,
    lastError: new Error('key y'),
  };
  expect(await report(status)).toEqual([
    'is_away gauge 0',
    'role gauge ds.state=leader 1',
    'server gauge 1',
    'problem gauge 1',
    'error gauge 0',
    'last_error gauge 1',
  ]);
});

it('items of collections are attributes, never metric names', async () => {
  const status = {
    peers: { 'node.b': { matchIndex: 5 } },
    partitions: [{ partition: 3, lag: 1 }],
    levels: [{ tables: 4 }],
    members: ['a', 'b'],
    rooms: { lobby: ['ada'] },
    input: { amount: 5 },
  };
  expect(await report(status)).toEqual([
    'peers.count gauge 1',
    'peers.match_index gauge ds.peer=node.b 5',
    'partitions.count gauge 1',
    'partitions.lag gauge ds.partition=3 1',
    'levels.count gauge 1',
    'levels.tables gauge ds.level=0 4',
    'members.count gauge 2',
    'rooms.count gauge 1',
  ]);
});

it.each([
  [[{ node: 'a', weight: 2 }], 'nodes.weight gauge ds.peer=a 2'],
  [{ g1: { commitIndex: 7 } }, 'groups.commit_index gauge ds.raft.group=g1 7'],
])('the status %j is a collection', async (status, line) => {
  expect(await report(status)).toContain(line);
});

it('a cyclic or huge status is bounded', async () => {
  const sdk = startSdk();
  const telemetry = startTelemetry();
  const cyclic: Record<string, unknown> = { size: 1 };
  cyclic.next = cyclic;
  const many = Array.from({ length: 3000 }, (_, i) => i);
  telemetry.observe('cyclic', { status: () => cyclic });
  telemetry.observe('wide', { status: () => Object.fromEntries(many.map((i) => [`f${i}`, i])) });
  telemetry.observe('long', { status: () => ({ peers: many.map((id) => ({ id, lag: 0 })) }) });
  const metrics = await sdk.collect();
  const names = [...metrics.keys()];
  expect(names.filter((name) => name.startsWith('ds.cyclic'))).toHaveLength(6);
  expect(names.filter((name) => name.startsWith('ds.wide'))).toHaveLength(200);
  expect(metrics.get('ds.long.status.peers.lag')!.dataPoints).toHaveLength(1998);
  expect(telemetry.status().overflows).toBeGreaterThan(0);
});

it('a former state and a vanished problem drop to 0, and a new field appears', async () => {
  const sdk = startSdk();
  let status: object = { role: 'leader', problem: 'slow disk' };
  startTelemetry().observe('x', { status: () => status });
  await sdk.collect();
  status = { role: 'follower', lag: 4 };
  const next = await sdk.collect();
  const points = (name: string) =>
    next
      .get(`ds.x.status.${name}`)!
      .dataPoints.map(({ attributes, value }) => [attributes['ds.state'], value]);
  expect(points('role').sort()).toEqual([
    ['follower', 1],
    ['leader', 0],
  ]);
  expect(points('problem')).toEqual([[undefined, 0]]);
  expect(await sdk.values('ds.x.status.lag')).toEqual([4]);
});

it('a source is read once per collection, until it is removed or replaced', async () => {
  const sdk = startSdk();
  const telemetry = startTelemetry();
  const sources = [1, 2, 3].map((size) => ({ status: vi.fn(() => ({ size, other: 0 })) }));
  const stops = ['a', 'a', 'b'].map((node, i) =>
    telemetry.observe('x', sources[i]!, { attributes: { node } }),
  );
  stops[0]!();
  expect(await sdk.values('ds.x.status.size')).toEqual([2, 3]);
  stops[1]!();
  await sdk.collect();
  telemetry.close();
  telemetry.observe('x', sources[0]!);
  await sdk.collect();
  expect(sources.map(({ status }) => status.mock.calls.length)).toEqual([1, 2, 3]);
  expect(telemetry.status()).toMatchObject({ state: 'closed', observed: 0 });
});

it.each([
  ['throws', () => JSON.parse('{')],
  ['rejects', () => Promise.reject(new Error('down'))],
  ['is not an object', () => 7],
])('a status that %s is reported as down, and can recover', async (_, fail) => {
  const sdk = startSdk();
  const telemetry = startTelemetry();
  const source = { status: fail as () => unknown };
  telemetry.observe('x', source);
  expect(await sdk.values('ds.x.status.up')).toEqual([0]);
  expect(telemetry.status().errors.status).toBeGreaterThan(0);
  source.status = async () => ({ size: 1 });
  expect(await sdk.values('ds.x.status.up')).toEqual([1]);
  expect(await sdk.values('ds.x.status.size')).toEqual([1]);
});

it('a status that hangs delays one collection, and is not called again', async () => {
  const sdk = startSdk();
  const clock = new ManualClock();
  const telemetry = startTelemetry({ clock });
  const status = vi.fn(() => new Promise(() => {}));
  telemetry.observe('x', { status });
  const first = sdk.values('ds.x.status.up');
  clock.advance(2000);
  expect([await first, await sdk.values('ds.x.status.up')]).toEqual([[0], [0]]);
  expect(status).toHaveBeenCalledOnce();
});

it('a source finds a meter provider that is registered later', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  startTelemetry().observe('x', { status: () => ({ size: 1 }) });
  const sdk = startSdk();
  vi.advanceTimersByTime(1000);
  expect(await sdk.values('ds.x.status.size')).toEqual([1]);
});
