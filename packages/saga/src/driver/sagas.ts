/** What a program does with its sagas, from outside. */
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  integer,
  jsonEqual,
  number,
  oneOf,
  requireSync,
  signal as signalKind,
  text,
  type Validator,
  validator,
} from '@ds/internal';
import type { Transaction } from '@ds/storage';
import { ACT } from '../choreography/choreography.ts';
import { recordable, type SagaEvent } from '../core/history.ts';
import type { State } from '../core/index-entry.ts';
import { stepsIn } from '../core/internal-transitions.ts';
import type { RunCore } from '../core/run-core.ts';
import { sagaKind } from '../definition/builder.ts';
import type { Typed } from '../definition/saga.ts';
import { type Definition, isEndless, type SignalNode } from '../definition/steps.ts';
import { SagaError } from '../errors.ts';
import type { Definitions } from './definitions.ts';
import type { SagaExecutor } from './executor.ts';
import type { Entry, RunIndex } from './run-index.ts';
import { type RunStatus, statusOf } from './run-status.ts';
import { type NextTime, Schedule } from './schedule.ts';

/** A saga that was started. */
export interface Run<Results> {
  readonly id: string;
  /** See {@link Sagas.result}. */
  result(options?: WaitOptions): Promise<Results>;
}

export interface WaitOptions {
  /** Gives up waiting; the saga goes on. */
  readonly signal?: AbortSignal | undefined;
}

export interface CloseOptions {
  /** How long running steps may take to end. @default 5_000 */
  readonly graceMs?: number | undefined;
}

/** One thing that has happened to a saga. */
export type HistoryEntry = SagaEvent & {
  /** Its place among all that has happened to the saga, from 1. */
  readonly number: number;
  readonly recordedAt: number;
};

export interface HistoryOptions {
  /** Leaves out the events up to this `number`. @default 0 */
  readonly after?: number | undefined;
}

export interface ListOptions {
  readonly state: State;
  /** Goes on behind this entry of the list before. */
  readonly after?: Entry | undefined;
  /** @default 100 */
  readonly limit?: number | undefined;
}

/** Each round writes again what it has not read. */
const MAX_UNREAD = 1_000;
const MAX_UNREAD_LENGTH = 2 ** 20;
const MAX_ID_BYTES = 200;
const idKind: Validator<string> = validator(
  `a string of 1 to ${MAX_ID_BYTES} bytes, of whole characters and without a zero byte`,
  (value) =>
    typeof value === 'string' &&
    value !== '' &&
    value.length <= MAX_ID_BYTES &&
    new TextEncoder().encode(value).length <= MAX_ID_BYTES &&
    !value.includes('\0') &&
    value.isWellFormed(),
  'string',
);

/** Room is left for a time. */
const scheduleName: Validator<string> = validator(
  'a string that begins ids, of 1 to 175 bytes',
  (value) =>
    typeof value === 'string' && value !== '' && idKind.accepts(`${value}/${' '.repeat(24)}`),
  'string',
);

const WAIT: Fields<WaitOptions> = { signal: signalKind };
const LIST: Fields<ListOptions> = {
  state: { ...oneOf('ready', 'asleep', 'waiting', 'parked', 'ended'), needed: true },
  after: validator<Entry>('an entry of the list before', (value) => {
    const { id, atMs } = (value ?? {}) as Partial<Entry>;
    return idKind.accepts(id) && number(0).accepts(atMs);
  }),
  limit: integer(1, 10_000),
};

/** See `openSagas`. */
export class Sagas<Tx = Transaction> implements AsyncDisposable {
  readonly #executor: SagaExecutor<Tx>;
  readonly #definitions: Definitions;
  readonly #index: RunIndex<Tx>;
  readonly #release: () => Promise<void>;
  readonly #schedules = new Set<Schedule>();
  #closing: Promise<void> | undefined;

  constructor(
    executor: SagaExecutor<Tx>,
    definitions: Definitions,
    index: RunIndex<Tx>,
    release: () => Promise<void>,
  ) {
    this.#executor = executor;
    this.#definitions = definitions;
    this.#index = index;
    this.#release = release;
  }

  /**
   * Starts a saga; resolves when it will end whatever happens to this program. The same call again
   * starts nothing, and gives the same saga: so call it again when you do not know.
   * @param id yours, such as the number of an order
   * @throws {SagaError} `SAGA_ID_TAKEN` when another saga or another input has this id
   */
  async start<Input, Results>(
    saga: Definition & Typed<Input, Results>,
    id: string,
    ...[input]: undefined extends Input ? [input?: Input] : [input: Input]
  ): Promise<Run<Results>> {
    argument('start: the saga', saga, sagaKind);
    argument('start: the id', id, idKind);
    const copy = recordable('start: the input', input) ?? null;
    this.#checkOpen();
    const { name, version } = saga;
    const definition = this.#definitions.get(name, version, id);
    const atMs = Math.floor(this.#executor.clock.now());
    const by = this.#executor.name;
    const started: SagaEvent = { type: 'started', saga: name, version, input: copy, atMs, by };
    const isNew = await this.#executor.begin(definition, id, started);
    if (!isNew) await this.#checkSame(id, definition, copy);
    return { id, result: (options?: WaitOptions) => this.result(id, options) as never };
  }

  /**
   * Starts a saga each time that `next` says: call it whenever your program begins. Ids are `name`
   * and the time, as in `'report/2030-01-31T03:00:00.000Z'`. Of the times that have passed while no
   * program ran, the last one is made up for.
   * @param next the first time after the given one, in ms; a library for cron tells it
   * @returns stops it, for this program
   */
  async schedule<Input>(
    saga: Definition & Typed<Input, unknown>,
    name: string,
    next: NextTime,
    ...input: undefined extends Input ? [input?: Input] : [input: Input]
  ): Promise<() => void> {
    argument('schedule: the saga', saga, sagaKind);
    argument('schedule: the name', name, scheduleName);
    argument('schedule: next', next, callable);
    // What `start` would refuse is refused now, and not at night when the time has come.
    const copy = [recordable('schedule: the input', input[0])] as typeof input;
    this.#checkOpen();
    this.#definitions.get(saga.name, saga.version);
    const start = async (atMs: number): Promise<void> => {
      try {
        await this.start(saga, `${name}/${new Date(atMs).toISOString()}`, ...copy);
      } catch (error) {
        // Started before, by a program that had another input for it.
        if ((error as SagaError).code !== 'SAGA_ID_TAKEN') throw error;
      }
    };
    const { clock, histories } = this.#executor;
    const sinceMs = await histories.scheduledSince(name);
    const onError = histories.recordError;
    const schedule = new Schedule({ clock, next, sinceMs, start, onError });
    this.#checkOpen();
    schedule.begin();
    this.#schedules.add(schedule);
    return () => {
      schedule.stop();
      this.#schedules.delete(schedule);
    };
  }

  async #checkSame(id: string, definition: Definition, input: unknown): Promise<void> {
    const { name, version, steps } = definition;
    for await (const { event } of this.#executor.histories.read(id)) {
      if (event.type !== 'started' || event.saga !== name) break;
      const { firstInput = event.input } = event;
      // One that continues as new takes the newest version by itself.
      const isSameVersion = event.version === version || isEndless(steps);
      if (isSameVersion && jsonEqual(firstInput, input)) return;
      break;
    }
    const message = `the id '${id}' belongs to another saga, or to one with another input`;
    throw new SagaError('SAGA_ID_TAKEN', message, { id });
  }

  /**
   * What the steps of a saga have returned, by their names, when all have ended.
   * @throws {SagaError} `SAGA_COMPENSATED`, `SAGA_ABANDONED`, or `SAGA_PARKED` when it needs help
   */
  async result(id: string, options?: WaitOptions): Promise<unknown> {
    argument('result: the id', id, idKind);
    const { signal } = checkOptions('result', options, WAIT);
    this.#checkOpen();
    return this.#executor.result(id, signal);
  }

  /**
   * Hands a saga what its step `signal(name)` waits for; of several the first one counts. Where a
   * saga continues as new each of them counts, one in each round. Where several sagas within have
   * such a step, say which: `'manager/approve'`.
   * @throws {SagaError} `SAGA_NOT_POSSIBLE` also when the saga has gone on without it
   */
  async signal(id: string, name: string, payload?: unknown): Promise<void> {
    argument('signal: the name', name, text);
    const given = recordable('signal: the payload', payload);
    await this.#submit('signal', id, (core) => {
      const [step, { check }] = signalNamed(name, core);
      checkInTime(step, core);
      const payload = recordable(
        'signal: the payload',
        check ? requireSync('check', check(given), 'await in a step before it') : given,
      );
      return { type: 'signalled', name: step, payload };
    });
  }

  /**
   * Has a saga undone. Steps that run are told to stop by their signal; compensations are not.
   * @throws {SagaError} `SAGA_NOT_POSSIBLE` once its pivot has begun
   */
  async cancel(id: string, reason = 'cancelled'): Promise<void> {
    argument('cancel: the reason', reason, text);
    await this.#submit('cancel', id, (core) => {
      checkAlone(core);
      const isUndecided = core.next().some((action) => {
        return action.do === 'ask' && action.node?.kind === 'step' && action.node.isPivot;
      });
      if (!isUndecided) return { type: 'cancelled', reason };
      const message = `whether the pivot of saga '${id}' took place is not known; see compensate()`;
      throw new SagaError('SAGA_NOT_POSSIBLE', message, { id });
    });
  }

  /** For an operator: tries what is parked again. */
  async retry(id: string): Promise<void> {
    await this.#resolveParked('retry', id, () => ({ type: 'retried' }));
  }

  /** For an operator: a parked step has been seen to by hand, and `result` is what it returns. */
  async skip(id: string, step: string, result?: unknown): Promise<void> {
    argument('skip: the step', step, text);
    const copy = recordable('skip: the result', result);
    await this.#resolveParked('skip', id, () => ({ type: 'skipped', step, result: copy }));
  }

  /** For an operator: undoes a parked saga. Of a parked pivot this says that it did not happen. */
  async compensate(id: string, reason = 'an operator had it undone'): Promise<void> {
    argument('compensate: the reason', reason, text);
    await this.#resolveParked('compensate', id, (core) => {
      checkAlone(core);
      return { type: 'cancelled', reason };
    });
  }

  /** For an operator: ends a parked saga as it is, with nothing more done or undone. */
  async abandon(id: string, reason = 'an operator gave it up'): Promise<void> {
    argument('giveUp: the reason', reason, text);
    const atMs = Math.floor(this.#executor.clock.now());
    const event = { type: 'abandoned', reason, atMs } as const;
    try {
      await this.#resolveParked('abandon', id, () => event);
    } catch (error) {
      const isLeft =
        error instanceof SagaError && (await this.#executor.abandonStranded(id, event));
      if (!isLeft) throw error;
    }
  }

  /** How a saga stands. Looking leaves no trace. */
  async describe(id: string): Promise<RunStatus> {
    argument('show: the id', id, idKind);
    this.#checkOpen();
    // Not from memory: another program may have gone on with it.
    return statusOf((await this.#executor.histories.replay(id)).core);
  }

  /** All that has happened to a saga, or what is new of it. */
  async *history(id: string, options?: HistoryOptions): AsyncGenerator<HistoryEntry> {
    argument('history: the id', id, idKind);
    const { after = 0 } = checkOptions('history', options, { after: integer(0) });
    this.#checkOpen();
    for await (const { event, record } of this.#executor.histories.read(id, after)) {
      yield { ...event, number: record.version, recordedAt: record.recordedAt };
    }
  }

  /** Sagas of one state; parked ones are the dead letters. */
  async list(options: ListOptions): Promise<readonly Entry[]> {
    const { state, after, limit = 100 } = checkOptions('list', options, LIST);
    this.#checkOpen();
    return this.#index.list({ state, after, limit });
  }

  /** For people and tests. `trouble`: why histories cannot be written at the moment. */
  status(): { readonly running: number; readonly trouble: unknown } {
    const { running, histories } = this.#executor;
    return { running, trouble: histories.lastError };
  }

  /**
   * Begins no further step, and lets those that run end. After `graceMs` it stops the others as a
   * crash would: they run again when the sagas are opened again.
   */
  async close(options?: CloseOptions): Promise<void> {
    const { graceMs = 5_000 } = checkOptions('close', options, { graceMs: number(0) });
    for (const schedule of this.#schedules) schedule.stop();
    this.#closing ??= this.#executor.close(graceMs).then(this.#release);
    await this.#closing;
  }

  /** @deprecated Use {@link Sagas.describe}. */
  show(id: string): Promise<RunStatus> {
    return this.describe(id);
  }

  /** @deprecated Use {@link Sagas.abandon}. */
  giveUp(id: string, reason?: string): Promise<void> {
    return this.abandon(id, reason);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #resolveParked(who: string, id: string, event: (core: RunCore) => SagaEvent): Promise<void> {
    return this.#submit(who, id, (core) => {
      if (core.next().some((action) => action.do === 'ask')) return event(core);
      const message = `${who}: saga '${id}' is not parked`;
      throw new SagaError('SAGA_NOT_POSSIBLE', message, { id });
    });
  }

  async #submit(who: string, id: string, event: (core: RunCore) => SagaEvent): Promise<void> {
    argument(`${who}: the id`, id, idKind);
    this.#checkOpen();
    try {
      await this.#executor.submit(id, event);
    } catch (error) {
      const isLate = error instanceof SagaError && error.code === 'SAGA_HISTORY_MISMATCH';
      throw isLate ? new SagaError('SAGA_NOT_POSSIBLE', error.message, { id }) : error;
    }
  }

  #checkOpen(): void {
    if (this.#closing === undefined) return;
    throw new SagaError('SAGA_CLOSED', 'these sagas are closed; open them again');
  }
}

/** A service that has acted undoes that after all who build on it: the choreography sees to it. */
function checkAlone({ id, definition, direction, steps }: RunCore): void {
  const whole = definition.wholeOf?.(id);
  const hasActed = direction === 'forward' && steps.get(ACT)?.status === 'ended';
  if (whole === undefined || !hasActed) return;
  const message = `saga '${id}' has done its part of '${whole}': cancel that one`;
  throw new SagaError('SAGA_NOT_POSSIBLE', message, { id });
}

function checkInTime(step: string, core: RunCore): void {
  const { id, direction, definition, signals, steps } = core;
  const hasMoreRounds = isEndless(definition.steps);
  // What the saga may be waiting for is never held up by what it reads later.
  const isForLater = hasMoreRounds && (signals.has(step) || steps.get(step)?.status === 'ended');
  const isPast =
    direction === 'backward' || (!hasMoreRounds && steps.get(step)?.status === 'ended');
  let why: string | undefined;
  if (isPast && (hasMoreRounds || !signals.has(step))) {
    why = `comes too late: saga '${id}' has gone on without it`;
  } else if (isForLater && core.unread().length >= MAX_UNREAD) {
    why = `has to wait: saga '${id}' has ${MAX_UNREAD} others to read`;
  } else if (isForLater && core.signalLength >= MAX_UNREAD_LENGTH) {
    why = `has to wait: saga '${id}' has others with ${MAX_UNREAD_LENGTH} characters to read`;
  }
  if (why) throw new SagaError('SAGA_NOT_POSSIBLE', `the signal '${step}' ${why}`, { id });
}

/** The step that waits for this signal: of the saga itself, else of the one within that has it. */
function signalNamed(name: string, { id, definition }: RunCore): readonly [string, SignalNode] {
  const found: (readonly [string, SignalNode])[] = [];
  for (const [step, node] of stepsIn(definition.steps)) {
    if (node.kind !== 'signal') continue;
    if (step === name) return [step, node];
    if (node.name === name) found.push([step, node]);
  }
  if (found.length === 1) return found[0]!;
  const steps = found.map(([step]) => `'${step}'`).join(' or ');
  const advice = steps === '' ? `has no signal '${name}'` : `has several: say ${steps}`;
  throw new SagaError('SAGA_NOT_POSSIBLE', `saga '${definition.name}' ${advice}`, { id });
}
