/** `openSharded` over each kind of replicated store, and over PostgreSQL. */
import { type Guarantees, type Kv, textKv } from '@ds/kv';
import { kvConformance } from '@ds/kv/conformance';
import { openPostgresKv } from '@ds/kv/postgres';
import { openSharded } from '@ds/shard';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the journal's tests own the private PostgreSQL server
import {
  describeWithPostgres,
  type PostgresServer,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { leaderless, openCluster, raft, type ShardedCluster, singleLeader } from './clusters.ts';

type Subject = Pick<ShardedCluster, 'kv' | 'others' | 'close'>;

const ORDERED = { atomic: 'shard', conflicts: 'none', conditions: true, watch: true } as const;
const ALL_READS = ['linearizable', 'session', 'stale'] as const;

/** The limits of a shard, less the space for the placement key and the envelope. */
function limits(maxKeyBytes: number, maxBatchBytes: number, maxBatchWrites = 1_000) {
  return { maxKeyBytes, maxBatchBytes, maxBatchWrites };
}

function conformance(guarantees: Guarantees, open: () => Promise<Subject>): void {
  kvConformance({ describe, it }, 'conformance', { guarantees, open, shards: ['a/', 'x/'] });
}

function moves(open: () => Promise<Subject>): void {
  it('keeps values and versions through a move, also for a stale router', async () => {
    const { kv, others, close } = await open();
    onTestFinished(close);
    const stale: Kv<string, string> = textKv(others[0]!);
    const version = await stale.put('b', 'before');
    await kv.move({ gte: 'b', lt: 'm' }, 'right');
    expect(kv.shardOf('b')).toBe('right');
    expect(await stale.get('b')).toEqual({ key: 'b', value: 'before', version });
    await stale.put('b', 'after', { if: { version } });
    await expect(kv.put('b', 'late', { if: { version } })).rejects.toMatchObject({
      code: 'KV_CONFLICT',
    });
    expect((await textKv(kv).range({})).entries).toMatchObject([{ key: 'b', value: 'after' }]);
  });
}

describe('Raft shards', () => {
  conformance({ ...ORDERED, reads: ALL_READS, acks: ['quorum'], ...limits(1_022, 1_007_552) }, () =>
    openCluster(raft),
  );
  moves(() => openCluster(raft));
});

describe('single-leader shards', () => {
  conformance(
    { ...ORDERED, reads: ALL_READS, acks: ['quorum', 'all'], ...limits(1_022, 499_776) },
    () => openCluster(singleLeader),
  );
  moves(() => openCluster(singleLeader));
});

describe('leaderless shards', () => {
  conformance(
    {
      reads: ['quorum', 'stale'],
      acks: ['quorum', 'all', 'one'],
      atomic: 'key',
      conflicts: 'siblings',
      conditions: false,
      watch: false,
      ...limits(1_022, 122_878, 1),
    },
    () => openCluster(leaderless),
  );

  it('rejects a move, because the map is fixed, and loses nothing', async () => {
    const { kv, close } = await openCluster(leaderless);
    onTestFinished(close);
    await kv.put('b', 'kept');
    const before = await kv.map();
    await expect(kv.move({ gte: 'b', lt: 'm' }, 'right')).rejects.toMatchObject({
      code: 'KV_UNSUPPORTED',
      message: expect.stringContaining('fixed'),
    });
    expect(await kv.map()).toEqual(before);
    expect((await textKv(kv).get('b'))?.value).toBe('kept');
  });
});

describeWithPostgres('PostgreSQL shards', () => {
  const servers: PostgresServer[] = [];
  let pools: pg.Pool[] = [];
  let opened = 0;
  const urls = () =>
    servers.map(({ folder }) => `postgres://postgres@${encodeURIComponent(folder)}:5432/postgres`);

  beforeAll(async () => {
    for (let i = 0; i < 4; i += 1) servers.push(await startPostgres());
    pools = urls().map((connectionString) => new pg.Pool({ connectionString }));
  });
  afterAll(async () => {
    // `end` resolves before the sockets close, so a stopping server can still terminate a session.
    for (const pool of pools) pool.on('error', () => {});
    await Promise.all(pools.map((pool) => pool.end()));
    await Promise.all(servers.map((server) => server.stop()));
  });

  async function open() {
    const schema = `s${opened++}`;
    const stores: Kv[] = [];
    const router = async () => {
      const options = { schema, pollIntervalMs: 5, timeoutMs: 60_000 };
      const [map, left, right] = (await Promise.all(
        pools.slice(0, 3).map((pool) => openPostgresKv({ pool, ...options })),
      )) as Kv[] as [Kv, Kv, Kv];
      const shards = { left, right };
      const kv = await openSharded({
        name: 'test',
        map,
        shards,
        splitAt: ['m'],
        timeoutMs: 60_000,
      });
      stores.push(kv, map, left, right);
      return kv;
    };
    const kv = await router();
    return {
      kv,
      others: [await router()],
      reopen: () => kv.close().then(router),
      async close() {
        for (const store of stores) await store.close();
      },
    };
  }

  conformance(
    { ...ORDERED, reads: ['linearizable'], acks: ['one'], ...limits(2_046, 4_169_792) },
    open,
  );
  moves(open);

  it('runs the example, which adds a fourth server under load and loses no write', async () => {
    const log = vi.spyOn(console, 'log').mockImplementation(() => {});
    const { argv } = process;
    onTestFinished(() => {
      process.argv = argv;
      log.mockRestore();
    });
    process.argv = [...argv.slice(0, 2), ...urls()];
    await import(new URL('../../examples/postgres-shards.mjs', import.meta.url).href);
    const [before, after, sums] = log.mock.calls.map(([line]) => line as string);
    const counts = (line = ''): Record<string, number> => JSON.parse(line.slice(line.indexOf('{')));
    expect(Object.keys(counts(before))).toEqual(['pg1', 'pg2', 'pg3']);
    expect(Object.keys(counts(after))).toEqual(['pg1', 'pg2', 'pg3', 'pg4']);
    for (const count of Object.values(counts(after))) expect(count).toBeGreaterThan(25);
    const [deposits, total] = sums!.match(/\d+/g)!.map(Number);
    expect(deposits).toBeGreaterThan(4);
    expect(total).toBe(deposits);
  });
});
