import { expect, it } from 'vitest';
import { differenceIn } from './histories.ts';
import { undoneWrongly } from './undo-histories.ts';

it('a document matches the reference model at every step', () => {
  for (let seed = 0; seed < 300; seed += 1) {
    const difference = differenceIn(seed);
    expect(difference, `seed ${seed}`).toBeUndefined();
  }
});

it('a tree matches the reference model under cyclic concurrent moves', () => {
  for (let seed = 0; seed < 150; seed += 1) {
    expect(differenceIn(seed, 40, { only: 'trees' }), `seed ${seed}`).toBeUndefined();
  }
});

it('marks match the reference model under concurrent edits at their boundaries', () => {
  for (let seed = 0; seed < 150; seed += 1) {
    expect(differenceIn(seed, 40, { only: 'marks' }), `seed ${seed}`).toBeUndefined();
  }
});

it('a pruned document matches the reference model', () => {
  let forgotten = 0;
  for (let seed = 0; seed < 60; seed += 1) {
    const habits = { prunes: true, forgotten: (events: number) => void (forgotten += events) };
    expect(differenceIn(seed, 60, habits), `seed ${seed}`).toBeUndefined();
  }
  expect(forgotten).toBeGreaterThan(500);
});

it('a field holds its last write that was not undone', () => {
  for (let seed = 0; seed < 200; seed += 1) expect(undoneWrongly(seed)).toBeUndefined();
});
