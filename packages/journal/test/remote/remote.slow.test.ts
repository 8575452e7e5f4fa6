import { systemClock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { type Journal, JournalError, openJournal } from '@ds/journal';
import { type JournalUnderTest, journalConformance } from '@ds/journal/conformance';
import { connectJournal, serveJournal } from '@ds/journal/remote';
import { MemoryStore } from '@ds/storage/memory';
import { Requests, type Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { openWebSocketTransport } from '@ds/transport-ws';
import { describe, expect, it, vi } from 'vitest';
import { importAll } from '../../src/bin/commands.ts';
import { remoteTarget } from '../../src/bin/remote-target.ts';

interface Subject extends JournalUnderTest<never> {
  journal: Journal<never>;
  readonly far: Transport;
}

async function inMemory(): Promise<[near: Transport, far: Transport]> {
  const network = new MemoryNetwork();
  return [network.join('near'), network.join('far')];
}

async function overSockets(): Promise<[near: Transport, far: Transport]> {
  const key = new Uint8Array(32).fill(7);
  const near = await openWebSocketTransport({ self: 'near', listen: { port: 0 }, key });
  const peers = { near: `ws://127.0.0.1:${near.port}` };
  return [near, await openWebSocketTransport({ self: 'far', peers, key })];
}

for (const [name, connect] of Object.entries({ inMemory, overSockets })) {
  describe(`a journal in another process, ${name}`, () => {
    journalConformance<Subject, never>({
      describe,
      it,
      expect,
      steps: 200,
      async create() {
        const [near, far] = await connect();
        const served = await openJournal({ store: new MemoryStore() });
        const serving = serveJournal({ journal: served, transport: near });
        const subject: Subject = {
          journal: connectJournal({ transport: far, to: 'near' }),
          far,
          async close() {
            await subject.journal.close();
            serving.close();
            await served.close();
            await Promise.all([near.close(), far.close()]);
          },
        };
        return subject;
      },
      async reopen(subject) {
        await subject.journal.close();
        subject.journal = connectJournal({ transport: subject.far, to: 'near' });
        return subject.journal;
      },
    });
  });
}

it('pages are split to fit messages, and an oversized record is reported', async () => {
  const network = new MemoryNetwork({ maxMessageBytes: 20_000 });
  const served = await openJournal({ store: new MemoryStore() });
  using _ = serveJournal({ journal: served, transport: network.join('near') });
  const journal = connectJournal({ transport: network.join('far'), to: 'near' });
  const write = (bytes: number) => [
    { stream: 'a', records: [{ type: 'noted', data: new Uint8Array(bytes) }] },
  ];
  for (let i = 0; i < 30; i += 1) await served.append(write(3_000));
  let versions = 0;
  for await (const page of journal.read({ stream: 'a' })) {
    expect(page.length).toBeLessThan(7);
    for (const { version } of page) expect(version).toBe((versions += 1));
  }
  expect(versions).toBe(30);
  await expect(journal.append(write(30_000))).rejects.toThrow(RangeError);
  await served.append(write(30_000));
  const reading = journal.read({ after: 30 })[Symbol.asyncIterator]().next();
  await expect(reading).rejects.toThrow(/position 31 .* maxMessageBytes/);
  await journal.close();
});

it('the readers of a peer are limited, regardless of their ids, and end when it disconnects', async () => {
  const network = new MemoryNetwork();
  const journal = await openJournal({ store: new MemoryStore() });
  let open = 0;
  const counting: Journal<never> = Object.create(journal, {
    read: {
      value: () => {
        open += 1;
        const pending = new Promise<never>(() => {});
        const pages = { next: () => pending, return: async () => void (open -= 1) };
        return { [Symbol.asyncIterator]: () => pages };
      },
    },
  });
  using _ = serveJournal({ journal: counting, transport: network.join('near') });
  const requests = new Requests<unknown, unknown>({
    transport: network.join('hostile'),
    clock: systemClock,
    name: 'journal',
    decodeRequest: (plain) => plain,
    decodeResponse: (plain) => plain,
  });
  const read = (id: number) =>
    requests.request('near', ['read', id, { follow: true }, 1], { timeoutMs: 60_000, wait: true });
  for (let i = 0; i < 5; i += 1) expect(await read(0)).toEqual(['done', 'later']);
  expect(open).toBe(1);
  await Promise.all(Array.from({ length: 999 }, (_, i) => read(i + 1)));
  expect(await read(1_000)).toContain('RangeError');
  expect(open).toBe(1_000);
  network.cut('near', 'hostile');
  await expect.poll(() => open, { timeout: 60_000 }).toBe(0);
  requests.close();
  await journal.close();
});

it('appends keep their order under backpressure', async () => {
  const network = new MemoryNetwork({ maxMessageBytes: 10_000, maxQueuedBytes: 20_000 });
  const served = await openJournal({ store: new MemoryStore() });
  using _ = serveJournal({ journal: served, transport: network.join('near') });
  const journal = connectJournal({ transport: network.join('far'), to: 'near' });
  const lengths = Array.from({ length: 40 }, (_, i) => (i % 4 === 3 ? i : 7_000 + i));
  const appending = lengths.map((length) =>
    journal.append([{ stream: 'a', records: [{ type: 'noted', data: new Uint8Array(length) }] }]),
  );
  const tooLong = { type: 'noted', data: new Uint8Array(20_000) };
  const refused = journal.append([{ stream: 'a', records: [tooLong] }]);
  await expect(refused).rejects.toThrow(RangeError);
  await Promise.all(appending);
  const found: number[] = [];
  for await (const page of served.read()) {
    found.push(...page.map(({ data }) => (data as Uint8Array).length));
  }
  expect(found).toEqual(lengths);
  await journal.close();
  await served.close();
});

it('a reader that loses the connection gets an error and leaks nothing', async () => {
  const network = new MemoryNetwork();
  const served = await openJournal({ store: new MemoryStore() });
  const serving = serveJournal({ journal: served, transport: network.join('near') });
  const clock = new ManualClock();
  const journal = connectJournal({ transport: network.join('far'), to: 'near', clock });
  /** Time passes only for the calls that are meant to time out. */
  const expectFailure = async (call: Promise<unknown>): Promise<void> => {
    let error: unknown;
    call.catch((thrown: unknown) => (error = thrown));
    await vi.waitFor(async () => {
      await clock.advance(15_000);
      expect(error).toMatchObject({ code: 'JOURNAL_FAILED' });
    }, 60_000);
  };
  await journal.append([{ stream: 'a', records: [{ type: 'noted' }] }]);
  const pages = journal.read({ follow: true })[Symbol.asyncIterator]();
  expect((await pages.next()).value?.length).toBe(1);
  const next = pages.next();
  network.cut('near', 'far');
  await expectFailure(next);
  await expectFailure(journal.head('a'));
  network.heal('near', 'far');
  expect(await journal.head('a')).toBe(1);
  await journal.close();
  serving.close();
});

it('a client learns that the served journal has lost its history', async () => {
  const network = new MemoryNetwork();
  await using served = await openJournal({ store: new MemoryStore() });
  using _ = serveJournal({ journal: served, transport: network.join('near') });
  await using journal = connectJournal({ transport: network.join('far'), to: 'near' });
  for (const isHistoryLost of [true, undefined]) {
    const error = new JournalError('JOURNAL_CORRUPT', 'lost', { isHistoryLost });
    vi.spyOn(served, 'head').mockRejectedValue(error);
    const received = await journal.head('a').catch((thrown) => thrown);
    expect([received.code, received.isHistoryLost]).toEqual(['JOURNAL_CORRUPT', isHistoryLost]);
  }
});

it("a client learns that the outcome of the served journal's append is unknown", async () => {
  const network = new MemoryNetwork();
  await using served = await openJournal({ store: new MemoryStore() });
  using _ = serveJournal({ journal: served, transport: network.join('near') });
  await using journal = connectJournal({ transport: network.join('far'), to: 'near' });
  for (const isOutcomeUnknown of [true, undefined]) {
    const error = new JournalError('JOURNAL_FAILED', 'failed', { isOutcomeUnknown });
    vi.spyOn(served, 'append').mockRejectedValue(error);
    const received = await journal.append([]).catch((thrown) => thrown);
    expect([received.code, received.isOutcomeUnknown]).toEqual([error.code, isOutcomeUnknown]);
  }
});

it('an import is split to fit messages', async () => {
  const network = new MemoryNetwork();
  const served = await openJournal({ store: new MemoryStore() });
  using _ = serveJournal({ journal: served, transport: network.join('near') });
  const journal = connectJournal({ transport: network.join('far'), to: 'near' });
  async function* lines(): AsyncGenerator<Buffer> {
    for (let i = 0; i < 1_500; i += 1) {
      const data = 'x'.repeat(i % 500 === 0 ? 900_000 : 2_000);
      yield Buffer.from(`${JSON.stringify({ stream: 'a', type: 'noted', data })}\n`);
    }
  }
  const target = remoteTarget(journal, () => journal.close());
  const warnings: string[] = [];
  const options = { isJournalOnly: false, warn: (text: string) => void warnings.push(text) };
  expect(await importAll(target, lines, options)).toBe(1_500);
  expect(warnings).toEqual([expect.stringContaining('new positions')]);
  expect(await served.head('a')).toBe(1_500);
  await journal.close();
  await served.close();
});
