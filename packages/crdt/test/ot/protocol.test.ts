import { readFileSync } from 'node:fs';
import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import * as fc from 'fast-check';
import * as json1 from 'ot-json1';
import { describe, expect, it } from 'vitest';
import { START } from '../../src/ot/history.ts';
import { CHANNEL, decodeMessage } from '../../src/ot/messages.ts';
import {
  type OtDocument,
  type OtDocumentOptions,
  type OtServerOptions,
  type OtType,
  openOtDocument,
  serveOt,
  type TextOperation,
  textType,
} from '../../src/ot.ts';
import { MemoryJournal } from './memory-journal.ts';

const HEARTBEAT_MS = 2_000;
const golden = JSON.parse(readFileSync(new URL('../golden/ot-1.json', import.meta.url), 'utf8'));

function setUp(options: Partial<OtServerOptions> = {}, maxMessageBytes = 2 ** 20) {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock, latencyMs: 1, maxMessageBytes });
  const journal = new MemoryJournal();
  const transport = network.join('server');
  const errors: unknown[] = [];
  const serve = () => serveOt({ transport, journal, onError: (e) => errors.push(e), ...options });
  const rig = {
    clock,
    network,
    journal,
    transport,
    errors,
    server: serve(),
    async open<V = string, O = TextOperation>(
      name: string,
      more: Partial<OtDocumentOptions<V, O>> = {},
    ) {
      const transport = more.transport ?? network.join(name);
      const opening = openOtDocument<V, O>({ id: 'notes', clock, ...more, transport });
      await Promise.allSettled([opening, clock.run(5)]);
      return opening;
    },
    async restart(): Promise<void> {
      await rig.server.close();
      rig.server = serve();
    },
    /** Commits each operation separately. */
    async commit(document: OtDocument, ...operations: TextOperation[]): Promise<void> {
      for (const operation of operations) {
        document.submit(operation);
        await clock.run(2);
      }
    },
    /** A peer that sends any data, and records what it receives. */
    rawPeer(name: string) {
      const channel = network.join(name).channel<unknown>(CHANNEL, (plain) => plain);
      const received: unknown[] = [];
      channel.onMessage((_from, message) => received.push(message));
      const header = { protocol: 1, document: 'notes', session: 's' };
      const send = (body: object): unknown => channel.send('server', { ...header, ...body });
      return { channel, received, send };
    },
  };
  return rig;
}

describe('clients', () => {
  it('edit immediately, keep one operation in flight, and converge', async () => {
    const { clock, open, server } = setUp();
    const [a, b] = [await open('a'), await open('b')];
    let mirror = '';
    b.onChange(({ operation }) => (mirror = textType.apply(mirror, operation)));
    for (const [index, letter] of [...'Hello'].entries()) a.submit([index, letter]);
    b.submit([' world']);
    expect([a.value, b.value, a.status().isSaved]).toEqual(['Hello', ' world', false]);
    await Promise.all([a.flush(), b.flush(), clock.run(10)]);
    expect([b.value, mirror]).toEqual([a.value, a.value]);
    expect([...a.value].sort()).toEqual([...'Hello world'].sort());
    expect(server.status()).toEqual({ documents: 1, sessions: 2, commits: 3, rejected: 0 });
  });

  it('catch up in pages from the journal, and keep the edits that they made offline', async () => {
    const { clock, network, journal, open, restart, rawPeer } = setUp({}, 8_192);
    const away = await open('away', { server: 'server' });
    network.cut('away', 'server');
    away.submit(['offline']);
    const writer = rawPeer('writer');
    for (let batch = 0; batch < 21; batch += 1) {
      const revision = batch * 50;
      const last = journal.streams['ot/notes']?.at(-1) as { checksum: number } | undefined;
      const base = { revision, checksum: (last ?? START).checksum };
      for (let index = 0; index < 50; index += 1) {
        writer.send({ kind: 'submit', ...base, id: `w:${revision + index}`, operation: '["."]' });
      }
      await clock.run(2);
    }
    await restart();
    network.heal('away', 'server');
    await Promise.all([away.flush(), clock.run(HEARTBEAT_MS + 100)]);
    expect(away.value).toBe(`${'.'.repeat(1_050)}offline`);
    expect((await open('new')).value).toBe(away.value);
    expect(journal.streams['ot-snapshot/notes']?.filter(Boolean)).toMatchObject([
      { revision: 1_050 },
    ]);
  });

  it('share a transport, and free the server and their timers when they close', async () => {
    const { clock, network, open, commit, server } = setUp({ maxSessionsPerPeer: 3 });
    const transport = network.join('a');
    const [one, same] = [await open('', { transport }), await open('', { transport })];
    const other = await open('', { transport, id: 'other' });
    await expect(open('', { transport })).rejects.toMatchObject({ code: 'CRDT_LIMIT' });
    await commit(one, ['x']);
    expect([same.value, other.value]).toEqual(['x', '']);

    other.submit(['unsaved']);
    const flushed = expect(other.flush()).rejects.toMatchObject({ code: 'CRDT_CLOSED' });
    await Promise.all([one.close(), same.close(), other.close(), flushed]);
    await clock.run(5);
    expect(() => one.submit(['y'])).toThrow(/closed/);
    expect(server.status()).toMatchObject({ documents: 0, sessions: 0 });
    expect(clock.pendingTimers).toBe(0);
  });

  it('fail to open without a server, or with another type', async () => {
    const { open, server } = setUp();
    const type = { ...textType, name: 'other' };
    await expect(open('a', { type })).rejects.toMatchObject({ code: 'CRDT_FORMAT' });
    await server.close();
    await expect(open('b', { timeoutMs: 3 })).rejects.toThrow(/no server answered/);
  });
});

describe('another type plugs in:', () => {
  it('ot-json1', async () => {
    const type: OtType<json1.Doc | undefined, json1.JSONOp | undefined> = json1.type;
    const { clock, open, restart } = setUp({ type });
    const [a, b] = [await open('a', { type }), await open('b', { type })];
    a.submit(json1.insertOp([], { todo: ['milk'], done: [] }));
    await clock.run(2);
    a.submit(json1.moveOp(['todo', 0], ['done', 0]));
    b.submit(json1.editOp(['todo', 0], 'text-unicode', ['oat ']));
    await clock.run(2);
    await restart();
    for (const { value } of [a, b, await open('c', { type })]) {
      expect(value).toEqual({ todo: [], done: ['oat milk'] });
    }
  });

  it('ot-json1, with conflicting operations', async () => {
    const type: OtType<json1.Doc | undefined, json1.JSONOp | undefined> = {
      ...json1.type,
      transform: json1.type.transformNoConflict,
      immutable: true,
    };
    const { clock, open } = setUp({ type });
    const [a, b] = [await open('a', { type }), await open('b', { type })];
    a.submit(json1.insertOp([], { by: 'a' }));
    b.submit(json1.insertOp([], { by: 'b' }));
    await Promise.all([a.flush(), b.flush(), clock.run(10)]);
    expect([a.value, b.value]).toEqual([{ by: 'a' }, { by: 'a' }]);
  });

  it('one that cannot compose, and whose apply mutates and fails halfway', async () => {
    const type: OtType<{ sum: number }, number[]> = {
      name: 'sum',
      create: () => ({ sum: 0 }),
      transform: (operation) => operation,
      apply(value, terms) {
        for (const term of terms) {
          if (term < 0) throw new RangeError('a negative term');
          value.sum += term;
        }
        return value;
      },
    };
    const { clock, open, rawPeer } = setUp({ type });
    const a = await open('a', { type });
    rawPeer('bad').send({ kind: 'submit', ...START, id: 'x', operation: '[100,-1]' });
    expect(() => a.submit([100, -1])).toThrow(/negative/);
    for (const term of [1, 2, 3]) a.submit([term]);
    await Promise.all([a.flush(), clock.run(6)]);
    expect([a.value, (await open('b', { type })).value]).toEqual([{ sum: 6 }, { sum: 6 }]);
  });
});

describe('the server', () => {
  it('rejects malformed messages and operations, and changes nothing', async () => {
    const { clock, journal, transport, open, commit, rawPeer, server } = setUp();
    const a = await open('a');
    await commit(a, ['abc']);
    const before = structuredClone(journal.streams);
    const bad = rawPeer('bad');
    const submit = { kind: 'submit', ...START, id: 'x', operation: '["x"]' };
    const malformed = [
      { protocol: 2 },
      { kind: 'drop' },
      { revision: -1 },
      { id: '' },
      { operation: ['x'] },
    ];
    const operations = ['{', 'null', '[1,"x"]', '[{"d":1}]', '["\\ud800"]'];
    const invalid = [
      { revision: 7 },
      { checksum: 1 },
      ...operations.map((operation) => ({ operation })),
    ];
    for (const change of [...malformed, ...invalid]) bad.send({ ...submit, ...change });
    await clock.run(2);
    expect(transport.status().dropped.rejected).toBe(malformed.length);
    expect(server.status().rejected).toBe(invalid.length);
    expect(bad.received).toMatchObject(invalid.map(() => ({ kind: 'rejected' })));
    expect(journal.streams).toEqual(before);
    expect([a.value, (await open('b')).value]).toEqual(['abc', 'abc']);
  });

  it('enforces access on every message', async () => {
    const rights: Record<string, 'write' | 'read'> = { a: 'write', b: 'read', c: 'read' };
    const { open, commit } = setUp({ access: (peer) => rights[peer] ?? 'none' });
    await expect(open('stranger')).rejects.toMatchObject({ code: 'CRDT_REJECTED' });
    const [a, b, c] = [await open('a'), await open('b'), await open('c')];
    await commit(b, ['forbidden']);
    await expect(b.flush()).rejects.toThrow(/may not edit/);
    delete rights.c;
    await commit(a, ['secret']);
    expect([a.value, b.value, c.value]).toEqual(['secret', 'forbidden', '']);
    expect(c.status().problem?.code).toBe('CRDT_REJECTED');
  });

  it('never lets a document outgrow a message', async () => {
    const { open, commit } = setUp({}, 2_048);
    const a = await open('a');
    expect(() => a.submit(['x'.repeat(1_100)])).toThrow(/must fit in 1024 bytes/);
    await commit(a, ['x'.repeat(600)], ['y'.repeat(600)]);
    await expect(a.flush()).rejects.toMatchObject({ code: 'CRDT_LIMIT' });
    expect([a.value.length, (await open('b')).value.length]).toEqual([1_200, 600]);
  });

  it('serves reads while appends fail, and saves the edits when they work again', async () => {
    const { clock, journal, errors, open, commit } = setUp();
    const a = await open('a');
    const problems: string[] = [];
    a.onProblem(({ code }) => problems.push(code));
    await commit(a, ['saved']);
    journal.append = () => Promise.reject(new Error('disk full'));
    await commit(a, [5, ' later']);
    expect((await open('b')).value).toBe('saved');
    expect([problems, errors]).toMatchObject([['CRDT_UNAVAILABLE'], [{ message: 'disk full' }]]);

    journal.append = MemoryJournal.prototype.append;
    await Promise.all([a.flush(), clock.run(HEARTBEAT_MS)]);
    expect([a.status().problem, (await open('c')).value]).toEqual([undefined, 'saved later']);
  });

  it('saves edits although the journal rejects the snapshot, and writes one after a restart', async () => {
    const { journal, errors, open, commit, restart } = setUp();
    const append = journal.append.bind(journal);
    journal.append = async (writes) => {
      if (writes.some(({ stream }) => stream === 'ot-snapshot/notes')) throw new Error('too large');
      return append(writes);
    };
    const a = await open('a');
    await commit(a, ['a'], ['b']);
    expect(a.status()).toMatchObject({ revision: 2, isSaved: true, problem: undefined });
    expect(errors).toMatchObject([{ message: 'too large' }]);

    journal.append = append;
    await restart();
    await commit(await open('b'), ['c']);
    expect(journal.streams['ot-snapshot/notes']).toMatchObject([{ value: '{"value":"cba"}' }]);
  });

  it.each([0, 1, 3])(
    'stops a client that is ahead of a restored journal, after %i other commits',
    async (others) => {
      const { clock, network, journal, open, commit, restart } = setUp();
      const a = await open('a');
      await commit(a, ['1']);
      const backup = structuredClone(journal.streams);
      await commit(a, ['2']);
      network.cut('a', 'server');
      a.submit(['3']);
      journal.streams = backup;
      await restart();
      const b = await open('b');
      await commit(b, ...Array.from({ length: others }, () => ['b']));
      network.heal('a', 'server');
      await clock.run(HEARTBEAT_MS);
      expect([a.status().problem?.code, a.value]).toEqual(['CRDT_DIVERGED', '321']);
      expect(b.value).toBe(`${'b'.repeat(others)}1`);
    },
  );

  it('and a second one on the same journal keep one history', async () => {
    const { clock, network, journal, open } = setUp();
    serveOt({ transport: network.join('second'), journal, onError: () => {} });
    const [a, b] = [await open('a', { server: 'server' }), await open('b', { server: 'second' })];
    a.submit(['a']);
    b.submit(['b']);
    await Promise.all([a.flush(), b.flush(), clock.run(3 * HEARTBEAT_MS)]);
    expect([a.value, b.value]).toEqual(['ab', 'ab']);
  });
});

describe('format 1', () => {
  it('is what the server writes and sends', async () => {
    const { clock, journal, rawPeer } = setUp();
    const peer = rawPeer('a');
    for (const request of golden.requests) {
      peer.channel.send('server', request);
      await clock.run(2);
    }
    expect(peer.received).toEqual(golden.responses);
    expect(journal.streams).toEqual(golden.streams);
  });

  it('opens', async () => {
    const { journal, open } = setUp();
    journal.streams = structuredClone(golden.streams);
    expect((await open('a')).value).toBe('Hello 😀, world');
  });

  it.each([
    ['ot/notes', { format: 2 }, 'CRDT_FORMAT'],
    ['ot/notes', { checksum: 1 }, 'CRDT_MALFORMED'],
    ['ot-snapshot/notes', { value: 1 }, 'CRDT_MALFORMED'],
    ['ot-snapshot/notes', { type: 'json1' }, 'CRDT_FORMAT'],
  ])('is not served if a record of %s has %o', async (stream, change, code) => {
    const { journal, errors, open } = setUp();
    journal.streams = structuredClone(golden.streams);
    Object.assign(journal.streams[stream]!.at(-1)!, change);
    await expect(open('a', { timeoutMs: 4 })).rejects.toThrow(/cannot use its journal/);
    expect(errors).toMatchObject([{ code }]);
  });

  it('rejects a message in which any field has another type', async () => {
    const messages: Record<string, unknown>[] = [...golden.requests, ...golden.responses];
    const property = fc.property(
      fc.constantFrom(...messages),
      fc.nat(),
      fc.anything({ depthSize: 'medium' }),
      (message, index, value) => {
        const fields = Object.keys(message);
        const field = fields[index % fields.length]!;
        fc.pre(typeof value !== typeof message[field]);
        expect(decodeMessage(message)).toEqual(message);
        expect(() => decodeMessage({ ...message, [field]: value })).toThrow(/invalid/);
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 200 });
  });
});

describe('a large message is repeated only after its transit time', () => {
  const paste = 'x'.repeat(3 * 65_536);

  it('by a client', async () => {
    const { clock, open, server, restart } = setUp();
    const a = await open('a');
    await server.close();
    a.submit([paste]);
    await clock.run(2);
    await restart();
    await clock.run(3 * HEARTBEAT_MS);
    expect(a.status().isSaved).toBe(false);
    await clock.run(HEARTBEAT_MS);
    expect(a.status().isSaved).toBe(true);
  });

  it.each([
    { kind: 'open', type: textType.name },
    { kind: 'sync', ...START },
  ])('by the server, for $kind', async (request) => {
    const { clock, open, commit, rawPeer } = setUp();
    await commit(await open('a'), [paste]);
    const reader = rawPeer('reader');
    const counts: number[] = [];
    while (counts.length < 5) {
      reader.send(request);
      await clock.run(5);
      counts.push(reader.received.length);
    }
    expect(counts).toEqual([1, 1, 1, 1, 2]);
  });
});

it('a listener that consumes an operation changes neither what is sent nor what others get', async () => {
  const { open, clock } = setUp();
  const [writer, reader] = [await open('writer'), await open('reader')];
  const heard: unknown[] = [];
  for (const document of [writer, reader]) {
    document.onChange(({ operation }) => void (operation as unknown[]).splice(0));
  }
  writer.onChange(({ operation }) => heard.push(operation));
  writer.submit(['hello']);
  writer.submit([5, ' world']);
  await clock.run(10);
  expect([writer.value, reader.value]).toEqual(['hello world', 'hello world']);
  expect(heard).toEqual([['hello'], [5, ' world']]);
});
