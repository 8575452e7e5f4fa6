import fc from 'fast-check';
import { expect, it } from 'vitest';
import { readOnlyState, updateState } from '../../src/state-machine/object-state.ts';

interface State {
  list: { n: number }[];
  byKey: Record<string, { n: number } | undefined>;
}

/** Ordinary JavaScript, including moves and objects that are changed after their assignment. */
const EDITS: readonly ((state: State, n: number) => unknown)[] = [
  ({ list }, n) => list.push({ n }, { n: -n }),
  ({ list }) => list.shift(),
  ({ list }) => list.pop(),
  ({ list }, n) => list.splice(n % 3, 1, { n }, { n }),
  ({ list }) => list.sort((a, b) => b.n - a.n),
  ({ list }, n) => (list.length = Math.min(list.length, n % 4)),
  ({ list }, n) => list[n % 3] && (list[n % 3]!.n += 1),
  (state, n) => (state.list = state.list.filter((each) => each.n !== n)),
  ({ byKey }, n) => ((byKey[`k${n % 4}`] ??= { n: 0 }).n += n),
  ({ byKey }, n) => delete byKey[`k${n % 4}`],
  ({ byKey, list }, n) => (byKey[`k${n % 4}`] = list[0]),
];

it('a state behaves as if each command ran on a fresh copy of its JSON text', () => {
  const edits = fc.array(fc.tuple(fc.nat(EDITS.length - 1), fc.nat(9)), { maxLength: 5 });
  fc.assert(
    fc.property(fc.array(fc.tuple(edits, fc.boolean()), { size: 'medium' }), (commands) => {
      const state: State = { list: [], byKey: {} };
      let model: State = { list: [], byKey: {} };
      for (const [edits, fails] of commands) {
        const run = (on: State): void => {
          for (const [edit, n] of edits) EDITS[edit]!(on, n);
          if (fails) throw new Error('refused');
        };
        if (fails) expect(() => updateState(state, run)).toThrow('refused');
        else {
          updateState(state, run);
          run(model);
          model = JSON.parse(JSON.stringify(model));
        }
        expect(state).toStrictEqual(model);
      }
    }),
    { seed: 1 },
  );
});

it.each<[string, (state: { list: unknown[]; field?: unknown }) => unknown]>([
  ['a Map', (state) => (state.field = new Map())],
  ['NaN', (state) => (state.field = { deep: [Number.NaN] })],
  ['a cycle', (state) => (state.field = state)],
  ['a hole at the end', ({ list }) => (list[5] = 1)],
  ['a hole by length', ({ list }) => (list.length = 5)],
  ['a deleted item', ({ list }) => delete list[0]],
  ['a named field of an array', ({ list }) => Object.assign(list, { name: 1 })],
  ['a frozen part', ({ list }) => Object.freeze(list)],
])('a command that stores %s is undone', (_name, change) => {
  const state = { list: [1] };
  expect(() =>
    updateState(state, (draft) => {
      draft.list.push(2);
      change(draft);
    }),
  ).toThrow(TypeError);
  expect(state).toStrictEqual({ list: [1] });
});

it.each(['__proto__', 'constructor', 'toString'])('the key %s is an ordinary field', (key) => {
  const state: Record<string, { n?: number }> = {};
  expect(key in readOnlyState(state)).toBe(false);
  for (const _ of [1, 2]) updateState(state, (draft) => ((draft[key] ??= { n: 0 }).n! += 1));
  expect(JSON.stringify(state)).toBe(`{"${key}":{"n":2}}`);
  expect('n' in {}).toBe(false);
});

it('neither a query nor a draft that was kept can change the state', () => {
  const state = { list: [2, 1] };
  expect(() => readOnlyState(state).list.sort()).toThrow('query must not change the state');
  const kept = updateState(state, (draft) => draft.list);
  expect(() => kept.push(3)).toThrow('after apply has returned');
  expect(state).toEqual({ list: [2, 1] });
});
