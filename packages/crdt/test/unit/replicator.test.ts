import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it } from 'vitest';
import { gCounter, pruning, Text, type VersionVector } from '../../src/index.ts';
import {
  DeltaReplica,
  type Replicable,
  Replicator,
  replicate,
  type SyncChannel,
  type SyncMessage,
} from '../../src/sync.ts';

/** Returns two channel ends that deliver synchronously on demand. */
function wire(): { ends: SyncChannel[]; deliver(): number; sent: SyncMessage[] } {
  const handlers: ((from: string, message: SyncMessage) => void)[] = [];
  const queue: { to: number; message: SyncMessage }[] = [];
  const sent: SyncMessage[] = [];
  const end = (self: number): SyncChannel => ({
    send: (_to, message) => {
      sent.push(message);
      queue.push({ to: 1 - self, message });
    },
    onMessage: (handle) => {
      handlers[self] = handle;
      return () => {
        handlers[self] = () => {};
      };
    },
  });
  const deliver = (): number => {
    let count = 0;
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      handlers[next.to]?.(`${1 - next.to}`, next.message);
      count += 1;
      if (count > 1000) throw new Error('the message exchange does not terminate');
    }
    return count;
  };
  return { ends: [end(0), end(1)], deliver, sent };
}

function connect(replicated: readonly Replicable[], options = {}) {
  const clock = new ManualClock();
  const { ends, deliver, sent } = wire();
  const replicators = replicated.map(
    (one, self) =>
      new Replicator({
        replicated: one,
        channel: ends[self] as SyncChannel,
        neighbours: { peers: () => [`${1 - self}`], onPeer: () => () => {} },
        clock,
        ...options,
      }),
  );
  return { clock, deliver, sent, replicators };
}

describe('a replicator', () => {
  it('tries a saturated channel once per batch, and sends at once after it has drained', async () => {
    const text = new Text({ replica: 1 });
    let [attempts, outcome] = [0, 'saturated'];
    const send = (_: string, { kind }: SyncMessage) => {
      if (kind === 'update') attempts += 1;
      return outcome;
    };
    const { clock, replicators } = connect([text], { channel: { ...wire().ends[0], send } });
    const type = async () => {
      text.insert(0, 'a');
      replicators[0]?.changed();
    };
    for (let key = 0; key < 50; key += 1) await type();
    expect(attempts).toBe(1);
    outcome = 'queued';
    await clock.run(100);
    expect(attempts).toBe(2);
    await type();
    expect(attempts).toBe(3);
  });

  it('counts no update that a saturated channel refused as sent', () => {
    const text = new Text({ replica: 1 });
    const channel = { ...wire().ends[0], send: () => 'saturated' };
    const { clock, replicators } = connect([text], { channel });
    text.insert(0, 'a');
    replicators[0]?.changed();
    clock.advance(20);
    expect(replicators[0]?.status()).toMatchObject({ sentUpdates: 0 });
  });

  it('delays even the first change by a given batchMs', async () => {
    const text = new Text({ replica: 1 });
    const { clock, sent, replicators } = connect([text], { batchMs: 20 });
    sent.length = 0;
    text.insert(0, 'a');
    replicators[0]?.changed();
    await clock.run(19);
    expect(sent).toEqual([]);
    await clock.run(1);
    expect(sent).toMatchObject([{ kind: 'update' }]);
  });

  it('sends nothing after it is closed', async () => {
    const text = new Text({ replica: 1 });
    const { clock, sent, replicators } = connect([text]);
    sent.length = 0;
    text.insert(0, 'a');
    replicators[0]?.changed();
    replicators[0]?.close();
    await clock.run(100);
    expect(sent).toEqual([]);
  });

  it('sends only missing changes, with one update per batch', () => {
    const [a, b] = [new Text({ replica: 1 }), new Text({ replica: 2 })];
    const { clock, deliver, sent, replicators } = connect([a, b]);
    deliver();
    a.insert(0, 'hello');
    replicators[0]?.changed();
    a.insert(5, ' world');
    replicators[0]?.changed();
    sent.length = 0;
    clock.advance(20);
    expect(sent.filter(({ kind }) => kind === 'update')).toHaveLength(1);
    deliver();
    expect(b.toString()).toBe('hello world');
    sent.length = 0;
    clock.advance(5000);
    deliver();
    expect(sent.filter(({ kind }) => kind === 'update')).toEqual([]);
    for (const replicator of replicators) replicator.close();
  });

  it('sends a large document as several updates in quick succession', () => {
    const [a, b] = [new Text({ replica: 1 }), new Text({ replica: 2 })];
    for (let line = 0; line < 200; line += 1) a.insert(0, `line ${line}\n`);
    const { deliver, sent } = connect([a, b], { maxUpdateBytes: 100 });
    deliver();
    expect(b.toString()).toBe(a.toString());
    const updates = sent.filter(({ kind }) => kind === 'update');
    const sizes = updates.map(({ bytes }) => bytes.length);
    expect(sizes.length).toBeGreaterThan(10);
    expect(Math.max(...sizes)).toBeLessThan(300);
  });

  it('a replica that is behind the delta buffer gets the full state', () => {
    const options = { type: gCounter, maxDeltas: 3 };
    const [a, b] = [
      new DeltaReplica({ ...options, replica: 1 }),
      new DeltaReplica({ ...options, replica: 2 }),
    ];
    for (let count = 0; count < 50; count += 1) a.change(gCounter.mutators.increment);
    b.change(gCounter.mutators.increment);
    const { clock, deliver } = connect([a, b]);
    deliver();
    clock.advance(2000);
    deliver();
    expect([a.value, b.value]).toEqual([51, 51]);
    const loaded = DeltaReplica.load(a.save(), { ...options, replica: 1 });
    expect(loaded.value).toBe(51);
    expect(loaded.version()).toEqual(a.version());
  });

  it("two nodes that cannot fill each other's gaps stop exchanging messages", () => {
    const silent = (text: Text): Replicable => ({
      version: () => text.version(),
      updateSince: () => new Uint8Array(0),
      apply: (update) => text.apply(update),
    });
    const texts = [1, 2].map((replica) => new Text({ replica }));
    for (const text of texts) text.insert(0, 'x');
    const { deliver } = connect(texts.map(silent));
    expect(deliver()).toBeLessThan(20);
  });

  it('a peer report suffices to prune the shared history', () => {
    const texts = [1, 2].map((replica) => new Text({ replica, pruning })) as [Text, Text];
    const [first, second] = texts;
    const reports = new Map<number, VersionVector>();
    const onReport = (from: string, known: VersionVector): void => {
      reports.set(Number(from) + 1, known);
    };
    const { deliver, clock, replicators } = connect(texts, { onReport });
    first.insert(0, 'forget me');
    replicators[0]?.changed();
    deliver();
    clock.advance(100);
    deliver();
    expect(second.toString()).toBe('forget me');
    first.insert(9, '!');
    expect(first.prune(new Map([[2, reports.get(2) ?? new Map()]]))).toBe(0);
    clock.advance(1000);
    deliver();
    clock.advance(1000);
    deliver();
    expect(first.prune(new Map([[2, reports.get(2) ?? new Map()]]))).toBe(10);
  });

  it('counts rejected messages and continues', () => {
    const text = new Text({ replica: 1 });
    const { ends, deliver } = wire();
    const rejected: string[] = [];
    const replicator = new Replicator({
      replicated: text,
      channel: ends[0] as SyncChannel,
      neighbours: { peers: () => [], onPeer: () => () => {} },
      clock: new ManualClock(),
      onRejected: (from, { code }) => rejected.push(`${from} ${code}`),
    });
    const bad = { kind: 'update', bytes: Uint8Array.of(0xff) } as const;
    ends[1]?.send('0', bad);
    ends[1]?.send('0', { kind: 'exchange', bytes: Uint8Array.of(0x80) });
    deliver();
    expect(rejected).toEqual(['1 CRDT_FORMAT', '1 CRDT_MALFORMED']);
    expect(replicator.status().rejected).toBe(2);
    replicator.close();
    replicator.close();
    expect(() => replicator.changed()).toThrow(
      expect.objectContaining({ code: 'CRDT_CLOSED' }) as Error,
    );
  });

  it('stops with its transport, even with a change pending', async () => {
    const clock = new ManualClock();
    const network = new MemoryNetwork({ clock });
    const texts = [1, 2].map((replica) => new Text({ replica }));
    const transports = texts.map((text, i) => {
      const node = network.join(`${i}`);
      replicate(text, node, { clock });
      return node;
    });
    await clock.run(2_000);
    texts[0]!.insert(0, 'late');
    for (const transport of transports) await transport.close();
    await clock.run(3_000);
    expect(clock.nextDeadline).toBe(Number.POSITIVE_INFINITY);
  });

  it('rejects unbounded settings', () => {
    expect(() => connect([new Text({ replica: 1 })], { exchangeMs: 0 })).toThrow(RangeError);
    expect(() => new Text({ replica: -1 })).toThrow(RangeError);
    expect(() => new Text({ replica: 1, maxPendingBytes: Number.POSITIVE_INFINITY })).toThrow(
      RangeError,
    );
    expect(() => new DeltaReplica({ type: gCounter, replica: 2 ** 32 })).toThrow(RangeError);
  });
});
