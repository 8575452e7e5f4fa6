import { readFileSync } from 'node:fs';
import { systemClock } from '@ds/clock';
import { type Journal, JournalError, type JournalRecord, openJournal } from '@ds/journal';
import { connectJournal, serveJournal } from '@ds/journal/remote';
import { type Kv, openKv } from '@ds/kv';
import { type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  type ChangeEvent,
  type ChangeSource,
  captureChanges,
  decodeChange,
  openChain,
  openSingleLeader,
  type SingleLeader,
} from '../../src/index.ts';
import { followChanges } from '../../src/log/change-data-capture.ts';
import { openReplicaLog } from '../../src/log/stored-log.ts';

const stream = 'changes/shop';
const sharedRandom = seededRandom(1, 'capture');
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (value: Uint8Array | undefined): string => (value ? `${Buffer.from(value)}` : '-');

type Replica = Awaited<ReturnType<typeof openReplica>>;

/** A log that the test leads, ships and commits itself. */
async function openReplica(maxLogBytes?: number, random = sharedRandom) {
  const settings = { cluster: 'shop', kind: 'test', clock: systemClock, random, maxLogBytes };
  const log = await openReplicaLog({ ...settings, store: new MemoryStore() });
  const closing = new AbortController();
  const source: ChangeSource = { changes: (given) => followChanges(log, given, closing.signal) };
  const close = (): Promise<void> => {
    closing.abort();
    return log.close();
  };
  onTestFinished(close);
  const append = (key: string, value?: string): void => {
    const write = value === undefined ? undefined : ({ type: 'put', value: bytes(value) } as const);
    log.append([{ key: bytes(key), ...(write ?? { type: 'delete' }) }], []);
  };
  const commit = async (): Promise<void> => {
    await log.sync();
    log.commit(log.last.position);
    await log.sync();
  };
  const write = (key: string, value?: string): Promise<void> => {
    append(key, value);
    return commit();
  };
  return { ...source, log, append, commit, write, close };
}

async function openLeader(maxLogBytes?: number): Promise<Replica> {
  const leader = await openReplica(maxLogBytes);
  leader.log.startEpoch(1);
  await leader.commit();
  return leader;
}

function ship(from: Replica, to: Replica): Promise<void> {
  to.log.accept(from.log.read(to.log.last.position + 1, 2 ** 20));
  return to.commit();
}

/** Overwrites the key `pad` until the log has dropped all that it holds now. */
async function trim(replica: Replica): Promise<void> {
  const { position } = replica.log.last;
  while (replica.log.first <= position + 1) await replica.write('pad', 'x'.repeat(20_000));
  await replica.write('pad');
}

function show(event: ChangeEvent): string {
  if (event.type === 'reset') return `reset:${event.reason}`;
  if (event.type === 'entry') return `entry:${text(event.key)}=${text(event.value)}`;
  if (event.type === 'current') return 'current';
  return event.changes.map(({ key, value }) => `${text(key)}=${text(value)}`).join();
}

/** Waits for the event `last`, and returns the whole stream. */
async function captured(journal: Journal, last: string): Promise<string[]> {
  for await (const page of journal.read({ stream, follow: true })) {
    if (page.some((record) => show(decodeChange(record)) === last)) break;
  }
  return (await recordsOf(journal)).map(decodeChange).map(show);
}

async function recordsOf(journal: Journal): Promise<JournalRecord[]> {
  const records: JournalRecord[] = [];
  for await (const page of journal.read({ stream })) records.push(...page);
  return records;
}

/** Runs a capturer until the event `last` is stored. */
async function capture(source: ChangeSource, journal: Journal, last: string): Promise<string[]> {
  const stop = new AbortController();
  const running = captureChanges({ source, journal, stream, signal: stop.signal });
  const events = await Promise.race([captured(journal, last), running]);
  stop.abort(new Error('stopped'));
  await expect(running).rejects.toThrow('stopped');
  return events!;
}

async function newJournal(): Promise<Journal> {
  // Simulated nodes call it too, and must not read the system time.
  const clock = { ...systemClock, now: () => 0 };
  const journal = await openJournal({ store: new MemoryStore(), clock });
  onTestFinished(() => journal.close());
  return journal;
}

describe('changes', () => {
  it('yields only committed entries, and ends when the store closes', async () => {
    const leader = await openLeader();
    await leader.write('a', '1');
    leader.append('a');
    const pages = leader.changes()[Symbol.asyncIterator]();
    expect((await pages.next()).value.map(show)).toEqual(['a=1']);
    const next = pages.next();
    await leader.commit();
    expect((await next).value.map(show)).toEqual(['a=-']);
    const end = pages.next();
    await leader.close();
    expect((await end).done).toBe(true);
  });

  it('resumes a listing at any event while writes continue, and no key goes back', async () => {
    const leader = await openLeader(64 * 1024);
    const expected = new Map<string, string>();
    const change = (key: string, value?: string): void => {
      leader.append(key, value);
      if (value === undefined) expected.delete(key);
      else expected.set(key, value);
    };
    for (let key = 0; key < 30; key += 1) change(`k${key}`, '0');
    await trim(leader);
    const copy = new Map<string, string>();
    let event: ChangeEvent | undefined;
    for (let round = 1; event?.type !== 'current'; round += 1) {
      for await (const page of leader.changes({ after: event?.cursor })) {
        for (event of page.slice(0, 3)) {
          expect(event.type === 'reset').toBe(round === 1);
          const changes = event.type === 'commit' ? event.changes : 'key' in event ? [event] : [];
          for (const { key, value } of changes) {
            if (value === undefined) copy.delete(text(key));
            else expect(+text(value)).toBeGreaterThanOrEqual(+(copy.get(text(key)) ?? 0));
            if (value !== undefined) copy.set(text(key), text(value));
          }
        }
        break;
      }
      if (event?.type === 'current') break;
      change(`k${Math.floor(sharedRandom() * 35)}`, sharedRandom() < 0.3 ? undefined : `${round}`);
      await leader.commit();
    }
    expect(copy).toEqual(expected);
  });

  it('rejects a malformed cursor', async () => {
    const leader = await openLeader();
    for (const after of ['', '17', 'c1.1.1.0.-.h', 'c1.1.1.1.@a.h']) {
      expect(() => leader.changes({ after })).toThrow(RangeError);
    }
  });
});

describe('captureChanges', () => {
  it('stores a batch as one record, and returns any bytes unchanged', async () => {
    const [leader, journal] = [await openLeader(), await newJournal()];
    const changes = [
      { key: bytes('\ufeffa\0'), value: Uint8Array.of(0xff, 0) },
      { key: Uint8Array.of(0xc0), value: new Uint8Array() },
      { key: bytes('gone'), value: undefined },
    ];
    const { version } = leader.log.append(
      changes.map(({ key, value }) =>
        value ? { type: 'put', key, value } : { type: 'delete', key },
      ),
      [],
    );
    await leader.write('end', '1');
    await capture(leader, journal, 'end=1');
    const [batch, end] = await recordsOf(journal);
    expect(decodeChange(batch!)).toMatchObject({ epoch: 1, position: 2, version, changes });
    expect(end!.data).toMatchObject({ changes: [{ key: 'end', value: '1' }] });
  });

  it('splits a page that exceeds one append of a remote journal', async () => {
    const [leader, journal] = [await openLeader(), await newJournal()];
    const network = new MemoryNetwork({ maxMessageBytes: 32_768 });
    await serveJournal({ journal, transport: network.join('server') });
    const remote = await connectJournal({ transport: network.join('client'), to: 'server' });
    onTestFinished(() => remote.close());
    const keys = Array.from({ length: 400 }, (_, i) => `k${i}`);
    for (const key of keys) leader.log.append([{ type: 'delete', key: bytes(key) }], []);
    await leader.write('end', '1');
    const capturing = captureChanges({ source: leader, journal: remote, stream });
    const seen = await Promise.race([capturing, captured(journal, 'end=1')]);
    expect(seen).toEqual([...keys.map((key) => `${key}=-`), 'end=1']);
  });

  it('stores each change once when two capturers compete', async () => {
    const [leader, follower, journal] = [
      await openLeader(),
      await openReplica(),
      await newJournal(),
    ];
    const running = [leader, follower].map((source) => captureChanges({ source, journal, stream }));
    const expected = Array.from({ length: 40 }, (_, at) => `k=${at}`);
    for (const at of expected.keys()) {
      await leader.write('k', `${at}`);
      if (sharedRandom() < 0.5) await ship(leader, follower);
    }
    await captured(journal, 'k=39');
    await ship(leader, follower);
    await Promise.all([leader.close(), follower.close(), ...running]);
    expect(await captured(journal, 'k=39')).toEqual(expected);
  });

  it.each(['before', 'during', 'after'])(
    'adds no duplicate when an uncertain append lands %s the retry',
    async (when) => {
      const [leader, journal] = [await openLeader(), await newJournal()];
      await leader.write('a', '1');
      let land = (): Promise<unknown> => Promise.resolve();
      const read = journal.read.bind(journal);
      const failing: Journal['append'] = async (writes) => {
        let landed: Promise<unknown> | undefined;
        land = () => (landed ??= journal.append(writes));
        throw new JournalError('JOURNAL_FAILED', 'the connection was lost');
      };
      await expect(
        captureChanges({ source: leader, journal: { read, append: failing }, stream }),
      ).rejects.toThrow('the connection was lost');

      if (when === 'before') await land();
      await leader.write('b', '2');
      const append: Journal['append'] = async (writes) => {
        if (when === 'during') await land();
        return journal.append(writes);
      };
      const running = captureChanges({ source: leader, journal: { read, append }, stream });
      await captured(journal, 'b=2');
      if (when === 'after')
        await expect(land()).rejects.toMatchObject({ code: 'JOURNAL_CONFLICT' });
      await Promise.all([leader.close(), running]);
      expect(await captured(journal, 'b=2')).toEqual(['a=1', 'b=2']);
    },
  );

  it('continues on a replica that is behind, and across a failover', async () => {
    const [leader, follower, journal] = [
      await openLeader(),
      await openReplica(),
      await newJournal(),
    ];
    await ship(leader, follower);
    await leader.write('a', '1');
    await capture(leader, journal, 'a=1');
    const events = capture(follower, journal, 'b=2');
    await follower.commit();
    await ship(leader, follower);
    follower.log.startEpoch(2);
    await follower.write('b', '2');
    expect(await events).toEqual(['a=1', 'b=2']);
  });

  it('resets once when a failover discarded captured changes', async () => {
    const [old, next, journal] = [await openLeader(), await openReplica(), await newJournal()];
    await old.write('a', '1');
    await ship(old, next);
    await old.write('lost', '1');
    const deposed = captureChanges({ source: old, journal, stream });
    await captured(journal, 'lost=1');
    next.log.startEpoch(2);
    await next.write('b', '2');
    const listing = ['a=1', 'lost=1', 'reset:diverged', 'entry:a=1', 'entry:b=2', 'current'];
    expect(await capture(next, journal, 'current')).toEqual(listing);

    // The deposed leader adds nothing, and takes over when it has rejoined.
    await old.write('lost', '2');
    await old.log.truncate(2);
    await next.write('c', '3');
    await ship(next, old);
    expect(await captured(journal, 'c=3')).toEqual([...listing, 'c=3']);
    await Promise.all([old.close(), deposed]);
  });

  it('does not reset for a discarded entry that changed no key', async () => {
    const leader = await openLeader();
    await leader.write('a', '1');
    leader.log.startEpoch(2);
    await leader.commit();
    const pages = leader.changes()[Symbol.asyncIterator]();
    await pages.next();
    await leader.log.truncate(2);
    leader.log.startEpoch(3);
    await leader.write('b', '2');
    expect((await pages.next()).value.map(show)).toEqual(['b=2']);
  });

  it('lists the data at the start, and again when the log was trimmed', async () => {
    const [leader, journal] = [await openLeader(64 * 1024), await newJournal()];
    await leader.write('a', '1');
    await trim(leader);
    const first = ['reset:start', 'entry:a=1', 'current'];
    expect(await capture(leader, journal, 'current')).toEqual(first);
    await leader.write('a');
    await leader.write('b', '2');
    await trim(leader);
    const second = ['reset:trimmed', 'entry:b=2', 'current'];
    expect(await capture(leader, journal, 'entry:b=2')).toEqual([...first, ...second]);
  });

  it('writes and continues the records of format 1', async () => {
    const [leader, journal] = [await openReplica(64 * 1024, () => 0.5), await newJournal()];
    leader.log.startEpoch(1);
    await leader.write('a', '1');
    await trim(leader);
    await capture(leader, journal, 'current');
    const binary = { type: 'put', key: bytes('b'), value: Uint8Array.of(0xff) } as const;
    leader.log.append([binary, { type: 'delete', key: bytes('a') }], []);
    await leader.write('end', '1');
    await capture(leader, journal, 'end=1');
    const records = (await recordsOf(journal)).map(({ type, data, metadata }) => ({
      type,
      data,
      metadata,
    }));
    const golden = readFileSync(new URL('../golden/capture-v1.json', import.meta.url), 'utf8');
    expect(records).toEqual(JSON.parse(golden));
  });

  it('appends nothing to a stream of another store or of other records', async () => {
    const [leader, other, journal] = [await openLeader(), await openLeader(), await newJournal()];
    await Promise.all([leader.write('a', '1'), other.write('b', '2')]);
    await capture(leader, journal, 'a=1');
    const rejected = { code: 'KV_REJECTED' };
    await expect(captureChanges({ source: other, journal, stream })).rejects.toMatchObject(
      rejected,
    );
    await journal.append([{ stream, records: [{ type: 'order-placed' }] }]);
    await expect(captureChanges({ source: leader, journal, stream })).rejects.toMatchObject(
      rejected,
    );
    expect(await journal.head(stream)).toBe(2);
  });
});

describe('with a capturer on every node', () => {
  const nodes = ['a', 'b', 'c'];
  type Store = Kv & ChangeSource;

  async function simulate(open: (environment: NodeEnvironment) => Promise<Store>) {
    const world = new World({ seed: 1 });
    const journal = await newJournal();
    const failures: unknown[] = [];
    onTestFinished(async () => {
      for (const id of nodes) world.crash(id);
      await world.close();
      expect(failures).toEqual([]);
    });
    for (const id of nodes) {
      world.addNode(id, async (environment) => {
        const source = await open(environment);
        captureChanges({ source, journal, stream }).catch((error) => failures.push(error));
        return source;
      });
    }
    await world.runFor(2_000);
    const run = async (call: Promise<unknown>): Promise<void> => {
      let isSettled = false;
      void Promise.allSettled([call]).then(() => (isSettled = true));
      await world.runUntil(() => isSettled, { withinMs: 30_000 });
      await call;
    };
    const put = (id: string, key: string) => run(world.node<Store>(id).handle.put(key, '1'));
    const events = async (): Promise<string[]> => {
      await world.runFor(2_000);
      return (await recordsOf(journal)).map(decodeChange).map(show);
    };
    return { world, run, put, events };
  }

  function settingsOf({ transport, clock, random }: NodeEnvironment) {
    return { cluster: 'shop', transport, clock, random, store: new MemoryStore({ clock }) };
  }

  it('the stream survives the crash of a leader', async () => {
    const { world, run, put, events } = await simulate((environment) =>
      openSingleLeader({
        ...settingsOf(environment),
        bootstrap: true,
        replicas: nodes,
        leader: 'a',
      }),
    );
    await put('a', 'before');
    world.crash('a');
    await run(world.node<SingleLeader>('b').handle.promote());
    await put('b', 'after');
    expect(await events()).toEqual(['before=1', 'after=1']);
  });

  it('the stream resets once after an asynchronous failover', async () => {
    const { world, run, put, events } = await simulate((environment) =>
      openSingleLeader({
        ...settingsOf(environment),
        bootstrap: true,
        replicas: nodes,
        leader: 'a',
        mode: 'asynchronous',
      }),
    );
    await put('a', 'kept');
    await world.runFor(500);
    world.partition([['a'], ['b', 'c']]);
    await put('a', 'lost');
    expect(await events()).toEqual(['kept=1', 'lost=1']);
    await run(world.node<SingleLeader>('b').handle.promote());
    world.heal();
    await world.runFor(2_000);
    await put('b', 'after');
    const listing = ['reset:diverged', 'entry:kept=1', 'current'];
    expect(await events()).toEqual(['kept=1', 'lost=1', ...listing, 'after=1']);
  });

  it("the stream survives the crash of a chain's tail", async () => {
    let authority: Promise<Kv> | undefined;
    const { world, put, events } = await simulate(async (environment) => {
      const { clock, random } = environment;
      // The head starts first, and does not crash.
      authority ??= openKv({ store: new MemoryStore({ clock }), clock, random });
      return openChain({ ...settingsOf(environment), authority: await authority, nodes });
    });
    await put('a', 'before');
    world.crash('c');
    await put('a', 'after');
    expect(await events()).toEqual(['before=1', 'after=1']);
  });
});
