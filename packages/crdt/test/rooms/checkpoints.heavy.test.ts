/** How a server builds, stores and sends checkpoints. */
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { partsOf } from '../../src/document/api/document.ts';
import { isArchive } from '../../src/document/history/serialize.ts';
import { Document, list, pruning, text } from '../../src/document.ts';
import type { RoomMessage } from '../../src/rooms/room-message.ts';
import { joinRoom, Rooms, type RoomTransport } from '../../src/rooms.ts';
import { belowOf } from '../save/random-edits.ts';
import { MemoryJournal } from './memory-journal.ts';

const schema = { title: '', note: text(), items: list('') };
type Doc = Document<typeof schema>;

function openWorld(backend: 'store' | 'journal', options: object = {}) {
  const clock = new ManualClock();
  const stored =
    backend === 'store'
      ? { store: new MemoryStore() }
      : {
          journal: Object.assign(new MemoryJournal(), { now: () => clock.now() }),
          compactOnUnload: true,
        };
  const failures: unknown[] = [];
  const start = () => {
    const network = new MemoryNetwork({ clock });
    const onFailure = (error: unknown): void => void failures.push(error);
    const common = { transport: network.join('server'), clock, onFailure, onProblem() {} };
    return {
      network,
      rooms: new Rooms({ ...common, ...stored, ...options, access: () => 'write' }),
    };
  };
  let server = start();
  let replicas = 0;
  onTestFinished(() => expect(failures).toEqual([]));

  /** @param loses decides which of the server's messages do not arrive */
  const join = (loses = (_: RoomMessage): boolean => false) => {
    const document: Doc = new Document({ replica: ++replicas, schema, pruning });
    const inner = server.network.join(`client-${replicas}`);
    const client = { document, saves: 0, send: (_: RoomMessage): unknown => undefined };
    const transport: RoomTransport = {
      self: inner.self,
      peers: () => ['server'],
      onPeer: () => () => {},
      channel(name, decode) {
        const channel = inner.channel(name, decode);
        client.send = (message) => channel.send('server', message as never);
        return {
          close: () => channel.close(),
          send: (to, message) => channel.send(to, message),
          onMessage: (handle) =>
            channel.onMessage((from, message) => {
              if (loses(message)) return;
              if (message.kind === 'update' && isArchive(message.bytes)) client.saves += 1;
              handle(from, message);
            }),
        };
      },
    };
    return Object.assign(client, { room: joinRoom(document, { name: 'a', transport, clock }) });
  };

  return {
    clock,
    join,
    get rooms() {
      return server.rooms;
    },
    /** Has an author type enough for a checkpoint, and leave. */
    async fill(first = ''): Promise<Doc> {
      const { document, room } = join();
      await clock.run(100);
      document.change((draft) => void (draft.title = first));
      for (let nth = 0; nth < 1_500; nth += 1)
        document.change(({ note }) => note.insert(nth >> 1, 'ab'));
      document.change((draft) => void (draft.title = 'typed'));
      await clock.run(1_000);
      room.leave();
      await clock.run(100);
      return document;
    },
    async restart(): Promise<void> {
      // The room is unloaded, which a journal needs for its snapshot.
      await clock.run(120_000);
      const closed = server.rooms.close();
      await clock.run(5_000);
      await closed;
      server = start();
    },
  };
}

function noise(length: number): string {
  const below = belowOf(length, 'noise');
  return Array.from({ length }, () => String.fromCharCode(33 + below(90))).join('');
}

const isOpenedFromSave = (document: Doc): boolean => partsOf(document).commits.stored !== undefined;

describe.each(['store', 'journal'] as const)('a room in a %s', (backend) => {
  it('sends an empty client its checkpoint and the later edits, also after a restart', async () => {
    const world = openWorld(backend);
    const { note } = (await world.fill()).value;
    await world.restart();
    const changed = world.rooms.change('a', schema, (draft) => void (draft.title = 'later'));
    await world.clock.run(500);
    await changed;

    const { document, room } = world.join();
    const paths: unknown[] = [];
    document.onChange((change) => void paths.push(...change.paths));
    await world.clock.run(200);
    expect([room.status.isLoaded, room.status.isSaved, isOpenedFromSave(document)]).toEqual([
      true,
      true,
      true,
    ]);
    expect(document.value).toMatchObject({ title: 'later', note });
    expect(paths).toEqual(expect.arrayContaining([['title'], ['note']]));

    const copy = Document.load(world.rooms.read('a') as Uint8Array, { replica: 0, schema });
    expect([copy.value, world.rooms.value('a', schema)]).toEqual([document.value, document.value]);
  });

  it('sends a pruned checkpoint, which has none of the pruned content', async () => {
    const world = openWorld(backend, { pruneAfterMs: 60_000 });
    await world.fill('a secret');
    // Pruning merges typed text, and would leave too few operations for a checkpoint.
    void world.rooms.change('a', schema, ({ items }) => items.push(...Array(300).fill('item')));
    for (let visit = 0; visit < 5; visit += 1) {
      const { room } = world.join();
      await world.clock.run(61_000);
      // A journal's time is that of its newest record.
      void world.rooms.change('a', schema, ({ note }) => note.insert(0, 'x'));
      await world.clock.run(1_500);
      room.leave();
    }
    await world.clock.run(100);

    const { document } = world.join();
    await world.clock.run(200);
    expect(document.value).toEqual(world.rooms.value('a', schema));
    expect(isOpenedFromSave(document)).toBe(true);
    expect(Buffer.from(document.updateSince()).includes('a secret')).toBe(false);
  });
});

it.each([
  ['one message', 0],
  ['a message after which the client asks for more', 350_000],
  ['several parts', 700_000],
])('a checkpoint of %s is followed by the edits of a new author', async (_, length) => {
  const world = openWorld('store');
  await world.fill(length > 0 ? noise(length) : '');
  await world.rooms.change('a', schema, (draft) => void (draft.title = 'later'));
  const { document, room } = world.join();
  await world.clock.run(200);
  expect([room.status.isLoaded, document.value.title, isOpenedFromSave(document)]).toEqual([
    true,
    'later',
    true,
  ]);
});

it('a client that edits before the checkpoint arrives keeps that edit, and can undo it', async () => {
  const world = openWorld('store');
  const { note } = (await world.fill()).value;
  const client = world.join();
  client.document.change((draft) => draft.note.insert(0, '!'));
  await world.clock.run(1_000);
  expect([client.saves, client.room.status.isSaved]).toEqual([1, true]);
  expect(client.document.value).toEqual(world.rooms.value('a', schema));
  client.document.undo();
  expect(client.document.value.note).toBe(note);
});

it('a client whose document closes still sends its edits, and reports the problem', async () => {
  const world = openWorld('store');
  await world.fill();
  const { document, room } = world.join();
  await world.clock.run(200);
  for (const page of partsOf(document).commits.stored?.packed ?? []) page.fill(0xff);

  document.change((draft) => void (draft.title = 'accepted'));
  await world.clock.run(200);
  expect(() => document.value).toThrow('corrupt save');
  expect(room.status).toMatchObject({ isSaved: true, problem: { reason: 'corrupt-save' } });
  expect(world.rooms.value('a', schema).title).toBe('accepted');
});

it('anti-entropy makes up for a lost checkpoint', async () => {
  const world = openWorld('store');
  const author = await world.fill();
  const { document } = world.join(
    (message) => message.kind === 'update' && isArchive(message.bytes),
  );
  await world.clock.run(11_000);
  expect([document.value, isOpenedFromSave(document)]).toEqual([author.value, false]);
});

it('a server takes no save from a client', async () => {
  const world = openWorld('store');
  const client = world.join();
  await world.clock.run(100);
  const forger: Doc = new Document({ replica: 99, schema });
  forger.change((draft) => void (draft.title = 'forged'));
  client.send({ room: 'a', kind: 'update', bytes: forger.save() });
  client.send({ room: 'a', kind: 'join', origin: forger.save(), replica: 1 });
  await world.clock.run(100);
  expect(world.rooms.value('a', schema).title).toBe('');
});

it('a room serves its clients while it builds a checkpoint, and loses none of their edits', async () => {
  const world = openWorld('store');
  const { clock } = world;
  await world.fill();

  // From here on each reading of the clock takes a millisecond, and timers fire only when told.
  let readings = 0;
  const { monotonic } = ManualClock.prototype;
  vi.spyOn(clock, 'monotonic').mockImplementation(() => monotonic.call(clock) + readings++);
  const slices: (() => void)[] = [];
  const { setTimer } = ManualClock.prototype;
  vi.spyOn(clock, 'setTimer').mockImplementation((delayMs, fire) => {
    if (delayMs > 0 || !new Error().stack?.includes('time-slicer'))
      return setTimer.call(clock, delayMs, fire);
    slices.push(fire);
    return { cancel() {} };
  });
  const { note } = (await world.fill()).value;
  expect(slices).toHaveLength(1);

  const meanwhile = world.join();
  await clock.run(200);
  expect([meanwhile.saves, meanwhile.document.value.note]).toEqual([1, note]);
  for (let count = 0; slices.length > 0; count += 1) {
    slices.pop()?.();
    if (count > 3) continue;
    meanwhile.document.change((draft) => void (draft.title = `slice ${count}`));
    await clock.run(100);
    expect(meanwhile.room.status.isSaved).toBe(true);
  }

  await clock.run(100);
  meanwhile.room.leave();
  await world.restart();
  expect(world.rooms.value('a', schema)).toMatchObject({ title: 'slice 3', note });
});
