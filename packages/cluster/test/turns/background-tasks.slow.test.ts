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
import { MemoryStore } from '@ds/storage/memory';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { backupStores, verifyBackup } from '../../src/admin.ts';
import { type MemberHandle, openCluster, type StoreHandle } from '../../src/index.ts';
import { openQueue, openTopic } from '../../src/services.ts';
import { measureTurns, type Turns } from './longest-turn.ts';

const GIVEN = process.env.DS_TURN_ITEMS;
const ITEMS = Number(GIVEN ?? 8_000);
/** A short run is mostly unoptimized code, on a machine whose caches other tests share. */
const LIMIT_MS = GIVEN ? 50 : 600;
const TIMEOUT_MS = 120_000 + 5 * ITEMS;
const PER_CALL = 500;

const directory = mkdtempSync(join(tmpdir(), 'ds-turns-'));
const figures: Record<string, Turns> = {};
let cluster: MemberHandle;

beforeAll(async () => {
  cluster = await openCluster({ name: 'turns', directory, onProblem() {} });
}, TIMEOUT_MS);

afterAll(async () => {
  await cluster.close();
  rmSync(directory, { recursive: true, force: true });
  if (GIVEN) console.table(figures);
}, TIMEOUT_MS);

async function expectShortTurns(name: string, task: () => Promise<unknown>): Promise<void> {
  figures[name] = await measureTurns(task);
  expect.soft(figures[name].longestMs, name).toBeLessThanOrEqual(LIMIT_MS);
}

async function fill<T>(item: (id: number) => T, write: (items: T[]) => Promise<unknown>) {
  for (let first = 0; first < ITEMS; first += PER_CALL) {
    const length = Math.min(PER_CALL, ITEMS - first);
    await write(Array.from({ length }, (_, at) => item(first + at)));
  }
}

const show = (id: number) => ({ title: `jazz night ${id % 50}` });
const textIndex = () =>
  openTextIndex({ store: new MemoryStore(), name: 'shows', fields: { title: 1 } });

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
    const into = await textIndex();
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
      ),
    );
    await producer.close();
    await using queue = await openQueue(cluster, 'mails');
    await expectShortTurns('queue replay', () => new Promise((done) => queue.work(done)));
  });
});

describe('a Raft store', { timeout: TIMEOUT_MS }, () => {
  let shows: StoreHandle<{ title: string }>;
  const put = (id: number) => ({ type: 'put', key: `show/${id}`, value: show(id) }) as const;

  beforeAll(async () => {
    shows = await cluster.store<{ title: string }>(
      'shows',
      { topology: 'raft', changes: true },
      { encoding: 'json' },
    );
    await fill(put, (writes) => shows.batch(writes));
  }, TIMEOUT_MS);

  it.each(['followStore', 'followKv'])('rebuilding a search index with %s', async (name) => {
    const into = await textIndex();
    const options = { into, prefix: '', once: true };
    await expectShortTurns(name, () =>
      name === 'followStore' ? followStore(shows, options) : followKv(shows, options),
    );
    expect(into.status().documents).toBe(ITEMS);
  });

  it('a compressed and encrypted backup', async () => {
    const encryptionKey = 'k'.repeat(32);
    await expectShortTurns('backup', async () => {
      const backup = backupStores(cluster, { compress: true, encryptionKey });
      const { stores } = await verifyBackup(backup, { encryptionKey });
      expect(stores).toMatchObject([{ records: ITEMS }]);
    });
  });

  it('building an index, and resharding', async () => {
    const indexes = { byTitle: { fields: 'title' } };
    await expectShortTurns('index build', () => cluster.stores.alter('shows', { indexes }));
    await expectShortTurns('resharding', () => cluster.stores.alter('shows', { shards: 2 }));
  });

  it('deleting expired keys', async () => {
    const store = await cluster.store('sessions', { topology: 'raft' }, { encoding: 'json' });
    // All keys expire at about one moment, unless the writes take longer than expected.
    const expiryMs = Date.now() + 1_000 + ITEMS / 10;
    const ttlMs = (): number => Math.max(1, Math.round(expiryMs - Date.now()));
    await fill(put, (writes) => store.batch(writes.map((each) => ({ ...each, ttlMs: ttlMs() }))));
    // Reads hide an expired key immediately, but a watch lists it until it is deleted.
    const isEmpty = async (): Promise<boolean> => {
      for await (const { type } of store.watch('')) return type === 'current';
      return false;
    };
    await expectShortTurns('expiry', async () => {
      while (!(await isEmpty())) await sleep(200);
    });
  });
});
