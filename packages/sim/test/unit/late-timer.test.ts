import { World } from '@ds/sim';
import { expect, it } from 'vitest';

it('a timer with a sub-tick delay fires on a node that booted late', async () => {
  await using world = new World({ seed: 1 });
  await world.runFor(700);
  const fired: number[] = [];
  world.addNode('a', ({ clock }) => {
    // The 2^-45 is lost to rounding when the delay is added to the boot time.
    clock.setTimer(1 + 2 ** -45, () => fired.push(clock.monotonic()));
  });
  await world.runFor(5);
  expect(fired).toEqual([1]);
});
