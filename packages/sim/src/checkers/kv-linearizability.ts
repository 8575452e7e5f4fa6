/**
 * Checks that a `Kv` history is linearizable, including its conditions, fences and batches.
 *
 * If a put's outcome is unknown, so is the version that it wrote, until a read reveals it. Until
 * then, the checker accepts that a condition on that key fails. It also accepts that the condition
 * holds, for any version that no acknowledged put of the key returned. Keys that no operation
 * connects are checked separately.
 */
import type { Operation } from './history.ts';
import type { KvEntry, KvGuarantees, KvInput, KvOutput, KvWrite } from './kv-history.ts';
import { checkLinearizability, type LinearizabilityOptions } from './linearizability.ts';
import { ILLEGAL, type Model } from './models.ts';

/** The entry that a read found for each key that it covers. */
export type Observed = ReadonlyMap<string, KvEntry | undefined>;

interface Step {
  readonly index: number;
  readonly fence: readonly KvWrite[];
  readonly writes: readonly KvWrite[];
  readonly observed: readonly (readonly [string, KvEntry | undefined])[];
}

interface Cell {
  readonly value: string;
  readonly version: string | undefined;
}
type State = ReadonlyMap<string, Cell>;

function keysOf({ fence, writes, observed }: Step): string[] {
  return [...[...fence, ...writes].map(({ key }) => key), ...observed.map(([key]) => key)];
}

/** Returns the function that maps a key to the representative of its connected keys. */
function connect(steps: readonly Step[]): (key: string) => string {
  const parents = new Map<string, string>();
  const rootOf = (key: string): string => {
    let root = key;
    while (parents.has(root)) root = parents.get(root)!;
    if (root !== key) parents.set(key, root);
    return root;
  };
  for (const step of steps) {
    const [first, ...rest] = new Set(keysOf(step).map(rootOf));
    for (const root of rest) parents.set(root, first!);
  }
  return rootOf;
}

function kvModel(steps: readonly Operation<Step, KvOutput>[]): Model<State, Step, KvOutput> {
  const acknowledged = new Set<string>();
  for (const { input, output } of steps) {
    for (const { type, key } of input.writes)
      if (type === 'put' && output?.version !== undefined)
        acknowledged.add(JSON.stringify([key, output.version]));
  }
  const mayHave = (key: string, cell: Cell | undefined, version: string): boolean =>
    cell !== undefined &&
    (cell.version === undefined
      ? !acknowledged.has(JSON.stringify([key, version]))
      : cell.version === version);
  const mayHold = (state: State, { key, if: condition }: KvWrite): boolean =>
    typeof condition === 'object'
      ? mayHave(key, state.get(key), condition.version)
      : condition !== (state.has(key) ? 'absent' : 'exists');
  const mayFail = (state: State, write: KvWrite): boolean =>
    !mayHold(state, write) ||
    (typeof write.if === 'object' && state.get(write.key)!.version === undefined);
  const rootOf = connect(steps.map(({ input }) => input));

  return {
    initial: new Map(),
    step(state, { fence, writes, observed }, output) {
      if (output?.error !== undefined) {
        const guards = output.error === 'KV_FENCED' ? fence : writes;
        return guards.some((guard) => mayFail(state, guard)) ? state : ILLEGAL;
      }
      if (![...fence, ...writes].every((guard) => mayHold(state, guard)))
        return output === undefined ? state : ILLEGAL;
      const next = new Map(state);
      for (const [key, entry] of observed) {
        const cell = state.get(key);
        if (cell?.value !== entry?.value) return ILLEGAL;
        if (entry === undefined) continue;
        if (!mayHave(key, cell, entry.version)) return ILLEGAL;
        next.set(key, { value: entry.value, version: entry.version });
      }
      for (const { type, key, value } of writes) {
        if (type === 'put') next.set(key, { value: value!, version: output?.version });
        if (type === 'delete') next.delete(key);
      }
      return next;
    },
    key: (state) => JSON.stringify([...state].sort(([a], [b]) => (a < b ? -1 : 1))),
    // A read that may reveal an unknown version changes the state.
    readsOnly: ({ writes, observed }, output) =>
      output?.error !== undefined ||
      (writes.length === 0 &&
        observed.every(
          ([key, entry]) => !entry || acknowledged.has(JSON.stringify([key, entry.version])),
        )),
    partition: (step) => rootOf(keysOf(step)[0] ?? ''),
    describe: ({ index, fence, writes, observed }, output) =>
      `#${index} ${JSON.stringify([...fence, ...writes, ...observed])} -> ${output === undefined ? 'uncertain' : (output.error ?? output.version ?? 'ok')}`,
  };
}

/** Checks all writes and the linearizable reads. `operation` is an index of `history`. */
export function checkKvLinearizability(
  history: readonly Operation<KvInput, KvOutput>[],
  observations: readonly Observed[],
  { atomic }: KvGuarantees,
  limits: LinearizabilityOptions,
): { verdict: 'linearizable' | 'violated' | 'undecided'; operation: number; message: string } {
  const steps = history.flatMap((operation, index): Operation<Step, KvOutput>[] => {
    const { input, output } = operation;
    const fence = (input.fence ?? []).map(
      ({ key, version }): KvWrite => ({ type: 'check', key, if: { version } }),
    );
    if (input.kind === 'write')
      return [{ ...operation, input: { index, fence, writes: input.writes, observed: [] } }];
    if (input.consistency !== 'linearizable' || output === undefined) return [];
    const all = [...observations[index]!];
    // A page is a snapshot only where a batch may span the store.
    const parts = atomic === 'store' || all.length === 0 ? [all] : all.map((one) => [one]);
    return parts.map((observed) => ({
      ...operation,
      input: { index, fence, writes: [], observed },
    }));
  });
  const { verdict, violation } = checkLinearizability(kvModel(steps), steps, limits);
  return {
    verdict,
    operation: steps[violation?.stuckAt ?? 0]?.input.index ?? 0,
    message: violation?.message ?? '',
  };
}
