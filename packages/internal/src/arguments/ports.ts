/**
 * Validators for the ports. Each requires only the methods that its users call, so that a partial
 * implementation is accepted wherever it works. This package cannot import the ports' types.
 */
import type { Validator } from './check.ts';
import { object } from './validators.ts';

type Port = Record<string, unknown>;

/**
 * Ports that a component accepts even if it has no use for them, so that one object of ports fits
 * all components. A component that uses one declares it again, and says what for.
 */
export interface SharedPorts {
  /** Returns a number in [0, 1). @default Math.random, if the component draws any */
  readonly random?: (() => number) | undefined;
  /** Is told of problems that no call can report. @default a warning, if the component has any */
  readonly onProblem?: ((problem: string) => void) | undefined;
}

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

/**
 * A `KeyValueStore` that can read and write, and has these further methods. A typed view has them
 * too, so pass the value through {@link byteStore} or {@link withByteStore} before using it.
 */
export function keyValueStore(...methods: readonly ('snapshot' | 'sync')[]): Validator {
  return object<Port>('a KeyValueStore', 'get', 'range', 'write', ...methods);
}

/** A `TypedStore` of `@ds/storage`, such as the result of `openLsm`. */
interface View<Store> {
  handOver(): Store;
}

type Bytes<Given> = Given extends View<infer Store> ? Store : Given;

/** `Options`, once a typed view among them has been replaced with its store of bytes. */
export type WithByteStore<Options> = {
  [Name in keyof Options]: Name extends 'store' ? Bytes<Options[Name]> : Options[Name];
};

export function isTypedView(value: unknown): boolean {
  const { encoding, store, maxKeyBytes } = Object(value) as Port;
  return typeof encoding === 'string' && store !== undefined && maxKeyBytes === undefined;
}

/** Returns the store of bytes below a typed view, which would encode them again, or else `given`. */
export function byteStore<Given>(given: Given): Bytes<Given> {
  return (isTypedView(given) ? (given as View<unknown>).handOver() : given) as Bytes<Given>;
}

/** Applies {@link byteStore} to the option `store`. */
export function withByteStore<Options extends { readonly store?: unknown }>(
  options: Options,
): WithByteStore<Options> {
  const store: unknown = byteStore(options.store);
  return (store === options.store ? options : { ...options, store }) as WithByteStore<Options>;
}
