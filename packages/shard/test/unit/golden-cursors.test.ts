import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { encodeCursor, planQuery } from '../../src/internal.ts';

const file = new URL('../golden/cursor-v2.json', import.meta.url);
const { index, generation, position, forward, reverse } = JSON.parse(readFileSync(file, 'utf8'));

it('a cursor of version 2 continues after its position, in its generation only', () => {
  expect([...planQuery(index, { cursor: forward }, generation).gte]).toEqual([...position, 0]);
  expect([...planQuery(index, { cursor: reverse, reverse: true }, generation).lt]).toEqual(
    position,
  );
  expect(() => planQuery(index, { cursor: forward }, generation + 1)).toThrow('was replaced');
  expect(encodeCursor(index, false, Uint8Array.from(position), generation)).toBe(forward);
});
