/**
 * A store on a real disk frees the space of its deleted and expired keys without further writes.
 * `DS_SPACE_KEYS` sets the number of keys, and prints the figures (docs/disk-space.md).
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { it } from 'vitest';
import { openCluster } from '../../src/index.ts';
import { measureTurns } from '../turns/longest-turn.ts';
import { advanceWallClock, HOUR_MS } from '../wall-clock.ts';

const GIVEN = process.env.DS_SPACE_KEYS;
const KEYS = Number(GIVEN ?? 1_000);
/** Few keys get large values, so that they still fill several tables. */
const VALUE_BYTES = Math.max(100, Math.ceil(20e6 / KEYS));
const PER_CALL = Math.min(1_000, Math.ceil(500_000 / VALUE_BYTES));
/** Only catches a hang: stores/time-bounds.heavy.test.ts checks the delay. */
const GIVE_UP_MS = 180_000;
/** Logs are preallocated and removed in segments of this size. */
const SEGMENT_BYTES = 2 ** 20;

/** The sizes of the stores' files, in bytes. */
function usage(directory: string) {
  const sizes = { tables: 0, raftLog: 0, engineLog: 0, total: 0 };
  const stores = join(directory, 'stores');
  for (const path of readdirSync(stores, { recursive: true, encoding: 'utf8' })) {
    const stats = statSync(join(stores, path), { throwIfNoEntry: false });
    if (!stats?.isFile()) continue;
    const name = basename(path);
    if (name.startsWith('lsm-table')) sizes.tables += stats.size;
    else if (name.startsWith('raft-log')) sizes.raftLog += stats.size;
    else if (name.startsWith('lsm-log')) sizes.engineLog += stats.size;
    sizes.total += stats.size;
  }
  return sizes;
}

async function inBatches(write: (keys: string[]) => Promise<unknown>): Promise<void> {
  for (let first = 0; first < KEYS; first += PER_CALL) {
    const length = Math.min(PER_CALL, KEYS - first);
    await write(Array.from({ length }, (_, at) => `session/${first + at}`));
  }
}

// An expiry is applied as a deletion, so the short run covers both.
it.for(GIVEN ? ['deleted', 'expired'] : ['expired'])(
  '%s keys free nine tenths of their tables, and the logs return to their idle size',
  { timeout: 2 * GIVE_UP_MS + KEYS },
  async (how, { expect, onTestFinished }) => {
    const directory = mkdtempSync(join(tmpdir(), 'ds-space-'));
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    await using cluster = await openCluster({ name: 'space', directory, onProblem() {} });
    const store = await cluster.store('sessions', { topology: 'raft' });
    const idle = usage(directory);
    const ttl = how === 'expired' ? { ttlMs: HOUR_MS } : {};
    await inBatches((keys) => {
      const values = randomBytes(keys.length * VALUE_BYTES);
      const valueAt = (at: number) => values.subarray(at * VALUE_BYTES, (at + 1) * VALUE_BYTES);
      return store.batch(keys.map((key, at) => ({ type: 'put', key, value: valueAt(at), ...ttl })));
    });
    const full = usage(directory);
    expect(full.tables).toBeGreaterThan((KEYS * VALUE_BYTES) / 4);

    if (how === 'deleted') {
      await inBatches((keys) => store.batch(keys.map((key) => ({ type: 'delete', key }))));
    }
    using _ = advanceWallClock(how === 'expired' ? HOUR_MS : 0);
    const [startMs, startCpu] = [performance.now(), process.cpuUsage()];
    let left = usage(directory);
    const isFreed = (): boolean =>
      left.tables < full.tables / 10 &&
      left.raftLog <= idle.raftLog + SEGMENT_BYTES &&
      left.engineLog <= idle.engineLog + SEGMENT_BYTES;
    const turns = await measureTurns(async () => {
      while (!isFreed() && performance.now() - startMs < GIVE_UP_MS) {
        await sleep(200);
        left = usage(directory);
      }
    });
    const tookMs = performance.now() - startMs;
    if (GIVEN) {
      const { user, system } = process.cpuUsage(startCpu);
      const [seconds, cpuSeconds] = [tookMs / 1e3, (user + system) / 1e6];
      console.log(`${how}: ${seconds.toFixed(1)} s, with ${cpuSeconds.toFixed(1)} s of CPU time`);
      console.log(`turns of the event loop: ${JSON.stringify(turns)}`);
      console.table({ idle, full, left });
    }
    expect(isFreed(), JSON.stringify({ idle, full, left })).toBe(true);
    expect((await store.range()).entries).toEqual([]);
  },
);
