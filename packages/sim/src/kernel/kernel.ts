/**
 * The discrete-event loop: runs events one at a time in order of virtual time.
 *
 * Time advances in ticks of 2^-10 ms (about a microsecond), so floating-point sums are exact: a 7.5
 * ms timer fires exactly 7.5 ms later, on every host and at any point in the run.
 *
 * Invariants:
 * - Time never decreases, and only one event runs at a time.
 * - No event runs after the incarnation that scheduled it has ended.
 * - An event's microtasks finish before the next event starts, except under `runSync`.
 * - A run ends at its first failure, or when it exceeds its event or virtual-time budget.
 */

import { isThenable } from '@ds/internal';
import { SimulationError } from '../errors.ts';
import { enter, type GuardedHost, guardGlobals } from './determinism-guard.ts';
import { type EventHost, type EventKind, EventQueue, type Owner, SimEvent } from './event-queue.ts';
import { everyTurn, interceptRejections, turnsAreAdjacent } from './scheduler.ts';
import { Trace } from './trace.ts';

const TICKS_PER_MS = 1024;

/** Rounds `timeMs` up to a whole tick. */
export function ceilToTick(timeMs: number): number {
  return Math.ceil(timeMs * TICKS_PER_MS) / TICKS_PER_MS;
}

/** The smallest step of virtual time, in ms. */
export const TICK_MS: number = 1 / TICKS_PER_MS;

export interface KernelOptions {
  readonly seed: number;
  readonly trace: boolean;
  readonly maxTraceEvents: number;
  readonly maxEventsPerInstant: number;
  readonly maxEvents: number;
  readonly maxVirtualMs: number;
  /** Lets node code use the host's clock, randomness and timers. */
  readonly allowNondeterminism: boolean;
  /** Captures a stack trace for each timer, for {@link Kernel.originOf}. */
  readonly keepOrigins: boolean;
  readonly onNodeError: ((error: SimulationError) => void) | undefined;
}

export interface RunOptions {
  readonly untilMs: number;
  /** Evaluated after every event. The run ends when it returns true. */
  readonly done?: (() => boolean) | undefined;
  readonly signal?: AbortSignal | undefined;
}

export class Kernel implements GuardedHost {
  readonly seed: number;
  readonly trace: Trace;
  readonly #queue = new EventQueue();
  readonly #options: KernelOptions;
  readonly #origins: WeakMap<SimEvent, Error> | undefined;
  #now = 0;
  #order = 0;
  #events = 0;
  #nodeEvents = 0;
  #eventsNow = 0;
  #current: Owner | undefined;
  #failure: SimulationError | undefined;
  #running = false;
  #closed = false;
  readonly #watchers: (() => SimulationError | undefined)[] = [];

  constructor(options: KernelOptions) {
    const { seed, trace, maxTraceEvents, keepOrigins } = options;
    this.seed = seed;
    this.#options = options;
    this.trace = new Trace(trace, maxTraceEvents);
    this.#origins = keepOrigins ? new WeakMap() : undefined;
  }

  get now(): number {
    return this.#now;
  }

  /** Number of events executed. */
  get events(): number {
    return this.#events;
  }

  /** Number of executed events that reached a node: messages, timers and syncs. */
  get nodeEvents(): number {
    return this.#nodeEvents;
  }

  get failure(): SimulationError | undefined {
    return this.#failure;
  }

  get running(): boolean {
    return this.#running;
  }

  /** Whether the currently executing code belongs to a node. */
  get isRunningNodeCode(): boolean {
    return this.#current !== undefined;
  }

  /** Schedules `fire` after `delayMs`, rounded up to a whole tick. */
  schedule(
    kind: EventKind,
    delayMs: number,
    owner: Owner | undefined,
    fire: () => unknown,
    machine: EventHost | undefined = owner?.machine,
  ): SimEvent {
    return this.scheduleAt(kind, this.#now + ceilToTick(delayMs), owner, fire, machine);
  }

  /** Like {@link schedule}, at an absolute time, which must be a whole tick and not in the past. */
  scheduleAt(
    kind: EventKind,
    at: number,
    owner: Owner | undefined,
    fire: () => unknown,
    machine: EventHost | undefined = owner?.machine,
  ): SimEvent {
    const event = new SimEvent(this.#queue, kind, at, this.#order++, owner, machine, fire);
    if (!this.#closed) this.#queue.push(event);
    if (kind === 'timer') this.#origins?.set(event, new Error('the timer was set here'));
    return event;
  }

  /**
   * Reschedules the events that were held while a machine was paused, for the current time and in
   * their original order. Events that had already waited in a slow machine's queue go first,
   * because they are older, and they do not queue a second time.
   */
  release(held: readonly SimEvent[]): void {
    for (const waited of [true, false]) {
      for (const event of held) {
        if (!event.pending || event.waited !== waited) continue;
        this.#reschedule(event, this.#now).waited = waited;
      }
    }
  }

  /** Runs `code` as part of `owner`, so that its errors are attributed to that owner. */
  runAs<T>(owner: Owner, code: () => T): T {
    const before = this.#current;
    this.#current = owner;
    const endGuard = this.#guard(true);
    const guest = enter(this.#options.allowNondeterminism ? undefined : this);
    try {
      return code();
    } finally {
      enter(guest);
      endGuard();
      this.#current = before;
    }
  }

  /** Runs `check` after every event. The first error that it returns ends the run. */
  watch(check: () => SimulationError | undefined): void {
    this.#watchers.push(check);
  }

  /** Attributes later errors of the current event to `owner`. */
  attributeTo(owner: Owner): void {
    this.#current = owner;
  }

  /**
   * Records an error thrown by simulated code. The first error ends the run, unless `onNodeError`
   * receives it. Errors from code of a node that has since crashed or stopped are ignored. Every
   * error except `SIM_VIOLATED` is wrapped in `SIM_NODE_FAILED`.
   */
  fail(cause: unknown, owner: Owner | undefined = this.#current): void {
    if (this.#failure !== undefined || (owner !== undefined && !owner.alive)) return;
    if (cause instanceof SimulationError && cause.code === 'SIM_VIOLATED') {
      this.#failure = cause;
      return;
    }
    const who = owner === undefined ? 'the world' : `node '${owner.machine.id}'`;
    const error = this.error('SIM_NODE_FAILED', `${who} threw`, {
      node: owner?.machine.id,
      cause,
    });
    const { onNodeError } = this.#options;
    if (owner !== undefined && onNodeError !== undefined) onNodeError(error);
    else this.#failure = error;
  }

  /**
   * Records that node code used a nondeterministic global. This ends the run even if the node
   * catches the error.
   */
  reportNondeterminism(what: string): SimulationError {
    const owner = this.#current;
    const error = this.error('SIM_REAL_WORLD', `node '${owner?.machine.id}' used ${what}`, {
      node: owner?.machine.id,
      cause: new Error(
        `${what} was used here; use the corresponding port of the node's environment`,
      ),
    });
    if (owner?.alive) this.#failure ??= error;
    return error;
  }

  /** Returns the stack trace of the call that set a timer, if origins are kept. */
  originOf(event: SimEvent): Error | undefined {
    return this.#origins?.get(event);
  }

  /** Creates an error that includes the seed, the virtual time and the cause. */
  error(
    code: SimulationError['code'],
    what: string,
    facts: { node?: string | undefined; cause?: unknown; property?: string } = {},
  ): SimulationError {
    const { cause } = facts;
    const why = cause === undefined ? '' : `: ${cause instanceof Error ? cause.message : cause}`;
    const message = `${what}, at ${this.#now} ms of seed ${this.seed}${why}`;
    return new SimulationError(code, message, { ...facts, seed: this.seed, atMs: this.#now });
  }

  /** Returns all pending events in no particular order. */
  pending(): Iterable<SimEvent> {
    return this.#queue.pending();
  }

  /** Runs events, draining microtasks after each. Resolves to whether `done` returned true. */
  run({ untilMs, done, signal }: RunOptions): Promise<boolean> {
    this.#begin();
    const endInterception = interceptRejections();
    const endGuard = this.#guard(turnsAreAdjacent);
    const onRejection = (reason: unknown): boolean => this.#takeRejection(reason);
    return new Promise<boolean>((resolve, reject) => {
      const end = (): void => {
        rest();
        endGuard();
        endInterception();
        this.#running = false;
      };
      const rest = (): void => {
        this.#current = undefined;
        enter(undefined);
      };
      const step = (): boolean => {
        try {
          const outcome = this.#advance(untilMs, done, signal);
          if (outcome === undefined) return true;
          end();
          resolve(outcome);
        } catch (error) {
          end();
          reject(error);
        }
        return false;
      };
      // Microtasks that the caller queued before this run execute before the first event.
      everyTurn({ step, rest, onRejection });
    });
  }

  /** Runs events without draining microtasks, for code that uses no promises. */
  runSync(untilMs: number): void {
    this.#begin();
    const endGuard = this.#guard(true);
    try {
      for (;;) {
        this.#throwIfFailed();
        const event = this.#nextBefore(untilMs);
        if (event === undefined) return;
        this.#dispatch(event);
      }
    } finally {
      enter(undefined);
      endGuard();
      this.#current = undefined;
      this.#running = false;
    }
  }

  /** Discards all pending events and ignores new ones. */
  close(): void {
    this.#closed = true;
    this.#queue.clear();
  }

  #begin(): void {
    if (this.#closed) throw this.error('SIM_CLOSED', 'the world is closed');
    if (this.#running) throw this.error('SIM_BUSY', 'the world is running already');
    this.#running = true;
    this.#current = undefined;
  }

  #guard(possible: boolean): () => void {
    return possible && !this.#options.allowNondeterminism ? guardGlobals() : () => {};
  }

  #takeRejection(reason: unknown): boolean {
    if (this.#current === undefined) return false;
    this.fail(reason);
    return true;
  }

  /** Runs one event and returns `undefined`, or returns the run's outcome if it is over. */
  #advance(
    untilMs: number,
    done: (() => boolean) | undefined,
    signal: AbortSignal | undefined,
  ): boolean | undefined {
    this.#current = undefined;
    for (;;) {
      this.#throwIfFailed();
      signal?.throwIfAborted();
      if (done?.()) return true;
      const event = this.#nextBefore(untilMs);
      if (event === undefined) return false;
      if (this.#dispatch(event)) return undefined;
    }
  }

  /** Evaluates the invariants and throws the first failure, if any. */
  #throwIfFailed(): void {
    for (const check of this.#watchers) this.#failure ??= check();
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Returns the next event up to `untilMs`. If there is none, advances time to `untilMs`. */
  #nextBefore(untilMs: number): SimEvent | undefined {
    const event = this.#queue.peek();
    const { maxVirtualMs } = this.#options;
    if (Math.min(event?.at ?? untilMs, untilMs) > maxVirtualMs) {
      throw (this.#failure ??= this.#budgetExceeded(`${maxVirtualMs} ms of virtual time`));
    }
    if (event !== undefined && event.at <= untilMs) {
      if (event.at > this.#now) {
        this.#now = event.at;
        this.#eventsNow = 0;
      }
      return event;
    }
    if (untilMs > this.#now && Number.isFinite(untilMs)) this.#now = untilMs;
    return undefined;
  }

  /** Runs the first event. Returns false if it was discarded, held or queued instead. */
  #dispatch(event: SimEvent): boolean {
    this.#queue.pop();
    const { owner, machine, kind } = event;
    if (owner !== undefined && !owner.alive) {
      event.settle();
      return false;
    }
    if (machine?.paused) {
      machine.held.push(event);
      return false;
    }
    if (machine !== undefined && !event.waited && isBusy(machine, this.#now)) {
      machine.freeAtMs = Math.max(machine.freeAtMs, this.#now) + ceilToTick(machine.eventMs);
      this.#reschedule(event, machine.freeAtMs).waited = true;
      return false;
    }
    event.settle();
    this.#events += 1;
    this.#eventsNow += 1;
    if (machine !== undefined && kind !== 'peer') this.#nodeEvents += 1;
    if (this.#eventsNow > this.#options.maxEventsPerInstant) this.#livelock(machine);
    if (this.#events > this.#options.maxEvents) {
      this.#failure ??= this.#budgetExceeded(`${this.#options.maxEvents} events`, machine);
    }
    this.trace.add(this.#now, machine === undefined ? -1 : machine.index, kind);
    this.#current = owner;
    if (!this.#options.allowNondeterminism) enter(this);
    try {
      const result = event.fire();
      if (isThenable(result)) result.then(undefined, (error) => this.fail(error, owner));
    } catch (error) {
      this.fail(error, owner);
    }
    return true;
  }

  /** Reschedules an event that has been removed from the queue. */
  #reschedule(event: SimEvent, at: number): SimEvent {
    // Whoever scheduled the event can cancel only the original, so the rescheduled copy checks that
    // the original is still pending before it fires.
    const fire = (): unknown => {
      if (!event.pending) return undefined;
      event.settle();
      return event.fire();
    };
    return this.scheduleAt(event.kind, at, event.owner, fire, event.machine);
  }

  #budgetExceeded(budget: string, machine?: EventHost): SimulationError {
    const last = machine === undefined ? '' : `; the last event was on node '${machine.id}'`;
    return this.error('SIM_ENDLESS', `the scenario has not ended within ${budget}${last}`, {
      node: machine?.id,
    });
  }

  #livelock(machine: EventHost | undefined): void {
    const who = machine === undefined ? 'the world' : `node '${machine.id}'`;
    const what = `${this.#eventsNow} events at one instant; the last on ${who}: time stands still`;
    this.#failure ??= this.error('SIM_STUCK', what, { node: machine?.id });
  }
}

/** Whether an event must queue, because the machine is slow or still has a backlog. */
function isBusy({ eventMs, freeAtMs }: EventHost, now: number): boolean {
  return eventMs > 0 || freeAtMs >= now;
}
