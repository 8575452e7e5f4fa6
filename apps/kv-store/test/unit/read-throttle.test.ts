/** Large reads are spread over ticks; small ones are not delayed. */
import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { ReadThrottle } from '../../src/node/read-throttle.ts';

const MIB = 2 ** 20;

it('reads a few megabytes per tick, in FIFO order', () => {
  const clock = new ManualClock();
  const pace = new ReadThrottle(clock);
  const read: number[] = [];
  let asked = 0;
  const ask = (count: number, bytes: number): void => {
    for (let i = 0; i < count; i += 1) {
      const number = asked++;
      pace.add(() => {
        read.push(number);
        return bytes;
      });
    }
  };
  ask(1_000, 100);
  expect(read.length).toBe(1_000);
  ask(10, MIB);
  expect(read.length).toBe(1_004);
  ask(1, 1);
  expect(read.length).toBe(1_004);
  clock.advance(0);
  expect(read).toEqual(Array.from({ length: 1_011 }, (_, i) => i));
});
