/**
 * Validates the options of the engine tests, so that a misspelt feature is not silently skipped.
 */
import {
  anyNumber,
  argument,
  arrayOf,
  callable,
  checkOptions,
  type Fields,
  flag,
  number,
  object,
  oneOf,
  recordOf,
  required,
  signal,
  type Validator,
} from '@ds/internal';
import type { KeyValueStore } from '@ds/storage';
import type { Corruption, CorruptionOptions } from './corruption.ts';
import type { Action, BatchWriter, CopyAbility, Engine } from './engine.ts';
import { FAULT_NAMES, type FaultName } from './fault-kinds.ts';
import type { FaultPoint } from './fault-point.ts';
import type { FaultAt } from './machine.ts';
import type { EverywhereOptions, SweepOptions } from './sweep.ts';

const STORE = object<KeyValueStore>('a KeyValueStore', 'write', 'range');
const anything = object<object>('an object');
const FAULT = oneOf<FaultName>(...FAULT_NAMES);

const ENGINE: Fields<Engine> = {
  open: required(callable),
  fileKind: callable,
  valueBytes: callable,
  verify: callable,
  check: callable,
  writers: recordOf(anything),
  actions: recordOf(anything),
  copy: anything,
  faults: arrayOf(FAULT),
};

const WRITER: Fields<BatchWriter> = {
  ascendingPuts: flag,
  isDurable: flag,
  write: required(callable),
};
const ACTION: Fields<Action> = { afterSnapshot: flag, run: required(callable) };
const COPY: Fields<CopyAbility> = {
  make: required(callable),
  open: required(callable),
  verify: callable,
};

const FAULT_AT = {
  callIndex: required(number(0)),
  fault: required(FAULT),
} satisfies Fields<FaultAt>;
const POINT: Fields<FaultPoint> = { seed: required(number(0)), ...FAULT_AT, again: anything };

/** The coverage record that a sweep adds to. */
export const COVERAGE: Validator<Readonly<Record<string, number>>> = recordOf(anyNumber);

export const SWEEP: Fields<SweepOptions> = { coverage: COVERAGE, signal };
export const EVERYWHERE: Fields<EverywhereOptions> = {
  seed: required(number(0)),
  fault: required(FAULT),
  takes: callable,
  signal,
};
export const CORRUPTION_OPTIONS: Fields<CorruptionOptions> = {
  seed: number(0),
  steps: number(1, 10_000),
  leaving: oneOf('closed', 'killed'),
  takes: callable,
  signal,
};
export const CORRUPTIONS: Validator<Corruption> = oneOf('flipped bit', 'cut short', 'missing');

/** @throws {TypeError | RangeError} naming the invalid field */
export function checkEngine(who: string, engine: Engine): void {
  const { writers = {}, actions = {}, copy } = checkOptions(`${who}: the engine`, engine, ENGINE);
  for (const [each, writer] of Object.entries(writers)) {
    checkOptions(`${who}: the writer ${each}`, writer, WRITER);
  }
  for (const [each, action] of Object.entries(actions)) {
    checkOptions(`${who}: the action ${each}`, action, ACTION);
  }
  if (copy !== undefined) checkOptions(`${who}: copy`, copy, COPY);
}

export function checkSeed(who: string, seed: number): void {
  argument(`${who}: the seed`, seed, number(0));
}

export function checkPoint(who: string, point: FaultPoint): void {
  const { again } = checkOptions(who, point, POINT);
  if (again !== undefined) checkOptions(`${who}: again`, again, FAULT_AT);
}

/** Validates the value that an engine's `open` resolved with. */
export function checkedStore(store: KeyValueStore): KeyValueStore {
  return argument('the result of open()', store, STORE);
}
