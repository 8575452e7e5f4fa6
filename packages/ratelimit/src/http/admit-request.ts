/**
 * Framework-independent admission control: limits concurrent requests, and under overload sheds
 * those with the lowest priority first.
 */
import { argument, checkOptions, type Fields, object, oneOf, syncFunction } from '@ds/internal';
import type { Priority } from '../concurrency/codel-queue.ts';
import {
  ConcurrencyLimiter,
  type ConcurrencyLimiterOptions,
} from '../concurrency/concurrency-limiter.ts';
import { requestShed } from '../diagnostics.ts';
import { RateLimitError } from '../errors.ts';
import { invokeSync } from '../invoke-callback.ts';
import { detectPerRequestLimiter } from '../warnings.ts';
import { POLICY_NAME } from './rate-limit-request.ts';
import { overloaded, type Refusal } from './response.ts';

/** The options of {@link shedLoad} and its equivalents for other servers. */
export interface ShedOptions<Request> {
  /** Returns the request's priority. Must be synchronous. @default 'normal' */
  readonly priority?: (request: Request) => Priority;
  /** The policy's name in error responses. @default 'default' */
  readonly name?: string;
}

const FIELDS: Fields<ShedOptions<never>> = { priority: syncFunction, name: POLICY_NAME };
const LIMITER = object<ConcurrencyLimiter>('a ConcurrencyLimiter', 'run', 'status');
const PRIORITY = oneOf<Priority>('high', 'normal', 'low');

/** The handler's result, or the error response for a shed request. */
export type Served<Result> = { readonly result: Result } | { readonly shed: Refusal };

/** Thrown for a 5xx status, so that the adaptive limit counts it as a failure. */
class Failed<Result> {
  readonly result: Result;
  constructor(result: Result) {
    this.result = result;
  }
}

/**
 * @param who the public function to name in errors
 * @param isReentrant whether a request can reach the same limiter again while it is being served;
 *   if false, a repeated request object counts as a new request
 * @returns a function that calls `serve` once the request has a slot, and holds it until
 *   `serve` settles. A request whose `signal` aborts leaves the queue, and counts as shed.
 */
export function admitRequest<Request extends object>(
  who: string,
  limit: ConcurrencyLimiterOptions | ConcurrencyLimiter,
  options: ShedOptions<Request> | undefined,
  isReentrant = true,
): <Result>(
  request: Request,
  serve: () => Promise<Result>,
  statusOf: (result: Result) => number,
  signal: AbortSignal | undefined,
) => Promise<Served<Result>> {
  const checked = checkOptions(who, options, FIELDS as Fields<ShedOptions<Request>>);
  const { priority: priorityOf = () => 'normal', name = 'default' } = checked;
  const isLimiter = typeof limit === 'object' && limit !== null && 'run' in limit;
  const limiter = isLimiter
    ? argument(`${who}: the limit`, limit, LIMITER)
    : new ConcurrencyLimiter(limit);
  // If the middleware is mounted twice, a request must not wait for the slot that it already holds.
  const begun = new WeakSet<object>();
  const watch = isLimiter ? undefined : detectPerRequestLimiter(who);
  return async (request, serve, statusOf, signal) => {
    watch?.();
    if (isReentrant && begun.has(request)) return { result: await serve() };
    const priority = invokeSync(who, 'priority', priorityOf, request, PRIORITY);
    let hasStarted = false;
    const work = async () => {
      hasStarted = true;
      begun.add(request);
      const result = await serve().finally(() => begun.delete(request));
      if (statusOf(result) >= 500) throw new Failed(result);
      return { result };
    };
    try {
      return await limiter.run(work, signal ? { priority, signal } : { priority });
    } catch (error) {
      if (error instanceof Failed) return { result: error.result };
      const isShed = error instanceof RateLimitError && error.code === 'RATELIMIT_OVERLOADED';
      const hasLeft = !hasStarted && signal?.aborted;
      if (!isShed && !hasLeft) throw error;
      if (isShed && requestShed.hasSubscribers) requestShed.publish({ name, priority });
      return { shed: overloaded(name) };
    }
  };
}
