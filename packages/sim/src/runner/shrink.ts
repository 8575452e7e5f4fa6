/**
 * Shrinks a failing run by delta debugging: omits schedule steps as long as the failure stays the
 * same. Every attempt is a full run from the seed, so the result is known to fail.
 *
 * 1. Omit whole kinds of steps, such as all optional nodes or all losses.
 * 2. Omit all steps with one subject.
 * 3. Omit halves, quarters and so on, down to single steps, including messages on lossy links.
 * 4. Remove message delays where that does not enlarge the run.
 *
 * Fewer steps take priority over fewer events: a node that does not crash keeps working, so a run
 * with one fault less may have more events and still be simpler.
 *
 * Invariant: the result has the same failure and no more steps than the original, and with equally
 * many steps no more events. Cost: at most `maxRuns` runs, plus one to record the trace. Source:
 * Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", 2002.
 */
import { isError } from '@ds/internal';
import { SimulationError } from '../errors.ts';
import type { TraceEvent } from '../kernel/trace.ts';
import type { World } from '../world.ts';
import { Schedule, type ScheduledStep } from './schedule.ts';

/** The options of {@link shrink}. */
export interface ShrinkOptions {
  /** The scenario that failed. It must pass the schedule to its world. */
  readonly scenario: (seed: number, schedule: Schedule<World>) => unknown;
  /** Seed of the failed run. */
  readonly seed: number;
  /** The error of the failed run. */
  readonly error: unknown;
  /** The steps that the failed run took. */
  readonly steps: readonly ScheduledStep[];
  /** Maximum number of runs. @default 1000 */
  readonly maxRuns?: number;
  /** Whether two errors are the same failure. @default equal {@link failureSignature} */
  readonly sameFailure?: (error: unknown, original: unknown) => boolean;
  /** Aborts the call, which rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** A failing run that is minimal, or the smallest found within `maxRuns`. */
export interface Shrunk {
  /** The steps that remain. */
  readonly steps: readonly ScheduledStep[];
  /** The steps of the original run. */
  readonly original: readonly ScheduledStep[];
  /** Number of runs that shrinking took. */
  readonly runs: number;
  /** Whether omitting any single step makes the failure disappear. */
  readonly minimal: boolean;
  /** What the shrunk run threw. */
  readonly error: unknown;
  /** Trace hash of the shrunk run. */
  readonly traceHash: string;
  /** Messages, timers and syncs that reached a node before it failed. */
  readonly events: number;
  /** The events of the shrunk run, for {@link diagramSvg} or {@link traceLines}. */
  readonly trace: readonly TraceEvent[];
}

/**
 * Identifies a failure independently of run-specific numbers and names. For a `SimulationError`
 * this is the code plus the violated property or the cause's signature. For other errors it is the
 * name and message, with words that contain digits or quotes masked.
 */
export function failureSignature(error: unknown): string {
  if (error instanceof SimulationError) {
    if (error.property !== undefined) return `${error.code} ${error.property}`;
    const cause = error.cause === undefined ? '' : ` ${failureSignature(error.cause)}`;
    return `${error.code}${cause}`;
  }
  if (!isError(error)) return typeof error;
  const words = error.message.split(/\s+/).map((word) => (/[\d"']/.test(word) ? '#' : word));
  return `${error.name} ${words.join(' ')}`;
}

/**
 * Shrinks the run of `seed` that failed with `error`.
 * @throws {SimulationError} `SIM_NOT_REPEATED` if the failure does not reproduce
 */
export async function shrink({
  maxRuns = 1_000,
  sameFailure = (error, original) => failureSignature(error) === failureSignature(original),
  ...options
}: ShrinkOptions): Promise<Shrunk> {
  if (!(maxRuns >= 1 && Number.isSafeInteger(maxRuns))) {
    throw new RangeError(`maxRuns must be an integer of at least 1, got ${maxRuns}`);
  }
  return new Shrinker({ ...options, maxRuns, sameFailure }).run();
}

/** The steps and the event count of a run. */
interface Size {
  readonly names: readonly string[];
  readonly events: number;
}

interface Run extends Size {
  readonly schedule: Schedule<World>;
  readonly world: World;
  readonly error: unknown;
}

const NOTHING: (name: string) => boolean = () => false;

class Shrinker {
  readonly #options: Required<Omit<ShrinkOptions, 'signal'>> & Pick<ShrinkOptions, 'signal'>;
  #smallest: Size;
  #runs = 0;

  constructor(options: Required<Omit<ShrinkOptions, 'signal'>> & Pick<ShrinkOptions, 'signal'>) {
    this.#options = options;
    this.#smallest = { names: options.steps.map(({ name }) => name), events: 0 };
  }

  async run(): Promise<Shrunk> {
    this.#smallest = await this.#replay(this.#smallest.names, false);
    const isFault = (name: string): boolean => !isMessage(name) && !isDelay(name);
    await this.#dropGroups(isFault, (name) => name.split(' ', 1)[0]!);
    await this.#dropGroups(isFault, (name) => name.split(' ', 2).join(' '));
    await this.#halve(isFault);
    await this.#halve(isMessage);
    await this.#dropSingles();
    const { names } = this.#smallest;
    await this.#removeDelays();
    // Removing delays changes send times, so the messages must be shrunk again.
    if (this.#smallest.names !== names) {
      await this.#halve(isMessage);
      await this.#dropSingles();
    }
    const minimal = !this.#spent;
    const { schedule, world, error, events } = await this.#replay(this.#smallest.names, true);
    return {
      steps: schedule.steps,
      original: this.#options.steps,
      runs: this.#runs,
      minimal,
      error,
      traceHash: world.traceHash(),
      events,
      trace: world.trace,
    };
  }

  get #spent(): boolean {
    return this.#runs >= this.#options.maxRuns;
  }

  async #dropGroups(
    belongs: (name: string) => boolean,
    groupOf: (name: string) => string,
    admits = NOTHING,
  ): Promise<void> {
    for (const group of new Set(this.#smallest.names.filter(belongs).map(groupOf))) {
      const inGroup = (name: string): boolean => belongs(name) && groupOf(name) === group;
      await this.#tryWithout(inGroup, admits);
    }
  }

  async #halve(belongs: (name: string) => boolean): Promise<void> {
    const count = this.#smallest.names.filter(belongs).length;
    for (let size = count >> 1; size >= 1; size >>= 1) await this.#dropChunks(size, belongs);
  }

  /** Omits single steps until a fixed point, since omitting one may make others unnecessary. */
  async #dropSingles(): Promise<void> {
    for (;;) {
      const before = this.#smallest.names.length;
      await this.#dropChunks(1, () => true);
      if (this.#smallest.names.length === before || this.#spent) return;
    }
  }

  async #dropChunks(size: number, belongs: (name: string) => boolean): Promise<void> {
    // Work backwards, because late steps are the most likely to be irrelevant.
    for (let end = this.#smallest.names.length; end > 0; end -= size) {
      const candidates = this.#smallest.names.filter(belongs);
      if (end > candidates.length) continue;
      const chunk = new Set(candidates.slice(Math.max(0, end - size), end));
      await this.#tryWithout((name) => chunk.has(name));
    }
  }

  /**
   * Tries to remove message delays: all together, then per link, then one by one. Removing a delay
   * changes when later messages are sent, and a message's step is named by its send time. These
   * runs must therefore allow message steps with new names.
   */
  async #removeDelays(): Promise<void> {
    await this.#dropGroups(isDelay, () => 'all', isMessage);
    await this.#dropGroups(isDelay, (name) => name.split(' ', 2).join(' '), isMessage);
    await this.#dropGroups(isDelay, (name) => name, isMessage);
  }

  /**
   * Runs the scenario without the steps that match `isOut`. Keeps the result as the smallest run if
   * it fails in the same way and is no larger. The run may take new steps that `admits` accepts. In
   * that case its messages are shrunk again before the sizes are compared.
   */
  async #tryWithout(isOut: (name: string) => boolean, admits = NOTHING): Promise<void> {
    const names = this.#smallest.names.filter((name) => !isOut(name));
    if (this.#spent || names.length === this.#smallest.names.length) return;
    const run = await this.#fail(names, admits, false);
    if (run === undefined) return;
    const before = this.#smallest;
    this.#smallest = run;
    if (admits !== NOTHING) await this.#halve(isMessage);
    const more = this.#smallest.names.length - before.names.length;
    if (more > 0 || (more === 0 && this.#smallest.events > before.events)) this.#smallest = before;
  }

  /** Replays steps that are known to fail, and throws if they do not. */
  async #replay(names: readonly string[], trace: boolean): Promise<Run> {
    const run = await this.#fail(names, NOTHING, trace);
    if (run !== undefined) return run;
    const { seed, error } = this.#options;
    throw new SimulationError(
      'SIM_NOT_REPEATED',
      `seed ${seed} failed, but not when it was run again: the scenario is nondeterministic; ` +
        'take time, randomness and state only from its world',
      { seed, cause: error },
    );
  }

  /** Runs a subset of the schedule. Returns `undefined` unless it fails the same way. */
  async #fail(
    names: readonly string[],
    admits: (name: string) => boolean,
    trace: boolean,
  ): Promise<Run | undefined> {
    this.#options.signal?.throwIfAborted();
    this.#runs += 1;
    const kept = new Set(names);
    const only = { has: (name: string): boolean => kept.has(name) || admits(name) };
    const schedule = new Schedule<World>({ only, trace });
    try {
      await this.#options.scenario(this.#options.seed, schedule);
      return undefined;
    } catch (error) {
      const { world, steps } = schedule;
      if (world === undefined || !this.#options.sameFailure(error, this.#options.error)) {
        return undefined;
      }
      const { nodeEvents } = world.counts();
      return { names: steps.map(({ name }) => name), events: nodeEvents, schedule, world, error };
    }
  }
}

/** Whether the step is the delivery of a message on a lossy link. */
export function isMessage(name: string): boolean {
  return name.startsWith('message ');
}

/** Whether the step is a message delay above the base latency. */
export function isDelay(name: string): boolean {
  return name.startsWith('late ');
}
