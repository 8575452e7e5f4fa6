/**
 * Property tests for a custom CRDT, for any test runner:
 *
 * ```ts
 * crdtLaws({ describe, it, expect }, {
 *   name: 'my set',
 *   type: mySet,
 *   change: (state, replica, random) =>
 *     mySet.mutators.add(state, replica, Math.floor(random() * 9)),
 * });
 * ```
 *
 * Three replicas make random changes and exchange deltas and full states. Their states are then
 * joined in different orders, and compared by encoding and by value.
 */
import { argument, callable, checkOptions, integer, object, required, text } from '@ds/internal';
import { decode, encode, type Lattice, type ReplicaId } from './state-based/crdt.ts';
import { lattice } from './state-based/validators.ts';

/** The required functions of vitest, jest, or node:test with an `expect`. */
export interface LawRunner {
  /** Registers a group of tests. */
  describe(title: string, body: () => void): void;
  /** Registers a test. */
  it(title: string, body: () => void): void;
  /** Starts an assertion. `toEqual` must compare deeply. */
  expect(actual: unknown): { toEqual(expected: unknown): void };
}

/** The CRDT that {@link crdtLaws} tests, and how to mutate it. */
export interface LawSubject<State> {
  /** The title of the suite. */
  readonly name: string;
  /** The CRDT under test. */
  readonly type: Lattice<State>;
  /** Returns the delta of a random mutation. `random` returns a number in [0, 1). */
  change(state: State, replica: ReplicaId, random: () => number): State;
  /** The number of random samples per law. @default 100 */
  readonly runs?: number;
  /** The seed of the first sample. @default 1 */
  readonly seed?: number;
}

interface Sample<State> {
  readonly states: [State, State, State];
  /** The deltas that the first state absorbed, in order. */
  readonly deltas: readonly State[];
}

const RUNNER = /* @__PURE__ */ object<LawRunner>('a test runner', 'describe', 'it', 'expect');

/**
 * Registers one test for each law: `join` is associative, commutative and idempotent, deltas are
 * equivalent to states in any order, and both survive encoding.
 *
 * @example
 * ```ts
 * const type = orSet<number>();
 * crdtLaws({ describe, it, expect }, {
 *   name: 'OR-Set',
 *   type,
 *   change: (state, replica, random) => type.mutators.add(state, replica, random()),
 * });
 * ```
 */
export function crdtLaws<State>(runner: LawRunner, subject: LawSubject<State>): void {
  const { describe, it, expect } = argument('crdtLaws: the first argument', runner, RUNNER);
  checkOptions('crdtLaws', subject, {
    name: required(text),
    type: required(lattice),
    change: required(callable),
    runs: integer(1),
    seed: integer(0),
  });

  const { name, type, runs = 100, seed = 1 } = subject;
  const same = (left: State, right: State): void => {
    expect(encode(type, left)).toEqual(encode(type, right));
    expect(type.value(left)).toEqual(type.value(right));
  };
  const copy = (state: State): State => type.join(type.initial(), state);
  const law = (title: string, check: (sample: Sample<State>) => void): void => {
    it(title, () => {
      for (let run = 0; run < runs; run += 1) check(sampleOf(subject, seed + run));
    });
  };

  describe(`${name} satisfies the CRDT laws`, () => {
    law('join is commutative', ({ states: [a, b] }) => same(type.join(a, b), type.join(b, a)));

    law('join is associative', ({ states: [a, b, c] }) =>
      same(type.join(type.join(a, b), c), type.join(a, type.join(b, c))),
    );

    law('join is idempotent', ({ states: [a, b] }) => {
      same(type.join(a, a), a);
      same(type.join(type.join(a, b), b), type.join(a, b));
    });

    law('the initial state is the identity of join', ({ states: [a] }) => {
      same(type.join(a, type.initial()), a);
      same(type.join(type.initial(), a), a);
    });

    law('join does not mutate its arguments', ({ states: [a, b] }) => {
      const before = [encode(type, a), encode(type, b)];
      type.join(a, b);
      expect([encode(type, a), encode(type, b)]).toEqual(before);
    });

    law('absorb equals join, in place', ({ states: [a, b] }) => {
      const absorbed = copy(a);
      type.absorb(absorbed, b);
      same(absorbed, type.join(a, b));
    });

    law('deltas add nothing beyond the state that produced them', ({ states: [a, b], deltas }) => {
      let changed = copy(b);
      for (const delta of deltas) changed = type.join(changed, delta);
      same(type.join(changed, a), type.join(b, a));
    });

    law('a joined group of deltas equals its deltas applied one by one', ({ states, deltas }) => {
      const [, b] = states;
      const group = deltas.reduce<State | undefined>(
        (sum, delta) => (sum === undefined ? delta : type.join(sum, delta)),
        undefined,
      );
      if (group === undefined) return;
      same(
        type.join(b, group),
        deltas.reduce((sum, delta) => type.join(sum, delta), b),
      );
    });

    law('deltas may be reordered and duplicated', ({ states: [, b], deltas }) => {
      const backward = deltas.toReversed().reduce((sum, delta) => type.join(sum, delta), b);
      const forward = deltas.reduce((sum, delta) => type.join(sum, delta), backward);
      same(forward, backward);
      same(
        deltas.reduce((sum, delta) => type.join(sum, delta), b),
        backward,
      );
    });

    law('states and deltas survive encode and decode', ({ states: [a], deltas }) => {
      for (const state of [a, ...deltas]) {
        const bytes = encode(type, state);
        expect(encode(type, decode(type, bytes))).toEqual(bytes);
      }
    });
  });
}

function sampleOf<State>({ type, change }: LawSubject<State>, seed: number): Sample<State> {
  const random = randomFrom(seed);
  const states: [State, State, State] = [type.initial(), type.initial(), type.initial()];
  const deltas: State[] = [];
  const steps = 3 + Math.floor(random() * 12);
  for (let step = 0; step < steps; step += 1) {
    const who = Math.floor(random() * 3) as 0 | 1 | 2;
    const delta = change(states[who], who + 1, random);
    states[who] = type.join(states[who], delta);
    if (who === 0) deltas.push(delta);
    if (random() < 0.4) {
      const other = Math.floor(random() * 3) as 0 | 1 | 2;
      if (other === 0 && who !== 0) deltas.push(random() < 0.5 ? delta : states[who]);
      states[other] = type.join(states[other], deltas.at(-1) === states[who] ? states[who] : delta);
    }
  }
  return { states, deltas };
}

/** The Park-Miller generator (1988), which is sufficient for test samples. */
function randomFrom(seed: number): () => number {
  let state = (seed * 48_271 + 11) % 2_147_483_647;
  return () => {
    state = (state * 48_271) % 2_147_483_647;
    return state / 2_147_483_647;
  };
}
