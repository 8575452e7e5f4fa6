/** A failing seed, and the report that describes the failure and how to replay it. */

import { messageOf } from '@ds/internal';
import { diagramSvg } from '../diagrams/diagram.ts';
import { traceLines } from '../diagrams/trace-lines.ts';
import { SimulationError } from '../errors.ts';
import type { ScheduledStep } from './schedule.ts';
import { isDelay, isMessage, type Shrunk } from './shrink.ts';

/** A failed run, and how to replay it. */
export interface Failure {
  /** Seed of the failed run. */
  readonly seed: number;
  /** What the scenario threw. */
  readonly error: unknown;
  /** The shell command that replays the failure. */
  readonly replay: string;
  /** Trace hash of the original run. Present if the scenario passed the schedule to its world. */
  readonly traceHash: string | undefined;
  /** The shrunk run. Present for the first failure, if the world was given the schedule. */
  readonly shrunk: Shrunk | undefined;
}

/** The result of running many seeds. */
export interface Exploration {
  /** Number of seeds that ran. */
  readonly runs: number;
  /** The failed runs, at most `maxFailures`. */
  readonly failures: readonly Failure[];
}

/** Receives the shrunk run's trace (JSON Lines) and diagram (SVG), named after the seed. */
export type ArtifactListener = (name: string, content: string) => void;

/** Passes the trace and diagram of a shrunk failure to the listener. */
export function emitArtifacts({ seed, shrunk }: Failure, onArtifact: ArtifactListener): void {
  if (shrunk === undefined) return;
  onArtifact(`seed-${seed}.jsonl`, traceLines(shrunk.trace));
  const title = `seed ${seed}, shrunk to ${shrunk.events} events`;
  onArtifact(`seed-${seed}.svg`, diagramSvg(shrunk.trace, { title }));
}

/** Returns `exploration` if no run failed. @throws {SimulationError} `SIM_SCENARIO_FAILED` */
export function throwFailures(exploration: Exploration, note = ''): Exploration {
  const { failures, runs } = exploration;
  const [first] = failures;
  if (first === undefined) return exploration;
  const { seed, error, replay } = first;
  const seeds = failures.map((failure) => failure.seed).join(', ');
  throw new SimulationError(
    'SIM_SCENARIO_FAILED',
    `${failures.length} of ${runs} runs failed (seeds ${seeds}); replay with: ${replay}\n` +
      `seed ${seed}: ${messageOf(error)}${describe(first)}${note}`,
    { seed, cause: error, node: nodeOf(error), property: propertyOf(error) },
  );
}

function describe({ traceHash, shrunk, error }: Failure): string {
  const lines: string[] = [];
  const property = propertyOf(error);
  if (property !== undefined) lines.push(`violated: ${property}`);
  if (traceHash !== undefined) lines.push(`trace hash: ${traceHash}`);
  if (shrunk !== undefined) {
    const { steps, original, runs, events, minimal } = shrunk;
    const listed = steps.filter(({ name }) => !isMessage(name));
    const isFault = ({ name }: ScheduledStep): boolean => !isMessage(name) && !isDelay(name);
    const [all, faults] = [original.filter(isFault), listed.filter(isFault)];
    const least = minimal ? 'none can be spared' : 'run limit reached';
    lines.push(
      `shrunk from ${all.length} to ${faults.length} steps in ${runs} runs (${least}), ` +
        `${events} events:`,
      ...listed.map(({ name, atMs }) => `  ${atMs.toFixed(3)} ms: ${name}`),
      `  then: ${messageOf(shrunk.error)}`,
      `this run again: only = ${JSON.stringify(steps.map(({ name }) => name))}`,
    );
  }
  return lines.map((line) => `\n${line}`).join('');
}

function propertyOf(error: unknown): string | undefined {
  return error instanceof SimulationError ? error.property : undefined;
}

function nodeOf(error: unknown): string | undefined {
  return error instanceof SimulationError ? error.node : undefined;
}
