import { describe, expect, it, vi } from 'vitest';
import { Document } from '../../src/document.ts';
import { type Access, joinRoom, Rooms, type RoomTransport } from '../../src/rooms.ts';
import { schema, TestServer } from './test-server.ts';

describe('a room', () => {
  it('that fails to open is reported, and the server stays available', async () => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    const access = (name: string): Access => {
      if (name === 'odd') throw new TypeError('not a name of ours');
      return 'write';
    };
    const testServer = new TestServer({ access });
    const [odd, good] = [testServer.page('odd'), testServer.page('good')];
    await testServer.pass(100);
    expect(odd.room.status.problem?.reason).toBe('unavailable');
    expect(good.room.status.isConnected).toBe(true);
    expect(warn.mock.lastCall?.join()).toMatch(/'odd'.*not a name of ours/);
    warn.mockRestore();
  });

  it.each([true, undefined, 'admin'])('reports %j as an invalid access level', async (answer) => {
    const failures: unknown[] = [];
    const access = () => answer as Access;
    const testServer = new TestServer({ access, onFailure: (error) => failures.push(error) });
    const alice = testServer.page('a');
    await testServer.pass(100);
    expect(alice.room.status.isConnected).toBe(false);
    expect(String(failures[0])).toContain('must be "write" or "read" or "none", got');
  });

  it('syncs its members and no other clients', async () => {
    const testServer = new TestServer();
    const [alice, ben, eve] = [testServer.page('a'), testServer.page('a'), testServer.page('b')];
    await testServer.pass(50);
    alice.add('milk');
    await testServer.pass(100);
    expect(ben.titles()).toEqual(['milk']);
    expect(eve.titles()).toEqual([]);
    expect(alice.room.status).toMatchObject({ isConnected: true, isSaved: true, access: 'write' });
  });

  it('merges offline changes, including those from before the first join', async () => {
    const testServer = new TestServer();
    const [alice, ben] = [testServer.page('a'), testServer.page('a')];
    alice.add('before');
    testServer.network.cut('server', ben.self);
    await testServer.pass(100);
    alice.add('milk');
    ben.add('bread');
    await testServer.pass(100);
    expect(ben.room.status).toMatchObject({ isConnected: false, isSaved: false });
    testServer.network.heal('server', ben.self);
    await testServer.pass(100);
    expect(ben.titles()).toEqual(alice.titles());
    expect([...ben.titles()].sort()).toEqual(['before', 'bread', 'milk']);
    expect(ben.room.status).toMatchObject({ isConnected: true, isSaved: true });
  });

  it('gives its identity to a client that leaves as soon as it is saved', async () => {
    const testServer = new TestServer();
    const alice = testServer.page('a');
    alice.add('milk');
    alice.room.onStatus(() => alice.room.status.isSaved && alice.room.leave());
    await testServer.pass(100);
    expect(alice.room.status.isSaved).toBe(true);
    await testServer.rooms.close();
    const later = new TestServer();
    later.page('a', new Document({ replica: 5, schema })).add('milk');
    await later.pass(100);
    const { room, titles } = later.page('a', alice.document);
    await later.pass(100);
    expect(room.status.problem?.reason).toBe('another-document');
    expect(titles()).toEqual(['milk']);
  });

  it('survives a server restart', async () => {
    const testServer = new TestServer();
    const alice = testServer.page('a');
    alice.add('milk');
    await testServer.pass(100);
    alice.room.leave();
    await alice.transport.close();
    await testServer.rooms.close();
    expect([...testServer.store.range()]).toHaveLength(1);
    const other = new TestServer();
    const { store } = testServer;
    await other.rooms.close();
    other.clock.advance(1);
    const rooms = new Rooms({
      transport: other.network.join('server2'),
      store,
      clock: other.clock,
      access: () => 'write',
    });
    const ben = other.page('a');
    await other.pass(100);
    expect(ben.titles()).toEqual(['milk']);
    await rooms.close();
  });

  it('readmits readers after a disk loss, once a writer has returned', async () => {
    const may: Record<string, Access> = { 'page-1': 'write', 'page-2': 'read' };
    const access = (_room: string, peer: string): Access => may[peer] ?? 'none';
    const testServer = new TestServer({ access });
    const [writer, reader] = [testServer.page('a'), testServer.page('a')];
    writer.add('milk');
    await testServer.pass(200);
    const emptied = new TestServer({ access });
    const back = emptied.page('a', reader.document);
    await emptied.pass(1000);
    expect(back.room.status.problem?.reason).toBe('unavailable');
    emptied.page('a', writer.document);
    await emptied.pass(5000);
    expect(back.room.status).toMatchObject({ isConnected: true, isSaved: true, access: 'read' });
  });

  it('rejects updates from readers, and sends nothing to clients without access', async () => {
    const may: Record<string, Access> = { 'page-1': 'write', 'page-2': 'read', 'page-3': 'none' };
    const testServer = new TestServer({ access: (_room, peer) => may[peer] ?? 'none' });
    const [alice, ben, eve] = [testServer.page('a'), testServer.page('a'), testServer.page('a')];
    await testServer.pass(100);
    alice.add('milk');
    ben.add('bread');
    await testServer.pass(1000);
    expect(alice.titles()).toEqual(['milk']);
    expect([...ben.titles()].sort()).toEqual(['bread', 'milk']);
    expect(eve.titles()).toEqual([]);
    expect(eve.room.status).toMatchObject({ access: 'none', problem: { reason: 'no-access' } });
    // A reader sees the problem only while it has unsaved changes.
    const told: unknown[] = [];
    ben.room.onStatus(() => told.push(ben.room.status.problem?.reason));
    await testServer.pass(20_000);
    expect(ben.room.status).toMatchObject({ access: 'read', isSaved: false });
    expect([ben.room.status.problem?.reason, ...told]).not.toContain(undefined);
    may['page-2'] = 'write';
    await testServer.rooms.recheck();
    await testServer.pass(12_000);
    expect(ben.room.status).toMatchObject({ isSaved: true, problem: undefined });
    expect(alice.titles()).toEqual(ben.titles());
  });
});

describe('a server', () => {
  it('revokes and grants access of connected clients', async () => {
    let access: Access = 'write';
    const testServer = new TestServer({ access: () => access });
    const alice = testServer.page('a');
    await testServer.pass(100);
    access = 'read';
    await testServer.rooms.recheck('a');
    await testServer.pass(100);
    expect(alice.room.status.access).toBe('read');
    access = 'none';
    await testServer.rooms.recheck();
    await testServer.pass(100);
    expect(alice.room.status).toMatchObject({ access: 'none', isConnected: false });
  });

  it('ignores an access result from before a revocation', async () => {
    const answers: ((access: Access) => void)[] = [];
    const testServer = new TestServer({
      access: () => new Promise((answer) => answers.push(answer)),
    });
    const alice = testServer.page('a');
    await testServer.pass(100);
    const rechecked = testServer.rooms.recheck('a');
    answers[0]?.('write');
    await testServer.pass(100);
    expect(alice.room.status.isConnected).toBe(false);
    answers[1]?.('none');
    await rechecked;
    await testServer.pass(100);
    expect(alice.room.status).toMatchObject({ isConnected: false, access: 'none' });
  });

  it('reads and deletes a document', async () => {
    const testServer = new TestServer();
    const alice = testServer.page('a');
    alice.add('milk');
    await testServer.pass(100);
    const saved = testServer.rooms.read('a') ?? new Uint8Array(0);
    expect(Document.load(saved, { replica: 9, schema }).value).toEqual(alice.document.value);
    expect(testServer.rooms.read('b')).toBeUndefined();
    await testServer.rooms.delete('a');
    await testServer.pass(1000);
    expect([...testServer.store.range()]).toEqual([]);
    expect(alice.room.status).toMatchObject({ isConnected: false, access: 'none' });
    expect(alice.titles()).toEqual(['milk']);
  });

  it('keeps reporting a replica id conflict to its client', async () => {
    const testServer = new TestServer();
    const open = (self: string) => {
      const transport = testServer.network.join(self);
      const document = new Document({ replica: 1, schema });
      return {
        document,
        room: joinRoom(document, { name: 'a', transport, clock: testServer.clock }),
      };
    };
    const [alice, twin] = [open('alice'), open('twin')];
    testServer.network.cut('alice', 'twin');
    alice.document.change(({ todos }) => todos.push({ title: 'milk' }));
    await testServer.pass(200);
    twin.document.change(({ todos }) => todos.push({ title: 'bread' }));
    await testServer.pass(1000);
    expect(alice.room.status.problem?.reason).toBe('replica-taken');
    await testServer.pass(20_000);
    expect(alice.room.status.problem?.reason).toBe('replica-taken');
    expect(alice.room.status.isSaved).toBe(false);
  });

  it('never mixes two documents that had the same name', async () => {
    const testServer = new TestServer();
    const alice = testServer.page('a');
    alice.add('old');
    await testServer.pass(100);
    alice.room.leave();
    await testServer.rooms.delete('a');
    const ben = testServer.page('a');
    ben.add('new');
    await testServer.pass(100);
    alice.add('more');
    const room = joinRoom(alice.document, {
      name: 'a',
      transport: alice.transport,
      clock: testServer.clock,
    });
    await testServer.pass(1000);
    expect(ben.titles()).toEqual(['new']);
    expect(alice.titles()).toEqual(['old', 'more']);
    expect(room.status).toMatchObject({ isSaved: false, problem: { reason: 'another-document' } });
  });

  it('rejects a forged document identity without reporting a failure', async () => {
    const failures: unknown[] = [];
    const testServer = new TestServer({ onFailure: (error) => failures.push(error) });
    const transport = testServer.network.join('eve');
    const told: unknown[] = [];
    const channel = transport.channel('rooms', (plain) => plain);
    channel.onMessage((_from, message) => told.push(message));
    channel.send('server', { room: 'a', kind: 'join', origin: Uint8Array.of(9, 9, 9), replica: 1 });
    channel.send('server', { room: '', kind: 'join' });
    channel.send('server', { room: 'a', kind: 'update', bytes: Uint8Array.of(1) });
    await testServer.pass(100);
    expect(told).toEqual([
      { room: 'a', kind: 'refused', reason: 'not-joined' },
      { room: 'a', kind: 'refused', reason: 'another-document' },
    ]);
    expect(failures).toEqual([]);
  });

  it('rejects a client over a limit with a message, and serves the others', async () => {
    const testServer = new TestServer({
      maxDocumentBytes: 60_000,
      maxRoomsPerPeer: 1,
      maxBytesPerSecond: 100,
    });
    const [alice, ben] = [testServer.page('a'), testServer.page('b')];
    await testServer.pass(100);
    alice.add('x'.repeat(3000));
    ben.add('milk');
    await testServer.pass(300);
    expect(alice.room.status.problem?.message).toContain('is full');
    expect(ben.room.status).toMatchObject({ isSaved: true, problem: undefined });
    const { transport } = ben;
    const other = new Document({ replica: 77, schema });
    const second = joinRoom(other, { name: 'c', transport, clock: testServer.clock });
    await testServer.pass(300);
    expect(second.status.problem?.reason).toBe('too-much');
    for (let nth = 0; nth < 60; nth += 1) {
      ben.add(`${nth}`);
      await testServer.pass(50);
    }
    expect(ben.room.status).toMatchObject({ isSaved: false, problem: { reason: 'too-much' } });
    await testServer.pass(60_000);
    expect(ben.room.status).toMatchObject({ isSaved: true, problem: undefined });
  });

  it('saves changes although its open rooms alone would use up the rate', async () => {
    const testServer = new TestServer({ maxBytesPerSecond: 100 });
    const { clock } = testServer;
    const alice = testServer.page('a');
    for (let replica = 50; replica < 60; replica += 1) {
      joinRoom(new Document({ replica, schema }), {
        name: `${replica}`,
        transport: alice.transport,
        clock,
      });
    }
    for (let nth = 0; nth < 3; nth += 1) {
      alice.add('x'.repeat(6_000));
      await testServer.pass(100);
    }
    expect(alice.room.status.problem?.reason).toBe('too-much');
    await testServer.pass(100_000);
    expect(alice.room.status).toMatchObject({ isSaved: true, problem: undefined });
  });

  it.each(['beyond the rate', 'lost'])(
    'frees the place of a room whose leave is %s',
    async (how) => {
      const testServer = new TestServer({ maxRoomsPerPeer: 2, maxBytesPerSecond: 1000 });
      const { clock, network } = testServer;
      const own = network.join('page');
      const transport: RoomTransport = {
        self: own.self,
        peers: () => own.peers(),
        onPeer: (listener) => own.onPeer(listener),
        channel(name, decode) {
          const channel = own.channel(name, decode);
          let leaves = 0;
          return {
            send(to, message) {
              if (message.kind !== 'leave' || leaves++ > 0) return channel.send(to, message);
              if (how === 'lost') return 'queued';
              for (let nth = 0; nth < 600; nth += 1) channel.send(to, { room: 'z', kind: 'leave' });
              return channel.send(to, message);
            },
            onMessage: (handle) => channel.onMessage(handle),
            close: () => channel.close(),
          };
        },
      };
      const join = (name: string) =>
        joinRoom(new Document({ replica: 1, schema }), { name, transport, clock });
      const [, second] = [join('a'), join('b')];
      await testServer.pass(100);
      second.leave();
      const third = join('c');
      await testServer.pass(how === 'lost' ? 20_000 : 2_000);
      expect(third.status).toMatchObject({ isConnected: true, problem: undefined });
    },
  );

  it('saves a change that exceeds the burst, and charges all of it', async () => {
    const testServer = new TestServer({ maxBytesPerSecond: 1000 });
    const alice = testServer.page('a');
    await testServer.pass(100);
    alice.add('x'.repeat(230_000));
    await testServer.pass(1_000);
    expect(alice.room.status).toMatchObject({ isSaved: true, problem: undefined });
    alice.add('milk');
    await testServer.pass(90_000);
    expect(alice.room.status).toMatchObject({ isSaved: false, problem: { reason: 'too-much' } });
    await testServer.pass(60_000);
    expect(alice.room.status).toMatchObject({ isSaved: true, problem: undefined });
  });
});

describe('a malicious client', () => {
  const eveOf = (testServer: TestServer) => {
    const channel = testServer.network.join('eve').channel('rooms', (plain) => plain);
    return (message: object): void => void channel.send('server', message);
  };

  it('cannot exhaust memory by joining and leaving rooms', async () => {
    const testServer = new TestServer();
    const say = eveOf(testServer);
    for (let first = 0; first < 1000; first += 100) {
      const names = Array.from({ length: 100 }, (_, nth) => `${first + nth}`);
      for (const room of names) say({ room, kind: 'join', origin: new Uint8Array(0), replica: 1 });
      await testServer.pass(30);
      for (const room of names) say({ room, kind: 'leave' });
      await testServer.pass(30);
    }
    expect(Object.keys(testServer.rooms.status().rooms).length).toBeLessThanOrEqual(400);
  });

  it('is charged for an oversized document identity', async () => {
    const testServer = new TestServer({ maxBytesPerSecond: 1000 });
    const say = eveOf(testServer);
    const origin = new Uint8Array(100_000);
    for (const room of ['a', 'b', 'c']) say({ room, kind: 'join', origin, replica: 1 });
    await testServer.pass(100);
    expect(testServer.rooms.status().refused).toEqual({ 'another-document': 1, 'too-much': 2 });
  });
});

describe('users in a room', () => {
  it('see each other, until they leave or their connection is lost', async () => {
    const testServer = new TestServer();
    const [alice, ben, eve] = [testServer.page('a'), testServer.page('a'), testServer.page('b')];
    alice.room.setPresence({ name: 'Alice' });
    await testServer.pass(200);
    expect(ben.room.status.others).toEqual([{ id: 'page-1', name: 'Alice', colour: 0 }]);
    expect(alice.room.status.others).toEqual([{ id: 'page-2', name: 'Somebody', colour: 0 }]);
    expect(eve.room.status.others).toEqual([]);
    alice.room.setPresence({ colour: 3 });
    await testServer.pass(200);
    expect(ben.room.status.others).toEqual([{ id: 'page-1', name: 'Alice', colour: 3 }]);
    testServer.network.cut('server', 'page-1');
    await testServer.pass(200);
    expect(ben.room.status.others).toEqual([]);
    expect(alice.room.status.others).toEqual([]);
    testServer.network.heal('server', 'page-1');
    await testServer.pass(200);
    expect(ben.room.status.others).toHaveLength(1);
    ben.room.leave();
    await testServer.pass(200);
    expect(alice.room.status.others).toEqual([]);
  });

  it('cannot set a presence that the server would reject', async () => {
    const testServer = new TestServer();
    const [alice, ben] = [testServer.page('a'), testServer.page('a')];
    alice.room.setPresence({ name: 'Alice' });
    const cursor: object = { cursor: 'c'.repeat(980) };
    expect(() => alice.room.setPresence(cursor)).toThrow('all fields together');
    await testServer.pass(200);
    expect(ben.room.status.others).toMatchObject([{ name: 'Alice' }]);
  });

  it('leave no timer running, even if an editor closes after leave()', async () => {
    const testServer = new TestServer();
    const alice = testServer.page('a');
    await testServer.pass(100);
    alice.room.leave();
    await alice.transport.close();
    await testServer.rooms.close();
    const setTimer = vi.spyOn(testServer.clock, 'setTimer');
    alice.room.setPresence({ name: '' });
    await testServer.pass(30_000);
    expect(setTimer).not.toHaveBeenCalled();
  });
});
