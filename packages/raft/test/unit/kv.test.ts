import { Bookmark } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished } from 'vitest';
import { encodeCommand, openCoordinationMachine } from '../../src/coordination.ts';
import { openRaftNode } from '../../src/index.ts';
import { createRaftKv } from '../../src/kv.ts';
import { MemoryRaftLog } from '../../src/memory.ts';

async function open(members = ['a'], timeoutMs = 60_000) {
  const transport = new MemoryNetwork().join('a');
  const machine = await openCoordinationMachine({ store: new MemoryStore() });
  const node = await openRaftNode({
    self: 'a',
    members,
    bootstrap: true,
    clusterId: 'kv',
    transport,
    machine,
    log: new MemoryRaftLog(),
    electionTimeoutMs: 20,
    heartbeatIntervalMs: 5,
    onProblem: () => {},
  });
  const kv = createRaftKv({ node, machine, transport, namespace: 'm', timeoutMs });
  onTestFinished(() => kv.close().then(() => node.close()));
  return { node, machine, kv };
}

it('ranges and watches stay within the namespace', async () => {
  const { node, machine, kv } = await open();
  await kv.put('x', '1');
  const changes = kv.watch('')[Symbol.asyncIterator]();
  await changes.next();
  expect((await changes.next()).value).toEqual({ type: 'current' });
  for (const key of ['l', 'n']) await node.propose(encodeCommand({ kind: 'put', key, value: '' }));
  const version = await kv.put('x', '2');
  expect((await changes.next()).value).toMatchObject({ key: Uint8Array.of(0x78), version });
  for (const reverse of [false, true]) {
    expect(await kv.range({ reverse })).toMatchObject({ entries: [{ version }], more: false });
  }
  expect(machine.lookup('mx')?.version).toBe(Number(version));
});

it('without a leader, a write is unavailable and a stale read succeeds', async () => {
  const { kv } = await open(['a', 'b', 'c'], 30);
  await expect(kv.put('x', '1')).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
  await expect(kv.get('x')).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
  expect(await kv.get('x', { consistency: 'stale' })).toBeUndefined();
});

it('a bookmark of another group or of an uncommitted index is rejected', async () => {
  const [one, other] = await Promise.all([open(), open()]);
  const bookmark = new Bookmark();
  await one.kv.put('x', '1', { bookmark });
  const invalid = { code: 'KV_INVALID_BOOKMARK' };
  await expect(other.kv.put('x', '1', { bookmark })).rejects.toMatchObject(invalid);
  expect(await other.kv.get('x')).toBeUndefined();
  const store = `raft-${one.node.status().configuration.group.toString(36)}`;
  bookmark.advance(store, 'log', { epoch: 0, position: 1_000 });
  const read = one.kv.get('x', { consistency: 'session', bookmark });
  await expect(read).rejects.toMatchObject(invalid);
});

it('a write that is rejected for its bookmark has no effect', async () => {
  const groups = await Promise.all([open(), open()]);
  for (const { kv } of groups) await kv.get('x');
  const bookmark = new Bookmark();
  const results = await Promise.allSettled(groups.map(({ kv }) => kv.put('x', '', { bookmark })));
  const written = await Promise.all(groups.map(async ({ kv }) => Boolean(await kv.get('x'))));
  expect(written).toEqual(results.map(({ status }) => status === 'fulfilled'));
  expect(written).toContain(false);
});

it('a batch whose fences exceed the operation limit is rejected', async () => {
  const { kv } = await open();
  const version = await kv.put('x', '1');
  const writes = Array.from(
    { length: 1_000 },
    (_, i) => ({ type: 'delete', key: `${i}` }) as const,
  );
  const fence = (length: number) => Array.from({ length }, () => ({ key: 'x', version }));
  await kv.batch(writes, { fence: fence(24) });
  await expect(kv.batch(writes, { fence: fence(25) })).rejects.toMatchObject({
    code: 'KV_TOO_LARGE',
  });
});
