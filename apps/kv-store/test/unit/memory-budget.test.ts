/** Slow clients cannot lock out others. */
import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { MemoryBudget } from '../../src/http/memory-budget.ts';

class Connection {
  isCut = false;
  destroy(): void {
    this.isCut = true;
  }
}

it('reserves up to its limit, and again after a release', () => {
  const memory = new MemoryBudget(new ManualClock(), 10);
  const [one, other] = [new Connection(), new Connection()];
  expect([memory.reserve(one, 4), memory.reserve(one, 4), memory.reserve(other, 4)]).toEqual([
    true,
    true,
    false,
  ]);
  memory.release(one);
  expect(memory.reserve(other, 10)).toBe(true);
  expect([memory.bytes, one.isCut, other.isCut]).toEqual([10, false, false]);
});

it('evicts the slowest clients, and no more than a new reservation needs', () => {
  const clock = new ManualClock();
  const memory = new MemoryBudget(clock, 10);
  const [first, second, quick, newcomer] = Array.from({ length: 4 }, () => new Connection());
  memory.reserve(first!, 4);
  memory.reserve(second!, 4);
  clock.advance(3_000);
  memory.reserve(quick!, 2);
  expect(memory.reserve(newcomer!, 3)).toBe(true);
  expect([first, second, quick, newcomer].map((each) => each!.isCut)).toEqual([
    true,
    false,
    false,
    false,
  ]);
  memory.release(first!);
  expect(memory.bytes).toBe(9);
});
