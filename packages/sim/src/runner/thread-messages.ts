/**
 * Messages between the main thread and its workers. Errors are sent as plain data, because
 * structured cloning drops their class and custom fields.
 */
import { isError } from '@ds/internal';
import { SimulationError, type SimulationErrorCode } from '../errors.ts';
import type { Failure } from './failure.ts';

/** The `workerData` of a worker thread. */
export interface ThreadSettings {
  /** The URL of the module that exports `scenario`. */
  readonly scenario: string;
  readonly command: string | undefined;
}

/** A request to run one seed, and to spend up to `shrinkRuns` runs shrinking a failure. */
export interface Task {
  readonly seed: number;
  readonly shrinkRuns: number;
}

export type Report =
  /** The scenario was called, which resets the watchdog. */
  | { readonly kind: 'called' }
  | { readonly kind: 'passed'; readonly result: unknown }
  | { readonly kind: 'failed'; readonly failure: PlainFailure };

export interface PlainError {
  readonly name: string;
  readonly message: string;
  readonly stack: string | undefined;
  readonly cause: PlainError | undefined;
  readonly simulation: Omit<SimulationFacts, 'name' | 'message'> | undefined;
}

type SimulationFacts = Pick<SimulationError, 'code' | 'seed' | 'node' | 'atMs' | 'property'>;

type PlainShrunk = Omit<NonNullable<Failure['shrunk']>, 'error'> & { readonly error: PlainError };

export type PlainFailure = Omit<Failure, 'error' | 'shrunk'> & {
  readonly error: PlainError;
  readonly shrunk: PlainShrunk | undefined;
};

export function plainFailure({ shrunk, error, ...facts }: Failure): PlainFailure {
  return {
    ...facts,
    error: plainError(error),
    shrunk: shrunk && { ...shrunk, error: plainError(shrunk.error) },
  };
}

export function failureOf({ shrunk, error, ...facts }: PlainFailure): Failure {
  return {
    ...facts,
    error: errorOf(error),
    shrunk: shrunk && { ...shrunk, error: errorOf(shrunk.error) },
  };
}

export function plainError(error: unknown): PlainError {
  if (!isError(error)) {
    const message = String(error);
    return { name: 'Error', message, stack: undefined, cause: undefined, simulation: undefined };
  }
  const { name, message, stack, cause } = error;
  return {
    name,
    message,
    stack,
    cause: cause === undefined ? undefined : plainError(cause),
    simulation: factsOf(error),
  };
}

/** Matches by name, not class, because the scenario may have loaded another copy of the package. */
function factsOf(error: Error): PlainError['simulation'] {
  if (error.name !== 'SimulationError') return undefined;
  const { code, seed, node, atMs, property } = error as SimulationError;
  return { code, seed, node, atMs, property };
}

function errorOf({ name, message, stack, cause, simulation }: PlainError): Error {
  const inner = cause && errorOf(cause);
  const error =
    simulation === undefined
      ? Object.defineProperty(new Error(message, { cause: inner }), 'name', { value: name })
      : new SimulationError(simulation.code as SimulationErrorCode, message, {
          ...simulation,
          cause: inner,
        });
  if (stack !== undefined) error.stack = stack;
  return error;
}
