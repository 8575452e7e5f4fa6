/** A client supports the same operations as a member, through any member. */
import { stallFreeClock } from '@ds/internal/stall-free-clock';
import { afterAll, describe, expect, it } from 'vitest';
import type { Change, ClusterHandle, LockHandle, MemberHandle } from '../../src/index.ts';
import { openMemoryCluster } from '../../src/memory.ts';

const group = await openMemoryCluster({ clock: stallFreeClock });
const { a, b } = group.members as Readonly<Record<'a' | 'b' | 'c', MemberHandle>>;
const client = group.connect();
afterAll(() => group.close());

/** The next `count` changes of a watch, in version order. */
async function take(changes: AsyncIterator<Change>, count: number): Promise<string[]> {
  const told: Change[] = [];
  while (told.length < count) told.push((await changes.next()).value);
  told.sort((one, other) => one.version - other.version);
  return told.map(({ key, value }) => `${key}=${JSON.stringify(value)}`);
}

describe('a client', () => {
  it('shares reads, writes and version conditions with members', async () => {
    const version = await client.put('shared', { hour: 3 }, { ifVersion: 0 });
    expect(await a.entry('shared')).toEqual({ key: 'shared', value: { hour: 3 }, version });
    await b.put('shared', Uint8Array.of(1, 2));
    expect(await client.get('shared')).toEqual(Uint8Array.of(1, 2));
    const late = client.put('shared', 'late', { ifVersion: version });
    await expect(late).rejects.toMatchObject({ code: 'CLUSTER_CONFLICT' });
    await client.delete('shared');
    expect([await a.get('shared'), await client.get('shared')]).toEqual([undefined, undefined]);
  });

  it('scans keys in the same order as a member, across several messages', async () => {
    const large = 'x'.repeat(150_000);
    const keys = ['z', 'b', '\u{1f600}', '\uffee', '\ufeffa', 'a'];
    await Promise.all(keys.map((key) => b.put(`many/${key}`, large + key)));
    const entries = await client.entries('many/');
    expect(entries).toEqual(await a.entries('many/'));
    const inOrder = ['a', 'b', 'z', '\ufeffa', '\uffee', '\u{1f600}'];
    expect(entries.map(({ key }) => key.slice(5))).toEqual(inOrder);
  });

  it('distinguishes keys that differ in an invisible character', async () => {
    await client.put('\ufeffname', 1);
    expect(await client.get('name')).toBe(undefined);
    expect(await client.get('\ufeffname')).toBe(1);
    expect((await a.entries('\ufeff')).map(({ key }) => key)).toEqual(['\ufeffname']);
  });

  it('competes with members for a lock, and is fenced like them', async () => {
    let holders = 0;
    let earlier: LockHandle | undefined;
    const work = async (held: LockHandle): Promise<void> => {
      holders += 1;
      expect(holders).toBe(1);
      earlier ??= held;
      await new Promise((resolve) => setImmediate(resolve));
      holders -= 1;
    };
    const other = group.connect();
    const all: ClusterHandle[] = [client, a, other, b, client];
    await Promise.all(all.map((one) => one.lock('turn', work)));
    const late = client.put('k', 1, { fence: earlier! });
    await expect(late).rejects.toMatchObject({ code: 'CLUSTER_LOCK_LOST' });
  });

  it('watches the current keys, then each change once', async () => {
    await a.put('config/one', 1);
    const changes = client.watch('config/')[Symbol.asyncIterator]();
    expect(await take(changes, 1)).toEqual(['config/one=1']);
    await b.put('config/two', 2);
    await b.delete('config/one');
    await b.put('config/end', 3);
    const told = ['config/two=2', 'config/one=undefined', 'config/end=3'];
    expect(await take(changes, 3)).toEqual(told);
    await changes.return?.();
  });
});

it('follows the journal across a failover, with the same validation as members', async () => {
  const cluster = await openMemoryCluster({ clock: stallFreeClock });
  const [first, second] = Object.values(cluster.members) as [MemberHandle, MemberHandle];
  const { journal } = cluster.connect();
  const placed = { type: 'placed', data: { total: 40 } };
  await journal.append([{ stream: 'order/1', records: [placed], expectedVersion: 0 }]);
  const pages = journal.read({ category: 'order', follow: true })[Symbol.asyncIterator]();
  expect((await pages.next()).value[0]).toMatchObject({ stream: 'order/1', ...placed });
  const next = pages.next();
  // The client uses this member until it closes.
  await first.close();
  await second.journal.append([{ stream: 'order/2', records: [placed] }]);
  expect((await next).value).toMatchObject([{ stream: 'order/2', version: 1 }]);
  const again = journal.append([{ stream: 'order/1', records: [placed], expectedVersion: 0 }]);
  await expect(again).rejects.toMatchObject({ code: 'JOURNAL_CONFLICT', version: 1 });
  const large = { type: 'noted', data: new Uint8Array(1_000_000) };
  await expect(journal.append([{ stream: 'a', records: [large] }])).rejects.toThrow(RangeError);
  const late = { name: 'writer', token: 1, signal: new AbortController().signal };
  const fenced = journal.append([{ stream: 'a', records: [placed] }], { fence: late });
  await expect(fenced).rejects.toMatchObject({ code: 'CLUSTER_LOCK_LOST' });
  const waiting = pages.next();
  const ended = expect(waiting).rejects.toMatchObject({ code: 'JOURNAL_CLOSED' });
  await cluster.close();
  await ended;
  for (const closed of [journal, first.journal, second.journal]) {
    await expect(closed.head('a')).rejects.toMatchObject({ code: 'JOURNAL_CLOSED' });
  }
});

it('a record as large as can be appended reaches a client', async () => {
  const data = Uint8Array.from({ length: 999_900 }, (_, i) => i);
  await client.journal.append([{ stream: 'large', records: [{ type: 'noted', data }] }]);
  for await (const [record] of client.journal.read({ stream: 'large' })) {
    expect(record!.data instanceof Uint8Array && Buffer.compare(record!.data, data)).toBe(0);
  }
});

it('reads all records of an append that is larger than a message', async () => {
  const records = Array.from({ length: 9 }, (_, i) => ({
    type: 'noted',
    data: [i, 'x'.repeat(5e4)],
  }));
  await client.journal.append([{ stream: 'many', records }]);
  const read: unknown[] = [];
  for await (const page of client.journal.read({ stream: 'many' })) {
    read.push(...page.map(({ data }) => (data as [number, string])[0]));
  }
  expect(read).toEqual(records.map((_, i) => i));
});

it('a watch fails over to another member and delivers the changes made meanwhile', async () => {
  const cluster = await openMemoryCluster({ clock: stallFreeClock });
  const [first, second] = Object.values(cluster.members) as [MemberHandle, MemberHandle];
  const watcher = cluster.connect();
  for (const key of ['changed', 'gone', 'kept']) await second.put(`k/${key}`, 1);
  const changes = watcher.watch('k/')[Symbol.asyncIterator]();
  expect(await take(changes, 3)).toEqual(['k/changed=1', 'k/gone=1', 'k/kept=1']);
  // The client uses this member until it closes.
  await first.close();
  await second.put('k/changed', 2);
  await second.put('k/new', 1);
  await second.delete('k/gone');
  const told = await take(changes, 3);
  expect(new Set(told)).toEqual(new Set(['k/changed=2', 'k/new=1', 'k/gone=undefined']));
  const next = changes.next();
  await watcher.close();
  await expect(next).rejects.toMatchObject({ code: 'CLUSTER_CLOSED' });
  await cluster.close();
});

it('after a failover, a watch reports no deletion until it has reread all keys', async () => {
  const cluster = await openMemoryCluster({ clock: stallFreeClock });
  const [first, second] = Object.values(cluster.members) as [MemberHandle, MemberHandle];
  const watcher = cluster.connect();
  // More than one message holds.
  const large = 'x'.repeat(150_000);
  for (let i = 0; i < 5; i += 1) await second.put(`k/${i}`, large);
  const changes = watcher.watch('k/')[Symbol.asyncIterator]();
  await take(changes, 5);
  await first.close();
  await second.put('k/end', 1);
  expect(await take(changes, 1)).toEqual(['k/end=1']);
  await watcher.close();
  await cluster.close();
});
