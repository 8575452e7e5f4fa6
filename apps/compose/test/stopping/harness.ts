/** Observes a `close` in simulated time: how it ends, how long it takes, and which timers it leaves. */
import type { Clock } from '@ds/clock';
import { World } from '@ds/sim';
import { onTestFinished } from 'vitest';

export interface Closable {
  close(options?: { readonly signal: AbortSignal }): unknown;
}

export interface Outcome<T = unknown> {
  readonly value?: T;
  readonly error?: Error & { readonly code?: string; readonly unconfirmed?: number };
  readonly tookMs: number;
}

export const DEADLINE: Error = new Error('the deadline has passed');

export function createWorld(seed = 1): World {
  const world = new World({ seed });
  onTestFinished(() => world.close());
  return world;
}

/** The simulated counterpart of `AbortSignal.timeout`. */
export function timeout(world: World, delayMs: number): AbortSignal {
  const controller = new AbortController();
  world.after(delayMs, () => controller.abort(DEADLINE));
  return controller.signal;
}

/** Runs the world until `work` has settled, and fails if that takes more than a minute. */
export async function settle<T>(world: World, work: T): Promise<Outcome<Awaited<T>>> {
  const startMs = world.now;
  let outcome: Outcome<Awaited<T>> | undefined;
  Promise.resolve(work).then(
    (value) => (outcome = { value, tookMs: world.now - startMs }),
    (error) => (outcome = { error, tookMs: world.now - startMs }),
  );
  await world.runUntil(() => outcome !== undefined, { withinMs: 60_000 });
  return outcome!;
}

/** A clock that lists the delays of its pending timers, each of which would keep a process alive. */
export function watchedClock(clock: Clock): Clock & { pending(): number[] } {
  const timers = new Set<{ readonly delayMs: number }>();
  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic(),
    pending: () => [...timers].map(({ delayMs }) => delayMs),
    setTimer(delayMs, fire) {
      const entry = { delayMs };
      timers.add(entry);
      const timer = clock.setTimer(delayMs, () => {
        timers.delete(entry);
        fire();
      });
      return {
        cancel() {
          timers.delete(entry);
          timer.cancel();
        },
      };
    },
  };
}
