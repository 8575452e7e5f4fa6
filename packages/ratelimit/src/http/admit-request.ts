/**
 * Load shedding in front of a server: so many requests at a time, and when more come than can be
 * served, the less important are told so at once. The same for every framework.
 */
import { argument, checkOptions, type Fields, object, oneOf, syncFunction } from '@ds/internal';
import { ask } from '../invoke-callback.ts';
import {
  ConcurrencyLimiter,
  type ConcurrencyLimiterOptions,
} from '../concurrency/concurrency-limiter.ts';
import type { Priority } from '../concurrency/wait-queue.ts';
import { RateLimitError } from '../errors.ts';
import { watchForNew } from './warnings.ts';
import { type Answer, overloaded } from './response.ts';
import { POLICY_NAME } from './rate-limit-request.ts';

export interface ShedOptions<Request> {
  /** How important a request is; answers at once. @default 'normal' for all */
  readonly priority?: (request: Request) => Priority;
  /** What the policy is called in errors. @default 'default' */
  readonly name?: string;
}

const FIELDS: Fields<ShedOptions<never>> = { priority: syncFunction, name: POLICY_NAME };
const LIMITER = object<ConcurrencyLimiter>('a ConcurrencyLimiter', 'run', 'status');
const PRIORITY = oneOf<Priority>('high', 'normal', 'low');

/** What a request got when its turn came, or what to tell it instead of serving it. */
export type Served<Result> = { readonly result: Result } | { readonly shed: Required<Answer> };

/** Whatever a server answers by a status from 500 on counts against the adaptive limit. */
class Failed<Result> {
  readonly result: Result;
  constructor(result: Result) {
    this.result = result;
  }
}

/**
 * @param who the function that its user called
 * @param mayStandTwice whether a request can meet the same limit again while it is served; without
 *   that, the same object that comes again is another request
 * @returns calls `serve` when it is a request's turn; the place is taken until that has ended
 */
export function turnOf<Request extends object>(
  who: string,
  limit: ConcurrencyLimiterOptions | ConcurrencyLimiter,
  options: ShedOptions<Request> | undefined,
  mayStandTwice = true,
): <Result>(
  request: Request,
  serve: () => Promise<Result>,
  statusOf: (result: Result) => number,
) => Promise<Served<Result>> {
  const checked = checkOptions(who, options, FIELDS as Fields<ShedOptions<Request>>);
  const { priority: priorityOf = () => 'normal', name = 'default' } = checked;
  const isLimiter = typeof limit === 'object' && limit !== null && 'run' in limit;
  const limiter = isLimiter
    ? argument(`${who}: the limit`, limit, LIMITER)
    : new ConcurrencyLimiter(limit);
  // One that stands twice on a request's way must not wait for a place that the request itself has.
  const begun = new WeakSet<object>();
  const watch = isLimiter ? undefined : watchForNew(who);
  return async (request, serve, statusOf) => {
    watch?.();
    if (mayStandTwice && begun.has(request)) return { result: await serve() };
    const priority = ask(who, 'priority', priorityOf, request, PRIORITY);
    const work = async () => {
      begun.add(request);
      const result = await serve().finally(() => begun.delete(request));
      if (statusOf(result) >= 500) throw new Failed(result);
      return { result };
    };
    try {
      return await limiter.run(work, { priority });
    } catch (error) {
      if (error instanceof Failed) return { result: error.result };
      const isShed = error instanceof RateLimitError && error.code === 'RATELIMIT_OVERLOADED';
      if (!isShed) throw error;
      return { shed: overloaded(name) };
    }
  };
}
