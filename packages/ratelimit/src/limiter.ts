/** Interfaces shared by all limiters, regardless of algorithm and storage. */
import { type Validator, validator } from '@ds/internal';

/** The outcome of one request. */
export interface Decision {
  /** Whether the cost was available. A denial consumes nothing. */
  readonly allowed: boolean;
  /** Cost that the key may still consume now. */
  readonly remaining: number;
  /**
   * Integer ms until the same request would be allowed, assuming no other requests. 0 if it is
   * allowed, and `Infinity` (`null` in JSON) if its cost exceeds the capacity.
   */
  readonly retryAfterMs: number;
  /** Integer ms until the full capacity is available, assuming no other requests. */
  readonly resetAfterMs: number;
}

/** Validates decisions, which may come from third-party limiters. */
export const DECISION: Validator<Decision> = /* @__PURE__ */ validator(
  '{ allowed, remaining, retryAfterMs, resetAfterMs }: true or false, and three numbers',
  (value) => {
    const { allowed, remaining, retryAfterMs, resetAfterMs } = (value ?? {}) as Partial<Decision>;
    return (
      typeof allowed === 'boolean' &&
      typeof remaining === 'number' &&
      typeof retryAfterMs === 'number' &&
      typeof resetAfterMs === 'number'
    );
  },
);

/** A limiter whose decisions may be asynchronous. */
export interface AsyncLimiter {
  /** The sustained rate, which the middleware reports in response headers. */
  readonly policy: { readonly limit: number; readonly windowMs: number };
  /**
   * Consumes `cost` (default 1) for `key` if it is available, and otherwise consumes nothing. A key
   * has at most 1,024 characters, and a cost is a non-negative integer.
   */
  decide(key: string, cost?: number): Decision | Promise<Decision>;
}

/** A synchronous limiter. */
export interface Limiter extends AsyncLimiter {
  decide(key: string, cost?: number): Decision;
  /** Like `decide`, but consumes nothing. */
  peek(key: string, cost?: number): Decision;
  /** Returns cost that was consumed but not used. */
  refund(key: string, cost?: number): void;
}

/** Reads a private function of a limiter, past the `get` trap of a proxy that wraps its methods. */
export function hookOf<Hook>(limiter: AsyncLimiter, name: symbol): Hook | undefined {
  if (!(name in limiter)) return undefined;
  // A proxy that creates its limiter on first use has no properties of its own.
  return Object.getOwnPropertyDescriptor(limiter, name)?.value ?? Reflect.get(limiter, name);
}
