/**
 * Drives the simulation from the host's event loop.
 *
 * Node code uses promises, whose continuations run as microtasks. Each simulated event gets its own
 * macrotask (a "turn"), so all its microtasks finish, in the order that the language specifies,
 * before the next event starts.
 *
 * Cost: one macrotask per event. Macrotasks are queued in batches, because the host runs a batch
 * back to back, with microtasks and rejection handling in between, whereas a full event-loop
 * iteration costs ten times as much. The batch size doubles from 1, so short runs waste few turns.
 * Other host work waits for at most {@link MAX_BATCH} turns.
 */
import { builtinModule } from '@ds/internal';

/** Receives an unhandled rejection. Returns false if it does not belong to the world. */
export type RejectionListener = (reason: unknown) => boolean;

const MAX_BATCH = 256;

// Captured now, because determinism-guard.ts replaces the global while a world runs.
const immediate = typeof setImmediate === 'function' && !hasStubs() ? setImmediate : undefined;

/** In Next.js middleware, Node's functions and `MessageChannel` exist, but only throw. */
function hasStubs(): boolean {
  return 'process' in globalThis && builtinModule('node:timers') === undefined;
}

/** Whether only microtasks can run between the macrotasks of one batch. */
export const turnsAreAdjacent: boolean = immediate !== undefined;

const nextTurn: (next: () => void) => void =
  immediate === undefined ? nextTurnByMessage() : (next) => void immediate(next);

/** Resolves once the microtask queue has drained. */
export function takeTurn(): Promise<void> {
  return new Promise(nextTurn);
}

/** Callbacks for {@link everyTurn}. They must not throw. */
export interface Turns {
  /** Called once per macrotask until it returns false. */
  readonly step: () => boolean;
  /** Called at the end of each batch, before unrelated host code may run. */
  readonly rest: () => void;
  /** Receives the unhandled rejections since the previous step. */
  readonly onRejection: RejectionListener;
}

/**
 * Runs each step in its own macrotask. The microtask queue is empty before each `step` and `rest`.
 */
export function everyTurn({ step, rest, onRejection }: Turns): void {
  let batch = 1;
  let left = 0;
  let over = false;
  const turn = (): void => {
    left -= 1;
    blamed = onRejection;
    if (left > 0) {
      if (!over) over = !step();
      return;
    }
    rest();
    if (!over) queue();
  };
  const queue = (): void => {
    left = batch + 1;
    for (let i = 0; i <= batch; i += 1) nextTurn(turn);
    batch = Math.min(batch * 2, MAX_BATCH);
  };
  blamed = onRejection;
  queue();
}

/** Schedules macrotasks through a MessageChannel, because browsers lack `setImmediate`. */
function nextTurnByMessage(): (next: () => void) => void {
  // workerd may lack that too, but its timers have no minimum delay.
  if (typeof MessageChannel !== 'function' || 'WebSocketPair' in globalThis || hasStubs()) {
    const timeout = setTimeout;
    return (next) => void timeout(next, 0);
  }
  const waiting: (() => void)[] = [];
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => waiting.shift()?.();
  return (next) => {
    waiting.push(next);
    port2.postMessage(undefined);
  };
}

type HostListener = (reason: unknown, promise: unknown) => void;

interface Host {
  on(event: 'unhandledRejection', listener: HostListener): void;
  off(event: 'unhandledRejection', listener: HostListener): void;
  listeners(event: 'unhandledRejection'): HostListener[];
}

let blamed: RejectionListener | undefined;
let running = 0;
let displaced: readonly HostListener[] = [];

/**
 * Routes unhandled rejections to the running world until the returned function is called.
 *
 * A crashed node cannot handle the rejections of its last calls, so the world drops those. It
 * attributes the rejections of live nodes to them and forwards the rest to the original listeners.
 * The host reports a rejection at the end of the macrotask in which it occurred, which identifies
 * the responsible event. In browsers nothing is intercepted.
 */
export function interceptRejections(): () => void {
  const host = (globalThis as { process?: Partial<Host> }).process as Host | undefined;
  if (host?.listeners === undefined || hasStubs()) return () => {};
  running += 1;
  if (running === 1) {
    displaced = host.listeners('unhandledRejection');
    for (const listener of displaced) host.off('unhandledRejection', listener);
    host.on('unhandledRejection', intercept);
  }
  return () => {
    running -= 1;
    if (running > 0) return;
    host.off('unhandledRejection', intercept);
    for (const listener of displaced) host.on('unhandledRejection', listener);
    displaced = [];
  };
}

function intercept(reason: unknown, promise: unknown): void {
  if (blamed?.(reason)) return;
  // With no other listener, raise an uncaught exception, as the host would.
  if (displaced.length === 0) throw reason;
  for (const listener of displaced) listener(reason, promise);
}
