/**
 * Runs a saga's function against its history. Only the owner does this.
 *
 * The function gets one outcome at a time, in the order of the history, and then runs until no
 * microtask is left. It is then waiting for its context, so it can be dropped and run again later. A
 * replay takes the same path as the first run, so `Promise.all` and `Promise.race` come out the same.
 *
 * There is no sandbox. Instead, each recorded turn says what the function asked for, and a replay that
 * asks for something else parks the saga. So does a function that awaits a foreign promise.
 *
 * A promise cannot be cancelled, so a `receive` that has lost a race would take the next signal and
 * drop it. No library can tell that from a `receive` in a parallel branch. Three rules keep it visible:
 *  1. The function must begin no operation while an earlier `receive` is open, and parks if it does.
 *  2. If a failure made it go on, as when `Promise.all` rejects, the `receive` is withdrawn instead. It is
 *     restored once everything that the function has begun since then has ended.
 *  3. A `receive` that another outcome has outrun may get a signal to which the function does not react.
 *     When the function next goes on, it is run again without that signal. If it goes on just the same,
 *     it has dropped the signal, and parks.
 */
import { recorded } from '../core/failure-policy.ts';
import type { FunctionState, Outcome, Turn } from '../core/function-state.ts';
import { type FunctionEnd, type Operation, recordable, type SagaEvent } from '../core/history.ts';
import type { RunCore } from '../core/run-core.ts';
import { SagaError, type SagaErrorCode } from '../errors.ts';
import { NonRetryableError } from '../non-retryable-error.ts';
import { microtasksDrained, tolerated } from './async-context.ts';
import { type Ask, type ContextParts, contextFor, type Request } from './function-context.ts';
import { checkResultSize } from './journal-index.ts';

interface Pending {
  readonly request: Request;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
  /** The number of the turn that first asked for it. */
  readonly turn: number;
  /** For a `receive`: the number of outcomes that the function had been given by then. */
  readonly outcomes: number;
  wasWithdrawn: boolean;
}

/** The waits for signals that one turn has withdrawn. */
interface Withdrawal {
  readonly turn: number;
  readonly receives: readonly Pending[];
}

/** Positions in the script: of a signal that may have been dropped, and just after the next reaction. */
interface Doubt {
  readonly signalAt: number;
  readonly reactedBy: number;
}

const FOREIGN =
  'its function has awaited something other than its context, or has called the context from a step; move that into the run of a step';
const NOT_RETURNED =
  'its function has called ctx.continueAsNew twice in one round; return after the first call';
const USE_RECEIVE =
  'use ctx.receive(name, { timeoutMs }) for a timeout, ctx.receive([first, second]) for the first of several signals, and ctx.child for a branch that waits by itself';

export class FunctionReplay implements Ask {
  readonly #core: RunCore;
  readonly #state: FunctionState;
  readonly #parts: ContextParts;
  /** The number of entries of the script that have been handled; -1 before the call. */
  #position = -1;
  /** The numbers of turns and outcomes among them. */
  #turns = 0;
  #outcomes = 0;
  #isInTurn = false;
  /** The operations without an outcome. */
  readonly #pending = new Map<string, Pending>();
  /** Those of them that are waits for signals. */
  readonly #receives = new Set<string>();
  /** The rest is what the function has done since the last recorded turn. */
  #asked: Request[] = [];
  #withdrawn: string[] = [];
  #newPatches: string[] = [];
  #progress: unknown;
  #end: FunctionEnd | undefined;
  #continuation: FunctionEnd | undefined;
  /** The latest is last. */
  readonly #withdrawals: Withdrawal[] = [];
  /** The position of the first signal since the last reaction that an outrun `receive` has taken. */
  #unusedSignalAt: number | undefined;
  #doubt: Doubt | undefined;
  /** Set in the second run of rule 3: the position of the outcome that it is not given. */
  #omitted: number | undefined;
  readonly #patches = new Map<string, boolean>();
  /** Why the saga must be parked. */
  #fault: string | undefined;

  /** The replay that belongs to the current round of `core`, which must be a function's. */
  static of(core: RunCore, parts: ContextParts): FunctionReplay {
    return (core.function!.replay ??= new FunctionReplay(core, parts)) as FunctionReplay;
  }

  private constructor(core: RunCore, parts: ContextParts) {
    this.#core = core;
    this.#state = core.function!;
    this.#parts = parts;
  }

  /** Returns whether every recorded operation has its functions, and nothing is wrong. */
  isCurrent(): boolean {
    const { answered, script } = this.#state;
    // The turn that has just been recorded needs no run of the function.
    const isAtLastTurn = answered > 0 && this.#position === answered - 1 && !this.#isInTurn;
    if (isAtLastTurn && this.#fault === undefined) {
      this.#position = answered;
      this.#compare(script[answered - 1] as Turn);
    }
    return this.#position >= answered && this.#fault === undefined;
  }

  get fault(): string | undefined {
    return this.#fault;
  }

  /** Replays the recorded turns, which gives their steps the functions to call. */
  async catchUp(): Promise<void> {
    if (this.#state.answered > 0) await this.#playTo(this.#state.answered);
  }

  /** Takes the turn that is due, if there is one. Returns its event, or else one that parks the saga. */
  async turn(nowMs: number, tooLarge?: Error): Promise<SagaEvent | undefined> {
    const isDue = this.#state.isTurnDue && this.#core.direction === 'forward';
    await (isDue ? this.#playTo(this.#state.script.length) : this.catchUp());
    if (isDue && tooLarge)
      this.#fault ??= `its function has returned too much: ${tooLarge.message}`;
    if (this.#doubt) await this.#checkSignalWasUsed(this.#doubt);
    if (isDue) this.#restore();
    if (isDue) this.#fault ??= this.#faultOfTurn();
    if (this.#fault === undefined) return isDue ? this.#record(nowMs) : undefined;
    return { type: 'stranded', reason: this.#fault };
  }

  #faultOfTurn(): string | undefined {
    const end = this.#end;
    if (end === undefined) return this.#pending.size === 0 ? FOREIGN : undefined;
    if (end.type !== 'threw' || !this.#core.isPastPivot) return undefined;
    return `its function has thrown after the pivot: ${end.error.message}; deploy code that handles this and retry, or abandon the saga`;
  }

  #record(nowMs: number): Turn {
    const end = this.#end;
    const asked = (end?.type === 'threw' ? [] : this.#asked).map(
      ({ operation, durationMs }): Operation =>
        durationMs === undefined
          ? operation
          : { ...operation, untilMs: Math.ceil(nowMs + durationMs) },
    );
    const turn: { -readonly [Field in keyof Turn]: Turn[Field] } = { type: 'turn' };
    if (asked.length > 0) turn.asked = asked;
    if (this.#withdrawn.length > 0) turn.withdrawn = this.#withdrawn;
    if (this.#newPatches.length > 0) turn.patches = this.#newPatches;
    if (this.#progress !== undefined) turn.progress = this.#progress;
    if (end) turn.end = end;
    return turn;
  }

  async #playTo(length: number): Promise<void> {
    while (this.#position < length && this.#fault === undefined) {
      const entry = this.#state.script[this.#position];
      this.#position += 1;
      if (entry?.type === 'turn') this.#compare(entry);
      else if (this.#end === undefined && this.#position - 1 !== this.#omitted) {
        const askedBefore = this.#asked.length;
        if (entry?.name !== undefined) this.#noteSignal(entry);
        const earlier = this.#give(entry);
        await microtasksDrained();
        this.#isInTurn = false;
        if (this.#unusedSignalAt !== undefined) this.#noteReaction(entry!, askedBefore);
        if (this.#receives.size > 0) this.#checkRaces(entry, earlier, askedBefore);
      }
    }
  }

  /** Whether the function is now running for the first time, and not in a recorded turn. */
  get #isLive(): boolean {
    return this.#position > this.#state.answered || this.#state.answered === 0;
  }

  /** Calls the function, or settles one of its promises. Returns the waits for signals that stay open. */
  #give(outcome: Outcome | undefined): string[] | undefined {
    if (outcome) this.#receives.delete(outcome.step);
    const earlier = this.#receives.size === 0 ? undefined : [...this.#receives];
    this.#isInTurn = true;
    if (outcome) this.#settle(outcome);
    else void this.#call();
    return earlier;
  }

  /** Looks at what the function has asked for since it was given `outcome`. */
  #checkRaces(
    outcome: Outcome | undefined,
    earlier: readonly string[] | undefined,
    askedBefore: number,
  ): void {
    if (!this.#isLive || this.#asked.length === askedBefore || this.#end) return;
    const asked = this.#asked.slice(askedBefore).map(({ operation }) => operation);
    const [first] = asked;
    const receive = asked.find(({ kind }) => kind === 'receive');
    const open = earlier?.find((step) => !this.#pending.get(step)!.wasWithdrawn);
    if (open !== undefined && !outcome?.error) {
      this.#fault ??= `its function has gone on to '${first!.step}' while it still waits for the signal '${open}', which could be lost; ${USE_RECEIVE}`;
    } else if (earlier) this.#withdraw(earlier);
    // This race is the most common one. It would otherwise fail only on the day that the timer wins.
    if (receive && asked.some(({ kind }) => kind === 'sleep')) {
      this.#fault ??= `its function waits for the signal '${receive.step}' and a sleep at the same time; ${USE_RECEIVE}`;
    }
  }

  #withdraw(steps: readonly string[]): void {
    const group = steps.flatMap((step) => this.#pending.get(step) ?? []);
    for (const step of steps) {
      this.#receives.delete(step);
      if (this.#pending.delete(step)) this.#withdrawn.push(step);
    }
    for (const pending of group) pending.wasWithdrawn = true;
    if (group.length > 0) this.#withdrawals.push({ turn: this.#turns, receives: group });
  }

  /** Rule 2. */
  #restore(): void {
    const last = this.#withdrawals.at(-1);
    if (last === undefined || this.#end) return;
    for (const { turn } of this.#pending.values()) if (turn >= last.turn) return;
    for (const pending of this.#withdrawals.pop()!.receives) {
      const { step } = pending.request.operation;
      const turns = this.#state.script.flatMap(
        (each) => (each.type === 'turn' && each.asked) || [],
      );
      // As it was first recorded, so that it keeps its deadline.
      this.#asked.push({ operation: turns.find((each) => each.step === step)! });
      this.#pending.set(step, pending);
      this.#receives.add(step);
    }
  }

  /** Rule 3. A function that waits only for signals cannot go on without one. */
  #noteSignal({ step }: Outcome): void {
    const isOutrun = this.#pending.get(step)!.outcomes < this.#outcomes;
    if (isOutrun && this.#pending.size > this.#receives.size)
      this.#unusedSignalAt ??= this.#position - 1;
  }

  /** After a failure, the function may come back to the signal later, or be compensated. */
  #noteReaction(outcome: Outcome, askedBefore: number): void {
    if (this.#asked.length === askedBefore && this.#end === undefined) return;
    const [signalAt, reactedBy] = [this.#unusedSignalAt!, this.#position];
    this.#unusedSignalAt = undefined;
    const isExcused = signalAt === reactedBy - 1 || outcome.error || this.#end?.type === 'threw';
    if (this.#isLive && !isExcused) this.#doubt ??= { signalAt, reactedBy };
  }

  async #checkSignalWasUsed({ signalAt, reactedBy }: Doubt): Promise<void> {
    this.#doubt = undefined;
    const second = new FunctionReplay(this.#core, { hasTransactions: true });
    second.#omitted = signalAt;
    await second.#playTo(reactedBy);
    if (second.#asked.length === 0 && second.#end === undefined) return;
    const { name } = this.#state.script[signalAt] as Outcome;
    this.#fault ??= `its function has gone on without the signal '${name}', which a receive that had lost a race has taken; ${USE_RECEIVE}`;
  }

  async #call(): Promise<void> {
    const { definition } = this.#core;
    const context = contextFor(this.#core, this, this.#parts);
    let value: unknown;
    try {
      value = await definition.body!.run(context as never, thawed(this.#state.input) as never);
    } catch (error) {
      return this.#finish({ type: 'threw', error: recorded(error) });
    }
    if (this.#continuation) return this.#finish(this.#continuation);
    try {
      const copy = recordable('what its function returned', value);
      // It must also fit beside the end of the saga, as the reply to a parent.
      if (!this.#parts.hasTransactions) checkResultSize(copy);
      this.#finish({ type: 'returned', value: copy });
    } catch (error) {
      this.fail(recorded(error).message);
    }
  }

  #settle({ step, value, name, error, isRefused }: Outcome): void {
    const { request, resolve, reject } = this.#pending.get(step)!;
    this.#pending.delete(step);
    this.#outcomes += 1;
    if (error) reject(tolerated(revived(error.name, error.message, isRefused, request.operation)));
    else if (name === undefined) resolve(thawed(value));
    else if (request.isSeveral) resolve({ name, payload: thawed(value) ?? null });
    else resolve(thawed(value) ?? null);
  }

  /** Checks what the function has asked for against a recorded turn, and binds its steps. */
  #compare({ asked: stored = [], withdrawn = [], patches = [], end }: Turn): void {
    // Older code may ask for the same steps, and yet mean something else by their results.
    const unknown = patches.find((name) => !this.#patches.has(name));
    if (unknown !== undefined) {
      this.#fault ??= `its history has the patch '${unknown}', which its code lacks; deploy code that calls ctx.patched for it, and retry`;
    }
    if (withdrawn.length > 0) this.#withdraw(withdrawn);
    this.#restore();
    this.#turns += 1;
    const asked = new Map<string, Request>();
    for (const request of this.#asked) asked.set(request.operation.step, request);
    this.#asked = [];
    this.#withdrawn = [];
    this.#newPatches = [];
    this.#progress = undefined;
    // Compensation needs nothing of the turn that began it.
    if (end?.type === 'threw') return;
    const lacking = stored.find((each) => !isSame(each, asked.get(each.step)?.operation));
    for (const { step } of stored) if (step !== lacking?.step) this.#bind(asked, step);
    const extra = (lacking && asked.get(lacking.step)) ?? asked.values().next().value;
    if (!lacking && !extra && (end || !this.#end)) return;
    const ending = this.#end?.type === 'threw' ? `throws '${this.#end.error.message}'` : 'ends';
    const code = extra ? `asks for ${titleOf(extra.operation)}` : this.#end ? ending : 'waits';
    const history = lacking ? titleOf(lacking) : 'no such thing';
    this.#fault ??= `its code no longer matches its history: the function ${code} where the history has ${history}; restore the code or guard the change with ctx.patched, and retry`;
  }

  #bind(asked: Map<string, Request>, step: string): void {
    const effect = this.#state.effects.get(step);
    if (effect && this.#omitted === undefined) asked.get(step)?.bind?.(effect);
    asked.delete(step);
  }

  ask(request: Request): Promise<unknown> {
    if (!this.#isInTurn) return this.#failOutsideTurn();
    const { step, kind } = request.operation;
    this.#asked.push(request);
    if (kind === 'receive') this.#receives.add(step);
    const promise = new Promise((resolve, reject) => {
      const [turn, outcomes] = [this.#turns, this.#outcomes];
      this.#pending.set(step, { request, resolve, reject, turn, outcomes, wasWithdrawn: false });
    });
    // The function may await it later, or never. Its failure is in the history either way.
    promise.catch(ignore);
    return promise;
  }

  /** The round ends when the function returns, so that all `finally` blocks run first. */
  continueAsNew(input: unknown): void {
    if (this.#continuation) this.fail(NOT_RETURNED);
    this.#continuation = { type: 'continued', input };
  }

  #finish(end: FunctionEnd): void {
    if (this.#isInTurn) this.#end ??= end;
    else this.#failOutsideTurn();
  }

  /** The saga may be asleep, and so not look at its function for a long time. */
  #failOutsideTurn(): Promise<never> {
    if (this.#fault === undefined) this.#parts.park?.(this.#core, FOREIGN);
    return this.fail(FOREIGN);
  }

  fail(reason: string): Promise<never> {
    this.#fault ??= reason;
    return new Promise(ignore);
  }

  progress(value: unknown): void {
    if (!this.#isInTurn) this.fail(FOREIGN);
    else if (this.#isLive) this.#progress = recordable('ctx.progress: the value', value) ?? null;
  }

  patched(name: string): boolean {
    let isOn = this.#patches.get(name);
    if (isOn !== undefined) return isOn;
    if (!this.#isInTurn) this.fail(FOREIGN);
    const { script } = this.#state;
    isOn =
      this.#isLive || script.some((each) => each.type === 'turn' && each.patches?.includes(name));
    if (isOn) this.#newPatches.push(name);
    this.#patches.set(name, isOn);
    return isOn;
  }
}

function ignore(): void {}

/** A compensation may be added, but then applies only to later runs of the step. */
function isSame(stored: Operation, asked: Operation | undefined): boolean {
  const isSameKind = asked?.kind === stored.kind && asked.saga === stored.saga;
  return isSameKind && (asked.hasUndo || !stored.hasUndo) === true;
}

function titleOf({ kind, step, saga, hasUndo }: Operation): string {
  return `the ${kind} '${step}'${saga ? ` of saga '${saga}'` : ''}${hasUndo ? ' with a compensation' : ''}`;
}

/** The function owns what it is given, like any other async function. */
function thawed(value: unknown): unknown {
  return typeof value === 'object' && value !== null ? JSON.parse(JSON.stringify(value)) : value;
}

/** Builds the error from its record, so that the function sees the same one after a restart. */
function revived(
  name: string,
  message: string,
  isRefused: boolean | undefined,
  { kind, step, id }: Operation,
): Error {
  if (kind === 'child' && name.startsWith('SAGA_')) {
    return new SagaError(name as SagaErrorCode, message, { id, step });
  }
  if (isRefused && name === 'Refusal') return new NonRetryableError(message);
  return Object.assign(new Error(message), { name });
}
