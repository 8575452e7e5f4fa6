import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { runToCompletion } from '../../src/document/history/cooperative-scheduling.ts';
import { Document } from '../../src/document.ts';
import { begin } from '../../src/rooms/server-document.ts';
import { deletionOf, roomNamesIn, StoreLog } from '../../src/rooms/store-log.ts';

function setUp() {
  const store = new MemoryStore();
  const open = (name = 'a') =>
    new StoreLog(store, name, { pruneAfterMs: 100, clock: { now: () => 5 } });
  const client = new Document({ replica: 1, schema: { title: '' } });
  const edit = (log: StoreLog, title = `${client.edits}`) =>
    log.apply(client.change((draft) => void (draft.title = title)));
  /** The last byte of each key's prefix: 0 for the checkpoint, 1 for an update, 2 for the watermark. */
  const parts = () => [...store.range({})].map(({ key }) => key['rooms/a'.length + 1]);
  return { store, open, client, edit, parts };
}

/** Saves as a room does: if the log has become long, a checkpoint is built and written afterwards. */
async function saveAndCompact(log: StoreLog): Promise<void> {
  await log.save();
  if (!log.needsCheckpoint) return;
  runToCompletion(log.renewCheckpoint());
  await log.save();
}

it('saves durably, and overwrites no update after a restart', async () => {
  const { store, open, edit, parts } = setUp();
  const write = vi.spyOn(store, 'write');
  for (let restarts = 0; restarts < 3; restarts += 1) {
    const log = open();
    expect(log.isChanged).toBe(false);
    for (const _ of [1, 2]) {
      edit(log);
      await log.save();
    }
    await log.save();
  }
  expect([open().countOf(1), parts()]).toEqual([6, [1, 1, 1, 1, 1, 1]]);
  expect(write.mock.calls.every(([, options]) => options?.durable)).toBe(true);
});

it('does not count an edit as saved that arrives during a write', async () => {
  const { open, edit } = setUp();
  const log = open();
  edit(log);
  const saving = log.save();
  edit(log);
  await saving;
  expect(log.isChanged).toBe(true);
  await log.save();
  expect([log.isChanged, open().countOf(1)]).toEqual([false, 2]);
});

it('replaces a log that outgrows its checkpoint, also across restarts', async () => {
  const { open, edit, parts } = setUp();
  for (const restarts of [true, false]) {
    let log = open();
    for (const letter of 'xy') {
      if (restarts) log = open();
      edit(log, letter.repeat(9_000));
      await saveAndCompact(log);
    }
    expect(parts()).toEqual([0]);
  }
  expect(open().countOf(1)).toBe(4);
});

it('replaces a log of a thousand updates', async () => {
  const { store, open, edit, parts } = setUp();
  const first = open();
  edit(first);
  await first.save();
  const [{ key, value }] = [...store.range({})] as [{ key: Uint8Array; value: Uint8Array }];
  const copies = Array.from({ length: 997 }, (_, nth) => {
    const copy = key.slice();
    new DataView(copy.buffer).setUint16(key.length - 2, nth + 1);
    return { type: 'put', key: copy, value } as const;
  });
  await store.write(copies);
  const log = open();
  for (const keys of [999, 1]) {
    edit(log);
    await saveAndCompact(log);
    expect(parts()).toHaveLength(keys);
  }
});

it('stores the watermark, and keeps no pruned history', async () => {
  const { open, client, edit, parts } = setUp();
  const log = open();
  begin(log.document, Math.random);
  client.apply(log.document.updateSince());
  edit(log);
  await log.save();
  for (const expected of [
    [1, 2],
    [1, 2],
    [0, 2],
  ]) {
    Array.from(log.prune());
    expect(log.isChanged).toBe(true);
    await log.save();
    expect([parts(), open().mark, log.isChanged]).toEqual([expected, log.mark, false]);
  }
});

it('lists each room once, and deletes all of one room and nothing else', async () => {
  const { store, open } = setUp();
  for (const name of ['a', 'ab', '\ufeffc']) {
    const log = open(name);
    begin(log.document, Math.random);
    if (name === 'a') Array.from(log.prune());
    await log.save();
  }
  for (const key of ['other/x\0', 'rooms/own', 'rooms/\0']) {
    await store.write([
      { type: 'put', key: new TextEncoder().encode(key), value: Uint8Array.of(1) },
    ]);
  }
  expect([...roomNamesIn(store)]).toEqual(['a', 'ab', '\ufeffc']);
  await store.write([deletionOf('a')]);
  expect([...roomNamesIn(store)]).toEqual(['ab', '\ufeffc']);
});

it('counts the stored updates towards the memory limit after a restart', async () => {
  const { open, edit } = setUp();
  const log = open();
  edit(log, 'x'.repeat(1_000));
  await log.save();
  expect(open().memory).toBeGreaterThan(log.memory - 100);
});
