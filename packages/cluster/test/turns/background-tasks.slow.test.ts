/**
 * No background task of a member holds the event loop. `DS_TURN_ITEMS` sets the number of messages,
 * keys or jobs, prints the figures, and applies the strict limit (docs/event-loop.md).
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { followJournal, followKv, followStore } from '@ds/index';
import { openTextIndex } from '@ds/index/text';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
// @boundaries-ignore the test reaches into the store's protocol
import { bytesOf, SPACE } from '../../../raft-store/src/format/keys.ts';
// @boundaries-ignore the test reaches into the store's protocol
import { ShardMachine } from '../../../raft-store/src/replica/machine.ts';
import { backupStores, verifyBackup } from '../../src/admin.ts';
import {
  type MemberHandle,
  openCluster,
  type StoreDefinition,
  type StoreHandle,
} from '../../src/index.ts';
import { openQueue, openTopic } from '../../src/services.ts';
import { advanceWallClock, HOUR_MS } from '../wall-clock.ts';
import { measureTurns } from './longest-turn.ts';

const GIVEN = process.env.DS_TURN_ITEMS;
const ITEMS = Number(GIVEN ?? 5_000);
/** A short run is mostly unoptimized code, on a machine whose caches other tests share. */
const LIMIT_MS = GIVEN ? 50 : 400;
const TIMEOUT_MS = 120_000 + 5 * ITEMS;
/** The items of one call that loads data. A short run still needs several calls. */
const PER_APPEND = Math.min(5_000, Math.ceil(ITEMS / 10));
const PER_BATCH = Math.min(1_000, PER_APPEND);
const JOBS_PER_ADD = 500;

const directory = mkdtempSync(join(tmpdir(), 'ds-turns-'));
let cluster: MemberHandle;

beforeAll(async () => {
  cluster = await openCluster({
    name: 'turns',
    directory: join(directory, 'member'),
    onProblem() {},
  });
}, TIMEOUT_MS);

afterAll(async () => {
  await cluster.close();
  rmSync(directory, { recursive: true, force: true });
  const { user, system } = process.cpuUsage();
  if (GIVEN) process.stdout.write(`CPU time of the run: ${Math.round((user + system) / 1e6)} s\n`);
}, TIMEOUT_MS);

async function expectShortTurns(name: string, task: () => Promise<unknown>): Promise<void> {
  const turns = await measureTurns(task);
  // Printed immediately, because a long run may be interrupted.
  if (GIVEN) process.stdout.write(`${name}: ${JSON.stringify(turns)}\n`);
  expect.soft(turns.longestMs, name).toBeLessThanOrEqual(LIMIT_MS);
}

async function fill<T>(
  item: (id: number) => T,
  write: (items: T[]) => Promise<unknown>,
  perCall = PER_APPEND,
) {
  for (let first = 0; first < ITEMS; first += perCall) {
    const length = Math.min(perCall, ITEMS - first);
    await write(Array.from({ length }, (_, at) => item(first + at)));
  }
}

const show = (id: number) => ({ id, title: `jazz night ${id % 50}` });
const put = (id: number) => ({ type: 'put', key: `show/${id}`, value: show(id) }) as const;
type Show = ReturnType<typeof show>;

const openEngine = (name: string) =>
  openLsmStore({ fileSystem: nodeFileSystem(), directory: join(directory, name) });
const TEXT = { name: 'shows', fields: { title: 1 } };

/** Creates a store, and also returns the state machine of its only shard. */
async function openStore(
  name: string,
  definition: StoreDefinition,
): Promise<[StoreHandle<Show>, ShardMachine]> {
  using open = vi.spyOn(ShardMachine, 'open');
  const store = await cluster.store<Show>(name, definition, { encoding: 'json' });
  return [store, await open.mock.results.at(-1)!.value];
}

it('the measure notices a task that yields only to microtasks', async () => {
  const { longestMs, totalMs } = await measureTurns(async () => {
    for (let count = 0; count < 300_000; count += 1) await undefined;
  });
  expect(longestMs).toBe(totalMs);
});

describe('the journal', { timeout: TIMEOUT_MS }, () => {
  it.each(['retention', 'compaction'])('%s of a topic', async (task) => {
    const topic = await openTopic(cluster, task, { partitions: 32 });
    const message = (id: number) => ({ key: `user ${id % (ITEMS / 4)}`, value: show(id) });
    await fill(message, (messages) => topic.publish(messages));
    await expectShortTurns(`topic ${task}`, async () => {
      const removed = task === 'retention' ? topic.retain({ maxRecords: 1 }) : topic.compact();
      expect(await removed).toBeGreaterThan(ITEMS / 2);
    });
  });

  it('following and deleting a stream', async () => {
    const { journal } = cluster;
    const record = (id: number) => ({ type: 'show', data: show(id) });
    await fill(record, (records) => journal.append([{ stream: 'shows/1', records }]));
    await using store = await openEngine('followJournal');
    const into = await openTextIndex({ ...TEXT, store });
    await expectShortTurns('followJournal', () =>
      followJournal(journal, {
        into,
        category: 'shows',
        once: true,
        map: ({ version, data }) => [{ type: 'put', id: `${version}`, value: data as never }],
      }),
    );
    expect(into.status().documents).toBe(ITEMS);
    await expectShortTurns('stream deletion', () => journal.deleteStream('shows/1'));
  });

  it('admitting the backlog of a queue, and replaying it', async () => {
    const producer = await openQueue(cluster, 'mails');
    await expectShortTurns('queue admission', () =>
      fill(
        (id) => ({ data: id }),
        (jobs) => producer.addMany(jobs),
        JOBS_PER_ADD,
      ),
    );
    await producer.close();
    const queue = await openQueue(cluster, 'mails');
    await expectShortTurns('queue replay', () => new Promise((done) => queue.work(done)));
    await expectShortTurns('queue closing', () => queue.close());
  });
});

describe('a Raft store', { timeout: TIMEOUT_MS }, () => {
  let shows: StoreHandle<Show>;
  let shard: ShardMachine;

  beforeAll(async () => {
    [shows, shard] = await openStore('shows', { topology: 'raft', changes: true });
    await fill(put, (writes) => shows.batch(writes), PER_BATCH);
  }, TIMEOUT_MS);

  it.each(['followStore', 'followKv'])('rebuilding a search index with %s', async (name) => {
    await using store = await openEngine(name);
    const into = await openTextIndex({ ...TEXT, store });
    const options = { into, prefix: '', once: true };
    await expectShortTurns(name, () =>
      name === 'followStore' ? followStore(shows, options) : followKv(shows, options),
    );
    expect(into.status().documents).toBe(ITEMS);
  });

  it('reading a snapshot', async () => {
    await expectShortTurns('snapshot scan', async () => {
      await using snapshot = await shows.snapshot();
      let keys = 0;
      for await (const _ of snapshot.scan()) keys += 1;
      expect(keys).toBe(ITEMS);
    });
  });

  it('a compressed and encrypted backup', async () => {
    const encryptionKey = 'k'.repeat(32);
    await expectShortTurns('backup', async () => {
      const backup = backupStores(cluster, { compress: true, encryptionKey });
      const { stores } = await verifyBackup(backup, { encryptionKey });
      expect(stores).toMatchObject([{ records: ITEMS }]);
    });
  });

  it('trimming the change feed', async () => {
    const { state } = shard;
    expect(state.counters.logEnd - state.counters.logStart).toBeGreaterThanOrEqual(ITEMS);
    await expectShortTurns('feed trimming', async () => {
      await cluster.stores.alter('shows', { changes: false });
      while (state.counters.logStart < state.counters.logEnd) await sleep(50);
    });
  });

  it('building a local index, and resharding', async () => {
    const indexes = { byTitle: { fields: 'title' } };
    await expectShortTurns('local index', () => cluster.stores.alter('shows', { indexes }));
    let entries = 0;
    for (const _ of shard.reader.range({ prefix: bytesOf(SPACE.localIndex) })) entries += 1;
    expect(entries).toBe(ITEMS);
    await expectShortTurns('resharding', () => cluster.stores.alter('shows', { shards: 2 }));
  });

  it('building a unique index, and dropping it', async () => {
    const indexes = { byId: { fields: 'id', unique: true } };
    await expectShortTurns('unique index', () => cluster.stores.alter('shows', { indexes }));
    await expectShortTurns('index removal', () =>
      cluster.stores.alter('shows', { indexes: { byId: null } }),
    );
  });
});

it('deleting expired keys', { timeout: TIMEOUT_MS }, async () => {
  const [store, { reader }] = await openStore('sessions', { topology: 'raft' });
  await fill(
    put,
    (writes) => store.batch(writes.map((each) => ({ ...each, ttlMs: HOUR_MS }))),
    PER_BATCH,
  );
  // Reads hide an expired key immediately, so only the replica shows when it is deleted.
  const [latest] = reader.range({ prefix: bytesOf(SPACE.expiry), reverse: true, limit: 1 });
  using _ = advanceWallClock(HOUR_MS);
  await expectShortTurns('expiry', async () => {
    while (reader.get(latest!.key) !== undefined) await sleep(50);
  });
});
