import { FifoQueue } from '@ds/storage/internal';
import { expect, it } from 'vitest';

it('a queue is FIFO under interleaved pushes, pops and shifts', () => {
  const line = new FifoQueue<number>();
  const model: number[] = [];
  expect(line.shift()).toBeUndefined();
  for (let next = 0; next < 300; next += 1) {
    line.push(next);
    model.push(next);
    for (let turns = next % 4 === 3 ? next % 7 : 0; turns > 0; turns -= 1) {
      expect(line.shift()).toBe(model.shift());
    }
    if (next % 9 === 0) expect(line.pop()).toBe(model.pop());
    expect(line.at(next % 5)).toBe(model[next % 5]);
    expect(line.length).toBe(model.length);
  }
  expect(model.length).toBeGreaterThan(0);
  expect(line.takeAll()).toEqual(model);
  expect([line.length, line.shift(), line.takeAll()]).toEqual([0, undefined, []]);
});

it('draining a long queue takes linear time', () => {
  const line = new FifoQueue<number>();
  for (let who = 0; who < 1_000_000; who += 1) line.push(who);
  // An array's own `shift` takes minutes for these.
  for (let who = 0; who < 1_000_000; who += 1) if (line.shift() !== who) expect(who).toBe(-1);
  expect(line.length).toBe(0);
});
