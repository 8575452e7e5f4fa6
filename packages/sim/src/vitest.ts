/**
 * Vitest integration: runs many seeds as one test, and reports how to replay a failure.
 *
 * `DS_SEED`, `DS_SEEDS` and `DS_FIRST_SEED` select the seeds (see seeds.ts). `DS_ARTIFACTS=folder`
 * saves the trace and space-time diagram of the shrunk failure. `DS_REQUIRE_EVIDENCE=1` checks
 * coverage however few seeds `DS_SEEDS` selects.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { argument, callable, checkOptions, type Fields, name, positive } from '@ds/internal';
import { test } from 'vitest';
import { collectFailures, type ExploreSettings, type Scenario } from './runner/explore.ts';
import { throwFailures } from './runner/failure.ts';
import { seedRange } from './runner/seeds.ts';
import { EXPLORE } from './validators.ts';

/** The options of {@link simulation}. */
export interface SimulationOptions<Result>
  extends Pick<
    ExploreSettings<Result>,
    'seeds' | 'firstSeed' | 'maxFailures' | 'shrinkRuns' | 'onRun'
  > {
  /** Directory for the trace and diagram of a failure. @default `DS_ARTIFACTS`, or none */
  readonly artifacts?: string | undefined;
  /** Wall-clock timeout for all seeds together. @default one hour */
  readonly timeoutMs?: number;
  /**
   * The number of seeds that `evidence` needs. At least this many run, whatever `DS_SEEDS` is.
   * @default none
   */
  readonly minSeeds?: number;
  /**
   * Receives all results once every run has passed. Throw if their coverage is insufficient. Not
   * called when `DS_SEED` replays one seed. If `DS_SEEDS` selects fewer seeds than `seeds`, it is
   * called only with `minSeeds` or `DS_REQUIRE_EVIDENCE=1`.
   */
  readonly evidence?: (results: readonly Result[]) => void;
}

const HOUR_MS = 3_600_000;

const { seeds: count, firstSeed, maxFailures, shrinkRuns } = EXPLORE;
const SIMULATION: Fields<SimulationOptions<unknown>> = {
  seeds: count,
  minSeeds: count,
  firstSeed,
  maxFailures,
  shrinkRuns,
  onRun: callable,
  artifacts: name,
  timeoutMs: positive,
  evidence: callable,
};

/**
 * Declares a test that runs `scenario` for each seed. A failure throws `SIM_SCENARIO_FAILED` with
 * the seed, trace hash, violated property, shrunk schedule and replay command.
 *
 * @example
 * ```ts
 * simulation('a leader is elected', { seeds: 100 }, async (seed, schedule) => {
 *   const world = new World({ seed, schedule });
 *   world.addNode('a', startServer);
 *   await world.runUntil(hasLeader, { withinMs: 10_000 });
 * });
 * ```
 */
export function simulation<Result>(
  title: string,
  options: SimulationOptions<Result>,
  scenario: Scenario<Result>,
): void {
  argument('simulation: the title', title, name);
  argument('simulation: the scenario', scenario, callable);
  const given: SimulationOptions<Result> = checkOptions<object>('simulation', options, SIMULATION);
  const { seeds = 100, minSeeds, timeoutMs = HOUR_MS, evidence, onRun, ...settings } = given;
  test(title, { timeout: timeoutMs }, async ({ task, signal }) => {
    const { env } = process;
    const { artifacts = env.DS_ARTIFACTS } = given;
    const written: string[] = [];
    const results: Result[] = [];
    const isReplay = Boolean(env.DS_SEED);
    const selected = seedRange({ ...settings, seeds, environment: env });
    const exploration = await collectFailures({
      ...settings,
      scenario,
      seeds: Math.max(selected.count, minSeeds ?? 1),
      // The count above is scaled already.
      environment: { ...env, DS_SEEDS: undefined },
      command: commandFor(task.file.filepath, title),
      signal,
      onRun: (seed, result) => {
        if (evidence !== undefined) results.push(result);
        onRun?.(seed, result);
      },
      ...(artifacts && {
        onArtifact: (name: string, content: string) => {
          mkdirSync(artifacts, { recursive: true });
          written.push(join(artifacts, name));
          writeFileSync(join(artifacts, name), content);
        },
      }),
    });
    throwFailures(exploration, written.map((file) => `\nwritten: ${file}`).join(''));
    const isRequired = minSeeds !== undefined || env.DS_REQUIRE_EVIDENCE === '1';
    if (results.length >= seeds || (isRequired && !isReplay)) evidence?.(results);
  });
}

/** Builds the command that runs only this test. The title is regex-escaped and shell-quoted. */
function commandFor(file: string, title: string): string {
  const pattern = title.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replaceAll("'", `'\\''`);
  return `npx vitest run ${relative(process.cwd(), file)} -t '${pattern}'`;
}
