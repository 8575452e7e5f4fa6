import { expect, it } from 'vitest';
import { differenceIn } from './histories.ts';
import { undoneWrongly } from './undo-histories.ts';

it('a document is what a naive one makes of the same history, at every step', () => {
  for (let seed = 0; seed < 300; seed += 1) {
    const difference = differenceIn(seed);
    expect(difference, `seed ${seed}`).toBeUndefined();
  }
});

it('a tree is what a naive one makes of nodes that are moved into each other', () => {
  for (let seed = 0; seed < 150; seed += 1) {
    expect(differenceIn(seed, 40, { only: 'trees' }), `seed ${seed}`).toBeUndefined();
  }
});

it('marks are what a naive text makes of them, when others type and delete at their ends', () => {
  for (let seed = 0; seed < 150; seed += 1) {
    expect(differenceIn(seed, 40, { only: 'marks' }), `seed ${seed}`).toBeUndefined();
  }
});

it('a document that forgets is what a naive one makes of the same history', () => {
  let forgotten = 0;
  for (let seed = 0; seed < 60; seed += 1) {
    const habits = { forgets: true, forgotten: (events: number) => void (forgotten += events) };
    expect(differenceIn(seed, 60, habits), `seed ${seed}`).toBeUndefined();
  }
  expect(forgotten).toBeGreaterThan(500);
});

it('a field holds what was set last, of all that nobody has taken back', () => {
  for (let seed = 0; seed < 200; seed += 1) expect(undoneWrongly(seed)).toBeUndefined();
});
