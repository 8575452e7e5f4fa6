/** Tests the verifier: it must detect every way in which a replica can differ. */
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { type ReadBackOptions, readBack, type Verdict } from '../../src/demo/read-back.ts';

const records = [
  { key: 'city/AD/000000', value: 'Vila' },
  { key: 'city/AD/000001', value: 'El Tarter' },
  { key: 'city/FR/000002', value: 'Lyon' },
];
const held: [string, string][] = records.map(({ key, value }) => [key, value]);
const live: [string, string][] = [['live/0/1', '7']];

const never = new AbortController().signal;
const servers: Server[] = [];

afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

/** A stub node that serves the given entries in order, two per page. */
async function node(cities: readonly [string, string][], keys = live): Promise<string> {
  const server = createServer((request, response) => {
    const { searchParams } = new URL(request.url ?? '', 'http://node');
    expect(searchParams.get('consistency')).toBe('stale');
    const all = searchParams.get('prefix') === 'city/' ? cities : keys;
    const from = Number(searchParams.get('from') ?? 0);
    const entries = all.slice(from, from + 2).map(([key, value]) => ({ key, value, version: 1 }));
    searchParams.set('from', String(from + 2));
    const next = from + 2 < all.length ? `/kv?${searchParams}` : null;
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify({ entries, next }));
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function judge(...urls: string[]): Promise<Verdict> {
  return verify({ ids: urls, untilApplied: async (httpUrl) => ({ httpUrl, lifetime: never }) });
}

function verify(cluster: ReadBackOptions['cluster']): Promise<Verdict> {
  return readBack({
    cluster,
    lastIndex: 10,
    dataSet: { name: 'cities', licence: 'none', prefix: 'city/', records },
    livePrefix: 'live/',
    live: new Map([['live/0/1', 7]]),
    onProgress: () => {},
    onNode: () => {},
    signal: never,
  });
}

describe('reading back', () => {
  it('passes when every node holds every record', async () => {
    expect(await judge(await node(held), await node(held))).toEqual({ lost: 0, wrong: 0 });
  });

  it('detects a record that one node lacks', async () => {
    expect(await judge(await node(held), await node(held.slice(1)))).toEqual({ lost: 1, wrong: 0 });
  });

  it('detects an empty node', async () => {
    expect(await judge(await node([], []))).toEqual({ lost: 4, wrong: 0 });
  });

  it('detects a wrong value', async () => {
    const changed = held.with(1, ['city/AD/000001', 'El  Tarter']);
    expect(await judge(await node(changed))).toEqual({ lost: 0, wrong: 1 });
  });

  it('detects a record that was never written', async () => {
    const more: [string, string][] = [...held, ['city/ZZ/999999', 'Atlantis']];
    expect(await judge(await node(more))).toEqual({ lost: 0, wrong: 1 });
  });

  it('is not deceived by a scan that repeats one record in place of another', async () => {
    const repeated = held.with(1, held[0]!);
    expect(await judge(await node(repeated))).toEqual({ lost: 1, wrong: 1 });
  });

  it('detects an acknowledged live put that was lost or rolled back', async () => {
    expect(await judge(await node(held, []))).toEqual({ lost: 1, wrong: 0 });
    expect(await judge(await node(held, [['live/0/1', '6']]))).toEqual({ lost: 0, wrong: 1 });
  });

  it('reads a killed node again after its restart, and leaves out a removed one', async () => {
    const lives = [
      { httpUrl: await node([]), lifetime: AbortSignal.abort() },
      { httpUrl: await node(held.slice(1)), lifetime: never },
    ];
    const untilApplied = async (id: string) => (id === 'n1' ? lives.shift() : undefined);
    expect(await verify({ ids: ['n1', 'n2'], untilApplied })).toEqual({ lost: 1, wrong: 0 });
  });

  it('accepts a live value later than the last acknowledged one', async () => {
    expect(await judge(await node(held, [['live/0/1', '8']]))).toEqual({ lost: 0, wrong: 0 });
  });
});
