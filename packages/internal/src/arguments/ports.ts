/**
 * Validators for the ports. Each requires only the methods that its users call, so that a partial
 * implementation is accepted wherever it works. This package cannot import the ports' types.
 */
import type { Validator } from './check.ts';
import { object, validator } from './validators.ts';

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
  const kind = "a KeyValueStore (openLsmStore's bytes, not openLsm's typed view)";
  const { words, accepts } = object<Port>(kind, 'get', 'range', 'write', ...methods);
  return validator(words, (value) => accepts(value) && !isTypedView(value as Port));
}

/** A typed view has the same methods, and would encode the caller's bytes a second time. */
function isTypedView({ encoding, store, maxKeyBytes }: Port): boolean {
  return typeof encoding === 'string' && store !== undefined && maxKeyBytes === undefined;
}
