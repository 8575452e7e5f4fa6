import { expect, it, onTestFinished, vi } from 'vitest';
import { Document } from '../../../src/document.ts';
import { JournalLink } from '../../../src/rooms/journal/journal-link.ts';
import { JournalLog } from '../../../src/rooms/journal/journal-log.ts';
import { SIGNALS, streamOf } from '../../../src/rooms/journal/room-journal.ts';
import { StaleRoom } from '../../../src/rooms/journal/stream-cursor.ts';
import { begin } from '../../../src/rooms/server-document.ts';
import { failure } from '../memory-journal.ts';
import { Fixture, STREAM } from './fixture.ts';

/** One server's link. The test plays the other servers. */
class Server extends Fixture {
  readonly events: string[] = [];
  readonly link = new JournalLink(
    this.journal,
    { clock: this.clock, random: Math.random, onFailure: this.failed } as never,
    {
      recheck: (room) => this.events.push(`recheck ${room ?? 'all'}`),
      presenceChanged() {},
      cutOff() {},
    },
  );
  readonly #writer = new Document({ replica: 1, schema: { count: 0 } });

  constructor() {
    super();
    onTestFinished(() => this.settle(this.link.close()));
  }

  async create(room = 'a') {
    const log = new JournalLog(room, this.ports());
    await this.settle(log.load());
    begin(log.document, Math.random);
    await this.settle(log.save());
  }

  async open(room = 'a') {
    const log = await this.settle(this.link.open(room));
    log.listener = {
      merged: () => this.events.push('merged'),
      failed: (error) => this.events.push(error instanceof StaleRoom ? 'stale' : 'failed'),
    };
    return log;
  }

  edit() {
    this.put(
      'update',
      this.#writer.change((draft) => void (draft.count += 1)),
    );
  }

  request(room: string | null = 'a') {
    return this.append(SIGNALS, 'recheck', { format: 1, server: 'other', room });
  }

  /** Makes the first live read fail when the returned function is called. */
  failFeed(error: Error) {
    const read = this.journal.read.bind(this.journal);
    let fail = () => {};
    const failed = new Promise<void>((resolve) => (fail = resolve));
    const errors = [error];
    this.journal.read = async function* (options) {
      if (options.follow && errors.length > 0) throw await failed.then(() => errors.pop());
      yield* read(options);
    };
    return fail;
  }
}

it("passes on the other servers' later requests and edits, once and in order", async () => {
  const server = new Server();
  await server.create();
  server.request('earlier');
  await server.open();
  server.request();
  server.append(SIGNALS, 'later', {});
  server.append(SIGNALS, 'recheck', { format: 2 });
  server.append(`${STREAM}2`, '$deleted');
  server.append(`${STREAM}2`, 'update');
  server.edit();
  await server.link.signal({ type: 'recheck', room: 'own' });
  server.request(null);
  await server.pass(100);
  expect(server.events).toEqual(['recheck a', 'merged', 'recheck all']);
  expect(server.failures).toMatchObject([{ code: 'CRDT_FORMAT' }]);
  await server.pass(30_000);
  expect(server.types(SIGNALS)).toEqual(['recheck']);
});

it.each([
  ['present', ['recheck a', 'merged']],
  ['removed', ['recheck all', 'merged']],
])('checks access before a room overtakes the feed, if the request is %s', async (kind, events) => {
  const server = new Server();
  const resume = server.stallFeed();
  await server.create();
  for (const _ of [1, 2]) server.request('earlier');
  const log = await server.open();
  server.request();
  const { version } = server.append(SIGNALS, 'later');
  if (kind === 'removed') await server.journal.retain(SIGNALS, { fromVersion: version });
  server.edit();
  await server.settle(log.cursor.catchUp());
  expect(server.events).toEqual(events);
  resume();
  await server.pass(1_000);
  expect(server.events).toEqual(events);
});

it('takes no record while the requests before it cannot be read', async () => {
  const server = new Server();
  server.stallFeed();
  await server.create();
  const log = await server.open();
  server.request();
  server.edit();
  const read = server.journal.read;
  vi.spyOn(server.journal, 'read')
    .mockImplementationOnce(read)
    .mockThrowOnce(failure('JOURNAL_FAILED'));
  await expect(server.settle(log.cursor.catchUp())).rejects.toThrow('JOURNAL_FAILED');
  expect(server.events).toEqual([]);
});

it('finds the requests in a stream of signals that was deleted and began again', async () => {
  const server = new Server();
  await server.create();
  server.request('earlier');
  const log = await server.open();
  server.append(SIGNALS, '$deleted');
  await server.pass();
  // The feed now pauses between two pages.
  const read = vi.spyOn(server.journal, 'read');
  server.edit();
  await server.settle(log.cursor.catchUp());
  expect(read).toHaveBeenCalledWith({ stream: SIGNALS, after: 0 });
});

it.each([
  ['a request', SIGNALS, 2, ['recheck all', 'merged', 'merged', 'recheck b']],
  ['no request', `${STREAM}2`, 2, ['recheck a', 'merged', 'merged', 'recheck b']],
  ['an edit', STREAM, 3, ['recheck a', 'recheck b', 'stale']],
])('recovers from a gap that hides %s', async (_, stream, fromVersion, events) => {
  const server = new Server();
  await server.create();
  await server.open();
  for (const _ of [1, 2]) server.append(`${STREAM}2`, 'update');
  server.request('a');
  for (const _ of [1, 2]) server.edit();
  server.request('b');
  void server.journal.retain(stream, { fromVersion });
  await server.pass(1_000);
  expect(server.events).toEqual(events);
});

it.each([
  ['reads on in every room', false, 'merged'],
  ['closes a room whose read fails', false, 'failed'],
  ['loads every room again if history is lost', true, 'stale'],
])('after a gap of unknown content, checks all access and %s', async (_, isHistoryLost, event) => {
  const server = new Server();
  const fail = server.failFeed(failure('JOURNAL_REMOVED', { isHistoryLost }));
  await server.create();
  await server.open();
  server.edit();
  const read = server.journal.read;
  server.journal.read = (options) => {
    if (event === 'failed' && options.stream === STREAM) throw failure('JOURNAL_FAILED');
    // An empty backlog is treated like one that is too long.
    return read(options.limit === 2_000 ? { stream: 'empty' } : options);
  };
  fail();
  await server.pass(1_000);
  expect(server.events.toSorted()).toEqual([event, 'recheck all'].sort());
});

it('misses no request whose position the journal uses again after losing history', async () => {
  const server = new Server();
  const fail = server.failFeed(failure('JOURNAL_REMOVED', { isHistoryLost: true }));
  const request = server.request();
  await server.settle(server.link.start());
  server.journal.records = [];
  fail();
  await server.pass(1_000);
  server.journal.records = [request];
  server.append(`${STREAM}2`, 'update');
  await server.pass(100);
  expect(server.events).toEqual(['recheck all', 'recheck a']);
});

it('closes a room whose stream was deleted in the journal itself', async () => {
  const server = new Server();
  await server.create();
  await server.open();
  // Its version is one that the room has passed.
  Object.assign(server.append(STREAM, '$deleted'), { version: 1 });
  await server.pass(100);
  expect(server.events).toEqual(['stale']);
});

it('feeds only the newest log of a room, until that is released', async () => {
  const server = new Server();
  await server.create();
  const [old, log] = [await server.open(), await server.open()];
  await server.link.release(old);
  server.edit();
  await server.pass(100);
  expect(server.events).toEqual(['stale', 'merged']);
  await server.link.release(log);
  const offer = vi.spyOn(log.cursor, 'offer');
  server.edit();
  await server.pass(100);
  expect(offer).not.toHaveBeenCalled();
});

it('opens no room before the feed has started, and can try again', async () => {
  const server = new Server();
  await server.create();
  vi.spyOn(server.journal, 'read').mockThrowOnce(failure('JOURNAL_FAILED'));
  await expect(server.open()).rejects.toThrow('JOURNAL_FAILED');
  await server.open();
  server.edit();
  await server.pass(100);
  expect(server.events).toEqual(['merged']);
  server.append(`${STREAM}2`, 'update');
  await expect(server.open('a2')).rejects.toMatchObject({ code: 'CRDT_MALFORMED' });
});

it('deletes a room, but not one whose long name has the same digest', async () => {
  const server = new Server();
  const room = 'x'.repeat(250);
  const { stream } = streamOf(room);
  await server.create(room);
  await server.settle(server.link.delete(room));
  expect(server.types(stream)).toEqual(['deleted']);
  Object.assign(server.journal.records[0]!, { metadata: { room: 'other' } });
  await expect(server.settle(server.link.delete(room))).rejects.toThrow('another room');
});

it('removes obsolete records when it closes, and leaves no timer', async () => {
  const server = new Server();
  await server.create();
  server.put('deleted');
  await server.open();
  await server.settle(server.link.close());
  server.request();
  await server.pass();
  expect([server.types(), server.events, server.clock.pendingTimers]).toEqual([['deleted'], [], 0]);
});

it.each(['is deleted', 'may have been deleted in a gap'])(
  'does not trim a new document at the version of the old one, if the stream %s',
  async (event) => {
    const server = new Server();
    const isGap = event.endsWith('gap');
    const fail = isGap && server.failFeed(failure('JOURNAL_REMOVED', { isHistoryLost: true }));
    await server.create();
    server.put('deleted');
    await server.open();
    if (fail) fail();
    else server.append(STREAM, '$deleted');
    await server.pass(1_000);
    const retain = vi.spyOn(server.journal, 'retain');
    await server.pass(30_000);
    expect(retain).not.toHaveBeenCalled();
  },
);

it("passes on another link's request", async () => {
  const server = new Server();
  const settings = { clock: server.clock, random: Math.random, onFailure: server.failed };
  const listener = { recheck() {}, presenceChanged() {}, cutOff() {} };
  const other = new JournalLink(server.journal, settings as never, listener);
  await server.settle(server.link.start());
  await other.signal({ type: 'recheck', room: 'a' });
  await server.settle(other.close());
  expect(server.events).toEqual(['recheck a']);
});

it('closes the logs that are still open, so that none writes afterwards', async () => {
  const server = new Server();
  await server.create();
  const log = await server.open();
  await server.settle(server.link.close());
  expect(() => log.cursor.assertFresh()).toThrow(StaleRoom);
});
