/**
 * A saga in memory: connects its core to the steps' functions and to the journal.
 *
 *     loading ──▶ idle ◀──▶ writing ──▶ over
 *        ▲                     │
 *        └── the history has changed, or nobody knows whether the append has counted
 *
 * Invariants:
 *  1. A program has one of these for a saga, from the first question about it until it is `over`.
 *     Then nothing is told to it any more. So no two read one history, or run its steps.
 *  2. News is judged in `idle` alone: by a core that is as the history is.
 *  3. A function is called only when all that led to it is durable, and only by the program that
 *     the history names as the saga's owner.
 *  4. One append at a time, each expecting the version that the last one left. When somebody else
 *     has written to the history, the append is refused, and what was news is judged again.
 *  5. A step is never called while a call of it is running.
 *
 * What happens during an append goes into the next one. A saga that has nothing running leaves the
 * memory: its history and its place in the index are all that is needed to go on.
 */
import type { Clock, Timer } from '@ds/clock';
import type { StreamWrite } from '@ds/journal';
import type { Action, Effect } from '../core/actions.ts';
import { decideOnFailure, maxAttempts, ResultError, recorded } from '../core/failure-policy.ts';
import type { SagaEvent } from '../core/history.ts';
import { type IndexState, indexStateOf, isSameIndexState } from '../core/index-entry.ts';
import { advance } from '../core/internal-transitions.ts';
import type { RunCore } from '../core/run-core.ts';
import { recordable } from '../plain.ts';
import { Refusal } from '../refusal.ts';
import { Attempt, type AttemptListener } from './attempt.ts';
import { MAX_TIMER_MS } from './constants.ts';
import type { Deadlines } from './deadlines.ts';
import { type HistoryStore, isConflict, isTransient } from './history-store.ts';
import type { RunIndex } from './run-index.ts';
import { faultOf, transacting } from './transaction.ts';

/** What a saga needs of the program that it runs in. */
export interface Host<Tx> {
  readonly clock: Clock;
  readonly random: () => number;
  /** Tells this program from all others, in the histories. */
  readonly name: string;
  /** True when no further step is to begin. */
  readonly isClosing: boolean;
  readonly histories: HistoryStore<Tx>;
  readonly index: RunIndex<Tx>;
  readonly deadlines: Deadlines;
  /** All that the saga has told so far is durable. */
  wrote(core: RunCore, place: IndexState): void;
  /** Tells the program that works on the saga, if it is another one, that there is news. */
  letterAbout(core: RunCore): StreamWrite | undefined;
  /** Whether there is room for one more that runs steps. If not, it is taken up later. */
  admit(run: ActiveRun<Tx>): boolean;
  /** It needs no memory any more, at least until that time. */
  released(run: ActiveRun<Tx>, wakeAtMs: number): void;
  /** Its history could not be read or written, and so it has stopped. */
  stopped(run: ActiveRun<Tx>, error: unknown): void;
}

/** What follows from the saga as it stands; nothing where there is nothing to add. */
export type Judge = (core: RunCore) => readonly SagaEvent[];

/** Something that has happened, and who waits until it is durable. */
interface News {
  readonly judge: Judge;
  readonly resolve?: () => void;
  readonly reject?: (error: unknown) => void;
}

const NOTHING: readonly SagaEvent[] = [];

export class ActiveRun<Tx> implements AttemptListener {
  readonly id: string;
  readonly #host: Host<Tx>;
  #life: 'loading' | 'idle' | 'writing' | 'over';
  #core: RunCore | undefined;
  #version = 0;
  #isStale = false;
  #place: IndexState | undefined;
  #news: News[] = [];
  readonly #attempts = new Map<string, Attempt>();
  #timer: Timer | undefined;

  /** @param blank for a saga that is to begin; without it, the history is read first */
  constructor(host: Host<Tx>, id: string, blank?: RunCore) {
    this.#host = host;
    this.id = id;
    this.#core = blank;
    this.#life = blank ? 'idle' : 'loading';
    if (blank === undefined) void this.#load();
  }

  /** Where the saga stands; undefined while that is about to change. */
  get settled(): { readonly core: RunCore; readonly place: IndexState } | undefined {
    const [core, place] = [this.#core, this.#place];
    return this.#life === 'idle' && core && place ? { core, place } : undefined;
  }

  /** Whether steps may have run of which the history does not tell. */
  get mayHaveRun(): boolean {
    return this.#core !== undefined;
  }

  /** Does what can be done now. */
  go(): void {
    this.#turn();
  }

  /**
   * Adds what somebody outside has decided, as soon as the history is known. Rejects with what
   * `judge` throws, and when its events cannot follow.
   */
  tell(judge: Judge): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#hear({ judge, resolve, reject });
    });
  }

  /** Somebody else has added to the history. */
  refresh(): void {
    this.#isStale = true;
    this.#turn();
  }

  /** Ends what is running as a crash would: it runs again when the saga is opened again. */
  halt(reason: unknown): void {
    this.#life = 'over';
    this.#timer?.cancel();
    this.#forgetAttempts(reason);
    for (const { reject } of this.#news.splice(0)) reject?.(reason);
  }

  get #isOwn(): boolean {
    return this.#core!.owner === this.#host.name;
  }

  /** Reads the history, and goes on from where it ends. */
  async #load(): Promise<void> {
    if (this.#life === 'over') return;
    const { histories } = this.#host;
    // Who has only asked can ask again. What has begun here must not be lost.
    const isAgain = this.#core !== undefined;
    this.#life = 'loading';
    let read: Awaited<ReturnType<typeof histories.replay>> | undefined;
    while (read === undefined) {
      try {
        this.#isStale = false;
        read = await histories.replay(this.id);
      } catch (error) {
        if (!isAgain || !isTransient(error) || this.#life !== 'loading') return this.#stop(error);
        await histories.pause(error);
      }
    }
    if (this.#life !== 'loading') return;
    this.#core = read.core;
    this.#version = read.version;
    this.#place = indexStateOf(read.core);
    this.#life = 'idle';
    this.#turn();
  }

  #hear(news: News): void {
    this.#news.push(news);
    this.#turn();
  }

  /** What has come of this program's own work; that of a former owner does not count any more. */
  #note(event: () => SagaEvent | undefined): void {
    const judge = (): readonly SagaEvent[] => {
      const noted = this.#isOwn ? event() : undefined;
      return noted ? [noted] : NOTHING;
    };
    this.#news.push({ judge });
  }

  #turn(): void {
    if (this.#life !== 'idle') return;
    if (this.#isStale) return void this.#load();
    // The saga's own functions may ask for something meanwhile: that is news for the next turn.
    this.#life = 'writing';
    const core = this.#core!;
    const events: SagaEvent[] = [];
    const heard: News[] = [];
    for (const news of this.#news.splice(0)) {
      try {
        for (const event of news.judge(core)) {
          core.apply(event);
          events.push(event);
        }
        heard.push(news);
      } catch (error) {
        // Of the saga's own steps only those come too late that an operator has skipped.
        news.reject?.(error);
      }
    }
    if (this.#isOwn) events.push(...advance(core, Math.floor(this.#host.clock.now())));
    if (events.length > 0) return void this.#write(core, events, heard);
    this.#life = 'idle';
    for (const { resolve } of heard) resolve?.();
    this.#act();
  }

  async #write(core: RunCore, events: readonly SagaEvent[], heard: readonly News[]): Promise<void> {
    const { histories, index } = this.#host;
    const place = indexStateOf(core);
    const move = (tx: Tx): void | Promise<void> => index.move(tx, this.id, this.#place, place);
    const options = {
      with: isSameIndexState(place, this.#place) ? undefined : move,
      notifications: this.#letters(core),
    };
    try {
      this.#version = await histories.append(this.id, this.#version, events, options);
    } catch (error) {
      return this.#fail(error, heard);
    }
    this.#place = place;
    for (const { resolve } of heard) resolve?.();
    this.#host.wrote(core, place);
    const isNewRound = core.round > 1 && events.some(({ type }) => type === 'started');
    if (isNewRound) this.#breathe();
    else this.#rest();
  }

  #letters(core: RunCore): readonly StreamWrite[] {
    const isGivenUp = core.ending === 'abandoned';
    const news = this.#isOwn ? undefined : this.#host.letterAbout(core);
    const farewell = isGivenUp ? core.definition.farewell?.(this.id) : undefined;
    return [news ?? [], farewell ?? []].flat();
  }

  /** Between two rounds others have their turn, also where the saga never waits. */
  #breathe(): void {
    if (this.#life !== 'writing') return;
    this.#timer?.cancel();
    // Who has told it something during the append still waits for an answer.
    if (this.#host.isClosing && this.#news.length === 0) {
      this.#leave(Number.POSITIVE_INFINITY);
      return;
    }
    this.#life = 'idle';
    this.#timer = this.#host.clock.setTimer(1, () => this.#turn());
  }

  /** Nothing is being written any more. */
  #rest(): void {
    if (this.#life !== 'writing') return;
    this.#life = 'idle';
    this.#turn();
  }

  /** @param heard what is judged again when somebody else was quicker */
  #fail(error: unknown, heard: readonly News[] = []): void {
    this.#news.unshift(...heard);
    // Nor is it known whether an append has counted whose answer was lost. The history tells.
    if (this.#life !== 'writing') this.#stop(error);
    else if (isConflict(error)) void this.#load();
    else if (isTransient(error)) void this.#host.histories.pause(error).then(() => this.#load());
    else this.#stop(error);
  }

  #stop(error: unknown): void {
    const wasOver = this.#life === 'over';
    this.halt(error);
    if (!wasOver) this.#host.stopped(this, error);
  }

  /** All that has happened is durable: begins what can be done now. */
  #act(): void {
    const core = this.#core!;
    if (!this.#isOwn || core.ending !== undefined) {
      this.#leave(Number.POSITIVE_INFINITY);
      return;
    }
    const nowMs = this.#host.clock.now();
    let wakeAtMs = Number.POSITIVE_INFINITY;
    let transaction: Effect | undefined;
    for (const action of core.next()) {
      if (action.do === 'settle') this.#settle(action);
      else if (action.do === 'wait') wakeAtMs = Math.min(wakeAtMs, action.atMs ?? wakeAtMs);
      else if (action.do === 'run' || action.do === 'compensate') {
        if (action.atMs > nowMs) wakeAtMs = Math.min(wakeAtMs, action.atMs);
        else if (this.#host.isClosing || !this.#host.admit(this)) continue;
        else if (action.node.kind === 'transaction') transaction ??= action;
        else if (!this.#attempts.has(keyOf(core.round, action))) this.#begin(action);
      }
    }
    if (transaction) void this.#transact(core, transaction);
    else if (this.#news.length > 0) this.#turn();
    else if (this.#attempts.size === 0) this.#leave(wakeAtMs);
    else if (wakeAtMs < Number.POSITIVE_INFINITY) {
      this.#timer?.cancel();
      const delayMs = Math.min(MAX_TIMER_MS, Math.ceil(wakeAtMs - nowMs));
      this.#timer = this.#host.clock.setTimer(delayMs, () => this.#turn());
    }
  }

  #leave(wakeAtMs: number): void {
    this.#life = 'over';
    this.#timer?.cancel();
    // Only where there is one to tell: making an error costs as much as a step.
    if (this.#attempts.size > 0) {
      const what = this.#isOwn ? 'the saga has ended' : 'another program goes on with the saga';
      this.#forgetAttempts(new DOMException(what, 'AbortError'));
    }
    this.#host.released(this, wakeAtMs);
  }

  #forgetAttempts(reason: unknown): void {
    for (const attempt of this.#attempts.values()) attempt.forget(reason);
  }

  /** The saga turned back while this step was running. */
  #settle(action: Extract<Action, { readonly do: 'settle' }>): void {
    const reason = new DOMException('the saga has turned back', 'AbortError');
    const attempt = this.#attempts.get(keyOf(this.#core!.round, { do: 'run', step: action.step }));
    if (attempt) attempt.stop(reason);
    else this.#note(() => this.#failure(action.step, reason));
  }

  #begin(action: Effect): void {
    const { step, attempts } = action;
    if (attempts < maxAttempts(action, this.#core!.isPastPivot)) {
      const { round } = this.#core!;
      const attempt = new Attempt(this.id, round, action, this.#host.deadlines, this);
      this.#attempts.set(keyOf(round, action), attempt);
      return;
    }
    // It may be what ends the program: so it is not tried for ever.
    const error = new Error(`the program ended while it ran, after ${attempts} attempts`);
    this.#note(() => this.#failure(step, error));
  }

  ended(attempt: Attempt, value: unknown): void {
    const { do: what, step } = attempt.action;
    this.#over(attempt, () => {
      if (what === 'compensate') return { type: 'compensated', step };
      try {
        return { type: 'ended', step, result: recordable('what it returned', value) };
      } catch (error) {
        return this.#failure(step, new ResultError(recorded(error).message));
      }
    });
  }

  failed(attempt: Attempt, error: unknown): void {
    this.#over(attempt, () => this.#failure(attempt.action.step, error));
  }

  stuck(attempt: Attempt): void {
    const { step, node } = attempt.action;
    this.#noteOf(attempt, () => this.#stuck(step, node.timeoutMs));
  }

  #over(attempt: Attempt, event: () => SagaEvent | undefined): void {
    this.#attempts.delete(keyOf(attempt.round, attempt.action));
    this.#noteOf(attempt, event);
  }

  /** An operator may have skipped a step that hangs: the next round has a call of its own. */
  #noteOf({ round }: Attempt, event: () => SagaEvent | undefined): void {
    this.#note(() => (round === this.#core!.round ? event() : undefined));
    this.#turn();
  }

  async #transact(core: RunCore, action: Effect): Promise<void> {
    const { histories, index } = this.#host;
    const { do: what, step } = action;
    this.#life = 'writing';
    let place: IndexState | undefined;
    const kept = { type: what === 'run' ? 'ended' : 'compensated', step } as const;
    const transaction = transacting<Tx>(action, index.isAsynchronous === true, (tx, result) => {
      // If the commit fails after this, the history is read again.
      core.apply(result === undefined ? kept : { ...kept, result });
      place = indexStateOf(core);
      const moved = index.move(tx, this.id, this.#place, place);
      // That of an earlier round is not to stay.
      const isKept = result !== undefined || core.round > 1;
      return isKept ? [moved, index.keepResult(tx, this.id, step, result)] : [moved];
    });
    const event: SagaEvent = what === 'run' ? { type: 'ended', step, kept: true } : kept;
    try {
      const options = { with: transaction.run, once: true };
      this.#version = await histories.append(this.id, this.#version, [event], options);
      this.#place = place;
    } catch (error) {
      if (transaction.thrown === undefined) {
        // The core is ahead of the history then, which is read again.
        const fault = faultOf(error);
        if (fault === undefined) return this.#fail(error);
        this.#note(() => this.#failure(step, fault));
        return void this.#load();
      }
      const { error: cause } = transaction.thrown;
      this.#note(() => this.#failure(step, cause));
    }
    this.#rest();
  }

  /** What a failed attempt comes to, as things stand now. */
  #failure(step: string, error: unknown): SagaEvent | undefined {
    const action = this.#core!.next().find((each) => 'step' in each && each.step === step);
    if (action?.do !== 'run' && action?.do !== 'compensate' && action?.do !== 'settle') {
      return undefined;
    }
    const { isPastPivot } = this.#core!;
    const nowMs = this.#host.clock.now();
    const draw = this.#host.random();
    const isElsewhere = this.#host.index.isAsynchronous;
    const what = decideOnFailure({ action, error, isPastPivot, isElsewhere, nowMs, draw });
    const failed = { step, error: recorded(error), ...what };
    if (action.do === 'compensate') return { type: 'compensation-failed', ...failed };
    const refused = error instanceof Refusal ? { refused: true as const } : {};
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

function keyOf(round: number, { do: what, step }: Pick<Effect, 'do' | 'step'>): string {
  return `${round} ${what} ${step}`;
}
