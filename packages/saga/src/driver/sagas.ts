/** The public API for starting, inspecting and administering sagas. */
import { sleep } from '@ds/clock';
import {
  anything,
  argument,
  backoffMs,
  callable,
  checkOptions,
  type Fields,
  flag,
  integer,
  jsonEqual,
  number,
  oneOf,
  partOfTransaction,
  signal as signalKind,
  startOperation,
  type TraceContext,
  text,
  type Validator,
  validator,
  word,
} from '@ds/internal';
import type { StreamWrite } from '@ds/journal';
import type { Transaction } from '@ds/storage';
import { ACT } from '../choreography/choreography.ts';
import { recordable, type SagaEvent } from '../core/history.ts';
import type { State } from '../core/index-entry.ts';
import { checkedPayload, signalAt, signalsIn } from '../core/internal-transitions.ts';
import { cancellation, isPivotInDoubt, RunCore } from '../core/run-core.ts';
import { sagaKind, stepName } from '../definition/builder.ts';
import type { Typed } from '../definition/saga.ts';
import { type Definition, isEndless, type SignalNode } from '../definition/steps.ts';
import { startChannel } from '../diagnostics.ts';
import { SagaError } from '../errors.ts';
import type { Definitions } from './definitions.ts';
import type { SagaExecutor } from './executor.ts';
import { appendRequest, type SagaRequest, transaction as transactionKind } from './requests.ts';
import type { Entry, RunIndex } from './run-index.ts';
import { type RunStatus, statusOf } from './run-status.ts';
import { type NextTime, Schedule } from './schedule.ts';
import { type StepSpan, timelineOf } from './timeline.ts';

/** A handle to a started saga. */
export interface Run<Results> {
  /** The id that was passed to `start`. */
  readonly id: string;
  /** See {@link Sagas.result}. */
  result(options?: WaitOptions): Promise<Results>;
}

/** Identifies a saga without its definition. */
export interface SagaName {
  /** The name that a worker passed to `saga` or `choreography`. */
  readonly name: string;
  /**
   * The version to start.
   * @default the newest that a live worker has registered, or else the newest ever registered
   */
  readonly version?: number | undefined;
}

/** The options of {@link Sagas.signal}. */
export interface SendSignalOptions {
  /**
   * In a cluster: the `tx` of `store.transaction`. The call then takes effect exactly once, shortly
   * after that transaction commits, and never otherwise. A request that the saga refuses then is
   * reported, and kept in the journal's stream `saga-refused/requests`.
   */
  readonly transaction?: object | undefined;
}

/** The options of {@link Sagas.start} and {@link Sagas.startByName}. */
export interface StartOptions extends SendSignalOptions {
  /**
   * If the saga with this id has ended, starts a new one, which replaces its history. A repeated
   * call is then idempotent only until the new saga ends. Not for choreographies.
   * @default false
   */
  readonly reuseId?: boolean | undefined;
}

/** The options of {@link Sagas.signalWithStart}. */
export interface SignalWithStartOptions<Input = unknown> extends StartOptions {
  /** The saga's input, if this call starts it. */
  readonly input?: Input | undefined;
  /** The name of the signal. */
  readonly name: string;
  /** The signal's payload. */
  readonly payload?: unknown;
}

type Signalling = Pick<SignalWithStartOptions, 'name' | 'payload'>;

/** What a start does besides creating the saga. */
interface Starting extends StartOptions {
  readonly signalling?: Signalling;
}

/** The options of {@link Sagas.result}. */
export interface WaitOptions {
  /** Aborts the wait. The saga continues. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of {@link Sagas.close}. */
export interface CloseOptions {
  /** How long to wait for running steps. @default 5_000 */
  readonly graceMs?: number | undefined;
}

/** One event of a saga's history. */
export type HistoryEntry = SagaEvent & {
  /** Its sequence number in the history, from 1. */
  readonly number: number;
  /** When the journal stored the event, in ms since the Unix epoch. */
  readonly recordedAt: number;
};

/** The options of {@link Sagas.history}. */
export interface HistoryOptions {
  /** Skips the events up to this `number`. @default 0 */
  readonly after?: number | undefined;
}

/** The options of {@link Sagas.list}. */
export interface ListOptions {
  /** Only sagas in this state are listed. */
  readonly state: State;
  /** Continues after this entry of the previous page. */
  readonly after?: Entry | undefined;
  /**
   * The size of a page, at most 10,000.
   * @default 100
   */
  readonly limit?: number | undefined;
}

/** Limits the signal backlog, which every round has to rewrite. */
const MAX_UNREAD = 1_000;
const MAX_UNREAD_LENGTH = 2 ** 20;
/** Longer than a failover of the store and of the journal. */
const REQUEST_WAIT_MS = 30_000;
const MAX_ID_BYTES = 200;
const idKind: Validator<string> = word(MAX_ID_BYTES);

/** Leaves room for the timestamp in the id. */
const scheduleName: Validator<string> = validator(
  'an id prefix of 1 to 175 bytes',
  (value) =>
    typeof value === 'string' && value !== '' && idKind.accepts(`${value}/${' '.repeat(24)}`),
  'string',
);

const NAME: Fields<SagaName> = { name: { ...stepName, needed: true }, version: integer(1) };
const SIGNAL: Fields<SendSignalOptions> = { transaction: transactionKind };
const START: Fields<StartOptions> = { ...SIGNAL, reuseId: flag };
/** `recordable` validates the input and the payload. */
const SIGNAL_WITH_START: Fields<SignalWithStartOptions> = {
  ...START,
  input: anything,
  name: { ...text, needed: true },
  payload: anything,
};
const WAIT: Fields<WaitOptions> = { signal: signalKind };
const LIST: Fields<ListOptions> = {
  state: { ...oneOf('ready', 'asleep', 'waiting', 'parked', 'ended'), needed: true },
  after: validator<Entry>('an entry of the previous page', (value) => {
    const { id, atMs } = (value ?? {}) as Partial<Entry>;
    return idKind.accepts(id) && number(0).accepts(atMs);
  }),
  limit: integer(1, 10_000),
};

/** Starts, runs, signals and inspects the sagas of one journal. {@link openSagas} creates it. */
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
   * Starts a saga, and resolves when the start is durable. Idempotent: repeating the call returns
   * the same saga, so retry it after an unknown outcome. An id has 1 to 200 bytes. A repeated start
   * may name another version.
   * @param id chosen by the caller, such as an order number
   * @throws {SagaError} `SAGA_ID_TAKEN` if the id is in use with a different saga or input
   */
  start<Input, Results>(
    saga: Definition & Typed<Input, Results>,
    id: string,
    ...[input]: undefined extends Input ? [input?: Input] : [input: Input]
  ): Promise<Run<Results>>;
  /** Starts a saga with options, such as `reuseId` for the id of a saga that has ended. */
  start<Input, Results>(
    saga: Definition & Typed<Input, Results>,
    id: string,
    input: NoInfer<Input>,
    options: StartOptions | undefined,
  ): Promise<Run<Results>>;
  start(
    saga: Definition,
    id: string,
    input?: unknown,
    options?: StartOptions,
  ): Promise<Run<unknown>> {
    return partOfTransaction(options, this.#startDefined(saga, id, input, options));
  }

  async #startDefined(
    saga: Definition,
    id: string,
    input: unknown,
    options: StartOptions | undefined,
  ): Promise<Run<unknown>> {
    const starting = options === undefined ? options : checkOptions('start', options, START);
    return await this.#checkedStart(saga, id, input, undefined, starting);
  }

  /** Like `start`, for a background loop, whose async context is unrelated to the saga. */
  static async startCausedBy<Tx>(
    sagas: Sagas<Tx>,
    cause: TraceContext | undefined,
    saga: Definition,
    id: string,
    input: unknown,
  ): Promise<void> {
    await sagas.#checkedStart(saga, id, input, cause ? [cause] : []);
  }

  #checkedStart(
    saga: Definition,
    id: string,
    input: unknown,
    causes?: readonly TraceContext[],
    starting?: Starting,
  ): Promise<Run<never>> {
    argument('start: the saga', saga, sagaKind);
    argument('start: the id', id, idKind);
    const copy = recordable('start: the input', input) ?? null;
    this.#checkOpen();
    return this.#start(
      this.#definitions.get(saga.name, saga.version, id),
      id,
      copy,
      causes,
      undefined,
      starting,
    );
  }

  /**
   * Like `start`, for a process that does not have the definition. A worker that has it runs the
   * saga; if none is alive, the saga waits for one.
   * @throws {SagaError} `SAGA_UNKNOWN_DEFINITION` if no worker has ever registered it
   */
  startByName(
    saga: string | SagaName,
    id: string,
    input?: unknown,
    options?: StartOptions,
  ): Promise<Run<unknown>> {
    const start = async (): Promise<Run<unknown>> => {
      const starting = checkOptions('startByName', options, START);
      return await this.#startNamed('startByName', saga, id, input, starting);
    };
    return partOfTransaction(options, start());
  }

  /**
   * Delivers a signal like `signal`, and first starts the saga if the id is unused. Start and signal
   * are one commit, so concurrent callers create one saga, which gets all their signals. An existing
   * saga keeps its own input.
   * @param saga a definition, or a name as for `startByName`
   * @throws {SagaError} `SAGA_ID_TAKEN` if the id is in use by a different saga, and
   *   `SAGA_NOT_POSSIBLE` as for `signal`
   *
   * @example
   * ```ts
   * await sagas.signalWithStart(cart, 'cart-ada', { input: 'ada', name: 'item', payload: 'book' });
   * ```
   */
  signalWithStart<Input = unknown, Results = unknown>(
    saga: (Definition & Typed<Input, Results>) | string | SagaName,
    id: string,
    options: SignalWithStartOptions<NoInfer<Input>>,
  ): Promise<Run<Results>> {
    return partOfTransaction(options, this.#signalWithStart(saga, id, options));
  }

  async #signalWithStart(
    saga: Definition | string | SagaName,
    id: string,
    options: SignalWithStartOptions,
  ): Promise<Run<never>> {
    const who = 'signalWithStart';
    const { input, name, payload, reuseId, transaction } = checkOptions(
      who,
      options,
      SIGNAL_WITH_START,
    );
    const signalling = { name, payload: recordable(`${who}: the payload`, payload) };
    const starting = { signalling, reuseId, transaction };
    if (!sagaKind.accepts(saga)) return await this.#startNamed(who, saga, id, input, starting);
    argument(`${who}: the id`, id, idKind);
    const copy = recordable(`${who}: the input`, input) ?? null;
    this.#checkOpen();
    const { name: sagaName, version } = saga as Definition;
    const definition = this.#definitions.get(sagaName, version, id);
    return await this.#start(definition, id, copy, undefined, undefined, starting);
  }

  #signalExisting(id: string, definition: Definition, signalling: Signalling): Promise<void> {
    return this.#submit('signalWithStart', id, (core) => signalFor(definition, core, signalling));
  }

  async #startNamed(
    who: string,
    saga: string | SagaName,
    id: string,
    input: unknown,
    starting: Starting,
  ): Promise<Run<never>> {
    const named = typeof saga === 'string' ? { name: saga } : saga;
    const { name, version } = checkOptions(who, named, NAME);
    argument(`${who}: the id`, id, idKind);
    const copy = recordable(`${who}: the input`, input) ?? null;
    this.#checkOpen();
    if (starting.transaction) return this.#request({ name, version }, id, copy, starting);
    const { definition, owner } = await this.#lookUp(name, version, id);
    this.#checkOpen();
    return this.#start(definition, id, copy, undefined, owner, starting);
  }

  /** The definition to start, and the worker that will run it if this one cannot. */
  async #lookUp(name: string, version: number | undefined, id: string) {
    const { histories } = this.#executor;
    const versions = version === undefined ? await histories.versions(name) : [version];
    const live = versions.find((each) => this.#executor.canRun({ name, version: each }));
    const definition = await histories.definition(name, live ?? versions[0] ?? 1, id);
    const owner = definition.isOutline ? await this.#executor.ownerFor(definition, id) : undefined;
    return { definition, owner };
  }

  /** Leaves the start to the workers, if and when the transaction commits. */
  async #request(
    { name, version }: SagaName,
    id: string,
    input: unknown,
    { transaction, signalling, reuseId = false }: Starting,
  ): Promise<Run<never>> {
    const start = { saga: name, input, reuseId, ...(version !== undefined && { version }) };
    const request = { id, start, ...(signalling && { signal: signalling }) };
    const { histories } = this.#executor;
    await appendRequest(histories.journal, transaction!, request);
    const formerEnd = reuseId ? await histories.endPosition(id) : undefined;
    const result = (options?: WaitOptions) => this.#resultOnceStarted(id, formerEnd, options);
    return { id, result: result as never };
  }

  /**
   * The saga appears shortly after the commit, if a worker is running.
   * @param formerEnd the end of the saga that it replaces, whose result is not the one to return
   */
  async #resultOnceStarted(
    id: string,
    formerEnd: number | undefined,
    options: WaitOptions | undefined,
  ): Promise<unknown> {
    const { clock, histories } = this.#executor;
    const endsAtMs = clock.monotonic() + REQUEST_WAIT_MS;
    for (let round = 0; ; round += 1) {
      try {
        if (formerEnd !== undefined && (await histories.endPosition(id)) === formerEnd) {
          const message = `saga '${id}' has not started again; check that the transaction has committed, and that a worker is running`;
          throw new SagaError('SAGA_NOT_FOUND', message, { id });
        }
        return await this.result(id, options);
      } catch (error) {
        const isPending = error instanceof SagaError && error.code === 'SAGA_NOT_FOUND';
        if (!isPending || clock.monotonic() >= endsAtMs) throw error;
      }
      await sleep(clock, backoffMs(round, 5, 250), options?.signal);
    }
  }

  /** Applies a request of a committed transaction. See `apply` in requests.ts. */
  static async applyRequest<Tx>(
    sagas: Sagas<Tx>,
    { id, start, signal }: SagaRequest,
    receipt: StreamWrite,
  ): Promise<boolean> {
    argument('a request: the id', id, idKind);
    sagas.#checkOpen();
    const executor = sagas.#executor;
    const signalling = signal && {
      name: argument('a request: the signal', signal.name, text),
      payload: recordable('a request: the payload', signal.payload),
    };
    if (start === undefined) {
      return executor.applyRequest(id, receipt, undefined, (core) =>
        signalEvent(core, signalling!),
      );
    }
    const { definition, owner: by = executor.name } = await sagas.#lookUp(
      start.saga,
      start.version,
      id,
    );
    const { name, version } = definition;
    const input = recordable('a request: the input', start.input) ?? null;
    const atMs = Math.floor(executor.clock.now());
    const events: SagaEvent[] = [{ type: 'started', saga: name, version, input, atMs, by }];
    if (signalling) events.push(signalEvent(executor.histories.blank(definition, id), signalling));
    const reuseId = start.reuseId && !(await executor.histories.isChoreography(id));
    return executor.applyRequest(id, receipt, { definition, events, reuseId }, (core) => {
      if (signalling) return signalFor(definition, core, signalling);
      if (core.definition.name === name && jsonEqual(core.firstInput, input)) return undefined;
      const message = `the id '${id}' is in use by a different saga or with a different input; choose another id`;
      throw new SagaError('SAGA_ID_TAKEN', message, { id });
    });
  }

  async #start(
    definition: Definition,
    id: string,
    copy: unknown,
    causes: readonly TraceContext[] | undefined,
    by = this.#executor.name,
    starting: Starting = {},
  ): Promise<Run<never>> {
    const { signalling, reuseId } = starting;
    const { name, version } = definition;
    const atMs = Math.floor(this.#executor.clock.now());
    const started: SagaEvent = { type: 'started', saga: name, version, input: copy, atMs, by };
    const events: SagaEvent[] = [started];
    if (signalling) {
      const blank = this.#executor.histories.blank(definition, id);
      events.push(signalEvent(blank, signalling));
    }
    if (starting.transaction) return this.#request(definition, id, copy, starting);
    const operation = startChannel.hasSubscribers
      ? startOperation(startChannel, { saga: name, sagaId: id }, causes)
      : undefined;
    try {
      // Not in the operation's scope, because the append is shared with other sagas.
      const isNew = reuseId
        ? await this.#startAgain(definition, id, events, operation?.context, signalling)
        : await this.#executor.begin(definition, id, events, operation?.context);
      if (!isNew && !signalling) await this.#checkSame(id, definition, copy, reuseId);
      else if (!isNew && signalling && !reuseId)
        await this.#signalExisting(id, definition, signalling);
      operation?.end({ isNew });
    } catch (error) {
      operation?.fail(error);
      throw error;
    }
    return { id, result: (options?: WaitOptions) => this.result(id, options) as never };
  }

  /** Starts the saga unless one with this id is running, which then gets the signal. */
  async #startAgain(
    definition: Definition,
    id: string,
    events: readonly SagaEvent[],
    trace: TraceContext | undefined,
    signalling: Signalling | undefined,
  ): Promise<boolean> {
    if (await this.#executor.histories.isChoreography(id)) {
      const message = `the id '${id}' belongs to a choreography, whose services keep its events; choose another id`;
      throw new SagaError('SAGA_ID_TAKEN', message, { id });
    }
    for (;;) {
      this.#checkOpen();
      if (await this.#executor.beginAgain(definition, id, events, trace)) return true;
      if (signalling === undefined) return false;
      let hasEnded = false;
      try {
        await this.#submit('signalWithStart', id, (core) => {
          hasEnded = core.ending !== undefined;
          return signalFor(definition, core, signalling);
        });
        return false;
      } catch (error) {
        // It has ended between the two requests, so the signal starts its successor.
        if (!hasEnded) throw error;
      }
    }
  }

  /**
   * Starts a saga on a schedule. Call it on every startup. Ids consist of `name` and the time, as
   * in `'report/2030-01-31T03:00:00.000Z'`. Of the times missed while no worker ran, only the last
   * is started.
   * @param next returns the first scheduled time after the given one, in ms, as cron libraries do
   * @returns a function that stops the schedule in this worker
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
    // Validates now, so that an error does not first appear at the scheduled time.
    const copy = recordable('schedule: the input', input[0]);
    this.#checkOpen();
    this.#definitions.get(saga.name, saga.version);
    const start = async (atMs: number): Promise<void> => {
      try {
        const id = `${name}/${new Date(atMs).toISOString()}`;
        await Sagas.startCausedBy(this, undefined, saga, id, copy);
      } catch (error) {
        // Another worker has already started it with a different input.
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

  async #checkSame(
    id: string,
    { name }: Definition,
    input: unknown,
    reuseId = false,
  ): Promise<void> {
    let isSame = false;
    // The history of a reused id can still begin with the predecessor, so the last start counts.
    for await (const { event } of this.#executor.histories.read(id)) {
      if (event.type !== 'started') continue;
      const { firstInput = event.input } = event;
      // The version is ignored, because during a rolling deploy a retry can reach any version.
      isSame = event.saga === name && jsonEqual(firstInput, input);
      if (isSame && !reuseId) break;
    }
    if (isSame) return;
    const message = `the id '${id}' is in use by a different saga or with a different input; choose another id`;
    throw new SagaError('SAGA_ID_TAKEN', message, { id });
  }

  /**
   * Waits for a saga to complete, and returns its results by step name.
   * @throws {SagaError} `SAGA_COMPENSATED`, `SAGA_ABANDONED`, or `SAGA_PARKED` if it needs an
   *   operator
   */
  async result(id: string, options?: WaitOptions): Promise<unknown> {
    argument('result: the id', id, idKind);
    const signal = options === undefined ? undefined : checkOptions('result', options, WAIT).signal;
    this.#checkOpen();
    return await this.#executor.result(id, signal);
  }

  /**
   * Delivers a payload to the step `signal(name)`. The first signal wins, except that a saga with
   * `continueAsNew` consumes one per round. If several sub-sagas have such a step, qualify the
   * name: `'manager/approve'`. In a fan-out, it is `'lines/3/approve'`.
   * @throws {SagaError} `SAGA_NOT_POSSIBLE`, for example if the saga has continued without it
   */
  signal(id: string, name: string, payload?: unknown, options?: SendSignalOptions): Promise<void> {
    return partOfTransaction(options, this.#signal(id, name, payload, options));
  }

  async #signal(
    id: string,
    name: string,
    payload: unknown,
    options: SendSignalOptions | undefined,
  ): Promise<void> {
    argument('signal: the name', name, text);
    const given = recordable('signal: the payload', payload);
    const { transaction } = checkOptions('signal', options, SIGNAL);
    if (transaction) {
      argument('signal: the id', id, idKind);
      this.#checkOpen();
      const request = { id, signal: { name, payload: given } };
      return appendRequest(this.#executor.histories.journal, transaction, request);
    }
    await this.#submit('signal', id, (core) => signalEvent(core, { name, payload: given }));
  }

  /**
   * Starts compensation. Running steps are aborted through their signal; compensations never are.
   * @throws {SagaError} `SAGA_NOT_POSSIBLE` once the pivot has started. A pivot that is still
   * queued for its first attempt has not.
   */
  async cancel(id: string, reason = 'cancelled'): Promise<void> {
    argument('cancel: the reason', reason, text);
    await this.#submit('cancel', id, (core) => {
      checkAlone(core);
      if (!isPivotInDoubt(core)) return cancellation(core, reason);
      const message = `the outcome of the pivot of saga '${id}' is unknown; call compensate() if it had no effect`;
      throw new SagaError('SAGA_NOT_POSSIBLE', message, { id });
    });
  }

  /** Operator action: retries the parked steps. */
  async retry(id: string): Promise<void> {
    await this.#resolveParked('retry', id, ({ stranded, definition }) => {
      if (!stranded || !definition.isOutline) return { type: 'retried' };
      throw this.#definitions.unknown(definition.name, definition.version, id);
    });
  }

  /** Operator action: marks a parked step as done manually, with `result` as its result. */
  async skip(id: string, step: string, result?: unknown): Promise<void> {
    argument('skip: the step', step, text);
    const copy = recordable('skip: the result', result);
    await this.#resolveParked('skip', id, () => ({ type: 'skipped', step, result: copy }));
  }

  /**
   * Operator action: compensates a parked saga. For a parked pivot, asserts that it had no effect.
   */
  async compensate(id: string, reason = 'an operator had it undone'): Promise<void> {
    argument('compensate: the reason', reason, text);
    await this.#resolveParked('compensate', id, (core) => {
      checkAlone(core);
      return { type: 'cancelled', reason };
    });
  }

  /** Operator action: ends a saga that is parked or that no live worker can run, as it stands. */
  async abandon(id: string, reason = 'an operator gave it up'): Promise<void> {
    argument('abandon: the reason', reason, text);
    const atMs = Math.floor(this.#executor.clock.now());
    const event = { type: 'abandoned', reason, atMs } as const;
    try {
      await this.#submit('abandon', id, (core) => {
        if (this.#executor.canRun(core.definition)) checkParked('abandon', core);
        return event;
      });
    } catch (error) {
      const isLeft =
        error instanceof SagaError && (await this.#executor.abandonStranded(id, event));
      if (!isLeft) throw error;
    }
  }

  /** Returns the status of a saga. Read-only. */
  async describe(id: string): Promise<RunStatus> {
    argument('describe: the id', id, idKind);
    this.#checkOpen();
    // Not from memory, because another worker may have advanced it.
    return statusOf((await this.#executor.histories.replay(id)).core);
  }

  /** Yields a saga's history, or the part after `after`. */
  async *history(id: string, options?: HistoryOptions): AsyncGenerator<HistoryEntry> {
    argument('history: the id', id, idKind);
    const { after = 0 } = checkOptions('history', options, { after: integer(0) });
    this.#checkOpen();
    for await (const { event, record } of this.#executor.histories.read(id, after)) {
      yield { ...event, number: record.version, recordedAt: record.recordedAt };
    }
  }

  /**
   * Returns the start and end time of every attempt, compensation and wait in the history. A span
   * includes the time that the step waited for a worker.
   */
  async timeline(id: string): Promise<readonly StepSpan[]> {
    argument('timeline: the id', id, idKind);
    this.#checkOpen();
    return timelineOf(
      this.#executor.histories.read(id),
      ({ saga, version }) => new RunCore(this.#definitions.get(saga, version, id), id),
    );
  }

  /** Lists the sagas in one state. The parked ones form the dead-letter queue. */
  async list(options: ListOptions): Promise<readonly Entry[]> {
    const { state, after, limit = 100 } = checkOptions('list', options, LIST);
    this.#checkOpen();
    return this.#index.list({ state, after, limit });
  }

  /** Returns the number of running sagas and, as `trouble`, any error that blocks progress. */
  status(): { readonly running: number; readonly trouble: unknown } {
    const { running, histories } = this.#executor;
    return { running, trouble: histories.lastError };
  }

  /**
   * Starts no more steps and waits for the running ones. After `graceMs` it stops them as a crash
   * would, and they are repeated when the sagas are reopened.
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
      checkParked(who, core);
      return event(core);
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
    // Reading the default clock sets the timers again that the host has dropped.
    this.#executor.clock.monotonic();
    if (this.#closing === undefined) return;
    throw new SagaError('SAGA_CLOSED', 'the sagas are closed; reopen them with openSagas');
  }
}

function signalFor({ name }: Definition, core: RunCore, signalling: Signalling): SagaEvent {
  if (core.definition.name === name) return signalEvent(core, signalling);
  const { id } = core;
  const message = `the id '${id}' is in use by saga '${core.definition.name}'; choose another id`;
  throw new SagaError('SAGA_ID_TAKEN', message, { id });
}

function signalEvent(core: RunCore, { name, payload }: Signalling): SagaEvent {
  const [step, node] = signalNamed(name, core);
  checkInTime(step, core);
  if (core.definition.isOutline) return { type: 'signal-sent', name: step, payload };
  return { type: 'signalled', name: step, payload: checkedPayload(node, payload) };
}

function checkParked(who: string, core: RunCore): void {
  if (core.next().some((action) => action.do === 'ask')) return;
  const { id } = core;
  throw new SagaError('SAGA_NOT_POSSIBLE', `${who}: saga '${id}' is not parked`, { id });
}

/** Rejects cancelling a service that has acted: only its choreography knows the right order. */
function checkAlone({ id, definition, direction, steps }: RunCore): void {
  const whole = definition.wholeOf?.(id);
  const hasActed = direction === 'forward' && steps.get(ACT)?.status === 'ended';
  if (whole === undefined || !hasActed) return;
  const message = `saga '${id}' has done its part of choreography '${whole}'; cancel the choreography instead`;
  throw new SagaError('SAGA_NOT_POSSIBLE', message, { id });
}

function checkInTime(step: string, core: RunCore): void {
  const { id, direction, definition, signals, steps } = core;
  const hasMoreRounds = isEndless(definition.steps);
  // The backlog for later rounds never blocks a signal that this round is waiting for.
  const isForLater = hasMoreRounds && (signals.has(step) || steps.get(step)?.status === 'ended');
  const isPast =
    direction === 'backward' || (!hasMoreRounds && steps.get(step)?.status === 'ended');
  let why: string | undefined;
  if (isPast && (hasMoreRounds || !signals.has(step))) {
    why = `is too late: saga '${id}' has continued without it`;
  } else if (core.unchecked.length + (isForLater ? core.unread().length : 0) >= MAX_UNREAD) {
    why = `was rejected: saga '${id}' has a backlog of ${MAX_UNREAD} signals; retry later`;
  } else if (isForLater && core.signalLength >= MAX_UNREAD_LENGTH) {
    why = `was rejected: saga '${id}' has a signal backlog of ${MAX_UNREAD_LENGTH} characters; retry later`;
  }
  if (why) throw new SagaError('SAGA_NOT_POSSIBLE', `the signal '${step}' ${why}`, { id });
}

/** Finds the step for a signal: by its full name, or else in the only sub-saga that has it. */
function signalNamed(name: string, { id, definition }: RunCore): readonly [string, SignalNode] {
  const exact = signalAt(definition.steps, name);
  if (exact) return [name, exact];
  const found = [...signalsIn(definition.steps)].filter(([, node]) => node.name === name);
  if (found.length === 1 && !found[0]![0].includes('*')) return found[0]!;
  const steps = found.map(([step]) => `'${step}'`).join(' or ');
  const advice =
    steps === '' ? `has no signal '${name}'` : `has several signals of that name; use ${steps}`;
  throw new SagaError('SAGA_NOT_POSSIBLE', `saga '${definition.name}' ${advice}`, { id });
}
