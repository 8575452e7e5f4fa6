import { describe, expect, it, vi } from 'vitest';
import { Document } from '../../src/document.ts';
import { joinRoom } from '../../src/rooms.ts';
import { schema, TestServer } from './test-server.ts';

const add = (server: TestServer, title: string): Promise<void> =>
  server.rooms.change('a', schema, ({ todos }) => todos.push({ title }));

describe('isLoaded', () => {
  it('becomes true with the last content of a large room, and survives a disconnect', async () => {
    const server = new TestServer();
    for (let nth = 0; nth < 6; nth += 1) await add(server, `${nth}`.repeat(100_000));
    const { room, titles } = server.page('a');
    const lengths = new Set<number>();
    room.onStatus(() => room.status.isLoaded && lengths.add(titles().length));
    await server.pass(300);
    expect([...lengths]).toEqual([6]);
    server.network.cut('server', 'page-1');
    await server.pass(100);
    expect(room.status).toMatchObject({ isConnected: false, isLoaded: true });
  });

  it.each([
    ['write', true],
    ['read', true],
    ['none', false],
  ] as const)('in an empty room with %s access is %s', async (access, isLoaded) => {
    const server = new TestServer({ access: () => access });
    const page = server.page('a');
    page.add('local');
    expect(page.room.status.isLoaded).toBe(false);
    await server.pass(100);
    expect(page.room.status.isLoaded).toBe(isLoaded);
  });
});

it('hasSynced tells an offline copy from a document that was never received', async () => {
  const server = new TestServer();
  await add(server, 'milk');
  const first = server.page('a');
  first.add('local');
  expect(first.room.status.hasSynced).toBe(false);
  await server.pass(100);
  expect(first.room.status.hasSynced).toBe(true);

  const copy = Document.load(first.document.save(), { replica: 2, schema });
  expect(server.page('a', copy).room.status).toMatchObject({ isLoaded: false, hasSynced: true });
});

it('a client that opens too many rooms is told so, and joins after leaving one', async () => {
  const server = new TestServer({ maxRoomsPerPeer: 1 });
  const { room, transport } = server.page('a');
  const { clock } = server;
  const second = joinRoom(new Document({ replica: 2, schema }), { name: 'b', transport, clock });
  await server.pass(100);
  expect(second.status.problem?.message).toContain('too many rooms');
  room.leave();
  await server.pass(2000);
  expect(second.status).toMatchObject({ isLoaded: true, problem: undefined });
});

describe('a server-side change', () => {
  it('sees the latest content and reaches the clients', async () => {
    const server = new TestServer();
    const page = server.page('a');
    await add(server, 'first');
    await server.pass(100);
    page.add('second');
    await server.pass(100);
    await server.rooms.change('a', schema, ({ todos }) => todos.move(1, 0));
    await server.pass(100);
    expect(page.titles()).toEqual(['second', 'first']);
    expect(server.rooms.value('a', schema)).toEqual(page.document.value);
  });

  it('is stored, and its room is unloaded afterwards', async () => {
    const server = new TestServer({ lingerMs: 50 });
    await add(server, 'milk');
    await server.pass(100);
    expect(server.rooms.status().rooms).toEqual({});
    expect(server.rooms.value('a', schema).todos).toEqual([{ title: 'milk', done: false }]);
  });

  it('leaves no trace if it throws or exceeds the limit', async () => {
    const server = new TestServer({ maxDocumentBytes: 10_000 });
    const failing = server.rooms.change('a', schema, ({ todos }) => {
      todos.push({ title: 'lost' });
      throw new Error('mistake');
    });
    await expect(failing).rejects.toThrow('mistake');
    await expect(add(server, 'x'.repeat(10_000))).rejects.toMatchObject({ code: 'CRDT_LIMIT' });
    await add(server, 'milk');
    expect(server.rooms.value('a', schema).todos).toEqual([{ title: 'milk', done: false }]);
  });

  it('rejects if the store fails or the server is closed', async () => {
    const onChange = vi.fn();
    const server = new TestServer({ onChange, onFailure: () => {} });
    vi.spyOn(server.store, 'write').mockRejectedValueOnce(new Error('disk full'));
    await expect(add(server, 'milk')).rejects.toThrow('disk full');
    expect(onChange).not.toHaveBeenCalled();
    await server.rooms.close();
    await expect(add(server, 'milk')).rejects.toMatchObject({ code: 'CRDT_CLOSED' });
  });
});

describe('onChange', () => {
  it('may change the room, and is not called for a change without effect', async () => {
    const onChange = vi.fn((name: string) =>
      server.rooms.change(name, schema, ({ todos }) => {
        for (const todo of todos) if (!todo.done) todo.done = true;
      }),
    );
    const server: TestServer = new TestServer({ onChange });
    const page = server.page('a');
    page.add('milk');
    await server.pass(200);
    expect(page.document.value.todos).toEqual([{ title: 'milk', done: true }]);
    expect(onChange).toHaveBeenCalledTimes(2);
  });

  it('reports its failure, and the room stays open', async () => {
    const error = new Error('mistake');
    const onFailure = vi.fn();
    const server = new TestServer({ onChange: () => Promise.reject(error), onFailure });
    const page = server.page('a');
    page.add('milk');
    await server.pass(100);
    expect(onFailure).toHaveBeenCalledWith(error, 'a');
    expect(page.room.status).toMatchObject({ isConnected: true, isSaved: true });
  });
});
