import { expect, it } from 'vitest';
import { hashPatches } from '../../src/apply/outcome-hash.ts';
import { recordChanges } from '../../src/state-machine/object-state.ts';
import { decodeState, encodeState } from '../../src/state-machine/state-json.ts';

const initial = { count: 1, total: 5, list: [1, 2, 3], user: { name: 'a', visits: 0 } };
type Change = (state: typeof initial) => unknown;

function hashOf(change: Change): number {
  const state = decodeState(encodeState(initial)) as typeof initial;
  return hashPatches(state, recordChanges(state, (draft) => void change(draft)).patches);
}

/** The changes of a row reach the same state, and those of different rows do not. */
const ROWS: Change[][] = [
  [() => {}, (s) => Object.assign(s, { count: 1 }), (s) => [s.count++, s.count--]],
  [(s) => [s.count++, s.total++], (s) => [s.total++, s.count++]],
  [(s) => s.count++, (s) => [(s.count += 5), (s.count -= 4)]],
  [(s) => (s.count = 6)],
  [(s) => (s.total = 2)],
  [(s) => s.list.push(4), (s) => (s.list = [...s.list, 4])],
  [(s) => s.list.unshift(4), (s) => (s.list = [4, ...s.list])],
  [(s) => s.list.splice(1, 1), (s) => (s.list = s.list.filter((item) => item !== 2))],
  [(s) => (s.list[1] = 7), (s) => (s.list = s.list.map((item) => (item === 2 ? 7 : item)))],
  [(s) => s.user.visits++, (s) => (s.user = { ...s.user, visits: 1 })],
  [(s) => Reflect.deleteProperty(s.user, 'name'), (s) => Object.assign(s, { user: { visits: 0 } })],
];

it('depends on the state that a command reaches, and not on its way there', () => {
  const hashes = ROWS.map((row) => [...new Set(row.map(hashOf))]);
  expect(hashes.map(({ length }) => length)).toEqual(ROWS.map(() => 1));
  expect(new Set(hashes.flat()).size).toBe(ROWS.length);
});
