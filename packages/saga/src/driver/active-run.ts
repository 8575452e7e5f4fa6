/**
 * One saga in memory: connects its core to the step functions and to the journal.
 *
 * A run never advances itself and does not know the executor. The executor calls it and acts on the
 * `RunOutcome` it returns. Asynchronous work (a read, an append, an attempt, a timer) ends in one
 * call of `report`, with an outcome of the same type.
 *
 *     loading ──▶ idle ◀──▶ writing ──▶ unloaded
 *        ▲                     │
 *        └── the history has changed, or the result of the append is unknown
 *
 * Invariants:
 *  1. A worker has one run per saga, from the first request until it is `unloaded`, and submits
 *     nothing to it afterwards. So no two runs read one history or execute its steps.
 *  2. Pending events are produced only in `idle`, from a core that matches the history.
 *  3. A function is called only when every event that led to it is durable, and only by the worker
 *     that the history names as the saga's owner.
 *  4. One append is in flight at a time, and expects the version that the previous one left. After
 *     a conflict the history is reloaded and the pending events are produced again.
 *  5. A step is never called while a call of it is running.
 *  6. A step that cannot start when it becomes due is recorded as `queued` in that same append, and
 *     starts only after `admitted` is durable. A step that starts immediately needs neither event.
 *  7. A step that became due during this run, and that the run has not called, has had no effect.
 *
 * Events that arrive during an append go into the next one. A saga with no running attempt is
 * unloaded: its history and its index entry are enough to resume it.
 *
 * If an append exceeds the journal's size limit, the run continues with one request, result or
 * transition per append. One that is too large alone fails, and the others are unaffected.
 * Transitions alternate with the others, so that a stream of requests cannot starve them.
 */
import type { Clock, Timer } from '@ds/clock';
import { isDenied, requireSync } from '@ds/internal';
import type { JournalError, StreamWrite } from '@ds/journal';
import { Attempt, type AttemptListener } from '../attempt.ts';
import {
  decideOnFailure,
  maxAttempts,
  ResultError,
  recorded,
  recordedWithStack,
} from '../core/failure-policy.ts';
import { recordable, type SagaEvent } from '../core/history.ts';
import { type IndexState, indexStateOf, isSameIndexState } from '../core/index-entry.ts';
import { advance, contextOf } from '../core/internal-transitions.ts';
import { neverStarted, type RunCore } from '../core/run-core.ts';
import { successorEvents } from '../core/start-or-signal.ts';
import type { Action, Effect } from '../core/steps-and-compensation.ts';
import type { Definition } from '../definition/steps.ts';
import { hasEventSubscribers, publishEvents, startAttempt } from '../diagnostics.ts';
import { isConflict } from '../journal-errors.ts';
import { NonRetryableError } from '../non-retryable-error.ts';
import { MAX_TIMER_MS } from './constants.ts';
import type { Deadlines } from './deadlines.ts';
import type { Ownership } from './heartbeats-and-takeover.ts';
import { type HistoryStore, isTransient, streamOf } from './history-store.ts';
import { checkResultSize, JournalIndex } from './journal-index.ts';
import { type ReplacedRun, replacedRun } from './replaced-runs.ts';
import type { RunIndex } from './run-index.ts';
import { faultOf, transacting } from './transaction.ts';

export interface RunDependencies<Tx> {
  readonly clock: Clock;
  readonly random: () => number;
  readonly histories: HistoryStore<Tx>;
  readonly index: RunIndex<Tx>;
  readonly deadlines: Deadlines;
  readonly ownership: Pick<Ownership, 'name' | 'notificationFor' | 'admits'>;
  /** Reserves a slot for the run. Returns false if its steps cannot start now. */
  readonly reserve: (run: ActiveRun<Tx>) => boolean;
}

/** A saga whose core matches its durable history. */
interface Committed {
  readonly core: RunCore;
  readonly indexState: IndexState;
}

/** The executor's next move. A method returns `undefined` when a later `report` will follow. */
export type RunOutcome =
  /** Something has changed: call `advance`. */
  | { readonly type: 'ready' }
  /** An append is durable: call `advance`, or `yield` after the start of a new round. */
  | ({
      readonly type: 'committed';
      readonly isNewRound: boolean;
      readonly replaced: readonly ReplacedRun[];
    } & Committed)
  /** All events are durable: `start` the due effects that are admitted, then call `suspend`. */
  | { readonly type: 'runnable'; readonly due: readonly Effect[]; readonly wakeAtMs: number }
  /** The run is finished. The saga must be resumed at `wakeAtMs`, if that is finite. */
  | { readonly type: 'unloaded'; readonly wakeAtMs: number }
  /** The run is finished because its history could not be read or written. */
  | { readonly type: 'failed'; readonly error: unknown };

/** Derives the events to append from the current state of a saga; possibly none. */
export type EventProducer = (core: RunCore) => readonly SagaEvent[];

/** The start of a run that replaces one which has ended. */
export interface Succession {
  /** Blank. */
  readonly core: RunCore;
  readonly events: readonly SagaEvent[];
}

/** Writes that prove that a request was handled. They are appended atomically with its events. */
export interface ReceiptWrites {
  /** If this stream lacks its expected version, the events are rejected with that conflict. */
  readonly stream: string;
  writes(): readonly StreamWrite[];
}

/** `resolve` is called when the events are durable, `reject` when they cannot be applied. */
export interface PendingEvent {
  readonly produce: EventProducer;
  /** The definition with which `produce` starts the saga if its id is unused. */
  readonly starts?: Definition | undefined;
  /** Asked before `produce` if the saga has ended, and replaces it by returning a succession. */
  readonly succeed?: ((ended: RunCore) => Succession | undefined) | undefined;
  /** Called with the core that has the events, before any later transition. */
  readonly onApplied?: ((core: RunCore, hasEvents: boolean) => void) | undefined;
  /** Not appended if there are no events. */
  readonly receipt?: ReceiptWrites | undefined;
  readonly resolve?: () => void;
  readonly reject?: (error: unknown) => void;
}

/** A run whose successor starts in the append that is being prepared. */
interface Replacement {
  readonly ended: RunCore;
  readonly outcome: ReplacedRun;
  /** The position of the successor's first event in the append. */
  readonly at: number;
}

const NOTHING: readonly SagaEvent[] = [];
const NO_WRITES: readonly StreamWrite[] = [];
const NO_RUNS: readonly ReplacedRun[] = [];
const READY: RunOutcome = { type: 'ready' };
const NEVER = Number.POSITIVE_INFINITY;

export class ActiveRun<Tx> implements AttemptListener {
  readonly id: string;
  readonly #stream: string;
  readonly #deps: RunDependencies<Tx>;
  readonly #report: (outcome: RunOutcome) => void;
  #state: 'loading' | 'idle' | 'writing' | 'unloaded';
  #core: RunCore | undefined;
  #version = 0;
  #isStale = false;
  #indexState: IndexState | undefined;
  #pending: PendingEvent[] = [];
  readonly #attempts = new Map<string, Attempt>();
  /** The steps that were due when the run began. An earlier run may have called them. */
  #inherited: readonly string[] = [];
  #replacements: Replacement[] | undefined;
  #timer: Timer | undefined;
  /** Whether an append of this run has been too large. */
  #isStepwise = false;
  /** Whether the last append of a stepwise run held a request or a result. */
  #isTransitionsTurn = false;
  /** The step whose `catch` returned a result that did not fit in an append of its own. */
  #oversizedCatch: { readonly step: string; readonly error: RangeError } | undefined;
  /** The version after which the next transition did not fit in an append of its own. */
  #oversized: { readonly version: number; readonly error: RangeError } | undefined;

  /** @param blank the core of a new saga; without it, the history is read first */
  constructor(
    deps: RunDependencies<Tx>,
    id: string,
    report: (outcome: RunOutcome) => void,
    blank?: RunCore,
  ) {
    this.#deps = deps;
    this.id = id;
    this.#stream = streamOf(id);
    this.#report = report;
    this.#core = blank;
    this.#state = blank ? 'idle' : 'loading';
    if (blank === undefined) void this.#load();
  }

  /** Undefined while a read or an append is in flight. */
  get committed(): Committed | undefined {
    const core = this.#core;
    const indexState = this.#indexState;
    return this.#state === 'idle' && core && indexState ? { core, indexState } : undefined;
  }

  /** Whether the run has read its history, or written the first event. */
  get hasHistory(): boolean {
    return this.#version > 0;
  }

  /** Undefined until the history has been read. */
  get definition(): Definition | undefined {
    return this.#core?.definition;
  }

  /** Whether steps may have run that the history does not record. */
  get mayHaveRun(): boolean {
    return this.#core !== undefined;
  }

  /** Queues events for the next `advance`. */
  enqueue(pending: PendingEvent): void {
    this.#pending.push(pending);
  }

  /** Another worker has appended to the history: the next `advance` reloads it. */
  invalidate(): void {
    this.#isStale = true;
  }

  /** Appends the pending events and the transitions that follow, or else returns the due effects. */
  advance(): RunOutcome | undefined {
    if (this.#state !== 'idle') return;
    if (this.#isStale) return void this.#load();
    // The saga's own functions may submit events re-entrantly; those wait for the next advance.
    this.#state = 'writing';
    let core = this.#core!;
    const dueBefore = core.next();
    const events = this.#isTransitionsTurn && this.#isOwn ? this.#transitions(core) : [];
    const applied: PendingEvent[] = [];
    let receipts = NO_WRITES;
    const queued = this.#pending;
    this.#pending = [];
    let needsHistory = false;
    for (const pending of queued) {
      // A blank core stands for an unused id, which only the start that it was made for may assume.
      needsHistory ||= !core.hasStarted && pending.starts !== core.definition;
      if (needsHistory || (this.#isStepwise && events.length > 0)) {
        this.#pending.push(pending);
        continue;
      }
      try {
        const succession = core.ending === undefined ? undefined : pending.succeed?.(core);
        const before = events.length;
        if (succession) core = this.#succeed(core, succession, events);
        for (const event of succession ? NOTHING : pending.produce(core)) {
          core.apply(event);
          events.push(event);
        }
        const hasEvents = events.length > before;
        pending.onApplied?.(core, hasEvents);
        if (pending.receipt && hasEvents) receipts = [...receipts, ...pending.receipt.writes()];
        applied.push(pending);
      } catch (error) {
        // The result of a step fails to apply only if an operator has skipped the step.
        pending.reject?.(error);
      }
    }
    if (needsHistory) {
      this.#core = undefined;
      return void this.#load();
    }
    const isFull = this.#isStepwise && events.length > 0;
    const alone = isFull ? applied.at(-1) : undefined;
    if (this.#isOwn && !isFull) events.push(...this.#transitions(core));
    if (events.length > 0) {
      if (core.ending !== undefined && this.#isOwn) core = this.#startSuccessor(core, events);
      this.#recordQueued(core, dueBefore, events);
      return void this.#write(core, events, applied, receipts, alone);
    }
    this.#state = 'idle';
    for (const { resolve } of applied) resolve?.();
    return this.#isOwn && core.ending === undefined ? this.#plan(core) : this.#unload(NEVER);
  }

  /** See `RunCore.suspectLimit`. */
  get suspectLimit(): number | undefined {
    return this.#core?.suspectLimit;
  }

  /** Queues the record that a suspect's steps are about to run. Returns false if it exists. */
  recordQuarantine(): boolean {
    if (this.#core!.isQuarantined) return false;
    const by = this.#deps.ownership.name;
    this.#enqueueIfOwner(() => ({ type: 'resumed', atMs: -1, by, quarantined: true }));
    return true;
  }

  /** Queues the record that queued steps are about to start. Returns false if there are none. */
  recordAdmission(): boolean {
    if (this.#core!.queued.size === 0) return false;
    this.#enqueueIfOwner(() => ({ type: 'admitted' }));
    return true;
  }

  /** Executes a due effect, unless it is already running. */
  start(action: Effect): void {
    // A step that was started just before may have made a request that is now being written.
    if (this.#state !== 'idle') return;
    const core = this.#core!;
    const { step, attempts, node } = action;
    const key = keyOf(core.round, action);
    const running = this.#attempts.get(key);
    if (running) {
      running.resumeWatching();
      return;
    }
    const limit = maxAttempts(action, core.isPastPivot, this.#deps.index.isAsynchronous);
    // A step that allows a single attempt is never repeated, whichever saga caused the crash.
    const isAtMostOnce = limit === 1 && node.kind === 'step';
    if (this.#wouldOvertakeStuckStep(core, action)) {
      this.#enqueueIfOwner(() => this.#stuck(step, node.timeoutMs));
    } else if (attempts > 0 && attempts - (isAtMostOnce ? 0 : core.excused(action)) >= limit) {
      const error = new Error(`the program ended while it ran, after ${attempts} attempts`);
      this.#enqueueIfOwner(() => this.#failure(step, error));
    } else if (node.kind === 'transaction') {
      void this.#transact(core, action);
    } else {
      const attempt = new Attempt(key, core.round, action, this.#deps.deadlines, this);
      this.#attempts.set(key, attempt);
      void attempt.call(core);
    }
  }

  /**
   * Whether this compensation is due because another branch has failed, while its own step is stuck
   * and may yet take effect. A caller who skips that step or cancels the saga accepts this risk.
   */
  #wouldOvertakeStuckStep(core: RunCore, { do: what, step }: Effect): boolean {
    if (what !== 'compensate' || core.cause?.name === 'Cancelled') return false;
    const isRunning = this.#attempts.has(keyOf(core.round, { do: 'run', step }));
    return isRunning && core.steps.get(step)?.status === 'failed';
  }

  /**
   * Waits for the running attempts or until `wakeAtMs`. With none running, the run is unloaded.
   * @param isHeld keeps it in memory, because the executor will start its due effects later
   */
  suspend(wakeAtMs: number, isHeld = false): RunOutcome | undefined {
    if (this.#state !== 'idle') return;
    if (this.#pending.length > 0) return READY;
    if (this.#attempts.size === 0 && !isHeld) return this.#unload(wakeAtMs);
    if (wakeAtMs < NEVER) this.#wakeIn(Math.max(0, Math.ceil(wakeAtMs - this.#deps.clock.now())));
  }

  /** Yields to the event loop between rounds, so that a saga that never waits starves no other. */
  yield(isClosing: boolean): RunOutcome | undefined {
    if (this.#state !== 'idle') return;
    // Callers that submitted events during the append still need a response.
    if (isClosing && this.#pending.length === 0) return this.#unload(NEVER);
    this.#wakeIn(1);
  }

  /** Stops the run as a crash would. Its attempts are repeated when the sagas are reopened. */
  halt(reason: unknown): void {
    this.#state = 'unloaded';
    this.#timer?.cancel();
    this.#forgetAttempts(reason);
    for (const { reject } of this.#pending.splice(0)) reject?.(reason);
  }

  get #isOwn(): boolean {
    const { owner, definition } = this.#core!;
    return owner === this.#deps.ownership.name && !definition.isOutline;
  }

  #transitions(core: RunCore): SagaEvent[] {
    const nowMs = Math.floor(this.#deps.clock.now());
    if (!this.#isStepwise) return advance(core, nowMs);
    const isKnown = this.#oversized?.version === this.#version;
    return advance(core, nowMs, { failure: isKnown ? this.#oversized!.error : undefined });
  }

  /** Starts the next run together with the end of this one, if an unread signal asks for that. */
  #startSuccessor(ended: RunCore, events: SagaEvent[]): RunCore {
    const first = successorEvents(ended, Math.floor(this.#deps.clock.now()));
    if (first === undefined) return ended;
    const core = this.#deps.histories.blank(ended.successor, this.id);
    return this.#succeed(ended, { core, events: first }, events);
  }

  #succeed(ended: RunCore, { core, events: first }: Succession, events: SagaEvent[]): RunCore {
    for (const event of first) core.apply(event);
    const outcome = replacedRun(ended, core);
    (this.#replacements ??= []).push({ ended, outcome, at: events.length });
    for (const event of first) events.push(event);
    this.#inherited = [];
    this.#core = core;
    return core;
  }

  /** Adds `queued` to `events` if they make steps due that will not start after the append. */
  #recordQueued(core: RunCore, dueBefore: readonly Action[], events: SagaEvent[]): void {
    if (!core.next().some(isStepCall)) return;
    const hasNewOwner = events.some(({ type }) => type === 'started' || type === 'resumed');
    const willWait = this.#isOwn
      ? !this.#deps.reserve(this)
      : hasNewOwner && this.#deps.ownership.admits?.(core.owner!);
    if (!willWait) return;
    // A step that was due before may be running, or may have run without a record.
    const earlier = new Set(
      hasNewOwner ? [] : dueBefore.filter(isStepCall).map(({ step }) => step),
    );
    const steps = core
      .next()
      .filter(isStepCall)
      .map(({ step }) => step);
    const event = { type: 'queued', steps: steps.filter((step) => !earlier.has(step)) } as const;
    if (event.steps.length === 0) return;
    core.apply(event);
    events.push(event);
  }

  /** Replays the history and resumes from its end. */
  async #load(): Promise<void> {
    if (this.#state === 'unloaded') return;
    const { histories } = this.#deps;
    // A first load may fail, since its caller can retry. A reload must not lose pending results.
    const isAgain = this.#core !== undefined;
    this.#state = 'loading';
    let read: Awaited<ReturnType<typeof histories.replay>> | undefined;
    while (read === undefined) {
      try {
        this.#isStale = false;
        read = await histories.resume(this.id);
      } catch (error) {
        if (!isAgain || !isTransient(error) || this.#state !== 'loading') return this.#stop(error);
        await histories.pause(error);
      }
    }
    if (this.#state !== 'loading') return;
    if (this.#version === 0) this.#inherited = possiblyStarted(read.core);
    this.#core = read.core;
    this.#version = read.version;
    this.#indexState = indexStateOf(read.core);
    this.#state = 'idle';
    this.#report(READY);
  }

  /** Queues the result of local work. It is dropped if this worker no longer owns the saga. */
  #enqueueIfOwner(event: () => SagaEvent | undefined): void {
    const produce = (): readonly SagaEvent[] => {
      const produced = this.#isOwn ? event() : undefined;
      return produced ? [produced] : NOTHING;
    };
    this.#pending.push({ produce });
  }

  /** @param alone in a stepwise run: the one of `applied` that produced the events, if any did */
  async #write(
    core: RunCore,
    events: readonly SagaEvent[],
    applied: readonly PendingEvent[],
    receipts: readonly StreamWrite[],
    alone: PendingEvent | undefined,
  ): Promise<void> {
    const { histories } = this.#deps;
    const indexState = indexStateOf(core);
    const isSame = isSameIndexState(indexState, this.#indexState);
    const replacements = this.#replacements;
    this.#replacements = undefined;
    const replaced = replacements?.map(({ outcome }) => outcome) ?? NO_RUNS;
    let notifications = this.#notifications(core);
    if (receipts.length > 0) notifications = [...notifications, ...receipts];
    if (replacements)
      notifications = [...notifications, histories.replaced.writeFor(this.id, replaced)];
    const options = {
      move: isSame ? undefined : { from: this.#indexState, to: indexState },
      notifications,
      trace: core.trace,
      stream: this.#stream,
    };
    try {
      this.#version = await histories.append(this.id, this.#version, events, options);
    } catch (error) {
      const maySplit = error instanceof RangeError && this.#state === 'writing';
      return maySplit ? this.#split(error, events[0]!, applied, alone) : this.#fail(error, applied);
    }
    this.#indexState = indexState;
    this.#isTransitionsTurn = alone !== undefined;
    if (alone) this.#oversizedCatch = undefined;
    if (replacements) histories.replaced.trim(this.id).catch(histories.recordError);
    if (hasEventSubscribers()) this.#publish(core, events, replacements ?? []);
    for (const { resolve } of applied) resolve?.();
    const isNewRound = core.round > 1 && events.some(({ type }) => type === 'started');
    this.#afterWrite({ type: 'committed', core, indexState, isNewRound, replaced });
  }

  /** Publishes each event under the run that it belongs to. */
  #publish(last: RunCore, events: readonly SagaEvent[], earlier: readonly Replacement[]): void {
    let from = 0;
    for (const { ended: core, at } of [...earlier, { ended: last, at: events.length }]) {
      const saga = { saga: core.definition.name, sagaId: this.id, startedAtMs: core.startedAtMs };
      publishEvents(saga, events.slice(from, at), this.#deps.clock.now());
      from = at;
    }
  }

  #notifications(core: RunCore): readonly StreamWrite[] {
    const isGivenUp = core.ending === 'abandoned';
    const toOwner = this.#isOwn ? undefined : this.#deps.ownership.notificationFor(core);
    const farewell = isGivenUp ? core.definition.farewell?.(this.id) : undefined;
    // Most appends have none, and `flat` is slow.
    if (toOwner === undefined && farewell === undefined) return NO_WRITES;
    return [toOwner ?? [], farewell ?? []].flat();
  }

  #afterWrite(outcome: RunOutcome): void {
    if (this.#state === 'writing') this.#state = 'idle';
    this.#report(outcome);
  }

  #wakeIn(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#deps.clock.setTimer(Math.min(MAX_TIMER_MS, delayMs), () =>
      this.#report(READY),
    );
  }

  /** Continues after an append that was too large, and began with `first`. */
  #split(
    error: RangeError,
    first: SagaEvent,
    applied: readonly PendingEvent[],
    alone: PendingEvent | undefined,
  ): void {
    this.#pending.unshift(...applied.filter((pending) => pending !== alone));
    if (!this.#isStepwise) this.#isStepwise = true;
    else if (alone?.reject) alone.reject(error);
    else if (alone && first.type === 'ended') {
      this.#enqueueIfOwner(() => this.#failure(first.step, new ResultError(error.message)));
    } else if (alone && first.type === 'caught') {
      this.#oversizedCatch = { step: first.step, error };
      this.#pending.unshift(alone);
    } else if (alone || this.#oversized?.version === this.#version) this.#stop(error);
    else this.#oversized = { version: this.#version, error };
    if (this.#version > 0 || this.#state !== 'writing') return void this.#load();
    // A new saga has no history to return to.
    const starts = this.#pending[0]?.starts ?? this.#core!.definition;
    this.#core = this.#deps.histories.blank(starts, this.id);
    this.#afterWrite(READY);
  }

  /** @param applied produced again after the history has been reloaded */
  #fail(error: unknown, applied: readonly PendingEvent[] = []): void {
    const stream = isConflict(error) ? (error as JournalError).stream : undefined;
    const outdated = stream && applied.find(({ receipt }) => receipt?.stream === stream);
    if (outdated) outdated.reject?.(error);
    this.#pending.unshift(...applied.filter((pending) => pending !== outdated));
    // After a conflict or an append with an unknown outcome, the history is the source of truth.
    if (this.#state !== 'writing' || (this.#version === 0 && isDenied(error))) this.#stop(error);
    else if (isConflict(error)) void this.#load();
    else if (isTransient(error)) void this.#deps.histories.pause(error).then(() => this.#load());
    else this.#stop(error);
  }

  #stop(error: unknown): void {
    const wasUnloaded = this.#state === 'unloaded';
    this.halt(error);
    if (!wasUnloaded) this.#report({ type: 'failed', error });
  }

  /** Aborts the steps that must settle, and collects the due effects. */
  #plan(core: RunCore): RunOutcome {
    const due: Effect[] = [];
    let wakeAtMs = NEVER;
    let transaction: Effect | undefined;
    for (const action of core.next()) {
      if (action.do === 'settle') this.#settle(action);
      else if (action.do === 'wait') wakeAtMs = Math.min(wakeAtMs, action.atMs ?? wakeAtMs);
      else if (action.do === 'run' || action.do === 'compensate') {
        if (action.atMs > 0 && action.atMs > this.#deps.clock.now())
          wakeAtMs = Math.min(wakeAtMs, action.atMs);
        else if (action.node.kind === 'transaction') transaction ??= action;
        else due.push(action);
      }
    }
    // A transaction is an append, so there is at most one, and it starts last.
    if (transaction) due.push(transaction);
    return { type: 'runnable', due, wakeAtMs };
  }

  #unload(wakeAtMs: number): RunOutcome {
    this.#state = 'unloaded';
    this.#timer?.cancel();
    // Creates the error only if an attempt needs it, because that costs as much as a step.
    if (this.#attempts.size > 0) {
      const what = this.#isOwn ? 'the saga has ended' : 'another worker has taken over the saga';
      this.#forgetAttempts(new DOMException(what, 'AbortError'));
    }
    this.#deps.histories.cache(this.#core!, this.#version);
    return { type: 'unloaded', wakeAtMs };
  }

  #forgetAttempts(reason: unknown): void {
    for (const attempt of this.#attempts.values()) attempt.forget(reason);
  }

  /** Aborts a step that was due when compensation began, or records that it never started. */
  #settle(action: Extract<Action, { readonly do: 'settle' }>): void {
    const reason = new DOMException('the saga has turned back', 'AbortError');
    const attempt = this.#attempts.get(keyOf(this.#core!.round, { do: 'run', step: action.step }));
    if (attempt) attempt.stop(reason);
    else {
      // Earlier attempts, also those of other workers, are in the history and keep their doubt.
      const isInDoubt = this.#inherited.includes(action.step);
      this.#enqueueIfOwner(() => {
        const failure = this.#failure(action.step, reason);
        return failure?.type === 'failed' && !isInDoubt ? neverStarted(action.step) : failure;
      });
    }
  }

  ended(attempt: Attempt, value: unknown): void {
    const { do: what, step } = attempt.action;
    this.#attemptFinished(attempt, () => {
      if (what === 'compensate') return { type: 'compensated', step };
      try {
        return { type: 'ended', step, result: this.#storable('what it returned', value) };
      } catch (error) {
        return this.#failure(step, new ResultError(recorded(error).message));
      }
    });
  }

  #storable(subject: string, value: unknown): unknown {
    const result = recordable(subject, value);
    if (this.#deps.index instanceof JournalIndex) checkResultSize(result);
    return result;
  }

  failed(attempt: Attempt, error: unknown): void {
    this.#attemptFinished(attempt, () => this.#failure(attempt.action.step, error));
  }

  stuck(attempt: Attempt): void {
    const { step, node } = attempt.action;
    this.#enqueueForAttempt(attempt, () => this.#stuck(step, node.timeoutMs));
  }

  #attemptFinished(attempt: Attempt, event: () => SagaEvent | undefined): void {
    this.#attempts.delete(attempt.key);
    this.#enqueueForAttempt(attempt, event);
  }

  /** Ignores results from an earlier round, whose hanging step an operator may have skipped. */
  #enqueueForAttempt({ round }: Attempt, event: () => SagaEvent | undefined): void {
    this.#enqueueIfOwner(() => (round === this.#core!.round ? event() : undefined));
    this.#report(READY);
  }

  async #transact(core: RunCore, action: Effect): Promise<void> {
    const { histories, index } = this.#deps;
    const { do: what, step } = action;
    this.#state = 'writing';
    let indexState: IndexState | undefined;
    const kept = { type: what === 'run' ? 'ended' : 'compensated', step } as const;
    // The attempt lasts until the commit, which can still fail it.
    const operation = startAttempt(core, action);
    const transaction = transacting<Tx>(
      core,
      action,
      index.isAsynchronous === true,
      operation,
      (tx, result) => {
        // If the commit fails after this, the history is read again.
        core.apply(result === undefined ? kept : { ...kept, result });
        indexState = indexStateOf(core);
        const moved = index.move(tx, this.id, this.#indexState, indexState);
        // Also overwrites the result of an earlier round.
        const isKept = result !== undefined || core.round > 1;
        return isKept ? [moved, index.keepResult(tx, this.id, step, result)] : [moved];
      },
    );
    const event: SagaEvent = what === 'run' ? { type: 'ended', step, kept: true } : kept;
    try {
      const options = { with: transaction.run, once: true };
      this.#version = await histories.append(this.id, this.#version, [event], options);
      this.#indexState = indexState;
      operation?.end();
    } catch (error) {
      operation?.fail(transaction.thrown ? transaction.thrown.error : error);
      if (transaction.thrown === undefined) {
        // The core is now ahead of the history, so it must be reloaded.
        const fault = faultOf(error);
        if (fault === undefined) return this.#fail(error);
        this.#enqueueIfOwner(() => this.#failure(step, fault));
        return void this.#load();
      }
      const { error: cause } = transaction.thrown;
      this.#enqueueIfOwner(() => this.#failure(step, cause));
    }
    this.#afterWrite(READY);
  }

  /** Builds the event for a failed attempt from the current state. */
  #failure(step: string, error: unknown): SagaEvent | undefined {
    const action = this.#core!.next().find((each) => 'step' in each && each.step === step);
    if (action?.do !== 'run' && action?.do !== 'compensate' && action?.do !== 'settle') {
      return undefined;
    }
    const { isPastPivot } = this.#core!;
    const nowMs = this.#deps.clock.now();
    const draw = this.#deps.random();
    const isRemote = this.#deps.index.isAsynchronous;
    const what = decideOnFailure({
      action,
      error,
      isPastPivot,
      isRemote,
      excused: this.#core!.excused(action),
      nowMs,
      draw,
    });
    const failed = { step, error: recordedWithStack(error), ...what };
    if (action.do === 'compensate') return { type: 'compensation-failed', ...failed };
    const refused = error instanceof NonRetryableError ? { refused: true as const } : {};
    const isFinal = action.do === 'run' && what.verdict !== 'retry';
    if (isFinal && action.node.fallback) {
      try {
        if (this.#oversizedCatch?.step === step) throw this.#oversizedCatch.error;
        const value = action.node.fallback({
          ...contextOf(this.#core!, action.scope),
          error,
        } as never);
        const result = this.#storable(
          'what catch returned',
          requireSync('catch', value, 'await in a later step'),
        );
        return { type: 'caught', step, error: failed.error, ...refused, result };
      } catch (thrown) {
        failed.error = recordedWithStack(thrown);
      }
    }
    return { type: 'failed', ...failed, ...refused };
  }

  #stuck(step: string, timeoutMs: number): SagaEvent | undefined {
    const action = this.#core!.next().find((each) => 'step' in each && each.step === step);
    const message = `it was told to stop, and still runs ${timeoutMs} ms later`;
    const what = { step, error: { name: 'Error', message }, verdict: 'park' } as const;
    if (action?.do === 'compensate') return { type: 'compensation-failed', ...what };
    const isRunning = action?.do === 'run' || action?.do === 'settle';
    return isRunning ? { type: 'failed', ...what } : undefined;
  }
}

/** Whether the action has an external effect that its compensation would reverse. */
function isStepCall(action: Action): action is Action & Effect {
  return action.do === 'run' && action.node.kind === 'step';
}

function possiblyStarted(core: RunCore): string[] {
  return core
    .next()
    .flatMap((action) => (action.do === 'run' || action.do === 'settle' ? [action.step] : []))
    .filter((step) => !core.queued.has(step));
}

function keyOf(round: number, { do: what, step }: Pick<Effect, 'do' | 'step'>): string {
  return `${round} ${what} ${step}`;
}
