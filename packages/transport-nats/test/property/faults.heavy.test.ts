import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { MemoryBus } from '../memory-bus.ts';

const ACTIONS = ['send', 'send', 'deliver', 'deliver', 'deliver'] as const;
const FAULTS = ['lose', 'reorder', 'replay', 'heartbeat', 'reconnect'] as const;
const step = fc.tuple(
  fc.oneof(
    { arbitrary: fc.constantFrom(...ACTIONS), weight: 3 },
    { arbitrary: fc.constantFrom(...FAULTS), weight: 1 },
  ),
  fc.nat(999),
);

it('despite loss, reordering and replay, each incarnation delivers a prefix, and peers reconnect', async () => {
  let incarnations = 0;
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const bus = new MemoryBus();
      bus.maxPayloadBytes = 128;
      const { a, b } = bus.pair();
      // A message is [incarnation, index, padding], where the padding causes fragments.
      const sent = new Map<number, number>();
      const send = (bytes: number): void => {
        const incarnation = a.events.at(-1)!.incarnation;
        const index = sent.get(incarnation) ?? 0;
        if (a.channel.send('b', [incarnation, index, new Uint8Array(bytes)]) !== 'queued') return;
        sent.set(incarnation, index + 1);
        a.peering.flush();
      };
      for (const [action, n] of steps) {
        const { queue, history } = bus;
        if (action === 'send') send(n % 250);
        if (action === 'deliver') for (const each of queue.splice(0, 3)) bus.deliver(each);
        if (action === 'lose') queue.splice(n % queue.length, 1);
        if (action === 'reorder') queue.push(...queue.splice(n % queue.length, 1));
        if (action === 'replay') bus.deliver(history[n % history.length]!);
        if (action === 'heartbeat') bus.clock.advance(500);
        if (action === 'reconnect') {
          const { peering } = n % 2 ? a : b;
          peering.stop();
          peering.start();
        }
      }
      bus.heartbeats(9);
      const events = a.events.length + b.events.length;
      const before = b.received.length;
      send(0);
      bus.heartbeats(1);
      expect([b.received.length, a.events.length + b.events.length]).toEqual([before + 1, events]);
      let [current, next] = [0, 0];
      for (const [incarnation, index] of b.received as [number, number][]) {
        if (incarnation > current) [current, next] = [incarnation, 0];
        expect([incarnation, index]).toEqual([current, next++]);
      }
      expect(next).toBe(sent.get(current));
      incarnations += sent.size;
    }),
    { numRuns: 60 },
  );
  expect(incarnations).toBeGreaterThan(60);
});
