import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished } from 'vitest';
import type { CoreParts } from '../../src/member/consensus/open-core.ts';
import { RemovalDetector } from '../../src/member/consensus/removal-detector.ts';

it.each([
  ['its own cluster', 'old', true],
  ['the successor after forceNewCluster', 'new', false],
])('a node that is not listed by %s (%s) was removed: %s', async (_, installationId, expected) => {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const open = (self: string, status: object): RemovalDetector => {
    const node = { self, status: () => ({ self, ...status }), readIndex: async () => 9 };
    const parts = { node, transport: network.join(self), clock, random: () => 0.5 };
    const detector = new RemovalDetector(parts as unknown as CoreParts, 'members');
    onTestFinished(() => detector.close());
    return detector;
  };
  open('a', { installationId, leader: 'a', members: ['a'], configurationIndex: 9, commitIndex: 9 });
  const returned = open('b', { installationId: 'old', members: ['a', 'b'], configurationIndex: 1 });
  for (let step = 0; step < 30; step += 1) {
    clock.advance(100);
    await new Promise(setImmediate);
  }
  expect(returned.wasRemoved).toBe(expected);
});
