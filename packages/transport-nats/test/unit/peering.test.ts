import { describe, expect, it } from 'vitest';
import { CONFIRM, PACKETS_PER_KEY, SessionCipher } from '../../src/packet-encryption.ts';
import { KEY, kindsOf, MemoryBus } from '../memory-bus.ts';

describe('a handshake', () => {
  it('yields one session when both nodes start it simultaneously', () => {
    const bus = new MemoryBus();
    const [a, b] = [bus.join('a'), bus.join('b')];
    bus.heartbeats(10);
    a.channel.send('b', 1);
    bus.settle();
    expect([kindsOf(a), kindsOf(b), b.received]).toEqual([['up'], ['up'], [1]]);
    expect([...a.reported, ...b.reported]).toEqual([]);
  });

  it('is repeated if its last packet is lost', () => {
    const bus = new MemoryBus();
    const a = bus.join('a');
    bus.settle();
    const b = bus.join('b');
    while (bus.queue[0]!.packet[1] !== CONFIRM) bus.deliver(bus.queue.shift()!);
    bus.intercept();
    bus.heartbeats(1);
    expect([kindsOf(a), kindsOf(b)]).toEqual([['up', 'down', 'up'], ['up']]);
  });

  it('fails with another key, which is reported once', () => {
    const bus = new MemoryBus();
    const [a, b] = [bus.join('a'), bus.join('b', { key: 'another key of 16 bytes' })];
    bus.heartbeats(3);
    expect([a.events, b.events, a.drops()]).toEqual([[], [], { 'wrong-key': 4 }]);
    expect(a.reported).toMatchObject([
      { code: 'NATS_TRANSPORT_REFUSED', peer: 'b', reason: 'wrong-key' },
    ]);
    expect(a.problems.with('b')).toBe(a.reported[0]);
  });

  it('fails for a node that accept rejects', () => {
    const bus = new MemoryBus();
    const [a, b] = [bus.join('a', { accept: (id) => id === 'c' }), bus.join('b'), bus.join('c')];
    bus.heartbeats(1);
    expect([a.peering.ids(), b.peering.ids()]).toEqual([['c'], ['c']]);
    expect(a.reported).toMatchObject([{ peer: 'b', reason: 'not-accepted' }]);
  });

  it('waits for a promise that accept returns', async () => {
    const bus = new MemoryBus();
    const accept = ((id: string) => Promise.resolve(id === 'c')) as never;
    const [a] = [bus.join('a', { accept }), bus.join('b'), bus.join('c')];
    for (let round = 0; round < 4; round += 1) {
      bus.heartbeats(1);
      await Promise.resolve();
    }
    expect(a.peering.ids()).toEqual(['c']);
    expect(a.reported).toMatchObject([{ peer: 'b', reason: 'not-accepted' }]);
  });
});

describe('a recorded packet', () => {
  it('is not delivered twice, and does not disturb the session', () => {
    const bus = new MemoryBus();
    const { a, b } = bus.pair();
    a.channel.send('b', 'once');
    bus.settle();
    bus.queue.push(...bus.history);
    bus.heartbeats(1);
    expect([b.received, kindsOf(a), kindsOf(b)]).toEqual([['once'], ['up'], ['up']]);
    expect(b.drops().replayed).toBe(1);
  });

  it('starts no session and fakes no duplicate after a restart', () => {
    const bus = new MemoryBus();
    const { a, b } = bus.pair();
    a.channel.send('b', 'old');
    bus.settle();
    for (const node of [a, b]) bus.crash(node);
    const recorded = [...bus.history];
    const restarted = bus.join('b');
    bus.queue.push(...recorded, ...recorded);
    bus.settle();
    expect([restarted.events, restarted.received, restarted.reported]).toEqual([[], [], []]);
    expect(restarted.drops().stale).toBeGreaterThan(0);
  });

  it('does not keep a dead peer alive', () => {
    const bus = new MemoryBus();
    const { a, b } = bus.pair();
    bus.heartbeats(1);
    const recorded = [...bus.history];
    bus.crash(a);
    for (let i = 0; i < 7; i += 1) {
      expect(kindsOf(b)).toEqual(['up']);
      bus.queue.push(...recorded);
      bus.heartbeats(1);
    }
    expect(kindsOf(b)).toEqual(['up', 'down']);
    expect(b.problems.with('a')?.code).toBe('NATS_TRANSPORT_PEER_LOST');
  });

  it('is invalid under another sender, receiver or cluster', () => {
    const bus = new MemoryBus();
    const { a, b } = bus.pair();
    const [c, foreign] = [bus.join('c'), bus.join('b', { cluster: 'other' })];
    a.channel.send('b', 'for b');
    bus.settle();
    const fromA = bus.history.filter(({ subject }) => subject === 'ds.test.to.b.a');
    const subjects = ['ds.test.to.b.c', 'ds.test.to.c.a', 'ds.test.to.a.b', 'ds.other.to.b.a'];
    for (const subject of subjects)
      for (const { packet } of fromA) bus.deliver({ subject, packet });
    const nodes = [a, b, c, foreign];
    expect(nodes.map(({ received }) => received)).toEqual([[], ['for b'], [], []]);
    for (const node of nodes) expect(node.drops()['wrong-key']).toBe(2);
  });

  it('does not contain the message in plain text', () => {
    const bus = new MemoryBus();
    bus.pair().a.channel.send('b', 'confidential');
    expect(bus.intercept().map(({ packet }) => packet.includes('confidential'))).toEqual([false]);
  });
});

describe('a second process with the same id', () => {
  it('is reported by both, gets no session, and takes over when the first has closed', () => {
    const bus = new MemoryBus();
    const { a, b } = bus.pair();
    const twin = bus.join('a');
    b.channel.send('a', 1);
    bus.heartbeats(10);
    expect([a.received, twin.received, twin.events, kindsOf(b)]).toEqual([[1], [], [], ['up']]);
    expect(b.drops()['duplicate-id']).toBeGreaterThan(0);
    for (const { reported } of [a, twin]) {
      expect(reported).toMatchObject([{ code: 'NATS_TRANSPORT_DUPLICATE_ID', peer: 'a' }]);
    }
    expect(twin.problems.with('b')).toBe(twin.reported[0]);
    a.peering.stop();
    bus.heartbeats(1);
    expect([kindsOf(twin), kindsOf(b)]).toEqual([['up'], ['up', 'down', 'up']]);
  });

  it('connects without a report if the first has crashed', () => {
    const bus = new MemoryBus();
    const { a, b } = bus.pair();
    bus.crash(a);
    const restarted = bus.join('a');
    bus.heartbeats(7);
    expect([kindsOf(restarted), restarted.reported, b.reported]).toEqual([['up'], [], []]);
  });
});

describe('a session', () => {
  it('ends at a gap, also if the lost packet was the last', () => {
    const bus = new MemoryBus();
    const { a, b } = bus.pair();
    a.channel.send('b', 'lost');
    bus.intercept();
    bus.heartbeats(1);
    a.channel.send('b', 'next');
    bus.settle();
    for (const node of [a, b]) expect(kindsOf(node)).toEqual(['up', 'down', 'up']);
    expect([b.received, b.drops().gap]).toEqual([['next'], 1]);
  });

  it.each([1_000, 200_000])('ends at a message of %i bytes above the limit', (bytes) => {
    const bus = new MemoryBus();
    const [a, b] = [bus.join('a'), bus.join('b', { maxMessageBytes: 100 })];
    bus.settle();
    a.channel.send('b', new Uint8Array(bytes));
    bus.settle();
    expect([b.received, kindsOf(a)]).toEqual([[], ['up', 'down']]);
    expect(b.reported).toMatchObject([{ peer: 'a', reason: 'too-large' }]);
  });

  it('bounds the bytes in flight, and drains without waiting for a heartbeat', () => {
    const bus = new MemoryBus();
    const { a, b } = bus.pair({ maxMessageBytes: 1_000, maxQueuedBytes: 5_000 });
    let drains = 0;
    a.channel.onDrain(() => drains++);
    const results = Array.from({ length: 7 }, () => {
      const result = a.channel.send('b', new Uint8Array(900));
      a.peering.flush();
      return result;
    });
    expect(results).toEqual([...Array(5).fill('queued'), 'saturated', 'saturated']);
    bus.settle();
    expect([drains, b.received.length, a.peering.sessionWith('b')?.queuedBytes]).toEqual([1, 5, 0]);
  });

  it('sends the messages of one tick in one packet', () => {
    const bus = new MemoryBus();
    const { a } = bus.pair();
    for (let i = 0; i < 100; i += 1) a.channel.send('b', i);
    expect(bus.intercept()).toHaveLength(1);
  });

  it('can be decrypted across a change of key', () => {
    const cipher = () => new SessionCipher(KEY, 'subject', Buffer.of(1), Buffer.of(2));
    const sender = cipher();
    for (const sequence of [PACKETS_PER_KEY - 1, PACKETS_PER_KEY, 2 ** 48 - 1]) {
      expect(cipher().open(sender.seal(5, sequence, Buffer.of(7)))).toEqual(Buffer.of(7));
    }
  });
});

it('invented senders are all counted, but cause a bounded number of reports', () => {
  const bus = new MemoryBus();
  const a = bus.join('a');
  for (let i = 0; i < 1_100; i += 1) a.peering.receive(`ds.test.all.n${i}`, Buffer.of(1));
  expect([a.drops(), a.reported.length]).toEqual([{ malformed: 1_100 }, 100]);
  expect([a.problems.with('n0'), a.problems.with('n1099')?.reason]).toEqual([
    undefined,
    'malformed',
  ]);
});

describe('a hub with a lower payload limit than the connected server', () => {
  /** Sends a large message in each of three sessions, over a hub that drops packets above 2 KiB. */
  function sendOverHub(options: { maxPayloadBytes?: number }) {
    const bus = new MemoryBus();
    bus.maxPayloadBytes = 2 ** 20;
    const deliver = bus.deliver.bind(bus);
    bus.deliver = (published) => (published.packet.length > 2_048 ? undefined : deliver(published));
    const { a, b } = bus.pair(options);
    for (let round = 0; round < 3; round += 1) {
      a.channel.send('b', 'x'.repeat(10_000));
      bus.heartbeats(3);
    }
    return { a, b };
  }

  it('is named as the cause when sessions keep ending', () => {
    const { a, b } = sendOverHub({});
    expect(b.received).toEqual([]);
    expect(a.reported[0]).toMatchObject({ code: 'NATS_TRANSPORT_SERVER_ERROR', peer: 'b' });
    expect(a.reported[0]!.message).toContain('maxPayloadBytes');
  });

  it('carries every message with maxPayloadBytes', () => {
    const { a, b } = sendOverHub({ maxPayloadBytes: 2_048 });
    expect([b.received.length, a.reported, kindsOf(a)]).toEqual([3, [], ['up']]);
  });
});
