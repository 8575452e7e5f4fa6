/**
 * Validators for the ports. Each requires only the methods that its users call, so that a partial
 * implementation is accepted wherever it works. This package cannot import the ports' types.
 */
import type { Validator } from './check.ts';
import { object } from './validators.ts';

type Port = Record<string, unknown>;

export const CLOCK: Validator = /* @__PURE__ */ object<Port>(
  'a Clock',
  'now',
  'monotonic',
  'setTimer',
);

/** For code that never reads the wall clock. */
export const MONOTONIC_CLOCK: Validator = /* @__PURE__ */ object<Port>(
  'a Clock',
  'monotonic',
  'setTimer',
);

export const TRANSPORT: Validator = /* @__PURE__ */ object<Port>(
  'a Transport',
  'channel',
  'onPeer',
);

/** For code that also lists the connected peers. */
export const TRANSPORT_WITH_PEERS: Validator = /* @__PURE__ */ object<Port>(
  'a Transport',
  'channel',
  'peers',
  'onPeer',
);

/** A `KeyValueStore` that can read and write, and has these further methods. */
export function keyValueStore(...methods: readonly ('snapshot' | 'sync')[]): Validator {
  return object<Port>('a KeyValueStore', 'get', 'range', 'write', ...methods);
}
