import { isDeepStrictEqual } from 'node:util';
import { jsonText } from '@ds/internal';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { watchNames } from '../../src/apply/name-watch.ts';
import {
  applyPatches,
  plainCopy,
  readOnlyState,
  recordChanges,
} from '../../src/state-machine/object-state.ts';
import { decodeByToken, decodeState, encodeState } from '../../src/state-machine/state-json.ts';

// biome-ignore lint/suspicious/noExplicitAny: the edits work on data of any shape
type Any = any;

function updateState<State extends object, Result>(state: State, change: (draft: State) => Result) {
  const { result, patches } = recordChanges(state, change);
  applyPatches(state, patches);
  return result;
}

const NAMES = ['a', 'b', '7', '2', '__proto__', 'constructor', 'toString', 'length', 'toJSON', ''];

/** What the model and the draft do differently: only the model's objects need no prototype. */
interface Tools {
  object(fields?: object): Any;
  /** Another object or array that the command has met, possibly one that it has removed. */
  other: Any;
}

type Edit = (part: Any, n: number, tools: Tools) => unknown;
const name = (n: number) => NAMES[n % NAMES.length]!;

const OBJECT_EDITS: readonly Edit[] = [
  (part, n) => (part[name(n)] = n),
  (part, n) => (part[name(n)] = -0),
  (part, n) => (part[name(n)] = undefined),
  (part, n) => delete part[name(n)],
  (part, n) => [name(n) in part, Object.hasOwn(part, name(n)), typeof part[name(n)]].join(),
  (part) => Object.keys(part).join(),
  (part, n, { object }) => (part[name(n)] ??= object()),
  (part, n, { object }) => (part[name(n)] = object({ a: object(), b: [object(), n], 7: null })),
  (part, n) => (part[name(n)] = [n, n + 1, n + 2]),
  (part, n, { other }) => (part[name(n)] = other),
  (part, n) => Object.assign(part, { [name(n)]: part[name(n)] }),
];

const ARRAY_EDITS: readonly Edit[] = [
  (list, n, { object }) => list.push(object({ a: n }), n),
  (list, n, { object }) => list.unshift(n, object()),
  (list) => list.shift(),
  (list) => list.pop(),
  (list, n, { object }) => list.splice((n % 7) - 3, n % 3, object(), [n]).length,
  (list, n) => list.splice(n % 5, 1)[0],
  (list, n) => list.splice(n % 9).length,
  (list) => list.reverse(),
  (list) => list.sort((a: Any, b: Any) => (typeof a).localeCompare(typeof b)),
  (list, n) => list.copyWithin(n % 3, n % 4),
  (list, n) => (list.length = n % 6),
  (list, n) => list.fill(n, n % 4),
  (list, n, { object }) => (list[n % 6] = object()),
  (list, n) => delete list[n % 6],
  (list, _, { other }) => list.push(other),
  (list, _, { other }) => list.indexOf(other),
  (list) => Object.keys(list).join(),
  (list) => Array.prototype.shift.call(list),
  (list, n) =>
    list.sort(
      (a: Any, b: Any) =>
        (Number(typeof a === 'number' && a) % (n + 1)) -
        (Number(typeof b === 'number' && b) % (n + 1)),
    ),
];

const isPart = (value: unknown) => typeof value === 'object' && value !== null;
const bare = (fields = {}) => Object.assign(Object.create(null), fields);
const parseBare = (text: string) =>
  JSON.parse(text, (_, value) => (isPart(value) && !Array.isArray(value) ? bare(value) : value));

/** Edits parts that it reaches from the root or holds from earlier steps. Returns what it has read. */
function run(root: object, steps: number[][], object: Tools['object']) {
  const held: Any[] = [root];
  const seen: unknown[] = [];
  for (const [from, down, edit, n] of steps as [number, number, number, number][]) {
    let part = held.at(-1 - (from % held.length));
    for (let path = down; path % 3 > 0; path = Math.floor(path / 3)) {
      const children = Object.values(part).filter(isPart);
      held.push((part = children[path % children.length] ?? part));
    }
    const edits = Array.isArray(part) ? ARRAY_EDITS : OBJECT_EDITS;
    const value = edits[edit % edits.length]!(part, n, { object, other: held[n % held.length] });
    if (isPart(value)) held.push(value);
    else seen.push(value);
  }
  return { seen, held };
}

function attempt<Value>(call: () => Value): Value | undefined {
  try {
    return call();
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return undefined;
  }
}

it('a draft behaves like plain objects, in key order, after a throw, and with any name', async () => {
  const number = fc.noBias(fc.nat(9_999));
  const steps = fc.array(fc.array(number, { minLength: 4, maxLength: 4 }), { maxLength: 10 });
  const commands = fc.array(fc.tuple(steps, fc.nat(5)), { minLength: 10, maxLength: 20 });
  const counts = { applied: 0, thrown: 0, invalid: 0 };
  const property = fc.property(commands, (commands) => {
    let text = '{"b":[{"a":1},2,[3],{},5],"a":{"b":{},"a":[]}}';
    const [state, follower] = [JSON.parse(text), JSON.parse(text)];
    for (const [steps, fate] of commands) {
      const model = parseBare(text);
      const expected = run(model, steps, bare);
      const next = attempt(() => jsonText('the model', model));
      let seen: unknown;
      let inside: unknown;
      const recorded = attempt(() =>
        recordChanges(state, (draft) => {
          seen = run(draft, steps, (fields) => ({ ...fields })).seen;
          inside = next && jsonText('the draft', draft);
          if (fate === 0) throw new TypeError('refused');
        }),
      );
      expect([seen, inside, JSON.stringify(state)]).toEqual([expected.seen, next, text]);
      if (recorded === undefined) {
        // A write is checked even if the command has removed its object from the state.
        const isInvalid = expected.held.some((part) => !attempt(() => jsonText('a part', part)));
        expect(fate === 0 || isInvalid).toBe(true);
        counts[fate === 0 ? 'thrown' : 'invalid'] += 1;
        continue;
      }
      applyPatches(follower, JSON.parse(JSON.stringify(recorded.patches)));
      applyPatches(state, recorded.patches);
      text = next!;
      expect([JSON.stringify(state), JSON.stringify(follower)]).toEqual([text, text]);
      counts.applied += 1;
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
  expect(Math.min(...Object.values(counts))).toBeGreaterThan(100);
  expect(Object.keys(Object.prototype)).toEqual([]);
});

it('a long queue behaves like an array while it grows and drains', async () => {
  const model = Array.from({ length: 1_500 }, (_, id) => [id]);
  const state = { jobs: structuredClone(model) };
  const edits: ((jobs: number[][], n: number) => unknown)[] = [
    (jobs) => jobs.shift(),
    (jobs, n) => jobs.splice(0, n),
    (jobs, n) => jobs.push([n]),
    (jobs, n) => jobs.unshift([n], [n]),
    (jobs, n) => jobs.splice(n, 1),
    (jobs, n) => jobs[n]?.push(n),
  ];
  for (const [edit, n] of await fc.sample(fc.tuple(fc.nat(5), fc.nat(30)), {
    seed: 1,
    numRuns: 600,
  })) {
    const result = updateState(state, ({ jobs }) => plainCopy(edits[edit]!(jobs, n)));
    expect(result).toEqual(edits[edit]!(model, n));
    expect(JSON.stringify(state.jobs)).toBe(JSON.stringify(model));
    if (n === 0) expect(plainCopy(state)).toEqual({ jobs: model });
  }
  expect(model.length).toBeLessThan(700);
});

it('a shift costs the same at 100 and 100,000 jobs', () => {
  const cpuOf = (length: number) => {
    const state = { jobs: Array.from({ length }, (_, id) => ({ id })) };
    return () => {
      const start = process.cpuUsage();
      for (let id = 0; id < 2_000; id += 1) {
        updateState(state, ({ jobs }) => jobs.push({ id }) && jobs.shift()!.id);
      }
      const { user, system } = process.cpuUsage(start);
      return user + system;
    };
  };
  const [short, long] = [cpuOf(100), cpuOf(100_000)];
  const rounds = Array.from({ length: 5 }, () => [short(), long()] as const);
  const best = (side: 0 | 1) => Math.min(...rounds.map((round) => round[side]));
  expect(best(1) / best(0)).toBeLessThan(2.5);
  const { patches } = recordChanges({ jobs: [1, 2, 3] }, ({ jobs }) => jobs.shift());
  expect(patches).toEqual([[['jobs'], 0, 1, []]]);
});

it.each<[string, (state: Any) => Any]>([
  ['is assigned', (state) => (state.team ??= {})],
  ['is inside an assigned one', (state) => (state.team = { users: {} }).users],
  ['is added to an assigned one', (state) => ((state.team = {} as Any).users = {})],
  [
    'replaces a field of an assigned one',
    (state) => ((state.team = { users: 0 } as Any).users = {}),
  ],
  ['replaces an item of an assigned array', (state) => ((state.team = [0] as Any)[0] = {})],
  ['is pushed to an assigned array', (state) => (state.team = [] as Any).push({}) && state.team[0]],
  [
    'is far into a large value',
    (state) => (state.team = Array.from({ length: 5_000 }, () => [{}]))[4_999]![0],
  ],
  [
    'replaces a null in a large value',
    (state) => ((state.team = Array(5_000).fill(null))[4_999] ??= {}),
  ],
])('a literal that %s inherits no name', (_, reach) => {
  const state = {};
  updateState(state, (draft) => {
    const users = reach(draft);
    for (const user of ['__proto__', 'constructor']) (users[user] ??= {}).isOwner = true;
  });
  expect(JSON.stringify(state)).toContain(
    '{"__proto__":{"isOwner":true},"constructor":{"isOwner":true}}',
  );
  expect('isOwner' in {} || 'isOwner' in Object).toBe(false);
});

it("the caller's objects keep their identity, are restored, and are not shared", () => {
  const given = { list: [{ n: 1 }], frozen: Object.freeze({ n: 2 }) };
  const state: Any = {};
  updateState(state, (draft) => {
    draft.given = given;
    expect([draft.given === given, given instanceof Object]).toEqual([true, true]);
    expect(structuredClone(given)).toEqual({ list: [{ n: 1 }], frozen: { n: 2 } });
    given.list.push({ n: 3 });
  });
  expect(given).toStrictEqual(state.given);
  expect(Object.getOwnPropertyDescriptor(given.list, 1)).toHaveProperty('writable', true);
  expect(Object.getPrototypeOf(given.list)).toBe(Array.prototype);
  expect(state.given.list[0]).not.toBe(given.list[0]);
});

it('apply gets ordinary objects until a client mentions an inherited name', () => {
  const record = (state: object, command: unknown, apply: (draft: Any) => unknown) =>
    recordChanges(state, apply, watchNames(new TextEncoder().encode(JSON.stringify(command))))
      .result;
  const isOrdinary = (draft: Any) => {
    const order = (draft.order = { id: 1 });
    return order.constructor === Object && isDeepStrictEqual(order, { id: 1 });
  };
  expect(record({ note: 'constructor' }, { valueOfGoods: 1 }, isOrdinary)).toBe(true);
  for (const name of Object.getOwnPropertyNames(Object.prototype)) {
    const [state, path] = [{ name, users: { [name]: 1 } }, `a.${name.toUpperCase()}`];
    expect([
      record({}, { path }, (draft) => (draft.team = {} as Any)[name]),
      record(state, 0, (draft) => (draft.team = {} as Any)[draft.name]),
      record(
        state,
        0,
        (draft) => Object.keys(draft.users).map((key) => (draft.team ??= {})[key])[0],
      ),
    ]).toEqual([undefined, undefined, undefined]);
  }
});

it('a sort logs only the items that have to move', () => {
  const state = {
    scores: Array.from({ length: 500 }, (_, n) => ({ n })),
    names: [10, 9, 'b', 'a'],
  };
  const { patches } = recordChanges(state, ({ scores }) => {
    scores.push({ n: 2.5 });
    scores[0]!.n = 1_000;
    scores.sort((a, b) => a.n - b.n);
  });
  expect(JSON.stringify(patches).length).toBeLessThan(150);
  applyPatches(state, patches);
  expect(state.scores.map(({ n }) => n).join()).toMatch(/^1,2,2.5,3,.*,499,1000$/);
  expect(updateState(state, ({ names }) => names.sort().join())).toBe('10,9,a,b');
});

it.each(['forwards', 'backwards'])('a loop of splices %s takes linear time', (direction) => {
  const cpuOf = (length: number) => {
    const state = { list: Array.from({ length }, (_, n) => n) };
    const start = process.cpuUsage();
    updateState(state, ({ list }) => {
      for (let i = 0; i < length / 2; i += 1)
        list.splice(direction === 'forwards' ? i : length - 2 - 2 * i, 1);
    });
    const { user, system } = process.cpuUsage(start);
    expect(state.list.join()).toBe(Array.from({ length: length / 2 }, (_, n) => 2 * n + 1).join());
    return user + system;
  };
  const best = (length: number) => Math.min(cpuOf(length), cpuOf(length), cpuOf(length));
  // Quadratic time would give 256.
  expect(best(32_000) / Math.max(best(2_000), 1_000)).toBeLessThan(100);
});

it('a command that changes nothing has no patches', () => {
  const { patches } = recordChanges({ n: 1, list: [{}, 2], part: {} }, (draft: Any) => {
    Object.assign(draft, { n: 1, part: draft.part, absent: undefined });
    draft.list.push(3);
    draft.list.pop();
    draft.list.sort(() => 0);
  });
  expect(patches).toEqual([]);
});

it('a query can sort entries, and clone a plain copy', () => {
  const { users } = readOnlyState({ users: { bob: { age: 40 }, ada: { age: 36 } } });
  expect(Object.entries(users).sort()[0]![0]).toBe('ada');
  expect(structuredClone(plainCopy(users))).toEqual({ bob: { age: 40 }, ada: { age: 36 } });
});

it.each([
  [null],
  [[['__proto__'], 'polluted', 1]],
  [[['list', 'length'], 'a', 1]],
  [[['n'], 'a', 1]],
  [[['list'], 1, 2, []]],
  [[['list'], 0.5, 0, []]],
  [[['list'], 0, 0, [Number.POSITIVE_INFINITY]]],
  [[['list'], 'length', 9]],
  [[['part'], 0, 0, []]],
  [[['part'], 'absent']],
  [[['part'], 'a', undefined]],
  [[['list', 1], 'a', 1]],
])('the patch %j is rejected, and those before it are not applied', (patch) => {
  const state = { n: 1, list: [1, {}], part: {} };
  expect(() => applyPatches(state, [[['part'], 'b', 1], patch] as Any)).toThrow(TypeError);
  expect(state).toEqual({ n: 1, list: [1, {}], part: {} });
});

it('a state of any depth is encoded, decoded and copied', () => {
  const state: Any = {};
  const hundred = `${'{"a":'.repeat(99)}{}${'}'.repeat(99)}`;
  for (let i = 0; i < 100; i += 1) {
    updateState(state, (draft) => {
      let last = draft;
      while (last.a) last = last.a;
      last.a = JSON.parse(hundred);
    });
  }
  state.rest = ['é"\\\ud800', -1.5e-7, null, [], {}];
  const text = `{"a":${'{"a":'.repeat(9_999)}{}${'}'.repeat(9_999)},"rest":${JSON.stringify(state.rest)}}`;
  const copy = plainCopy(decodeState(encodeState(state)) as object);
  expect(new TextDecoder().decode(encodeState(copy))).toBe(text);
});

it('the decoder for the largest states agrees with JSON.parse', async () => {
  const property = fc.property(fc.json({ depthSize: 'medium' }), (json) => {
    const text = `{"__proto__":${json},"\\\\":["\\""]}`;
    const decoded = decodeByToken(new TextEncoder().encode(text));
    expect(JSON.stringify(decoded)).toBe(JSON.stringify(JSON.parse(text)));
  });
  await fc.assert(property, { seed: 1 });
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
  expect(() => kept.push(3)).toThrow('after its command has ended');
  expect(state).toEqual({ list: [2, 1] });
});
