/**
 * Convergence checker: verifies that replicas agree within a bound after the last update.
 *
 * The input is a list of timestamped replica states. From `quietAtMs + withinMs` onwards, all
 * observations must show the same state. A replica with no observation after that time makes the
 * check inconclusive, which is an error. Cost: one sort and a pass over the observations.
 */
import { anyNumber, arrayOf, checkOptions, type Fields, name, required } from '@ds/internal';
import { SimulationError } from '../errors.ts';

/** The state of one replica at one time, for {@link checkConvergence}. */
export interface Observation {
  /** The time of the observation, on the clock of `quietAtMs`. */
  readonly atMs: number;
  /** The name of the replica. */
  readonly node: string;
  /** A canonical encoding of the state, or its hash. Equal states must give equal strings. */
  readonly state: string;
}

/** The options of {@link checkConvergence}. */
export interface ConvergenceOptions {
  /** Time of the last update, or of the end of the last fault. */
  readonly quietAtMs: number;
  /** Time allowed for convergence after `quietAtMs`. */
  readonly withinMs: number;
  /** The replicas that must agree. @default all observed replicas */
  readonly nodes?: readonly string[];
  /**
   * Minimum number of distinct states observed; a run without changes proves nothing. @default 2
   */
  readonly minStates?: number;
}

/** The result of {@link checkConvergence}. */
export interface ConvergenceResult {
  /** Whether the replicas agreed in time. */
  readonly verdict: 'converged' | 'violated';
  /** The numbers of observations, observed replicas and distinct states. */
  readonly strength: {
    readonly observations: number;
    readonly replicas: number;
    /** Number of distinct states observed. */
    readonly states: number;
  };
  /** Time from `quietAtMs` to the last divergent observation; 0 if there was none. */
  readonly divergedForMs: number;
  /** For `'violated'`: a description, and the state of each replica. */
  readonly violation?: { readonly message: string; readonly states: ReadonlyMap<string, string> };
}

const FIELDS: Fields<ConvergenceOptions> = {
  quietAtMs: required(anyNumber),
  withinMs: required(anyNumber),
  nodes: arrayOf(name),
  minStates: anyNumber,
};

/**
 * Checks that all replicas have the same state within `withinMs` after `quietAtMs`.
 * @throws {SimulationError} `SIM_TOO_WEAK` if there are too few replicas, states or observations
 */
export function checkConvergence(
  observations: readonly Observation[],
  options: ConvergenceOptions,
): ConvergenceResult {
  const checked = checkOptions('checkConvergence', options, FIELDS);
  const { quietAtMs, withinMs, nodes, minStates = 2 } = checked;
  if (!(withinMs >= 0 && Number.isFinite(withinMs))) {
    throw new RangeError(`withinMs must be finite and not negative, got ${withinMs}`);
  }
  const replicas = nodes ?? [...new Set(observations.map(({ node }) => node))];
  const states = new Set(observations.map(({ state }) => state)).size;
  const dueMs = quietAtMs + withinMs;
  const unseen = replicas.filter(
    (id) => !observations.some(({ node, atMs }) => node === id && atMs >= dueMs),
  );
  if (replicas.length < 2 || states < minStates || unseen.length > 0) {
    const what = `${replicas.length} replicas, ${states} states`;
    const missing = unseen.length > 0 ? `; not observed after ${dueMs} ms: ${unseen}` : '';
    throw new SimulationError('SIM_TOO_WEAK', `observations prove too little: ${what}${missing}`);
  }
  const strength = { observations: observations.length, replicas: replicas.length, states };
  const { lastDifferentMs, then } = lastDifference(observations, new Set(replicas));
  const divergedForMs = Math.max(0, lastDifferentMs - quietAtMs);
  if (lastDifferentMs < dueMs) return { verdict: 'converged', strength, divergedForMs };
  const message =
    `${divergedForMs} ms after the last update (bound: ${withinMs} ms) replicas differ: ` +
    [...then].map(([node, state]) => `${node} has ${state}`).join(', ');
  return { verdict: 'violated', strength, divergedForMs, violation: { message, states: then } };
}

/** Finds the last time at which the most recently observed replica states differed. */
function lastDifference(
  observations: readonly Observation[],
  replicas: ReadonlySet<string>,
): { lastDifferentMs: number; then: ReadonlyMap<string, string> } {
  const sorted = observations
    .filter(({ node }) => replicas.has(node))
    .sort((a, b) => a.atMs - b.atMs);
  const latest = new Map<string, string>();
  let lastDifferentMs = Number.NEGATIVE_INFINITY;
  let then: ReadonlyMap<string, string> = latest;
  for (const [index, { atMs, node, state }] of sorted.entries()) {
    latest.set(node, state);
    // Observations with the same timestamp are applied together.
    if (sorted[index + 1]?.atMs === atMs) continue;
    if (new Set(latest.values()).size < 2) continue;
    lastDifferentMs = atMs;
    then = new Map(latest);
  }
  return { lastDifferentMs, then };
}
