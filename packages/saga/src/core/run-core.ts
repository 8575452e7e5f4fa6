/**
 * One saga as its history tells it: events in, next actions out. No timer, no promise, no chance.
 *
 * `apply()` adds an event if it is one that can follow, and `next()` says what can be done now. So
 * a replay is a fold over the history, and a crash loses nothing but the attempts that ran.
 *
 * Invariants:
 *  1. A step runs only when every step before it has ended.
 *  2. Once a saga has turned back, no further step runs.
 *  3. A step is compensated after all steps that followed it, parallel branches side by side. It is
 *     compensated if it has ended, and also if nobody knows whether it took place.
 *  4. A saga does not turn back once its pivot has ended.
 *  5. A step that is running when the saga turns back ends before it is compensated.
 *
 * Cost: a walk over the definition for each event. Memory: a small object for each step reached.
 */
import { type Definition, isEndless } from '../definition/steps.ts';
import { SagaError } from '../errors.ts';
import {
  type Action,
  type Attempts,
  backward,
  forward,
  type Scope,
  type StepState,
} from './actions.ts';
import type { Consequence, Ending, RecordedError, SagaEvent } from './history.ts';
import { type SagaRules, sagaRules } from './safety-rules.ts';

type Event<Type extends SagaEvent['type']> = Extract<SagaEvent, { readonly type: Type }>;
type Found<Does extends Action['do']> = Extract<Action, { readonly do: Does }>;

/** The saga itself among the scopes; a step has a name. */
const ROOT = '';

export class RunCore {
  definition: Definition;
  readonly id: string;
  /** How often it has begun: more than once where it continues as new. */
  round = 0;
  firstInput: unknown;
  startedAtMs = 0;
  /** The program that works on it: the one that began it, or took it over. */
  owner: string | undefined;
  direction: 'forward' | 'backward' = 'forward';
  /** Why it turned back, or was given up. */
  cause: RecordedError | undefined;
  ending: Ending | undefined;
  endedAtMs = 0;
  isPastPivot = false;
  /** Why nobody could go on with it, until an operator says that somebody can. */
  stranded: RecordedError | undefined;

  readonly rules: SagaRules;
  readonly steps: Map<string, StepState> = new Map();
  readonly undoing: Map<string, Attempts> = new Map();
  readonly scopes: Map<string, Scope> = new Map();
  readonly signals: Map<string, unknown> = new Map();
  /** The definition with which its next round begins. */
  readonly successor: Definition;
  /** Characters of JSON in the signals of this round, where there are more rounds to come. */
  signalLength = 0;
  /** Signals that came when their step had one already: for the rounds to come. */
  #later: Event<'signalled'>[] = [];
  #next: readonly Action[] | undefined;

  constructor(
    definition: Definition,
    id: string,
    rules: SagaRules = sagaRules,
    successor: Definition = definition,
  ) {
    this.definition = definition;
    this.id = id;
    this.rules = rules;
    this.successor = successor;
  }

  get hasStarted(): boolean {
    return this.scopes.size > 0;
  }

  get input(): unknown {
    return this.scopes.get(ROOT)?.input;
  }

  /** What the steps have returned, by their names. */
  get results(): Readonly<Record<string, unknown>> {
    return this.scopes.get(ROOT)?.results ?? {};
  }

  /** The signals that no step of this round has taken, in the order in which they came. */
  unread(): readonly SagaEvent[] {
    const signals = [...this.signals].map(([name, payload]) => {
      const isTaken = this.steps.get(name)?.status === 'ended';
      return { isTaken, event: { type: 'signalled', name, payload } as const };
    });
    const later = this.#later.map((event) => ({ isTaken: false, event }));
    const unread = [...signals, ...later].filter(({ isTaken }) => this.rules.goesOver(isTaken));
    return unread.map(({ event }) => event);
  }

  /** What can be done now. Empty only before the start and after the end. */
  next(): readonly Action[] {
    this.#next ??= this.#decide();
    return this.#next;
  }

  #decide(): readonly Action[] {
    const scope = this.scopes.get(ROOT);
    if (scope === undefined || this.ending !== undefined) return [];
    if (this.stranded) return [{ do: 'ask', step: '', node: undefined, error: this.stranded }];
    const actions: Action[] = [];
    const isForward = this.direction === 'forward';
    const walk = isForward ? forward : backward;
    if (walk(this.definition.steps, scope, this, actions)) {
      actions.push({ do: 'finish', ending: isForward ? 'completed' : 'compensated' });
    }
    return actions;
  }

  /** @throws {SagaError} `SAGA_HISTORY_MISMATCH` when this event cannot follow; nothing changes. */
  apply(event: SagaEvent): void {
    if (this.ending !== undefined) this.#reject(event, `it has ended: ${this.ending}`);
    const isStart = event.type === 'started';
    if (this.hasStarted === isStart && !(isStart && this.#isAtContinueAsNew())) {
      this.#reject(event, 'a saga starts once, and first of all');
    }
    this.#change(event);
    this.#next = undefined;
  }

  /** Whether it has come to `continueAsNew`. */
  #isAtContinueAsNew(): boolean {
    return this.next().some((action) => action.do === 'begin' && action.node.kind === 'again');
  }

  #change(event: SagaEvent): void {
    switch (event.type) {
      case 'started':
        this.#start(event);
        return;
      case 'ended':
        this.#end(event);
        return;
      case 'failed':
        this.#fail(event);
        return;
      case 'compensated':
        this.#expect(event, 'compensate');
        this.steps.set(event.step, { status: 'undone' });
        return;
      case 'compensation-failed': {
        const { attempts } = this.#expect(event, 'compensate');
        this.undoing.set(event.step, nextAttempt(attempts + 1, event, event.error));
        return;
      }
      case 'signalled':
        this.#receive(event);
        return;
      case 'cancelled':
        this.#startCompensation(event, { name: 'Cancelled', message: event.reason });
        return;
      case 'resumed':
        this.owner = event.by;
        this.#resume(event.atMs);
        return;
      case 'stranded':
        this.stranded = { name: 'Stranded', message: event.reason };
        return;
      case 'retried':
      case 'skipped':
      case 'abandoned':
        this.#applyOperatorAction(event);
        return;
      case 'finished': {
        const [action] = this.next();
        const isOver = action?.do === 'finish' && action.ending === event.ending;
        if (!isOver) this.#reject(event, 'there is more to do');
        this.ending = event.ending;
        this.endedAtMs = event.atMs;
        return;
      }
      default:
        this.#applyInternal(event);
        return;
    }
  }

  /** For the first time, or as new: then nothing is left of the round before. */
  #start({ version, input, atMs, by, round = 1, firstInput = input }: Event<'started'>): void {
    if (version === this.successor.version) this.definition = this.successor;
    this.startedAtMs = atMs;
    this.owner = by;
    this.round = round;
    this.firstInput = firstInput;
    this.isPastPivot = false;
    this.#later = [];
    this.signalLength = 0;
    for (const map of [this.steps, this.undoing, this.scopes, this.signals]) map.clear();
    this.scopes.set(ROOT, { prefix: '', input, results: {} });
  }

  /** The first one counts, so that a signal may be sent again; each, where there are more rounds. */
  #receive(event: Event<'signalled'>): void {
    const isAwaited = this.steps.get(event.name)?.status !== 'ended';
    const hasMoreRounds = isEndless(this.definition.steps);
    if (hasMoreRounds) this.signalLength += JSON.stringify(event.payload ?? null).length;
    if (isAwaited && !this.signals.has(event.name)) this.signals.set(event.name, event.payload);
    else if (hasMoreRounds) this.#later.push(event);
  }

  #end(event: Event<'ended'>): void {
    const action = this.#expect(event, 'run', 'settle');
    this.#keep(event.step, event.result);
    if (action.do === 'run' && action.node.isPivot) this.isPastPivot = true;
  }

  #fail(event: Event<'failed'>): void {
    const { step, refused = false } = event;
    const action = this.#expect(event, 'run', 'settle', 'begin');
    const before = this.steps.get(step);
    const wasUnclear = before !== undefined && 'isUnclear' in before && before.isUnclear;
    const mayHaveEffect = action.do !== 'begin' && action.node?.kind === 'step';
    const isUnclear = mayHaveEffect && this.rules.needsUndoing(refused, wasUnclear);
    const attempts = before?.status === 'failed' ? before.attempts + 1 : 1;
    if (action.do === 'settle' && event.verdict === 'park') {
      this.steps.set(step, { status: 'running', isUnclear, parked: event.error });
      return;
    }
    if (event.verdict !== 'compensate') {
      const failed = nextAttempt(attempts, event, event.error);
      this.steps.set(step, { status: 'failed', isUnclear, ...failed });
      return;
    }
    if (this.direction === 'forward') this.#startCompensation(event, event.error);
    const failed = { status: 'failed', isUnclear, attempts, atMs: 0 } as const;
    this.steps.set(step, isUnclear ? failed : { status: 'undone' });
  }

  /** From here on there is only undoing. What may be running has to end first. */
  #startCompensation(event: SagaEvent, cause: RecordedError): void {
    if (this.direction === 'backward') this.#reject(event, 'it is being undone already');
    const isPivotRunning = this.next().some((action) => {
      return action.do === 'run' && action.node.isPivot && event.type !== 'failed';
    });
    if (!this.rules.mayTurnBack(this.isPastPivot, isPivotRunning)) {
      this.#reject(event, this.isPastPivot ? 'it is past its pivot' : 'its pivot is running');
    }
    if (this.rules.awaitsRunningSteps()) {
      for (const action of this.next()) {
        if (action.do !== 'run') continue;
        const state = this.steps.get(action.step);
        const isUnclear = state?.status === 'failed' && state.isUnclear;
        this.steps.set(action.step, { status: 'running', isUnclear });
      }
    }
    this.cause = cause;
    this.direction = 'backward';
  }

  /** The process that worked on it is gone, and with it what it was running. */
  #resume(atMs: number): void {
    for (const action of this.next()) {
      // A transaction that was not recorded has not happened.
      const isUnclear = 'node' in action && action.node?.kind === 'step';
      if (action.do === 'settle') {
        const lost = { status: 'failed', isUnclear, attempts: 1, atMs: 0 } as const;
        this.steps.set(action.step, isUnclear ? lost : { status: 'undone' });
      } else if ((action.do === 'run' || action.do === 'compensate') && action.atMs <= atMs) {
        const lost = { attempts: action.attempts + 1, atMs: action.atMs };
        if (action.do === 'compensate') this.undoing.set(action.step, lost);
        else this.steps.set(action.step, { status: 'failed', isUnclear, ...lost });
      }
    }
  }

  /** What an operator decides about steps that are parked. */
  #applyOperatorAction(event: Event<'retried' | 'skipped' | 'abandoned'>): void {
    if (event.type === 'abandoned') {
      this.cause = { name: 'Abandoned', message: event.reason };
      this.ending = 'abandoned';
      this.endedAtMs = event.atMs;
    } else if (event.type === 'skipped') {
      const { node } = this.#expect(event, 'ask');
      if (node === undefined) this.#reject(event, 'it is not one step that it waits for');
      if (this.direction === 'backward') this.steps.set(event.step, { status: 'undone' });
      else this.#keep(event.step, event.result);
      if (node.kind === 'step' && node.isPivot) this.isPastPivot = true;
    } else if (this.stranded) {
      this.stranded = undefined;
    } else {
      for (const action of this.next()) {
        if (action.do !== 'ask') continue;
        const again = { attempts: 0, atMs: 0 };
        const isRunning = this.steps.get(action.step)?.status === 'running';
        if (isRunning) this.steps.set(action.step, { status: 'running', isUnclear: true });
        else if (this.direction === 'backward') this.undoing.set(action.step, again);
        else this.steps.set(action.step, { status: 'failed', isUnclear: true, ...again });
      }
    }
  }

  /** Waits, choices and inner sagas: what has no effect outside. */
  #applyInternal(
    event: Event<'chosen' | 'entered' | 'left' | 'waiting' | 'woke' | 'received'>,
  ): void {
    const { step } = event;
    switch (event.type) {
      case 'chosen': {
        const { node } = this.#expect(event, 'begin');
        const { branch } = event;
        const isThere = node.kind === 'choice' && Object.hasOwn(node.branches, branch);
        if (!isThere) this.#reject(event, `there is no branch '${branch}'`);
        this.#keep(step, branch);
        this.steps.set(step, { status: 'ended', branch });
        return;
      }
      case 'entered':
        this.#expect(event, 'begin');
        this.steps.set(step, { status: 'entered' });
        this.scopes.set(step, { prefix: `${step}/`, input: event.input, results: {} });
        return;
      case 'left':
        this.#expect(event, 'leave');
        this.#keep(step, this.scopes.get(step)!.results);
        return;
      case 'waiting':
        this.#expect(event, 'begin');
        this.steps.set(step, { status: 'waiting', atMs: event.untilMs });
        return;
      case 'woke':
        this.#expect(event, 'wait');
        this.#keep(step, undefined);
        return;
      case 'received':
        this.#expect(event, 'receive');
        this.#keep(step, this.signals.get(step));
        return;
    }
  }

  /** The step has ended; those after it see its result. */
  #keep(step: string, result: unknown): void {
    this.steps.set(step, { status: 'ended' });
    if (result === undefined) return;
    const slash = step.lastIndexOf('/');
    const owner = slash < 0 ? ROOT : step.slice(0, slash);
    const scope = this.scopes.get(owner)!;
    const results = Object.freeze({ ...scope.results, [step.slice(slash + 1)]: result });
    this.scopes.set(owner, { ...scope, results });
  }

  #expect<Does extends Action['do']>(
    event: SagaEvent & { readonly step: string },
    ...does: readonly Does[]
  ): Found<Does> {
    const action = this.next().find((each) => 'step' in each && each.step === event.step);
    if (action === undefined || !(does as readonly string[]).includes(action.do)) {
      this.#reject(event, `that is not what step '${event.step}' is waiting for`);
    }
    return action as Found<Does>;
  }

  #reject(event: SagaEvent, why: string): never {
    const step = 'step' in event ? event.step : undefined;
    const what = `saga '${this.id}' cannot go on with '${event.type}': ${why}`;
    throw new SagaError('SAGA_HISTORY_MISMATCH', what, { id: this.id, step });
  }
}

function nextAttempt(attempts: number, what: Consequence, error: RecordedError): Attempts {
  if (what.verdict === 'park') return { attempts, atMs: 0, parked: error };
  return { attempts, atMs: what.verdict === 'retry' ? what.atMs : 0 };
}
