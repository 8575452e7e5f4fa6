/** Sync traffic between two replicas, in bytes, after very many earlier writers. */
import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import type { Text } from '../../src/index.ts';
import { decodeSyncMessage } from '../../src/sync/sync-message.ts';
import { Replicator, type SyncChannel } from '../../src/sync.ts';
import { drawnId, textBy } from '../text/many-writers.ts';

interface Traffic {
  /** During 100 s without edits. */
  readonly idle: number;
  readonly keystroke: number;
  /** To detect and repair one lost update, without reconnecting. */
  readonly repair: number;
}

function trafficAfter(writers: number): Traffic {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const texts = [textBy(writers, 1), textBy(writers, 2)] as const;
  let bytes = 0;
  let isLossy = false;
  const replicators = texts.map((replicated, index) => {
    const transport = network.join(`n${index}`);
    const channel = transport.channel('text', decodeSyncMessage);
    const counting: SyncChannel = {
      send(to, message) {
        bytes += message.bytes.length;
        return isLossy ? 'queued' : channel.send(to, message);
      },
      onMessage: (handle) => channel.onMessage(handle),
    };
    return new Replicator({ replicated, channel: counting, neighbours: transport, clock });
  });
  const bytesIn = (ms: number): number => {
    const before = bytes;
    for (let passed = 0; passed < ms; passed += 10) clock.advance(10);
    return bytes - before;
  };
  const type = (text: Text, index: number): void => {
    text.insert(text.length, 'k');
    replicators[index]?.changed();
  };
  bytesIn(3000);
  const idle = bytesIn(100_000);
  type(texts[0], 0);
  bytesIn(3000);
  type(texts[0], 0);
  const keystroke = bytesIn(100);
  expect(texts[1].toString()).toBe(texts[0].toString());
  isLossy = true;
  type(texts[0], 0);
  bytesIn(5000);
  isLossy = false;
  const repair = bytesIn(5000) - (5000 / 100_000) * idle;
  expect(texts[1].toString()).toBe(texts[0].toString());
  for (const replicator of replicators) replicator.close();
  return { idle, keystroke, repair };
}

it('traffic does not depend on how many replicas ever wrote', () => {
  const few = trafficAfter(10);
  const many = trafficAfter(10_000);
  expect(few.idle / 100).toBeLessThan(40);
  expect(many.idle).toBeLessThan(1.2 * few.idle);
  expect(few.keystroke).toBeLessThan(16);
  expect(many.keystroke).toBeLessThan(few.keystroke + 4);
  // Repair traffic grows with the writers, but stays far below the full vector's 70 kB.
  expect(many.repair).toBeLessThan(5000);
});

it('a reconnecting replica exchanges only the entries of recent writers', () => {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const texts = [textBy(10_000, 1), textBy(9_990, 2)] as const;
  let bytes = 0;
  for (const [index, replicated] of texts.entries()) {
    const transport = network.join(`n${index}`);
    const channel = transport.channel('text', (plain) => {
      const message = decodeSyncMessage(plain);
      bytes += message.bytes.length;
      return message;
    });
    new Replicator({ replicated, channel, neighbours: transport, clock });
  }
  for (let turn = 0; turn < 20; turn += 1) clock.advance(10);
  expect(texts[1].version().get(drawnId(9_999))).toBe(1);
  expect(bytes).toBeLessThan(15_000);
});
