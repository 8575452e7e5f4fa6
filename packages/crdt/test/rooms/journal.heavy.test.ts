/** Rooms on servers that share a journal. The faults are in ../simulation/journal-rooms.ts. */
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Document } from '../../src/document.ts';
import { decodeErasure } from '../../src/rooms/journal/eraser.ts';
import { decodeSnapshot, EntryAssembler } from '../../src/rooms/journal/records.ts';
import { decodeSignal } from '../../src/rooms/journal/signals.ts';
import {
  CrdtError,
  importRooms,
  type JournalRoomsOptions,
  joinRoom,
  Rooms,
} from '../../src/rooms.ts';
import golden from '../golden/rooms-journal-1.json' with { type: 'json' };
import erasure from '../golden/rooms-journal-erasure-1.json' with { type: 'json' };
import { failure, MemoryJournal } from './memory-journal.ts';
import { presence, schema, TestServer } from './test-server.ts';

/** Servers and clients on one clock. Each client has a network of its own server. */
class Site {
  readonly clock = new ManualClock();
  readonly journal = new MemoryJournal();
  readonly failures: unknown[] = [];
  #pages = 100;

  server(options: Partial<JournalRoomsOptions> = {}) {
    const { clock, journal } = this;
    const network = new MemoryNetwork({ clock });
    const onFailure = (error: unknown) => void this.failures.push(error);
    const transport = network.join('server');
    const rooms = new Rooms({
      transport,
      journal,
      clock,
      access: () => 'write',
      onFailure,
      ...options,
    });
    onTestFinished(() => rooms.close());
    const page = (name: string, document = new Document({ replica: ++this.#pages, schema })) => {
      const self = `page-${document.replica}`;
      const transport = network.join(self);
      for (const other of transport.peers()) if (other !== 'server') network.cut(self, other);
      const room = joinRoom(document, { name, transport, presence, clock });
      const add = (title: string) => document.change(({ todos }) => todos.push({ title }));
      return { self, document, room, add, titles: () => titlesOf(document.value) };
    };
    const add = (room: string, title: string) =>
      rooms.change(room, schema, ({ todos }) => todos.push({ title }));
    const titles = async (room: string) => {
      await rooms.load(room);
      return titlesOf(rooms.value(room, schema));
    };
    return { rooms, page, add, titles };
  }

  async pass(ms: number, stepMs = 25): Promise<void> {
    for (let passed = 0; passed < ms; passed += stepMs) {
      this.clock.advance(stepMs);
      await new Promise(setImmediate);
    }
  }

  types(): string[] {
    return this.journal.records
      .filter(({ stream }) => !/(signals|erasures)$/.test(stream))
      .map(({ type }) => type);
  }
}

const titlesOf = ({ todos }: { todos: readonly { title: string }[] }) =>
  todos.map(({ title }) => title);
const noise = (length: number): string =>
  Array.from({ length: length / 8 }, () => Math.random().toString(36).slice(2, 10)).join('');

describe('servers that share a journal', () => {
  it("show each other's edits and users, and call onChange where an edit arrived", async () => {
    const site = new Site();
    const calls: string[] = [];
    const [one, two] = ['one', 'two'].map((id) => site.server({ onChange: () => calls.push(id) }));
    const [alice, ben] = [one!.page('a'), two!.page('a')];
    await site.pass(100);
    alice.add('milk');
    alice.room.setPresence({ name: 'Alice' });
    await site.pass(700);
    expect(ben.titles()).toEqual(['milk']);
    expect(ben.room.status.others).toMatchObject([{ id: alice.self, name: 'Alice' }]);
    expect(calls).toEqual(['one']);
    await one!.rooms.close();
    await site.pass(100);
    expect([ben.room.status.others, site.failures]).toEqual([[], []]);
  });

  it('drop the users of a server that has gone silent', async () => {
    const site = new Site();
    const { journal } = site;
    let isDead = false;
    const dying = Object.create(null, {
      append: {
        value: (writes: never) =>
          isDead ? Promise.reject(failure('JOURNAL_FAILED')) : journal.append(writes),
      },
    });
    for (const name of ['read', 'retain', 'checkpoint', 'moveCheckpoint'] as const)
      dying[name] = journal[name].bind(journal);
    site.server({ journal: dying }).page('a');
    const ben = site.server().page('a');
    await site.pass(700);
    await site.pass(60_000, 500);
    expect(ben.room.status.others).toHaveLength(1);
    isDead = true;
    await site.pass(41_000, 500);
    expect([ben.room.status.others, site.failures.length]).toEqual([[], 1]);
    expect(journal.records.length).toBeLessThan(10);
  });

  it('keep presence out of the journal if asked to', async () => {
    const site = new Site();
    const pages = [1, 2].map(() => site.server({ sharePresence: false }).page('a'));
    await site.pass(700);
    expect([pages[0]!.room.status.others, site.journal.records]).toEqual([[], []]);
  });

  it('make no queries for idle rooms', async () => {
    const site = new Site();
    const { add, rooms } = site.server({ lingerMs: 60_000 });
    for (let room = 0; room < 50; room += 1) await add(`${room}`, 'milk');
    await site.pass(200);
    const { queries } = site.journal;
    await site.pass(30_000, 1_000);
    expect(Object.keys(rooms.status().rooms)).toHaveLength(50);
    expect(site.journal.queries).toBe(queries);
  });

  it('withdraw access on every server', async () => {
    const site = new Site();
    const banned = new Set<string>();
    const access = (_: string, peer: string) => (banned.has(peer) ? 'none' : 'write');
    const [one, two] = [site.server({ access }), site.server({ access })];
    const [eve, ben] = [two.page('a'), two.page('a')];
    await site.pass(100);
    banned.add(eve.self);
    await one.rooms.recheck();
    await site.pass(50);
    await one.add('a', 'secret');
    await site.pass(100);
    expect([eve.room.status.problem?.reason, eve.titles(), ben.titles()]).toEqual([
      'no-access',
      [],
      ['secret'],
    ]);
  });

  it('send no later change to a client while its access is checked again', async () => {
    const site = new Site();
    const answers = new Map<string, (access: 'write' | 'none') => void>();
    let isSlow = false;
    const one = site.server();
    const two = site.server({
      access: (_, peer) => (isSlow ? new Promise((answer) => answers.set(peer, answer)) : 'write'),
    });
    await one.add('a', 'public');
    const [eve, ben, unanswered] = [two.page('a'), two.page('a'), two.page('a')];
    await site.pass(700);
    isSlow = true;
    await one.rooms.recheck('a');
    await one.add('a', 'secret');
    await site.pass(100);
    isSlow = false;
    answers.get(eve.self)!('none');
    answers.get(ben.self)!('write');
    await site.pass(100);
    expect([eve.titles(), eve.room.status.access]).toEqual([['public'], 'none']);
    expect([ben.titles(), unanswered.titles()]).toEqual([['public', 'secret'], ['public']]);
    await site.pass(25_000, 250);
    expect([eve.titles(), unanswered.titles()]).toEqual([['public'], ['public', 'secret']]);
  });

  it.each([
    'edits',
    'is joined by another',
    'is still joining',
    'shares a server with the writer',
    'shares a server with the change',
  ])(
    'send no later change to a removed user who %s, although the live reader lags',
    async (event) => {
      const site = new Site();
      const { journal, clock } = site;
      const sleep = (ms: number) => new Promise<void>((resolve) => clock.setTimer(ms, resolve));
      const read = journal.read.bind(journal);
      let [isLagging, banned] = [false, ''];
      journal.read = async function* (options) {
        for await (const page of read(options)) {
          if (options.follow && isLagging) await sleep(1_000);
          yield page;
        }
      };
      const access = async (_: string, peer: string) => {
        const level = peer === banned ? 'none' : 'write';
        await sleep(200);
        return level;
      };
      const [one, two] = [site.server(), site.server({ access })];
      await one.add('a', 'public');
      const [eve, ben] = [two.page('a'), event.endsWith('writer') ? two.page('a') : undefined];
      await site.pass(event === 'is still joining' ? 100 : 1_000);
      [isLagging, banned] = [true, eve.self];
      await one.rooms.recheck('a');
      if (ben !== undefined) ben.add('secret');
      else await (event.endsWith('change') ? two : one).add('a', 'secret');
      if (event === 'edits') eve.add('typed');
      if (event === 'is joined by another') two.page('a');
      await site.pass(3_000);
      expect(eve.titles()).not.toContain('secret');
      expect([eve.room.status.access, site.failures]).toEqual(['none', []]);
      expect(await one.titles('a')).toContain('secret');
    },
  );

  it('save and forward edits with no read besides the live one', async () => {
    const site = new Site();
    const [one, two] = [site.server(), site.server()];
    await one.add('a', 'first');
    const [alice, ann, ben] = [one.page('a'), one.page('a'), two.page('a')];
    await site.pass(1_000);
    const read = vi.spyOn(site.journal, 'read');
    for (let edits = 2; edits < 10; edits += 1) {
      alice.add('next');
      await site.pass(100, 5);
      expect([ann.titles().length, ben.titles().length]).toEqual([edits, edits]);
      expect(alice.room.status.isSaved).toBe(true);
    }
    expect(read).not.toHaveBeenCalled();
  });

  it('withdraw access on a server that missed the request', async () => {
    const site = new Site();
    let access: 'write' | 'none' = 'write';
    const eve = site.server({ access: () => access }).page('a');
    await site.pass(500);
    access = 'none';
    // Both are appended, and the first is removed, before the server's reader runs.
    const stream = 'crdt-rooms/signals';
    for (const type of ['recheck', 'unknown'])
      void site.journal.append([{ stream, records: [{ type, data: {} }] }]);
    void site.journal.retain(stream, { fromVersion: site.journal.records.at(-1)!.version });
    await site.pass(500);
    expect(eve.room.status.problem?.reason).toBe('no-access');
  });

  it('disturb no other room when a deletion removes records that a server has not read', async () => {
    const site = new Site();
    const { journal, clock } = site;
    const read = journal.read.bind(journal);
    const [readStreams, asked] = [new Set<string | undefined>(), new Set<string>()];
    journal.read = async function* (options) {
      readStreams.add(options.stream?.split('/').at(-1));
      for await (const page of read(options)) {
        yield page;
        if (options.follow) await new Promise<void>((resolve) => clock.setTimer(200, resolve));
      }
    };
    const one = site.server();
    const access = (room: string) => {
      asked.add(room);
      return 'write' as const;
    };
    const two = site.server({ access });
    await one.add('edited', 'milk');
    const [ben, eve] = [two.page('edited'), two.page('deleted'), two.page('idle')];
    await site.pass(1_000);
    await one.add('edited', 'tea');
    await site.pass(25);
    await Promise.all([one.add('edited', 'jam'), one.add('deleted', 'secret'), site.pass(50)]);
    await one.rooms.delete('deleted');
    for (const set of [readStreams, asked]) set.clear();
    await site.pass(1_000);
    expect([ben.titles(), eve.room.status.problem?.reason]).toEqual([
      ['milk', 'tea', 'jam'],
      'no-access',
    ]);
    expect([[...asked], readStreams.has('idle'), site.failures]).toEqual([['deleted'], false, []]);
  });

  it('delete a room everywhere, and let its name be used again', async () => {
    const site = new Site();
    const [one, two] = [site.server(), site.server()];
    await one.add('a', 'secret');
    const ben = two.page('a');
    await site.pass(100);
    await one.rooms.delete('a');
    await site.pass(1_000);
    expect([ben.room.status.problem?.reason, site.types()]).toEqual(['no-access', ['deleted']]);
    await two.add('a', 'new');
    expect([await one.titles('a'), site.failures]).toEqual([['new'], []]);
  });

  it.each(['one server with a store', 'two servers'])(
    'keep a room deleted although a join was granted just before, on %s',
    async (kind) => {
      const site = new Site();
      let level: 'write' | 'none' = 'write';
      const access = () => {
        const result = level;
        return new Promise<typeof level>((resolve) =>
          site.clock.setTimer(200, () => resolve(result)),
        );
      };
      const stored = { access, journal: undefined, store: new MemoryStore() } as never;
      const one = site.server(kind === 'two servers' ? { access } : stored);
      const two = kind === 'two servers' ? site.server({ access }) : one;
      const document = new Document({ replica: 7, schema });
      await one.add('a', 'secret');
      await one.rooms.load('a');
      document.apply(Document.load(one.rooms.read('a')!, { replica: 0, schema }).updateSince());
      const ben = two.page('a', document);
      await site.pass(100);
      level = 'none';
      await one.rooms.delete('a');
      await site.pass(1_000);
      expect([ben.room.status.problem?.reason, await one.titles('a')]).toEqual(['no-access', []]);
    },
  );

  it('call access once per recheck, and let no recheck delay that of another room', async () => {
    const site = new Site();
    const { clock, journal } = site;
    const calls: string[] = [];
    let isWithdrawn = false;
    const access = async (room: string) => {
      calls.push(room);
      await new Promise<void>((resolve) => void clock.setTimer(150, resolve));
      return isWithdrawn && room === 'a' ? 'none' : 'write';
    };
    const network = new MemoryNetwork({ clock });
    const rooms = new Rooms({ transport: network.join('server'), journal, clock, access });
    onTestFinished(() => rooms.close());
    const transport = network.join('eve');
    for (const name of ['a', 'b']) {
      joinRoom(new Document({ replica: 1, schema }), { name, transport, clock });
    }
    await site.pass(400);
    calls.length = 0;
    isWithdrawn = true;
    const rechecks = [rooms.recheck('a')];
    for (let count = 0; count < 10; count += 1) {
      rechecks.push(rooms.recheck('b'));
      await site.pass(50);
    }
    expect(rooms.status().rooms).toEqual({ a: [], b: ['eve'] });
    await site.pass(200);
    await Promise.all(rechecks);
    expect(calls).toEqual(['a', ...Array(10).fill('b')]);
  });

  it('call onChange for an edit that was appended as an outage began', async () => {
    const site = new Site();
    const { journal } = site;
    const [append, read] = [journal.append.bind(journal), journal.read.bind(journal)];
    let isDown = false;
    vi.spyOn(journal, 'read').mockImplementation(async function* (options) {
      for await (const page of read(options)) {
        if (isDown) throw failure('JOURNAL_FAILED');
        yield page;
      }
    });
    const onChange = vi.fn();
    const page = site.server({ onChange, sharePresence: false }).page('a');
    await site.pass(100);
    vi.spyOn(journal, 'append').mockImplementationOnce(async (writes) => {
      isDown = true;
      await append(writes);
      throw failure('JOURNAL_FAILED');
    });
    page.add('milk');
    await site.pass(2000, 100);
    expect([page.room.status.problem?.reason, onChange.mock.calls]).toEqual(['unavailable', []]);
    isDown = false;
    await site.pass(10_000, 250);
    expect([page.room.status.isSaved, onChange.mock.calls]).toEqual([true, [['a']]]);
  });

  it('call onChange for a write that went stale or failed after it was appended', async () => {
    const site = new Site();
    const { journal } = site;
    const [append, read] = [journal.append.bind(journal), journal.read.bind(journal)];
    const [onChange, onFailure] = [vi.fn(), vi.fn()];
    const { add, titles, page } = site.server({ onChange, onFailure, sharePresence: false });
    const alice = page('a');
    await Promise.all([add('a', 'milk'), site.pass(200)]);
    onChange.mockClear();
    vi.spyOn(journal, 'append').mockImplementationOnce(async (writes) => {
      await append(writes);
      vi.spyOn(journal, 'read').mockImplementationOnce(() => {
        throw failure('JOURNAL_REMOVED');
      });
      throw failure('JOURNAL_FAILED');
    });
    alice.add('eggs');
    await site.pass(1000);
    expect([alice.room.status.isSaved, onChange.mock.calls]).toEqual([true, [['a']]]);

    vi.spyOn(journal, 'append').mockImplementationOnce(async (writes) => {
      await append(writes);
      vi.spyOn(journal, 'read').mockImplementation(() => {
        throw new Error('down');
      });
      throw failure('JOURNAL_FAILED');
    });
    // The change is stored, so only `onFailure` hears of the read.
    await add('a', 'tea');
    expect(onFailure).toHaveBeenCalledWith(new Error('down'), 'a');
    vi.spyOn(journal, 'read').mockImplementation(read);
    expect([await titles('a'), onChange.mock.calls.length]).toEqual([['milk', 'eggs', 'tea'], 2]);
  });

  it('reject a change with its unknown outcome if the room cannot be loaded again', async () => {
    const site = new Site();
    const { add } = site.server({ sharePresence: false });
    await Promise.all([add('a', 'milk'), site.pass(200)]);
    const unknown = failure('JOURNAL_FAILED', { isOutcomeUnknown: true });
    vi.spyOn(site.journal, 'append').mockImplementationOnce(async () => {
      vi.spyOn(site.journal, 'read')
        .mockThrow(failure('JOURNAL_FAILED'))
        .mockThrowOnce(failure('JOURNAL_REMOVED'));
      throw unknown;
    });
    await expect(add('a', 'tea')).rejects.toBe(unknown);
  });

  it('never show a run of change that is then discarded', async () => {
    const site = new Site();
    const [one, two] = [site.server(), site.server()];
    await one.add('a', 'list');
    const append = site.journal.append.bind(site.journal);
    let seen: string[] = [];
    vi.spyOn(site.journal, 'append').mockImplementationOnce(async (writes) => {
      await two.add('a', 'Ben');
      seen = await one.titles('a');
      return append(writes);
    });
    await one.rooms.change('a', schema, ({ todos }) => {
      if (todos.length === 1) todos.push({ title: 'Alice' });
    });
    expect(seen).toEqual(['list', 'Ben']);
    expect(await one.titles('a')).toEqual(seen);
  });

  it.each([
    ['late', 'resolved'],
    ['lost', 'JOURNAL_FAILED'],
  ])('do not repeat a change whose room is deleted while its reply is %s', async (reply, end) => {
    const site = new Site();
    // The live reader lags, or it would see the change before the deletion removes it.
    const read = site.journal.read.bind(site.journal);
    site.journal.read = async function* (options) {
      if (options.follow) await new Promise<void>((resolve) => site.clock.setTimer(50, resolve));
      yield* read(options);
    };
    const [one, two] = [site.server(), site.server()];
    await one.add('a', 'list');
    const append = site.journal.append.bind(site.journal);
    vi.spyOn(site.journal, 'append').mockImplementationOnce(async (writes) => {
      const result = await append(writes);
      await two.rooms.delete('a');
      if (reply === 'lost') throw failure('JOURNAL_FAILED');
      await site.pass(200);
      return result;
    });
    const outcome = await one.add('a', 'job').then(
      () => 'resolved',
      ({ code }) => code,
    );
    expect([outcome, await one.titles('a')]).toEqual([end, []]);
  });

  it('remove the presence that a closed server has left behind', async () => {
    const site = new Site();
    const [one, two] = [site.server(), site.server()];
    await two.rooms.load('b');
    one.page('a').room.setPresence({ name: 'Alice' });
    await site.pass(500);
    await one.rooms.close();
    expect(JSON.stringify(site.journal.records)).toContain('Alice');
    await site.pass(31_000, 1000);
    expect(JSON.stringify(site.journal.records)).not.toContain('Alice');
  });

  it('admit a client whose first call of access never settles', async () => {
    const site = new Site();
    let calls = 0;
    const access = () => (++calls > 1 ? 'write' : new Promise<never>(() => {}));
    const alice = site.server({ access }).page('a');
    await site.pass(1_000);
    expect(alice.room.status.isLoaded).toBe(true);
  });

  it('write one watermark per period, although the live reader lags', async () => {
    const site = new Site();
    const { journal, clock } = site;
    journal.now = () => clock.now();
    const read = journal.read.bind(journal);
    journal.read = async function* (options) {
      for await (const page of read(options)) {
        if (options.follow) await new Promise<void>((resolve) => clock.setTimer(200, resolve));
        yield page;
      }
    };
    const alice = site.server({ pruneAfterMs: 60_000 }).page('a');
    await site.pass(100);
    alice.add('milk');
    await site.pass(1_000);
    expect(site.types().filter((type) => type === 'snapshot')).toHaveLength(2);
  });

  it('share a presence that was cut in the middle of an emoji', async () => {
    const site = new Site();
    const [alice, ben] = [site.server().page('a'), site.server().page('a')];
    alice.room.setPresence({ name: 'Alice😀'.slice(0, 6) });
    await site.pass(700);
    expect(ben.room.status.others).toMatchObject([{ name: 'Alice\ufffd' }]);
  });

  it('serialize changes, with one replica id per server', async () => {
    const site = new Site();
    const servers = [site.server(), site.server(), site.server()];
    await servers[0]!.add('a', 'first');
    let runs = 0;
    const all = servers.flatMap(({ rooms }) =>
      Array.from({ length: 10 }, () =>
        rooms.change('a', schema, ({ todos }) => {
          runs += 1;
          todos.push({ title: `${todos.length}` });
        }),
      ),
    );
    await Promise.all([...all, site.pass(2_000)]);
    expect((await servers[1]!.titles('a')).slice(1)).toEqual(all.map((_, nth) => `${nth + 1}`));
    expect(runs).toBeGreaterThan(30);
    expect(Document.load(servers[1]!.rooms.read('a')!, { replica: 0, schema }).version().size).toBe(
      4,
    );
  });

  it('store one of two writers with the same replica id, and tell the other', async () => {
    const site = new Site();
    const [one, two] = [site.server(), site.server()];
    await one.add('a', 'first');
    const twins = [one, two].map(({ page }) => page('a', new Document({ replica: 7, schema })));
    await site.pass(100);
    for (const [nth, twin] of twins.entries()) twin.add(`twin ${nth}`);
    await site.pass(12_000, 100);
    expect(await site.server().titles('a')).toEqual(['first', 'twin 0']);
    expect(twins[1]!.room.status).toMatchObject({
      isSaved: false,
      problem: { reason: 'replica-taken' },
    });
  });

  it('write a large edit in parts, compact, and remove what is obsolete', async () => {
    const site = new Site();
    const [one, two] = [site.server(), site.server()];
    const ben = two.page('a');
    const title = noise(1_200_000);
    await one.add('a', title);
    await site.pass(300);
    expect(ben.titles()[0] === title).toBe(true);
    await site.pass(31_000, 1_000);
    expect(new Set(site.types())).toEqual(new Set(['part', 'snapshot']));
    expect((await site.server().titles('a'))[0] === title).toBe(true);
  });

  it('enforce the size limit on what other servers have written', async () => {
    const site = new Site();
    const [one, two] = [1, 2].map(() => site.server({ maxDocumentBytes: 50_000 }));
    await one!.add('a', noise(1_000));
    await expect(two!.add('a', noise(1_000))).rejects.toMatchObject({ code: 'CRDT_LIMIT' });
  });

  it('keep rooms with the longest names apart', async () => {
    const site = new Site();
    const names = ['一', '二'].map((last) => '語'.repeat(127) + last);
    for (const name of names) await site.server().add(name, name.at(-1)!);
    expect(await Promise.all(names.map(site.server().titles))).toEqual([['一'], ['二']]);
    site.journal.records = site.journal.records.map((record) => ({
      ...record,
      metadata: { room: 'other' },
    }));
    await expect(site.server().rooms.delete(names[0]!)).rejects.toThrow('another room');
  });

  it('report a corrupt room, and serve the others', async () => {
    const site = new Site();
    for (const room of ['a', 'b']) await site.server().add(room, 'milk');
    site.journal.records.shift();
    const { page, titles } = site.server();
    const alice = page('a');
    await site.pass(100);
    expect([alice.room.status.problem?.reason, await titles('b')]).toEqual([
      'unavailable',
      ['milk'],
    ]);
    expect(site.failures).toMatchObject([{ code: 'CRDT_MALFORMED' }]);
  });

  it('reject a read before a load, and options with both or neither storage', () => {
    const site = new Site();
    expect(() => site.server().rooms.value('a', schema)).toThrow('await rooms.load');
    expect(() => site.server({ store: new MemoryStore() } as never)).toThrow('either store');
    expect(() => site.server({ journal: undefined } as never)).toThrow('either store');
  });
});

describe('follow', () => {
  it('needs no transport and no access, but one of them needs the other', async () => {
    const site = new Site();
    const { journal, clock } = site;
    const rooms = new Rooms({ journal, clock });
    const seen: string[][] = [];
    const following = rooms.follow({
      name: 'index',
      saved: true,
      handle: (_room, saved) => seen.push(titlesOf(saved.value(schema))),
    });
    const ended = expect(following).rejects.toMatchObject({ code: 'CRDT_CLOSED' });
    await site.server().add('a', 'milk');
    await site.pass(50);
    await rooms.close();
    await ended;
    expect(seen.at(-1)).toEqual(['milk']);

    expect(() => site.server({ access: undefined } as never)).toThrow('Rooms: access must be');
    expect(() => site.server({ transport: undefined } as never)).toThrow('Rooms: transport must');
    expect(() => new Rooms({ store: new MemoryStore() } as never)).toThrow('Rooms: transport must');
  });

  it('resumes at the first unhandled change, and then lets a deleted room be erased', async () => {
    const site = new Site();
    const [one, two] = [site.server(), site.server()];
    const index = new Map<string, string[]>();
    const follow = (failsAt?: string) =>
      two.rooms.follow({
        name: 'index',
        handle(room) {
          if (room === failsAt) throw new Error('the index is down');
          index.set(room, titlesOf(two.rooms.value(room, schema)));
        },
      });
    await one.add('a', 'milk');
    const first = expect(follow('b')).rejects.toThrow('the index is down');
    await site.pass(50);
    await one.add('b', 'tea');
    await first;
    await one.add('a', 'secret');
    await one.rooms.delete('a');
    const second = expect(follow()).rejects.toMatchObject({ code: 'CRDT_CLOSED' });
    await site.pass(50);
    expect(Object.fromEntries(index)).toEqual({ a: [], b: ['tea'] });
    expect(site.types()).toEqual(['snapshot', 'change', 'deleted']);
    await two.rooms.close();
    await second;
  });

  it('lets a later server erase the rooms that a retired consumer has held', async () => {
    const site = new Site();
    const { journal } = site;
    const { rooms, add } = site.server();
    await add('a', 'public');
    await journal.moveCheckpoint('stopped', { from: 0, to: 1 });
    for (const room of ['a', 'b', 'c']) {
      await add(room, 'secret');
      await rooms.delete(room);
    }
    await add('b', 'new');
    await site.pass(120_000, 20_000);
    await rooms.close();
    expect(site.types().filter((type) => type === 'change')).toHaveLength(5);
    const later = site.server();
    await journal.moveCheckpoint('stopped', { from: 1, to: 0 });
    await site.pass(60_000, 20_000);
    expect(site.types()).toEqual(['deleted', 'deleted', 'deleted', 'snapshot', 'change']);
    expect(journal.records.filter(({ type }) => type === 'erasure')).toHaveLength(1);
    const { queries } = journal;
    await site.pass(60_000, 20_000);
    // One read of the erasures, and one of the signals.
    expect(journal.queries - queries).toBe(2);
    expect([await later.titles('b'), site.failures]).toEqual([['new'], []]);
  });

  it('resumes a first pass over the rooms, although later records were removed before it', async () => {
    const site = new Site();
    const { rooms, add } = site.server();
    for (const room of ['a', 'b', 'c']) await add(room, 'milk');
    await rooms.delete('c');
    await site.journal.moveCheckpoint('index', { from: 0, to: 2 });
    const seen: string[] = [];
    const ended = expect(
      rooms.follow({ name: 'index', handle: (room) => seen.push(room) }),
    ).rejects.toThrow('closed');
    await site.pass(50);
    await rooms.close();
    await ended;
    expect(seen).toEqual(['b', 'c']);
  });

  it('reports a corrupt room, continues with the others, and sees its deletion', async () => {
    const site = new Site();
    const corrupt = (data: Uint8Array) =>
      site.journal.append([{ stream: 'crdt-rooms/room/bad', records: [{ type: 'update', data }] }]);
    await corrupt(Uint8Array.of(1));
    const [seen, reported] = [[] as string[], [] as string[]];
    const { rooms, add } = site.server({ onFailure: (_, room) => reported.push(room) });
    await add('good', 'milk');
    // Another consumer keeps the corrupt record from being removed.
    await site.journal.moveCheckpoint('stopped', { from: 0, to: 1 });
    const following = rooms.follow({ name: 'index', handle: (room) => seen.push(room) });
    const ended = expect(following).rejects.toMatchObject({ code: 'CRDT_FORMAT' });
    await site.pass(50);
    expect([seen, reported]).toEqual([['good'], ['bad']]);
    await rooms.delete('bad');
    await site.pass(50);
    expect([seen, reported]).toEqual([['good', 'bad'], ['bad']]);
    // A record of a later release must wait for a server that can read it.
    await corrupt(Uint8Array.of(2));
    await Promise.all([ended, site.pass(50)]);
  });

  it('keeps a room loaded while handle or onChange runs', async () => {
    const site = new Site();
    const seen: string[][] = [];
    const readLater = async (room: string) => {
      await new Promise<void>((resolve) => site.clock.setTimer(100, resolve));
      seen.push(titlesOf(rooms.value(room, schema)));
    };
    const { rooms, add } = site.server({ lingerMs: 20, onChange: readLater });
    await add('a', 'milk');
    await site.pass(200);
    const ended = expect(rooms.follow({ name: 'index', handle: readLater })).rejects.toThrow(
      'closed',
    );
    await site.pass(300);
    expect([seen, rooms.status().rooms]).toEqual([[['milk'], ['milk']], {}]);
    await rooms.close();
    await ended;
  });

  it.each([
    ['another server prunes it', ['milk']],
    ['another server deletes it', []],
    ['this server deletes it', []],
    ['this server closes', ['milk']],
  ])('lets handle read its room after %s', async (event, expected) => {
    const site = new Site();
    site.journal.now = () => 1 + site.clock.monotonic();
    const [one, two] = [site.server({ pruneAfterMs: 60_000 }), site.server()];
    await one.add('a', 'milk');
    let proceed = () => {};
    const gate = new Promise<void>((resolve) => (proceed = resolve));
    const seen: unknown[] = [];
    const handle = async (room: string) => {
      await gate;
      seen.push([titlesOf(two.rooms.value(room, schema)), two.rooms.read(room) !== undefined]);
    };
    const stopped = two.rooms.follow({ name: 'index', handle }).catch((error) => error);
    await site.pass(100);
    if (event.includes('deletes')) await (event.startsWith('this') ? two : one).rooms.delete('a');
    else if (event.includes('closes')) await two.rooms.close();
    for (let i = 0; i < 8 && 'a' in two.rooms.status().rooms; i++) {
      if (event.includes('prunes')) await one.add('a', 'later');
      await site.pass(100, 5);
      await site.pass(61_000, 15_250);
    }
    expect(two.rooms.status().rooms).toEqual({});
    proceed();
    await site.pass(100);
    const [titles, hasContent] = seen[0] as [string[], boolean];
    expect([titles.slice(0, 1), hasContent]).toEqual([expected, expected.length > 0]);
    await two.rooms.close();
    expect(await stopped).toMatchObject({ code: 'CRDT_CLOSED' });
  });

  it('comes to rest although handle deletes its room, and sees a later deletion', async () => {
    const site = new Site();
    const { rooms, add } = site.server();
    const stop = new AbortController();
    let calls = 0;
    const handle = (room: string) => (++calls < 20 ? rooms.delete(room) : undefined);
    const following = rooms.follow({ name: 'sweep', handle, signal: stop.signal });
    for (const expected of [2, 4]) {
      const adding = add('a', 'milk');
      await site.pass(300);
      await adding;
      expect(calls).toBe(expected);
    }
    stop.abort();
    await expect(following).rejects.toBe(stop.signal.reason);
  });

  it('does not keep presence in the journal', async () => {
    const site = new Site();
    const { rooms, add, page } = site.server();
    await add('a', 'milk');
    const ended = expect(rooms.follow({ name: 'index', handle() {} })).rejects.toThrow('closed');
    const alice = page('a');
    alice.room.setPresence({ name: 'Alice' });
    await site.pass(500);
    alice.room.leave();
    await site.pass(35_000, 500);
    expect(JSON.stringify(site.journal.records)).not.toContain('Alice');
    await rooms.close();
    await ended;
  });

  it('needs a journal and valid options', async () => {
    const handle = () => {};
    await expect(new TestServer().rooms.follow({ name: 'a', handle })).rejects.toThrow('onChange');
    await expect(new Site().server().rooms.follow({ name: '', handle })).rejects.toThrow('name');
  });
});

describe('importRooms', () => {
  it('keeps identities, adds only what is missing, and revives no deleted room', async () => {
    const old = new TestServer();
    const [alice, ben] = [old.page('a'), old.page('b')];
    alice.add('milk');
    ben.add('tea');
    await old.pass(200);
    await old.rooms.close();
    alice.room.leave();
    alice.add('offline');
    const site = new Site();
    const both = { store: old.store, journal: site.journal };
    expect(await importRooms(both)).toEqual({ imported: 2, skipped: 0 });
    const server = site.server();
    server.page('a', alice.document);
    await site.pass(200);
    await server.rooms.delete('b');
    expect(await importRooms(both)).toEqual({ imported: 0, skipped: 2 });
    expect([await server.titles('a'), await server.titles('b')]).toEqual([['milk', 'offline'], []]);
  });

  it('names a room that the journal has with another identity, and imports the rest', async () => {
    const old = new TestServer();
    for (const room of ['a', 'b'])
      await old.rooms.change(room, schema, ({ todos }) => todos.push({ title: 'old' }));
    const site = new Site();
    const server = site.server();
    await server.add('a', 'new');
    await expect(importRooms({ store: old.store, journal: site.journal })).rejects.toThrow(
      "1 of the rooms could not be imported: 'a'",
    );
    expect([await server.titles('a'), await server.titles('b')]).toEqual([['new'], ['old']]);
  });
});

describe('the records of format 1', () => {
  const records = golden.map(({ hex, ...record }) => ({
    ...record,
    data: hex ? Uint8Array.from(Buffer.from(hex, 'hex')) : record.data,
  }));

  it('still load', async () => {
    const site = new Site();
    for (const { stream, type, data } of records)
      await site.journal.append([{ stream, records: [{ type, data }] }]);
    const { titles } = site.server();
    expect([await titles('a'), await titles('b')]).toEqual([['milk', 'tea'], []]);
    const signals = records
      .map(({ type, data }) => decodeSignal({ type, data })?.type)
      .filter(Boolean);
    expect(new Set(signals)).toEqual(new Set(['presence', 'recheck']));
    expect(decodeErasure(erasure.data)).toEqual({ stream: 'crdt-rooms/room/a', fromVersion: 4 });
  });

  it('are decoded or rejected with an error code, whatever their bytes', async () => {
    const types = fc.constantFrom('snapshot', 'update', 'part', 'other', 'presence', 'recheck');
    const bytes = fc.uint8Array({ max: 3 }).map((rest) => Uint8Array.of(1, ...rest));
    const fields = {
      format: fc.constant(1),
      server: fc.string(),
      rooms: fc.jsonValue({ depthSize: 'medium' }),
      ttlMs: fc.jsonValue({ depthSize: 'medium' }),
    };
    const decoders = [
      (type: string, data: unknown) => decodeSignal({ type, data }),
      (type: string, data: unknown) =>
        new EntryAssembler().add({ type, data, version: 1, recordedAt: 1 }),
      (_: string, data: unknown) => decodeErasure(data),
      (_: string, data: unknown) => data instanceof Uint8Array && decodeSnapshot(data),
    ];
    const property = fc.property(
      types,
      fc.oneof(bytes, fc.jsonValue({ depthSize: 'medium' }), fc.record(fields)),
      (type, data) => {
        for (const decode of decoders) {
          try {
            decode(type, data);
          } catch (error) {
            expect(error).toBeInstanceOf(CrdtError);
          }
        }
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });
});

describe('a deletion', () => {
  it.each([[[]], [['later']]])('comes between earlier changes and %j', async (later: string[]) => {
    const site = new Site();
    const seen: number[] = [];
    const { rooms, add, titles } = site.server({
      onChange: (room): unknown => seen.push(rooms.value(room, schema).todos.length),
    });
    const calls = ['one', 'two', 'three'].map((title) => add('a', title));
    calls.push(rooms.delete('a'), ...later.map((title) => add('a', title)));
    await Promise.all([...calls, site.pass(1_000)]);
    expect([await titles('a'), seen.slice(0, 3), site.failures]).toEqual([later, [1, 2, 3], []]);
  });

  it.each(['edit', 'onChange'])('completes if %s asks for it', async (caller) => {
    const site = new Site();
    const deleted = vi.fn();
    const remove = (): Promise<void> => rooms.delete('a').then(deleted);
    const { rooms, titles } = site.server({ onChange: () => caller === 'onChange' && remove() });
    const changing = rooms.change('a', schema, ({ todos }) => {
      todos.push({ title: 'milk' });
      if (caller === 'edit') void remove();
    });
    await Promise.all([changing, site.pass(1_000)]);
    expect(deleted).toHaveBeenCalledOnce();
    expect([await titles('a'), site.failures]).toEqual([[], []]);
  });
});

describe('old presence leaves the journal without a further signal', () => {
  it.each(['restart', 'stopped consumer', 'failed removal'])('after a %s', async (cause) => {
    const site = new Site();
    const { journal } = site;
    const { rooms, page } = site.server();
    const { room } = page('a');
    for (const colour of [1, 2, 3]) {
      room.setPresence({ colour });
      await site.pass(700);
    }
    room.leave();
    await site.pass(700);
    if (cause === 'restart') {
      await rooms.close();
      site.server();
    } else if (cause === 'stopped consumer') {
      await journal.moveCheckpoint('slow', { from: 0, to: 1 });
      await site.pass(100_000, 1_000);
      await journal.moveCheckpoint('slow', { from: 1, to: 0 });
    } else vi.spyOn(journal, 'retain').mockRejectedValueOnce(failure('JOURNAL_FAILED'));
    const count = () => journal.records.filter(({ type }) => type === 'presence').length;
    expect(count()).toBeGreaterThan(1);
    await site.pass(91_000, 1_000);
    expect(count()).toBe(1);
  });
});

describe('a keystroke', () => {
  it('joins the retry of an append that has lost a race', async () => {
    const site = new Site();
    const [alice, other] = [site.server().page('a'), site.server()];
    alice.add('first');
    await site.pass(1_000);
    const append = site.journal.append.bind(site.journal);
    vi.spyOn(site.journal, 'append').mockImplementationOnce(async (writes) => {
      await other.add('a', 'winner');
      alice.add('later');
      await new Promise<void>((resolve) => site.clock.setTimer(200, resolve));
      return append(writes);
    });
    alice.add('loser');
    await site.pass(450);
    expect(site.types().slice(-2)).toEqual(['change', 'update']);
    expect([(await other.titles('a')).length, alice.room.status.isSaved]).toEqual([4, true]);
  });

  it("reaches another server's user while no time passes, and a burst is batched", async () => {
    const site = new Site();
    const [alice, ben] = [site.server().page('a'), site.server().page('a')];
    alice.add('first');
    await site.pass(1_000);
    const before = site.types().length;
    for (const title of 'abcd') {
      alice.add(title);
      for (let turn = 0; turn < 5; turn += 1) await site.clock.run(0);
    }
    expect(ben.titles()).toEqual(['first', 'a']);
    await site.pass(100);
    expect([ben.titles().length, site.types().length - before]).toEqual([5, 2]);
  });
});

describe('a server that cannot read the journal', () => {
  it('tells its viewers and its status, unless the outage is brief, and recovers', async () => {
    const site = new Site();
    const read = site.journal.read.bind(site.journal);
    let isDown = false;
    site.journal.read = async function* (options) {
      if (!isDown)
        for await (const page of read(options))
          if (isDown) break;
          else yield page;
      if (isDown) throw failure('JOURNAL_FAILED');
    };
    const { rooms, page } = site.server();
    const { room } = page('a');
    const state = () => [
      room.status.isConnected,
      room.status.problem?.reason,
      rooms.status().journalFailure,
    ];
    await site.pass(500);
    isDown = true;
    room.setPresence({ name: 'Ben' });
    await site.pass(3_000, 100);
    expect(state()).toEqual([true, undefined, undefined]);
    await site.pass(20_000, 100);
    expect(state()).toEqual([false, 'unavailable', 'Error: JOURNAL_FAILED']);
    isDown = false;
    await site.pass(12_000, 100);
    expect(state()).toEqual([true, undefined, undefined]);
  });
});

describe('a server that loses its journal before its first room', () => {
  function cutOff(code = 'JOURNAL_FAILED') {
    const site = new Site();
    const reads = vi.spyOn(site.journal, 'read').mockImplementation(() => {
      throw failure(code);
    });
    return { site, reads, ...site.server() };
  }

  it.each([
    ['one request', 6_000],
    ['no request', 66_000],
  ])('reports that after %s, and recovers without a client', async (cause, ms) => {
    const { site, reads, rooms } = cutOff();
    if (cause === 'one request') await expect(rooms.load('a')).rejects.toThrow('JOURNAL_FAILED');
    await site.pass(ms - 2_000, 500);
    expect(rooms.status().journalFailure).toBeUndefined();
    await site.pass(2_000, 500);
    expect(rooms.status().journalFailure).toBe('Error: JOURNAL_FAILED');

    reads.mockRestore();
    await site.pass(2_000, 500);
    expect(rooms.status().journalFailure).toBeUndefined();
  });

  it.each(['it', 'the journal'])('stops trying once %s is closed', async (which) => {
    const { site, reads, rooms } = cutOff(which === 'it' ? 'JOURNAL_FAILED' : 'JOURNAL_CLOSED');
    await expect(rooms.load('a')).rejects.toThrow('JOURNAL_');
    if (which === 'it') await rooms.close();
    await site.pass(10_000, 500);
    expect(reads).toHaveBeenCalledTimes(1);
  });
});

describe('a change from onChange', () => {
  const storages = ['journal', 'store'];
  const optionsFor = (storage: string): object =>
    storage === 'store' ? { journal: undefined, store: new MemoryStore() } : {};

  it.each(storages)('does not outlive a deletion in progress, in a %s', async (storage) => {
    const onChange = vi.fn();
    const { rooms, add, titles } = new Site().server({ ...optionsFor(storage), onChange });
    onChange.mockImplementationOnce(() => add('a', 'preview'));
    await Promise.all([add('a', 'milk'), rooms.delete('a')]);
    await onChange.mock.results[0]!.value;
    expect(await titles('a')).toEqual([]);
  });

  it('does not outlive the second of two deletions', async () => {
    const onChange = vi.fn();
    const { rooms, add, titles } = new Site().server({ onChange });
    onChange.mockImplementationOnce(() => add('a', 'preview'));
    await Promise.all([rooms.delete('a'), add('a', 'milk'), rooms.delete('a')]);
    await onChange.mock.results[0]!.value;
    expect(await titles('a')).toEqual([]);
  });

  it.each(storages)('creates the room once the deletion is done, in a %s', async (storage) => {
    const onChange = vi.fn();
    const { rooms, add, titles } = new Site().server({ ...optionsFor(storage), onChange });
    let drain = () => {};
    onChange.mockImplementationOnce(async () => {
      await new Promise<void>((resolve) => (drain = resolve));
      await add('a', 'a queued job');
    });
    await add('a', 'milk');
    await rooms.delete('a');
    drain();
    await onChange.mock.results[0]!.value;
    expect(await titles('a')).toEqual(['a queued job']);
  });

  it.each(['a', 'b'])('creates room %s if the hook itself deletes it', async (room) => {
    const onChange = vi.fn();
    const { rooms, add, titles } = new Site().server({ onChange });
    onChange.mockImplementationOnce(() => Promise.all([rooms.delete(room), add(room, 'bread')]));
    await add('a', 'milk');
    await onChange.mock.results[0]!.value;
    expect(await titles(room)).toEqual(['bread']);
  });

  it('does not outlive a deletion that began while a keystroke was being saved', async () => {
    const site = new Site();
    const onChange = vi.fn();
    const { rooms, page, add, titles } = site.server({ onChange, sharePresence: false });
    const alice = page('a');
    await site.pass(100);
    const append = site.journal.append.bind(site.journal);
    vi.spyOn(site.journal, 'append').mockImplementation(async (writes) => {
      await new Promise<void>((resolve) => site.clock.setTimer(200, resolve));
      return append(writes);
    });
    onChange.mockImplementationOnce(() => add('a', titlesOf(rooms.value('a', schema)).join()));
    alice.add('milk');
    await site.pass(100);
    alice.room.leave();
    await Promise.all([rooms.delete('a'), site.pass(2_000)]);
    expect([await titles('a'), onChange.mock.calls, site.failures]).toEqual([[], [['a']], []]);
  });

  it('is not affected by a deletion that has finished', async () => {
    const site = new Site();
    const onChange = vi.fn();
    const [one, two] = [site.server({ onChange }), site.server()];
    await one.rooms.delete('a');
    onChange.mockImplementationOnce(() =>
      Promise.all([two.rooms.delete('a'), one.add('a', 'bread')]),
    );
    await one.add('a', 'milk');
    await Promise.all([onChange.mock.results[0]!.value, site.pass(500)]);
    expect(await one.titles('a')).toEqual(['bread']);
  });

  it('keeps no other caller from creating the room behind a deletion', async () => {
    const { rooms, add, titles } = new Site().server({ onChange: () => new Promise(() => {}) });
    await Promise.all([add('a', 'milk').then(() => add('a', 'bread')), rooms.delete('a')]);
    expect(await titles('a')).toEqual(['bread']);
  });
});

describe('a handler of follow', () => {
  it('is called once for all that a version covers, and sees no unsaved edit', async () => {
    const site = new Site();
    const { rooms, add, page } = site.server();
    // More than two pages of records.
    for (let nth = 0; nth < 120; nth += 1) await add('a', 'saved');
    const alice = page('a');
    await site.pass(500);
    const append = site.journal.append.bind(site.journal);
    let resume = () => {};
    vi.spyOn(site.journal, 'append').mockImplementationOnce(async (writes) => {
      await new Promise<void>((resolve) => (resume = resolve));
      return append(writes);
    });
    alice.add('unsaved');
    await site.pass(100);
    const calls: number[][] = [];
    const following = rooms
      .follow({
        name: 'search',
        saved: true,
        handle: (_, saved) => calls.push([saved.version, saved.value(schema).todos.length]),
      })
      .catch(String);
    await site.pass(100);
    resume();
    await site.pass(100);
    expect(calls).toEqual([
      [121, 120],
      [122, 121],
    ]);
    await Promise.all([rooms.close(), following]);
  });
});

describe('a room that is unloaded', () => {
  it("causes no call of follow's handler, which by default gets only the name", async () => {
    const site = new Site();
    const { rooms, add } = site.server();
    for (let nth = 0; nth < 50; nth += 1) await add('a', 'milk');
    const handle = vi.fn();
    const ended = expect(rooms.follow({ name: 'mail', handle })).rejects.toThrow('closed');
    await site.pass(12_000, 500);
    expect([rooms.status().rooms, handle.mock.calls]).toEqual([{}, [['a']]]);
    await Promise.all([rooms.close(), ended]);
  });

  it('is compacted with compactOnUnload, but only by its writer', async () => {
    const site = new Site();
    const writer = site.server({ compactOnUnload: true });
    const reader = site.server({ compactOnUnload: true, lingerMs: 100 });
    for (let nth = 0; nth < 200; nth += 1) await writer.add('a', 'milk');
    await reader.titles('a');
    await site.pass(500);
    expect(site.types().at(-1)).toBe('change');
    await site.pass(11_000, 500);
    expect(site.types().at(-1)).toBe('snapshot');
    expect([(await reader.titles('a')).length, site.failures]).toEqual([200, []]);
  });

  it('loads from its last snapshot although older records are held', async () => {
    const site = new Site();
    await site.journal.moveCheckpoint('stopped', { from: 0, to: 1 });
    const [writer, reader] = [site.server(), site.server()];
    for (let nth = 0; nth < 200; nth += 1) await writer.add('a', 'milk');
    await writer.add('a', noise(220_000));
    await reader.titles('b');
    await site.pass(500);
    expect(site.types().at(-1)).toBe('snapshot');
    const { queries } = site.journal;
    expect(await reader.titles('a')).toHaveLength(201);
    expect([site.journal.queries - queries, site.failures]).toEqual([2, []]);
  });
});
