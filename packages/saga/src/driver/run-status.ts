/** A saga as people see it, and what a history would lead to. */
import { argument, validator } from '@ds/internal';
import type { Action } from '../core/actions.ts';
import type { Ending, RecordedError, SagaEvent } from '../core/history.ts';
import { indexStateOf, type State } from '../core/index-entry.ts';
import { RunCore } from '../core/run-core.ts';
import { sagaKind } from '../definition/builder.ts';
import type { StepProgress } from '../definition/mermaid.ts';
import type { Definition } from '../definition/steps.ts';

/** A saga as it stands. */
export interface RunStatus {
  readonly id: string;
  readonly saga: string;
  readonly version: number;
  readonly state: State;
  /** Whether it does its steps, or undoes them. */
  readonly direction: 'forward' | 'backward';
  /** How it ended, if it has. */
  readonly ending: Ending | undefined;
  /** Why it turned back, or was given up. */
  readonly cause: RecordedError | undefined;
  /** How often it has begun: more than once where it continues as new. */
  readonly round: number;
  /** When this round began. */
  readonly startedAtMs: number;
  readonly input: unknown;
  readonly results: Readonly<Record<string, unknown>>;
  /** How far each step has come that was reached; also for `toMermaid`. */
  readonly steps: Readonly<Record<string, StepProgress>>;
  /** What an operator has to look at. */
  readonly parked: readonly { readonly step: string; readonly error: RecordedError }[];
}

export function statusOf(core: RunCore): RunStatus {
  const { id, definition, direction, ending, cause, round, startedAtMs, input, results } = core;
  return {
    id,
    saga: definition.name,
    version: definition.version,
    state: indexStateOf(core).state,
    ...{ direction, ending, cause, round, startedAtMs, input, results },
    steps: progressOf(core),
    parked: core.next().flatMap((each) => {
      return each.do === 'ask' ? [{ step: each.step, error: each.error }] : [];
    }),
  };
}

/**
 * Where a history leads with these steps; nothing runs. Keep the histories of some sagas, and a
 * test of this finds the change of steps that would strand them.
 * @throws {SagaError} `SAGA_HISTORY_MISMATCH` at the first event that does not fit
 */
export function replay(saga: Definition, history: readonly SagaEvent[]): RunStatus {
  argument('replay: the saga', saga, sagaKind);
  argument('replay: the history', history, historyKind);
  const core = new RunCore(saga, 'replay');
  for (const event of history) core.apply(event);
  return statusOf(core);
}

const historyKind = validator<readonly SagaEvent[]>(
  'what sagas.history() gives, as an array',
  (value) => {
    const isEvent = (event: unknown): boolean => {
      return typeof (event as Partial<SagaEvent> | null)?.type === 'string';
    };
    return Array.isArray(value) && value.length > 0 && value.every(isEvent);
  },
);

const PROGRESS: Readonly<Partial<Record<Action['do'], StepProgress>>> = {
  run: 'running',
  compensate: 'running',
  settle: 'running',
  wait: 'waiting',
  ask: 'parked',
};

const KNOWN = { running: 'running', ended: 'ended', failed: 'failed', undone: 'undone' } as const;

function progressOf(core: RunCore): Readonly<Record<string, StepProgress>> {
  const progress: Record<string, StepProgress> = {};
  // On the way back nobody waits any more.
  const waiting: StepProgress = core.direction === 'backward' ? 'undone' : 'waiting';
  const entered: StepProgress = core.ending === 'compensated' ? 'undone' : 'running';
  for (const [step, { status }] of core.steps) {
    progress[step] = { ...KNOWN, waiting, entered }[status];
  }
  for (const action of core.next()) {
    const state = PROGRESS[action.do];
    if (state && 'step' in action) progress[action.step] = state;
  }
  return progress;
}
