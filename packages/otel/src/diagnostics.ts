/** Access to the process: its diagnostics channels, and the instrumentations that share them. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';

export type Listeners = ReadonlyMap<string, (message: unknown) => void>;

/** Global, so that the ESM and CommonJS copies of this package see each other. */
const OPEN = Symbol.for('@ds/otel: open instrumentations');

/**
 * Subscribes `listeners` in place of those of any earlier call, so that nothing is recorded twice.
 * The earlier listeners resume when these are released.
 */
export function takeChannels(listeners: Listeners): { hasReplaced: boolean; release(): void } {
  const open = ((globalThis as { [OPEN]?: Listeners[] })[OPEN] ??= []);
  const change = (edit: () => void): void => {
    for (const [name, listener] of open.at(-1) ?? []) unsubscribe(name, listener);
    edit();
    for (const [name, listener] of open.at(-1) ?? []) subscribe(name, listener);
  };
  change(() => open.push(listeners));
  return {
    hasReplaced: open.length > 1,
    release: () => change(() => open.splice(open.indexOf(listeners), 1)),
  };
}

/** Calls `check` periodically. Unlike a `Clock`'s timer, this does not keep the process alive. */
export function poll(intervalMs: number, check: () => void): () => void {
  const timer = setInterval(check, intervalMs);
  timer.unref();
  return () => clearInterval(timer);
}
