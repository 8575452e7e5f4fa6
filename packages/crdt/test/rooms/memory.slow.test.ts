/** Server memory and storage for long-lived documents and malicious clients. */
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it, vi } from 'vitest';
import { OperationReader } from '../../src/document/history/operation.ts';
import { Document, pruning } from '../../src/document.ts';
import { Rooms } from '../../src/rooms.ts';
import { encodeVersion } from '../../src/sync/version-vector.ts';
import { schema, TestServer } from './test-server.ts';

describe('a pruning room', () => {
  const AGE_MS = 60_000;
  const open = (replica: number) => new Document({ replica, schema, pruning, maxUndoSteps: 1 });

  it('stays small, and catches up offline clients without local changes', async () => {
    const testServer = new TestServer({ pruneAfterMs: AGE_MS });
    const [alice, carol] = [testServer.page('a', open(1)), testServer.page('a', open(2))];
    alice.add('first');
    await testServer.pass(100);
    testServer.network.cut('server', carol.self);
    const sizes: number[] = [];
    for (let day = 0; day < 8; day += 1) {
      for (let nth = 0; nth < 50; nth += 1) {
        alice.add(`${day}.${nth}`);
        alice.document.change(({ todos }) => todos.delete(0));
        if (nth % 10 === 0) await testServer.pass(30);
      }
      testServer.clock.advance(AGE_MS);
      await testServer.pass(50);
      sizes.push([...testServer.store.range()].reduce((sum, { value }) => sum + value.length, 0));
    }
    expect(Math.max(...sizes.slice(5))).toBeLessThan(1.5 * Math.min(...sizes.slice(3, 5)));
    const ben = testServer.page('a', open(3));
    testServer.network.heal('server', carol.self);
    await testServer.pass(12_000);
    expect(alice.titles()).toEqual(['7.49']);
    for (const page of [ben, carol]) {
      expect(page.titles()).toEqual(alice.titles());
      expect(page.room.status).toMatchObject({ isSaved: true, problem: undefined });
      page.add('again');
    }
    await testServer.pass(300);
    expect(alice.titles()).toHaveLength(3);
    await testServer.rooms.close();
    const { document } = testServer.page(
      'b',
      Document.load(testServer.rooms.read('a') ?? new Uint8Array(), {
        replica: 9,
        schema,
        pruning,
      }),
    );
    expect(document.value).toEqual(alice.document.value);
  });

  it('prunes many items cooperatively while clients keep editing', async () => {
    const testServer = new TestServer({ pruneAfterMs: AGE_MS });
    const [alice, ben] = [testServer.page('a', open(1)), testServer.page('a', open(2))];
    await testServer.pass(100);
    const titles = Array.from({ length: 3000 }, (_, nth) => ({ title: `${nth}` }));
    alice.document.change(({ todos }) => todos.push(...titles));
    alice.document.change(({ todos }) => todos.delete(0));
    await testServer.pass(100);
    const early = alice.document.version();
    for (let day = 0; day < 3; day += 1) {
      ben.add('from Ben');
      await testServer.pass(100);
      testServer.clock.advance(AGE_MS);
    }
    // The watermark is written once pruning has finished.
    const mark = (): string => `${[...testServer.store.range()].at(-1)?.value}`;
    const before = mark();
    let turns = 0;
    for (; mark() === before; turns += 1) {
      ben.add(`${turns}`);
      await testServer.pass(10);
      expect(turns).toBeLessThan(1000);
    }
    expect(turns).toBeGreaterThan(20);
    await testServer.pass(12_000);
    const late = testServer.page('a', open(3));
    await testServer.pass(1_000);
    for (const { room, titles } of [alice, ben, late]) {
      expect(room.status).toMatchObject({ isSaved: true, problem: undefined });
      expect(titles()).toHaveLength(2999 + 3 + turns);
    }
    const past = (): unknown => late.document.at(early);
    expect(past).toThrow(expect.objectContaining({ code: 'CRDT_FORGOTTEN' }));
    await testServer.rooms.close();
  });

  it('reports a problem to a client with changes older than the limit, and serves the others', async () => {
    const testServer = new TestServer({ pruneAfterMs: AGE_MS });
    const [alice, dave] = [testServer.page('a', open(1)), testServer.page('a', open(2))];
    alice.add('first');
    await testServer.pass(100);
    testServer.network.cut('server', dave.self);
    dave.add('written on the way');
    for (let day = 0; day < 4; day += 1) {
      for (let nth = 0; nth < 5; nth += 1) alice.add(`${day}.${nth}`);
      await testServer.pass(50);
      testServer.clock.advance(AGE_MS);
    }
    testServer.network.heal('server', dave.self);
    await testServer.pass(12_000);
    expect(dave.room.status).toMatchObject({ isSaved: false, problem: { reason: 'forgotten' } });
    expect(dave.titles()).toEqual(['first', 'written on the way']);
    alice.add('last');
    await testServer.pass(300);
    expect(alice.room.status).toMatchObject({ isSaved: true, problem: undefined });
    expect(alice.titles()).toHaveLength(22);
    // A client without `pruning` gets the same problem.
    const plain = testServer.page('a', new Document({ replica: 5, schema }));
    await testServer.pass(300);
    expect(plain.room.status.problem?.reason).toBe('forgotten');
    await testServer.rooms.close();
  });
});

describe('the history of a document', () => {
  it('cannot be replaced by a snapshot from a client', async () => {
    const testServer = new TestServer();
    const alice = testServer.page('a');
    alice.add('milk');
    await testServer.pass(100);
    const early = alice.document.version();
    // Eve has all of Alice's events, and prunes them all.
    const options = { replica: 66, schema, pruning, maxUndoSteps: 1 };
    const eve = Document.load(alice.document.save(), options);
    eve.change(({ todos }) => todos.delete(0));
    for (let nth = 0; nth < 3; nth += 1) eve.change(({ todos }) => todos.push({ title: 'ha' }));
    expect(eve.prune(new Map())).toBeGreaterThan(3);
    const page = testServer.page('a', Document.load(eve.save(), options));
    await testServer.pass(300);
    expect(page.room.status.problem?.reason).toBe('forgotten');
    expect(alice.titles()).toEqual(['milk']);
    const kept = Document.load(testServer.rooms.read('a') ?? new Uint8Array(), {
      replica: 9,
      schema,
    });
    expect(kept.at(early).todos).toHaveLength(1);
    await testServer.rooms.close();
  });

  it('is restored from a client after the server lost its disk', async () => {
    const testServer = new TestServer();
    const options = { replica: 5, schema, pruning, maxUndoSteps: 1 };
    const alice = testServer.page('a', new Document(options));
    for (let nth = 0; nth < 9; nth += 1) alice.add(`${nth}`);
    await testServer.pass(100);
    alice.room.leave();
    alice.document.prune(new Map());
    const saved = alice.document.save();
    await testServer.rooms.delete('a');
    const again = testServer.page('a', Document.load(saved, { ...options, replica: 6 }));
    const ben = testServer.page('a', new Document({ ...options, replica: 7 }));
    await testServer.pass(2_000);
    expect(again.room.status).toMatchObject({ isSaved: true, problem: undefined });
    expect(ben.titles()).toEqual(again.titles());
    expect(ben.titles()).toHaveLength(9);
    await testServer.rooms.close();
  });
});

describe('the memory of a server', () => {
  it('is metered while an update is applied, without decoding it twice', async () => {
    const testServer = new TestServer();
    const alice = testServer.page('a');
    alice.add('first');
    await testServer.pass(100);
    const read = vi.spyOn(OperationReader.prototype, 'read');
    alice.document.change(({ todos }) => {
      for (let nth = 0; nth < 500; nth += 1) todos.push({ title: `${nth}` });
    });
    await testServer.pass(300);
    expect(alice.room.status.isSaved).toBe(true);
    // An item and its title.
    expect(read.mock.calls.length).toBe(1000);
    read.mockRestore();
    await testServer.rooms.close();
  });

  it('cannot be exhausted by a highly compressible document', async () => {
    const testServer = new TestServer({ maxDocumentBytes: 10_000_000 });
    const eve = testServer.page('a');
    for (let nth = 0; nth < 10; nth += 1) {
      eve.add('x'.repeat(50_000));
      await testServer.pass(100);
    }
    expect(eve.room.status.problem?.reason).toBe('document-full');
    const stored = [...testServer.store.range()].reduce((sum, { value }) => sum + value.length, 0);
    expect(stored).toBeLessThan(500_000);
    await testServer.rooms.close();
  });

  it('cannot be exhausted by messages that wait for a slow disk', async () => {
    const testServer = new TestServer();
    await testServer.rooms.close();
    const { store } = testServer;
    let go = (): void => {};
    const slow = new Promise<void>((resolve) => {
      go = resolve;
    });
    let held = 0;
    const network = new MemoryNetwork({ clock: testServer.clock });
    const transport = network.join('server');
    const rooms = new Rooms({
      transport: {
        self: 'server',
        peers: () => transport.peers(),
        onPeer: (listener) => transport.onPeer(listener),
        channel(name, decode) {
          const channel = transport.channel(name, decode);
          return {
            onMessage: (handle) => channel.onMessage(handle),
            close: () => channel.close(),
            send(to, message) {
              held += 'bytes' in message ? message.bytes.length : 0;
              return channel.send(to, message);
            },
          };
        },
      },
      clock: testServer.clock,
      access: () => 'write',
      store: {
        get: (key) => store.get(key),
        range: (bounds) => store.range(bounds),
        write: async (batch) => {
          await slow;
          await store.write(batch);
        },
      },
    });
    const channel = network
      .join('eve')
      .channel('rooms', (plain) => plain as { bytes?: Uint8Array });
    const document = new Document({ replica: 7, schema });
    // Random text, because the server compresses what it sends.
    const title = Array.from({ length: 20_000 }, () => Math.random().toString(36).slice(2, 7));
    document.change(({ todos }) => todos.push({ title: title.join('') }));
    channel.send('server', {
      room: 'a',
      kind: 'join',
      origin: new Uint8Array(0),
      replica: 1,
    } as never);
    await testServer.pass(50);
    channel.send('server', { room: 'a', kind: 'update', bytes: document.updateSince() } as never);
    // She repeatedly requests the whole document.
    for (let nth = 0; nth < 200; nth += 1) {
      channel.send('server', {
        room: 'a',
        kind: 'request',
        bytes: encodeVersion(new Map([[7, 0]])),
      } as never);
      await testServer.pass(10);
    }
    go();
    await testServer.pass(500);
    expect(held).toBeGreaterThan(1_000_000);
    expect(held).toBeLessThan(5_000_000);
    await rooms.close();
  });
});
