/** A program that implements the ports, and hands its implementations to the packages. */
import type { Clock } from '@ds/clock';
import { type KvStateMachine, openKvStateMachine } from '@ds/raft';
import { RateLimiter } from '@ds/ratelimit';
import type { KeyValueStore } from '@ds/storage';
import type { Transport } from '@ds/transport';

const clock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  setTimer(delayMs, fire) {
    const timer = setTimeout(fire, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};
export const limiter: RateLimiter = new RateLimiter({ limit: 1, per: 'second', clock });

export function openLogged(inner: KeyValueStore, log: string[]): Promise<KvStateMachine> {
  const store: KeyValueStore = {
    maxKeyBytes: inner.maxKeyBytes,
    maxValueBytes: inner.maxValueBytes,
    get: (key) => inner.get(key),
    range: (bounds) => inner.range(bounds),
    write(batch, options) {
      log.push(...batch.map(({ type }) => type));
      return inner.write(batch, options);
    },
    snapshot: () => inner.snapshot(),
    status: () => ({ state: 'open', bytes: 0, snapshots: 0 }),
    sync: () => inner.sync(),
    close: () => inner.close(),
    [Symbol.asyncDispose]: () => inner.close(),
  };
  return openKvStateMachine({ store, apply: (_, command) => command });
}

export function withPrefix(inner: Transport, prefix: string): Transport {
  return { ...inner, channel: (name, decode) => inner.channel(prefix + name, decode) };
}
