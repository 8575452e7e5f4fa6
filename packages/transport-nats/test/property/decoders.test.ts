/** Arbitrary input is dropped and counted: it never throws, and never reaches a channel. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { natsPermissions } from '../../src/index.ts';
import { CLOSE, DATA, HELLO, SessionCipher, WELCOME } from '../../src/packet-encryption.ts';
import { senderOf } from '../../src/subjects.ts';
import { type BusNode, KEY, kindsOf, MemoryBus } from '../memory-bus.ts';

const name = fc.string({
  unit: fc.oneof(
    fc.constantFrom(...'.*>% \t\r\n\0$2E'),
    fc.string({ unit: 'binary', minLength: 1, maxLength: 1 }),
  ),
  minLength: 1,
  maxLength: 8,
});

const dropsOf = (node: BusNode): number => Object.values(node.drops()).reduce((a, b) => a + b, 0);

it('every name becomes one literal token, from which it can be read', async () => {
  await fc.assert(
    fc.property(name, name, (cluster, self) => {
      const subject = natsPermissions({ cluster, self }).publish[1]!;
      expect(subject).toMatch(/^ds\.[\w%-]+\.all\.[\w%-]+$/);
      expect(senderOf(subject)).toBe(self);
    }),
  );
});

it.each(['%61', '%2e', '%', '%FF', '%ED%A0%80', '*', 'é', 'x'.repeat(129)])(
  'the token %s names no sender',
  (token) => expect(senderOf(`ds.test.all.${token}`)).toBeUndefined(),
);

it('arbitrary bytes and altered packets are counted, and leave the session intact', async () => {
  const bus = new MemoryBus();
  const { a, b } = bus.pair();
  a.channel.send('b', 'genuine');
  const inFlight = bus.intercept();
  const genuine = bus.history.filter(({ subject }) => subject.endsWith('.a'));
  const altered = fc
    .tuple(fc.constantFrom(...genuine), fc.nat(), fc.integer({ min: 0, max: 255 }))
    .map(([{ subject, packet }, position, mask]) => {
      const at = position % packet.length;
      if (mask === 0) return { subject, packet: packet.subarray(0, Math.max(1, at)) };
      return { subject, packet: Buffer.from(packet.with(at, packet[at]! ^ mask)) };
    });
  const arbitrary = fc.record({
    subject: fc.oneof(fc.constant('a'), name).map((token) => `ds.test.to.b.${token}`),
    packet: fc.uint8Array({ minLength: 1, maxLength: 100, size: 'max' }).map((x) => Buffer.from(x)),
  });
  await fc.assert(
    fc.property(fc.oneof(altered, arbitrary), (published) => {
      const before = dropsOf(b);
      bus.deliver(published);
      expect([dropsOf(b), b.received.length, bus.queue.length]).toEqual([before + 1, 0, 0]);
    }),
    { numRuns: 500 },
  );
  expect(Object.keys(b.drops())).toEqual(['malformed', 'wrong-version', 'wrong-key', 'stale']);
  for (const each of inFlight) bus.deliver(each);
  expect([b.received, kindsOf(b)]).toEqual([['genuine'], ['up']]);
});

it('an authentic packet with arbitrary content at most ends its own session', async () => {
  const reasons = new Set<string>();
  const kind = fc.integer({ min: DATA, max: CLOSE });
  const tooDeep = Uint8Array.of(0xa1, 0x78, ...Array(70).fill(0x91), 0);
  await fc.assert(
    fc.property(kind, fc.uint8Array(), (kind, body) => {
      const bus = new MemoryBus();
      const { b } = bus.pair();
      const nonce = (of: number) =>
        bus.history.find(({ packet }) => packet[1] === of)!.packet.subarray(18, 34);
      const subject = 'ds.test.to.b.a';
      const cipher = new SessionCipher(KEY, subject, nonce(HELLO), nonce(WELCOME));
      bus.deliver({ subject, packet: cipher.seal(kind, 0, body) });
      for (const reason of Object.keys(b.drops())) reasons.add(reason);
      expect(b.peering.ids()).toEqual(dropsOf(b) > 0 || kind === CLOSE ? [] : ['a']);
    }),
    { examples: [[DATA, tooDeep]] },
  );
  expect([...reasons].sort()).toEqual(['bad-frame', 'too-deep']);
});
