/** What a loaded room accepts, and what it may send while a write is in flight. */
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { Document } from '../../src/document.ts';
import { documentIdOf } from '../../src/rooms/document-identity.ts';
import { HostedRoom, type RoomHost } from '../../src/rooms/hosted-room.ts';
import { StoreLog } from '../../src/rooms/store-log.ts';
import { TimeSlicer } from '../../src/rooms/time-slicer.ts';
import { schema } from './test-server.ts';

const NO_ORIGIN = { origin: new Uint8Array(0) };

/** Opens a room whose first write waits for `finish`. */
function writingRoom() {
  const [clock, store] = [new ManualClock(), new MemoryStore()];
  const send = vi.fn<RoomHost['send']>();
  const log = new StoreLog(store, 'a', { clock, pruneAfterMs: undefined });
  const room = new HostedRoom('a', log, {
    clock,
    send,
    random: Math.random,
    pacer: undefined,
    exchangeMs: 10_000,
    maxDocumentBytes: 2 ** 20,
    slicer: new TimeSlicer(clock),
    onFailure: (error) => expect.fail(String(error)),
    warn() {},
    publish() {},
    changed() {},
    mayHaveChanged() {},
    failed: (_, error) => expect.fail(String(error)),
  });
  const write = store.write.bind(store);
  let resume = () => {};
  const writes = vi.spyOn(store, 'write').mockImplementationOnce(async (...all) => {
    await new Promise<void>((resolve) => (resume = resolve));
    return write(...all);
  });
  const add = () =>
    room.change(schema, (view) => view.change(({ todos }) => todos.push({ title: 'milk' })));
  const saved = add();
  const finish = () => {
    resume();
    return saved;
  };
  const recipients = () => [...new Set(send.mock.calls.map(([to]) => to))];
  return { room, send, clock, writes, add, finish, recipients };
}

it('sends nothing before a write is durable, and then only to remaining members', async () => {
  const { room, clock, finish, recipients } = writingRoom();
  for (const peer of ['alice', 'evicted']) room.admit(peer, 'read', NO_ORIGIN);
  await clock.run(100);
  expect([room.isSaved, recipients()]).toEqual([false, []]);
  room.remove('evicted');
  await finish();
  expect([room.isSaved, recipients()]).toEqual([true, ['alice']]);
});

it('sends nothing once it is closed', async () => {
  const { room, finish, recipients } = writingRoom();
  room.admit('alice', 'read', NO_ORIGIN);
  await Promise.all([room.close(), finish()]);
  expect(recipients()).toEqual([]);
});

it('has one write in flight at a time', async () => {
  const { clock, writes, add, finish } = writingRoom();
  const later = [add(), add()];
  await clock.run(100);
  expect(writes).toHaveBeenCalledTimes(1);
  await Promise.all([finish(), ...later]);
  expect(writes).toHaveBeenCalledTimes(2);
});

it("counts a client's edit as unconfirmed until its write is durable", async () => {
  const { room, finish } = writingRoom();
  await finish();
  room.admit('alice', 'write', NO_ORIGIN);
  const bytes = new Document({ replica: 1, schema }).change(({ todos }) =>
    todos.push({ title: 'tea' }),
  );
  room.receive('alice', { kind: 'update', bytes });
  expect(room.hasUnawaitedEdits).toBe(true);
  await room.flush();
  expect(room.hasUnawaitedEdits).toBe(false);
});

it("keeps a member's document identity when its access is checked again", async () => {
  const { room, finish } = writingRoom();
  await finish();
  const origin = documentIdOf(room.log.document, room.log.document.version());
  room.admit('alice', 'write', { origin });
  room.admit('alice', 'read', NO_ORIGIN);
  expect(room.members.get('alice')?.origin).toEqual(origin);
});

it.each([
  ['write', [], 'saved', 2],
  ['read', [{ reason: 'read-only' }], 'refused', 1],
] as const)(
  'with %s access, an update gets %j before any write, and ends as %s',
  async (access, early, kind, length) => {
    const { room, send, finish } = writingRoom();
    await finish();
    room.admit('alice', access, NO_ORIGIN);
    send.mockClear();
    const bytes = new Document({ replica: 1, schema }).change(({ todos }) =>
      todos.push({ title: 'tea' }),
    );
    room.receive('alice', { kind: 'update', bytes });
    expect(send.mock.calls.map(([, message]) => message)).toMatchObject(early);
    await room.flush();
    expect(send).toHaveBeenCalledWith('alice', expect.objectContaining({ kind }));
    expect(room.views.latest(schema).value.todos).toHaveLength(length);
  },
);
