import { readFileSync } from 'node:fs';
import { systemClock } from '@ds/clock';
import { Bookmark } from '@ds/kv';
import { seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { followChanges } from '../../src/log/change-data-capture.ts';
import { KEPT_EPOCHS } from '../../src/log/epoch-table.ts';
import { commonPrefix, openReplicaLog, type ReplicaLog } from '../../src/log/replica-log.ts';
import { decodeExtent, decodeShipping, encodeExtent } from '../../src/log/shipping-messages.ts';

const random = seededRandom(1, 'epochs');
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const open = (store = new MemoryStore(), maxLogBytes?: number): Promise<ReplicaLog> =>
  openReplicaLog({ store, cluster: 'c', kind: 'k', clock: systemClock, random, maxLogBytes });
const rowsOf = (store: MemoryStore, tag: string) => [...store.range({ prefix: bytes(tag) })];
const listing = (log: ReplicaLog) =>
  log
    .range({ gte: new Uint8Array(), lt: undefined, limit: 1000, reverse: false }, [])
    .entries.map(({ key, version }) => `${Buffer.from(key)} ${version}`);
const lost = (log: ReplicaLog) =>
  log
    .lostWrites({ limit: 1000 })
    .flatMap(({ changes }) =>
      changes.map(({ key, value }) => `${value ? '+' : '-'}${Buffer.from(key)}`),
    );

/** Commits `+key` as a put and `-key` as a delete, each in a segment of its own. */
async function write(log: ReplicaLog, ...changes: string[]): Promise<void> {
  for (const change of changes) {
    const key = bytes(change.slice(1));
    const one =
      change[0] === '+'
        ? ({ type: 'put', key, value: key } as const)
        : ({ type: 'delete', key } as const);
    log.commit(log.append([one], []).id.position);
    await log.sync();
  }
}

async function inNewEpoch(log: ReplicaLog, ...changes: string[]): Promise<void> {
  log.commit(log.startEpoch(log.last.epoch + 1).position);
  await write(log, ...changes);
}

async function age(log: ReplicaLog): Promise<void> {
  while (log.epochLoad < 1) await inNewEpoch(log, '+hot');
  await log.trimEpochs();
}

function follow(log: ReplicaLog, leader: ReplicaLog): void {
  log.accept(leader.read(log.last.position + 1, 2 ** 20));
  log.commit(leader.committed);
}

/** Installs small chunks, and reopens the receiver after each one. */
async function copy(from: ReplicaLog, to: ReplicaLog, store: MemoryStore): Promise<ReplicaLog> {
  for (let log = to; ;) {
    const chunk = from.readSnapshot(log.summary().snapshot, 32);
    await log.installSnapshot(chunk.bytes);
    await log.close();
    log = await open(store);
    if (chunk.next === undefined) return log;
  }
}

describe('trimming the epoch table', () => {
  it('keeps the history and every version, also after a restart and a snapshot', async () => {
    const [store, other] = [new MemoryStore(), new MemoryStore()];
    const log = await open(store);
    for (const key of 'abcdef') await inNewEpoch(log, `+${key}`);
    const [before, { history }] = [listing(log), log];
    await age(log);
    await age(log);
    expect(log.summary().epochs).toHaveLength(KEPT_EPOCHS + 1);
    // Only the epochs of the keys b to f remain.
    expect(rowsOf(store, 'v')).toHaveLength(5);
    await log.close();
    const reopened = await open(store);
    for (const each of [reopened, await copy(reopened, await open(other), other)]) {
      expect([each.history, listing(each).slice(0, 6)]).toEqual([history, before]);
    }
  });

  it('keeps the version that an undo brings back', async () => {
    const log = await open();
    for (const key of 'ab') await inNewEpoch(log, `+${key}`);
    const before = listing(log);
    while (log.epochLoad < 1) await inNewEpoch(log);
    await write(log, '+hot');
    const { position } = log.last;
    await write(log, '+b');
    await log.trimEpochs();
    await log.truncate(position);
    expect([log.horizon > 0, listing(log).slice(0, 2)]).toEqual([true, before]);
  });

  it('finds the exact common prefix of a trimmed and a complete log', async () => {
    const [leader, follower] = [await open(), await open()];
    while (leader.epochLoad < 1) await inNewEpoch(leader, '+hot');
    follow(follower, leader);
    const { position } = follower.last;
    await leader.trimEpochs();
    await inNewEpoch(leader, '+a');
    await write(follower, '+b');
    const extent = decodeExtent(encodeExtent(leader.summary()));
    expect(decodeShipping(['open', 1, 1, 1, encodeExtent(extent)])).toBeDefined();
    expect(commonPrefix(follower.summary(), extent)).toBe(position);
    expect(commonPrefix(extent, follower.summary())).toBe(position);
  });

  it('lets a replica from before the horizon list only what it cannot prove to be shared', async () => {
    const store = new MemoryStore();
    const [leader, late] = [await open(), await open(store)];
    await inNewEpoch(leader, '+a', '+hot');
    await inNewEpoch(leader, '-a', '+b', '+c');
    follow(late, leader);
    await write(late, '+divergent', '-b');
    await age(leader);
    const copied = await copy(leader, late, store);
    expect([lost(copied), listing(copied)]).toEqual([['+divergent', '-b'], listing(leader)]);
  });

  it('accepts an old bookmark, and resets an old change cursor', async () => {
    const log = await open();
    await inNewEpoch(log);
    await inNewEpoch(log, '+a');
    const bookmark = new Bookmark();
    log.advanceBookmark(bookmark);
    const next = async (after?: string) => {
      for await (const page of followChanges(log, { after }, new AbortController().signal))
        return page[0]!;
      throw new Error('the stream ended');
    };
    const { cursor } = await next();
    await age(log);
    await log.awaitBookmark(bookmark);
    expect(await next(cursor)).toMatchObject({ type: 'reset', reason: 'trimmed' });
  });

  it('opens a log of format 2', async () => {
    const text = readFileSync(new URL('../golden/log-v2.json', import.meta.url), 'utf8');
    const { rows, versions } = JSON.parse(text) as {
      rows: Record<string, string>;
      versions: string[];
    };
    const store = new MemoryStore();
    for (const [key, value] of Object.entries(rows)) {
      await store.write([
        { type: 'put', key: Buffer.from(key, 'hex'), value: Buffer.from(value, 'hex') },
      ]);
    }
    const log = await open(store);
    expect([log.horizon > 0, listing(log)]).toEqual([true, versions]);
  });
});

it('lists deletes that have left the log, across restarts during the snapshot', async () => {
  const store = new MemoryStore();
  const [leader, former] = [await open(), await open(store, 128)];
  await inNewEpoch(leader, '+a', '+b', '+c', '+d', '+e', '-e');
  follow(former, leader);
  await write(former, '-a', '-d', '+x', '+y', '+y', '+y', '+y', '+y');
  await inNewEpoch(leader, '+z');
  const copied = await copy(leader, former, store);
  expect(new Set(lost(copied))).toEqual(new Set(['-a', '-d', '+x', '+y']));
  expect(rowsOf(store, 'k')).toEqual([]);
});
