import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { auxiliary } from '../../src/internal.ts';
import { MemoryNetwork } from '../../src/memory.ts';

it('an auxiliary channel and a channel of the same name both work, in either order', async () => {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const [a, b] = [network.join('a'), network.join('b')];
  const [ownOfA, auxiliaryOfA] = [a.channel('x', String), a.channel('x', auxiliary(String))];
  const [auxiliaryOfB, ownOfB] = [b.channel('x', auxiliary(String)), b.channel('x', String)];
  const received: string[] = [];
  ownOfB.onMessage((_, text) => received.push(`own: ${text}`));
  auxiliaryOfA.onMessage((_, text) => received.push(`auxiliary: ${text}`));
  await clock.run(10);
  ownOfA.send('b', 'one');
  auxiliaryOfB.send('a', 'two');
  await clock.run(10);
  expect(received.sort()).toEqual(['auxiliary: two', 'own: one']);
  auxiliaryOfB.close();
  expect([auxiliaryOfB.isClosed(), ownOfB.isClosed()]).toEqual([true, false]);
});

it('two auxiliary channels of one name still conflict', () => {
  const a = new MemoryNetwork().join('a');
  const open = () => a.channel('x', auxiliary(String));
  const inUse = expect.objectContaining({ code: 'TRANSPORT_CHANNEL_IN_USE' });
  open();
  expect(open).toThrow(inUse);
  a.channel('x', String);
  expect(open).toThrow(inUse);
});
