/** What every limiter answers, whatever its algorithm and wherever it counts. */
import { type Validator, validator } from '@ds/internal';

/** The answer to one request. */
export interface Decision {
  readonly allowed: boolean;
  /** What the key may still take at this moment. */
  readonly remaining: number;
  /**
   * Whole ms to wait until the same request is allowed, if nobody else takes anything meanwhile.
   * 0 when it is allowed, Infinity when it costs more than the key may ever take at once. JSON has
   * no Infinity, and makes it null.
   */
  readonly retryAfterMs: number;
  /** Whole ms until everything is available again, if nobody takes anything meanwhile. */
  readonly resetAfterMs: number;
}

/** Limiters of other makers are welcome, so their answers are checked. */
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

/** A limiter that may have to ask somebody else first. */
export interface AsyncLimiter {
  /** What is allowed in the long run; told to clients in the headers of responses. */
  readonly policy: { readonly limit: number; readonly windowMs: number };
  /** Takes `cost` for `key` if there is that much, and nothing otherwise. @param cost default 1 */
  decide(key: string, cost?: number): Decision | Promise<Decision>;
}

/** A limiter that answers at once. */
export interface Limiter extends AsyncLimiter {
  decide(key: string, cost?: number): Decision;
  /** What `decide` would answer. Takes nothing. */
  peek(key: string, cost?: number): Decision;
  /** Gives back what was taken and not used. */
  refund(key: string, cost?: number): void;
}
