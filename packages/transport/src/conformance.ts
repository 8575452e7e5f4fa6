/**
 * Conformance suite for the rules in transport.ts. Run it with `transportConformance({ describe,
 * it, expect, create })`.
 *
 * No test sleeps for a fixed time. Each calls `settle` until its condition holds, so the suite
 * works on real sockets and simulated networks. To show that a message is not delivered, a test
 * sends a second one and waits for that.
 */
import type { TestRunner } from '@ds/clock/conformance';
import type { TransportError } from './errors.ts';
import { plainMessages, sameMessage, unplainMessages } from './plain-cases.ts';
import type { Channel, NodeId, PeerEvent, SendResult, Transport } from './transport.ts';

export { sameMessage } from './plain-cases.ts';

/** The network under test. The suite uses the node ids 'a', 'b' and 'c'. */
export interface NetworkUnderTest {
  /** Starts node `id` and connects it to the nodes that joined earlier. */
  join(id: NodeId): Transport | Promise<Transport>;
  /** Advances time slightly: a few real milliseconds, or one simulation step. */
  settle(): void | Promise<void>;
  /** Partitions two nodes. */
  cut(a: NodeId, b: NodeId): void | Promise<void>;
  /** Ends the partition between two nodes. */
  heal(a: NodeId, b: NodeId): void | Promise<void>;
  /**
   * Returns the address at which `from` dials `to`, or undefined if `to` is the one that dials.
   * Provide it to have `setPeer` and `removePeer` checked (rule 12).
   */
  addressOf?(from: NodeId, to: NodeId): string | undefined;
  /** The errors thrown by handlers so far. */
  readonly handlerErrors: readonly unknown[];
  /** Closes all remaining transports. */
  close(): void | Promise<void>;
}

/** Options of {@link transportConformance}: your test runner's functions, and `create`. */
export interface TransportConformance extends TestRunner {
  /** Returns a fresh network for each test. */
  create(): NetworkUnderTest | Promise<NetworkUnderTest>;
}

const MAX_SETTLES = 4_000;
const FLOOD_BYTES = 256 * 1024 * 1024;

/**
 * Registers tests for every rule of `Transport`. The message of a failure starts with its rule.
 *
 * @example
 * ```ts
 * import { describe, expect, it } from 'vitest';
 * transportConformance({ describe, it, expect, create });
 * ```
 */
export function transportConformance(options: TransportConformance): void {
  const { describe, it } = options;
  const rule = (title: string, test: (fixture: Fixture) => Promise<void>): void =>
    it(title, async () => {
      const fixture = new Fixture(options, await options.create());
      try {
        await test(fixture).finally(() => fixture.network.close());
      } catch (cause) {
        throw new Error(`${title}: ${(cause as Error | undefined)?.message ?? cause}`, { cause });
      }
    });
  describe('a transport', () => {
    sendRules(rule, options);
    deliveryRules(rule, options);
    channelRules(rule, options);
    connectionRules(rule, options);
    argumentRules(rule);
    addressRules(rule, options);
    routingRules(rule, options);
  });
}

type Rule = (title: string, test: (fixture: Fixture) => Promise<void>) => void;

function sendRules(rule: Rule, { expect }: TransportConformance): void {
  rule('rule 1: plain data of every kind arrives as it was sent', async (fixture) => {
    const { a, b } = await fixture.pair();
    const received = fixture.collect(b.channel('plain', asIs));
    const channel = a.channel('plain', asIs);
    for (const { message } of plainMessages) expect(channel.send('b', message)).toBe('queued');
    await fixture.until('every message to arrive', () => received.length === plainMessages.length);
    for (const [i, { arrives }] of plainMessages.entries()) {
      fixture.check(
        sameMessage(received[i]?.message, arrives),
        `sample ${i}, of the type ${typeof arrives}, arrived changed`,
      );
    }
  });

  rule(
    'rule 1: sending a value that is not plain data throws and sends nothing',
    async (fixture) => {
      const { a, b } = await fixture.pair();
      const received = fixture.collect(b.channel('plain', asIs));
      const channel = a.channel('plain', asIs);
      for (const { message } of unplainMessages) {
        expect(codeOf(() => channel.send('b', message))).toBe('TRANSPORT_INVALID_MESSAGE');
        expect(codeOf(() => channel.send('a', message))).toBe('TRANSPORT_INVALID_MESSAGE');
      }
      channel.send('b', 'last');
      await fixture.until('the valid message to arrive', () => received.length > 0);
      expect(received).toEqual([{ from: 'a', message: 'last' }]);
    },
  );

  rule('rule 1: a message of maxMessageBytes arrives, one byte more throws', async (fixture) => {
    const { a, b } = await fixture.pair();
    const received = fixture.collect(b.channel('big', asIs));
    const channel = a.channel('big', asIs);
    const headerBytes = a.maxMessageBytes > 0xffff ? 5 : 3;
    const largest = new Uint8Array(a.maxMessageBytes - headerBytes).fill(7);
    const tooLarge = new Uint8Array(largest.length + 1);
    expect(codeOf(() => channel.send('b', tooLarge))).toBe('TRANSPORT_MESSAGE_TOO_LARGE');
    expect(channel.send('b', largest)).toBe('queued');
    await fixture.until('the largest message to arrive', () => received.length > 0);
    fixture.check(
      sameMessage(received[0]?.message, largest),
      'the largest message arrived changed',
    );
  });

  rule('rule 2: an unknown peer is unreachable', async (fixture) => {
    const { a } = await fixture.pair();
    expect(a.channel('any', asIs).send('unknown-peer', 1)).toBe('unreachable');
  });

  rule(
    'rule 2: a flood saturates, rejected messages are not delivered, and onDrain fires',
    async (fixture) => {
      const { a, b } = await fixture.pair();
      const received = fixture.collect(
        b.channel('flood', (plain) => (plain as [number, unknown])[0]),
      );
      const channel = a.channel('flood', asIs);
      const drained: NodeId[] = [];
      channel.onDrain((peer) => drained.push(peer));
      const body = new Uint8Array(Math.min(60_000, a.maxMessageBytes - 16));
      const accepted: number[] = [];
      let result: SendResult = 'queued';
      for (let i = 0; result === 'queued' && i * body.length < FLOOD_BYTES; i += 1) {
        result = channel.send('b', [i, body]);
        if (result === 'queued') accepted.push(i);
      }
      expect(result).toBe('saturated');
      await fixture.until(
        'onDrain and every accepted message',
        () => drained.length > 0 && received.length === accepted.length,
      );
      expect(drained[0]).toBe('b');
      expect(channel.send('b', [-1, body])).toBe('queued');
      await fixture.until(
        'a message that was sent after onDrain',
        () => received.length === accepted.length + 1,
      );
      expect(received.map(({ message }) => message)).toEqual([...accepted, -1]);
    },
  );

  rule('rule 2: onDrain also fires after a reconnect', async (fixture) => {
    const { a, b } = await fixture.pair();
    const channel = a.channel('flood', asIs);
    const drained: NodeId[] = [];
    const body = new Uint8Array(Math.min(60_000, a.maxMessageBytes - 16));
    let up = false;
    a.onPeer(({ kind }) => {
      up = kind === 'up';
    });
    let result: SendResult = 'queued';
    for (let sent = 0; result === 'queued' && sent < FLOOD_BYTES; sent += body.length) {
      result = channel.send('b', body);
    }
    expect(result).toBe('saturated');
    channel.onDrain((peer) => drained.push(peer));
    await fixture.network.cut('a', 'b');
    await fixture.until(
      'both nodes to lose their peer after the cut',
      () => [...a.peers()].length === 0 && [...b.peers()].length === 0,
    );
    await fixture.network.heal('a', 'b');
    await fixture.until("an 'up' event and onDrain after the heal", () => up && drained.length > 0);
    fixture.check(
      drained.every((peer) => peer === 'b'),
      "onDrain named a peer other than 'b'",
    );
    expect(channel.send('b', body)).toBe('queued');
  });

  rule('rule 3: a message is copied before send returns', async (fixture) => {
    const { a, b } = await fixture.pair();
    for (const to of ['a', 'b'] as const) {
      const receiver = to === 'a' ? a : b;
      const sent = { list: [1, 2], bytes: Uint8Array.of(1, 2) };
      const channel = a.channel(`copy to ${to}`, asIs);
      const received = fixture.collect(
        to === 'a' ? channel : receiver.channel(`copy to ${to}`, asIs),
      );
      channel.send(to, sent);
      sent.list.push(3);
      sent.bytes[0] = 9;
      await fixture.until('the message to arrive', () => received.length > 0);
      fixture.check(
        sameMessage(received[0]?.message, { list: [1, 2], bytes: Uint8Array.of(1, 2) }),
        `a change after send reached '${to}'`,
      );
    }
  });
}

function deliveryRules(rule: Rule, { expect }: TransportConformance): void {
  rule('rule 4: delivery is never re-entrant, even to the sender itself', async (fixture) => {
    const { a, b } = await fixture.pair();
    for (const to of ['a', 'b'] as const) {
      let sending = false;
      let reentered = false;
      let received = 0;
      const channel = a.channel(`re-entrant ${to}`, asIs);
      const receiving = to === 'a' ? channel : b.channel(`re-entrant ${to}`, asIs);
      receiving.onMessage(() => {
        reentered ||= sending;
        received += 1;
        if (received < 3) {
          sending = true;
          a.self === to && channel.send(to, received);
          sending = false;
        }
      });
      sending = true;
      channel.send(to, 0);
      sending = false;
      await fixture.until('each message to arrive once', () => received === (to === 'a' ? 3 : 1));
      fixture.check(!reentered, `a handler of '${to}' ran inside send`);
    }
  });

  rule('rule 5: messages arrive once and in order', async (fixture) => {
    const { a, b } = await fixture.pair();
    const received = fixture.collect(b.channel('order', asIs));
    const channel = a.channel('order', asIs);
    const sent: number[] = [];
    for (let i = 0; i < 2_000; i += 1) {
      if (i % 100 === 0) await fixture.network.settle();
      expect(channel.send('b', i)).toBe('queued');
      sent.push(i);
    }
    await fixture.until('all 2,000 messages to arrive', () => received.length >= sent.length);
    expect(received.map(({ message }) => message)).toEqual(sent);
    fixture.check(
      received.every(({ from }) => from === 'a'),
      "a handler got a sender other than 'a'",
    );
  });

  rule(
    'rule 10: a handler that throws stops neither other handlers nor later messages',
    async (fixture) => {
      const { a, b } = await fixture.pair();
      const receiving = b.channel('throws', asIs);
      receiving.onMessage(() => {
        throw new Error('thrown by a handler');
      });
      const received = fixture.collect(receiving);
      const channel = a.channel('throws', asIs);
      channel.send('b', 1);
      channel.send('b', 2);
      await fixture.until('the second handler to get both messages', () => received.length === 2);
      await fixture.until(
        'both errors in handlerErrors',
        () => fixture.network.handlerErrors.length === 2,
      );
    },
  );
}

function channelRules(rule: Rule, { expect }: TransportConformance): void {
  rule('rule 6: decoded messages are delivered and rejected ones are counted', async (fixture) => {
    const { a, b } = await fixture.pair();
    const receiving = b.channel('numbers', (plain) => {
      if (typeof plain !== 'number') throw new TypeError('not a number');
      return plain * 2;
    });
    const received = fixture.collect(receiving);
    const channel = a.channel('numbers', asIs);
    for (const message of [1, 'x', null, 2]) channel.send('b', message);
    await fixture.until('exactly the two valid messages', () => received.length === 2);
    expect(received.map(({ message }) => message)).toEqual([2, 4]);
    expect(b.status().dropped.rejected).toBe(2);
    expect(b.status().delivered).toBe(2);
    expect(b.status().lastRejection?.from).toBe('a');
    expect(b.status().lastRejection?.channel).toBe('numbers');
    expect(a.status().sent).toBe(4);
  });

  rule(
    'rule 7: channels are isolated, and a message for a closed one is counted',
    async (fixture) => {
      const { a, b } = await fixture.pair();
      const one = fixture.collect(b.channel('one', asIs));
      const closing = b.channel('two', asIs);
      const two = fixture.collect(closing);
      expect(codeOf(() => b.channel('one', asIs))).toBe('TRANSPORT_CHANNEL_IN_USE');
      const toOne = a.channel('one', asIs);
      const toTwo = a.channel('two', asIs);
      toTwo.send('b', 'two');
      await fixture.until("one message on channel 'two'", () => two.length === 1);
      closing.close();
      closing.close();
      toTwo.send('b', 'lost');
      toOne.send('b', 'one');
      await fixture.until("one message on channel 'one'", () => one.length === 1);
      expect(two.length).toBe(1);
      expect(b.status().dropped.noChannel).toBe(1);
      expect(codeOf(() => closing.send('a', 1))).toBe('TRANSPORT_CLOSED');
      fixture.check(closing.isClosed(), 'isClosed() is false after close()');
      const reopened = fixture.collect(b.channel('two', asIs));
      toTwo.send('b', 'again');
      await fixture.until('one message on the reopened channel', () => reopened.length === 1);
    },
  );

  rule('rule 7: an unsubscribed handler is not called', async (fixture) => {
    const { a, b } = await fixture.pair();
    const receiving = b.channel('unsubscribe', asIs);
    const stopped: unknown[] = [];
    const unsubscribe = receiving.onMessage((_, message) => stopped.push(message));
    const received = fixture.collect(receiving);
    const channel = a.channel('unsubscribe', asIs);
    channel.send('b', 1);
    await fixture.until('the first message to arrive once', () => received.length === 1);
    unsubscribe();
    unsubscribe();
    channel.send('b', 2);
    await fixture.until(
      'the remaining handler to get the second message',
      () => received.length === 2,
    );
    expect(stopped).toEqual([1]);
  });
}

function argumentRules(rule: Rule): void {
  rule('rule 11: an invalid argument throws synchronously', async (fixture) => {
    const { a } = await fixture.pair();
    const given = (value: unknown): never => value as never;
    for (const nothing of [undefined, null, 'x', {}, []]) {
      fixture.checkRejects('channel() with an invalid decode', () =>
        a.channel('no decode', given(nothing)),
      );
      fixture.checkRejects('onPeer() with an invalid listener', () => a.onPeer(given(nothing)));
    }
    for (const name of [undefined, 7, '', 'x'.repeat(65), '\ud800']) {
      fixture.checkRejects('channel() with an invalid name', () => a.channel(given(name), asIs));
    }
    // The failed calls must not have reserved the channel name.
    const channel = a.channel('no decode', asIs);
    fixture.checkRejects('onMessage() without a handler', () =>
      channel.onMessage(given(undefined)),
    );
    fixture.checkRejects('onDrain() with an invalid listener', () => channel.onDrain(given({})));
    for (const to of [undefined, null, 7, ['b']]) {
      fixture.checkRejects('send() to an invalid node id', () => channel.send(given(to), 1));
    }
  });
}

function connectionRules(rule: Rule, { expect }: TransportConformance): void {
  rule('rule 8: a reconnect is reported with a larger incarnation', async (fixture) => {
    const { a, b } = await fixture.pair();
    const events: PeerEvent[] = [];
    a.onPeer((event) => events.push(event));
    expect([...a.peers()]).toEqual(['b']);
    expect([...b.peers()]).toEqual(['a']);
    const channel = a.channel('cut', asIs);
    await fixture.network.cut('a', 'b');
    await fixture.until(
      "one event at 'a', and no peer at 'b', after the cut",
      () => events.length === 1 && [...b.peers()].length === 0,
    );
    expect(events[0]?.kind).toBe('down');
    expect([...a.peers()]).toEqual([]);
    expect(channel.send('b', 1)).toBe('unreachable');
    await fixture.network.heal('a', 'b');
    await fixture.until(
      "a second event at 'a', and a peer at 'b', after the heal",
      () => events.length === 2 && [...b.peers()].length === 1,
    );
    expect(events[1]?.kind).toBe('up');
    expect(events[1]?.peer).toBe('b');
    fixture.check(
      events[1]!.incarnation > events[0]!.incarnation,
      'the incarnation did not increase',
    );
    const received = fixture.collect(b.channel('cut', asIs));
    expect(channel.send('b', 2)).toBe('queued');
    await fixture.until('one message on the new connection', () => received.length === 1);
    expect(received[0]?.message).toBe(2);
  });

  rule(
    'rule 9: close notifies the peers, is idempotent, and ends delivery and sending',
    async (fixture) => {
      const { a, b, c } = await fixture.trio();
      const received = fixture.collect(b.channel('close', asIs));
      const fromA = a.channel('close', asIs);
      const fromB = b.channel('to a', asIs);
      const late = fixture.collect(a.channel('to a', asIs));
      const down: NodeId[] = [];
      b.onPeer(({ kind, peer }) => kind === 'down' && down.push(peer));
      fromB.send('a', 'too late');
      await Promise.all([a.close(), a.close()]);
      await a.close();
      fixture.check(fromA.isClosed(), 'isClosed() is false on a closed transport');
      fixture.check(!fromB.isClosed(), 'isClosed() is true on a transport whose peer has closed');
      await fixture.until("one 'down' event at 'b'", () => down.length === 1);
      expect(down).toEqual(['a']);
      expect(codeOf(() => fromA.send('b', 1))).toBe('TRANSPORT_CLOSED');
      expect(codeOf(() => fromA.send('unknown-peer', 1))).toBe('TRANSPORT_CLOSED');
      expect(codeOf(() => a.channel('new', asIs))).toBe('TRANSPORT_CLOSED');
      expect(fromB.send('a', 1)).toBe('unreachable');
      const seen = late.length;
      c.channel('close', asIs).send('b', 'still here');
      await fixture.until('a message between the remaining nodes', () =>
        received.some(({ message }) => message === 'still here'),
      );
      expect(late.length).toBe(seen);
      expect([...a.peers()]).toEqual([]);
    },
  );
}

function addressRules(rule: Rule, { expect }: TransportConformance): void {
  rule(
    'rule 12: setPeer and removePeer, if present, open and close a connection',
    async (fixture) => {
      const { a, b } = await fixture.pair();
      const { network } = fixture;
      if (network.addressOf === undefined) return;
      const [from, to] = network.addressOf('a', 'b') === undefined ? [b, a] : [a, b];
      const address = network.addressOf(from.self, to.self)!;
      const events: string[] = [];
      from.onPeer(({ kind }) => events.push(kind));
      const received = fixture.collect(to.channel('address', asIs));
      const channel = from.channel('address', asIs);
      fixture.checkRejects('setPeer() with an empty id', () => from.setPeer?.('', address));
      fixture.checkRejects('setPeer() with an invalid address', () =>
        from.setPeer?.(to.self, 7 as never),
      );
      fixture.checkRejects('removePeer() with an empty id', () => from.removePeer?.(''));

      from.setPeer?.(to.self, address);
      from.setPeer?.(from.self, address);
      from.removePeer?.(from.self);
      from.removePeer?.('unknown-peer');
      expect(channel.send(to.self, 1)).toBe('queued');
      await fixture.until(
        'one message after the calls that change nothing',
        () => received.length === 1,
      );
      expect(events).toEqual([]);

      from.removePeer?.(to.self);
      await fixture.until(
        'removePeer to close the connection',
        () => events.length === 1 && [...to.peers()].length === 0,
      );
      expect(channel.send(to.self, 2)).toBe('unreachable');

      from.setPeer?.(to.self, address);
      await fixture.until('setPeer to restore the connection', () => events.length === 2);
      expect(events).toEqual(['down', 'up']);
      expect(channel.send(to.self, 3)).toBe('queued');
      await fixture.until('one message on the restored connection', () => received.length === 2);
      expect(received.map(({ message }) => message)).toEqual([1, 3]);
    },
  );
}

function routingRules(rule: Rule, { expect }: TransportConformance): void {
  rule('rule 13: among three nodes, a message reaches only its destination', async (fixture) => {
    for (const [id, received] of await exchangeAmongThree(fixture)) {
      const routes = received.map(({ message }) => message as Route);
      for (const [from, to] of routes) {
        fixture.check(to === id, `'${id}' received the message '${from} to ${to}'`);
      }
      expect(routes.map(([from]) => from).sort()).toEqual(['a', 'a', 'b', 'b', 'c', 'c']);
    }
  });

  rule("rule 13: among three nodes, a handler gets the sender's id", async (fixture) => {
    for (const [id, received] of await exchangeAmongThree(fixture)) {
      for (const { from, message } of received) {
        const [sender] = message as Route;
        fixture.check(from === sender, `'${id}' got a message of '${sender}' as one of '${from}'`);
      }
    }
  });
}

type Route = [from: NodeId, to: NodeId];

/**
 * Each node sends to an unknown peer and to every node, twice. A stray copy from the first round is
 * ahead of the second round on its connection, so it has arrived when that round has.
 * @returns the messages by the node that received them
 */
async function exchangeAmongThree(fixture: Fixture): Promise<Map<NodeId, Received[]>> {
  const nodes = Object.entries(await fixture.trio());
  const channels = new Map(nodes.map(([id, node]) => [id, node.channel('routing', asIs)]));
  const received = new Map([...channels].map(([id, channel]) => [id, fixture.collect(channel)]));

  for (const round of [1, 2]) {
    for (const [from, channel] of channels) {
      for (const to of ['unknown-peer', ...channels.keys()]) channel.send(to, [from, to]);
    }
    await fixture.until(
      'a message from each node to each node',
      () => [...received.values()].flat().length >= round * nodes.length ** 2,
    );
  }
  return received;
}

interface Received {
  readonly from: NodeId;
  readonly message: unknown;
}

/** The fixture of one test: its network and polling helpers. */
class Fixture {
  readonly network: NetworkUnderTest;
  readonly #expect: TransportConformance['expect'];

  constructor({ expect }: TransportConformance, network: NetworkUnderTest) {
    this.#expect = expect;
    this.network = network;
  }

  async pair(): Promise<{ a: Transport; b: Transport }> {
    const a = await this.network.join('a');
    const b = await this.network.join('b');
    await this.until(
      "'a' and 'b' to list each other in peers()",
      () => [...a.peers()].includes('b') && [...b.peers()].includes('a'),
    );
    return { a, b };
  }

  async trio(): Promise<{ a: Transport; b: Transport; c: Transport }> {
    const nodes = { ...(await this.pair()), c: await this.network.join('c') };
    await this.until('each of three nodes to have two peers', () =>
      Object.values(nodes).every((node) => [...node.peers()].length === 2),
    );
    return nodes;
  }

  collect(channel: Channel<unknown>): Received[] {
    const received: Received[] = [];
    channel.onMessage((from, message) => received.push({ from, message }));
    return received;
  }

  async until(awaited: string, holds: () => boolean): Promise<void> {
    for (let i = 0; i < MAX_SETTLES && !holds(); i += 1) await this.network.settle();
    this.check(holds(), `gave up waiting for ${awaited}`);
  }

  /** A runner would report only "expected false to be true", so this throws `failure` first. */
  check(holds: boolean, failure: string): void {
    if (!holds) throw new Error(failure);
    // A runner may require an assertion in each test.
    this.#expect(holds).toBe(true);
  }

  checkRejects(call: string, action: () => unknown): void {
    this.check(throwsArgumentError(action), `${call} threw no TypeError or RangeError`);
  }
}

function asIs(plain: unknown): unknown {
  return plain;
}

/**
 * Compares error names, because an error may come from another realm, such as the test runner's.
 */
function throwsArgumentError(action: () => unknown): boolean {
  try {
    action();
    return false;
  } catch (error) {
    return ['TypeError', 'RangeError'].includes((error as Error).name);
  }
}

function codeOf(action: () => unknown): string {
  try {
    return `no error, but ${String(action())}`;
  } catch (error) {
    // Compares names, because the package may be loaded twice, as ESM and as CommonJS.
    return (error as Error).name === 'TransportError'
      ? (error as TransportError).code
      : String(error);
  }
}
