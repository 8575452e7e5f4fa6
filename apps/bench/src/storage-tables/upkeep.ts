/** What the background work costs a program: a new index on a large table, and a burst of expiries. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { systemClock } from '@ds/clock';
import { openTables, table } from '@ds/storage';
import { openBtree } from '@ds/storage-btree';
import { inFolder } from '../folder.ts';

const RECORDS = 1_000_000;
const EXPIRING = 100_000;
const BATCH = 1_000;
/** The page cache would otherwise grow with the store, and hide what the build needs. */
const ENGINE = { durable: false, cacheBytes: 32 * 2 ** 20 } as const;

interface Session {
  readonly id: number;
  readonly user: string;
  readonly until: number;
}

export function measureUpkeep(): Promise<object> {
  return inFolder(async (folder) => ({
    'a new index on 1,000,000 records': await build(join(folder, 'build')),
    '100,000 records expire': await expire(join(folder, 'plain'), false),
    'the same with a handler': await expire(join(folder, 'handler'), true),
  }));
}

async function build(path: string): Promise<object> {
  const open = async (...indexes: 'user'[]) => {
    const sessions = table<Session>({ key: 'id', indexes });
    return openTables(await openBtree(path, ENGINE), { tables: { sessions }, onProblem() {} });
  };
  {
    await using db = await open();
    for (let id = 0; id < RECORDS; id += BATCH) await db.transact((tx) => fill(tx.sessions, id));
  }
  return watch(async () => {
    await using db = await open('user');
    if (db.sessions.find({ user: 'user-7' }).length !== 10) throw new Error('the index is wrong');
  });
}

async function expire(path: string, hasHandler: boolean): Promise<object> {
  let now = 0;
  const store = await openBtree(path, ENGINE);
  await using db = await openTables(store, {
    tables: { sessions: table<Session>({ key: 'id', indexes: ['user'], expires: 'until' }) },
    onExpire: hasHandler ? { sessions() {} } : {},
    clock: { ...systemClock, now: () => now },
  });
  for (let id = 0; id < EXPIRING; id += BATCH) await db.transact((tx) => fill(tx.sessions, id));
  await store.store.checkpoint();
  now = 1;
  return await watch(async () => {
    // They expire in the order of their keys, and `get` would hide the last before it is deleted.
    while (store.has([null, 'sessions', 0, EXPIRING - 1])) await sleep(10);
  });
}

function fill(sessions: { put(session: Session): void }, firstId: number): void {
  for (let id = firstId; id < firstId + BATCH; id += 1) {
    sessions.put({ id, user: `user-${(id * 7_919) % (RECORDS / 10)}`, until: 1 });
  }
}

/** Samples the event loop and the memory every millisecond while `work` runs. */
async function watch(work: () => Promise<void>): Promise<object> {
  const startMs = performance.now();
  let lastMs = startMs;
  let pauseMs = 0;
  let bytes = 0;
  using _ = setInterval(() => {
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    bytes = Math.max(bytes, heapUsed + arrayBuffers);
    pauseMs = Math.max(pauseMs, performance.now() - lastMs);
    lastMs = performance.now();
  }, 1);
  await work();
  return {
    seconds: (performance.now() - startMs) / 1_000,
    'longest pause of the event loop, ms': Math.max(pauseMs, performance.now() - lastMs),
    'peak heap and buffers, MB': bytes / 1e6,
  };
}
