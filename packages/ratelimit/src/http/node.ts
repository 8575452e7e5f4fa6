/** For `node:http`, Express, Connect, and whatever else calls `(request, response, next)`. */
import { argument, callable } from '@ds/internal';
import { errorOf } from '../invoke-callback.ts';
import { besides } from './response.ts';
import type { IncomingRequest } from './client-address.ts';
import { type GateOptions, gate, type Limit } from './rate-limit-request.ts';

export interface OutgoingResponse {
  statusCode: number;
  readonly headersSent?: boolean;
  getHeader?(name: string): unknown;
  setHeader(name: string, value: string): unknown;
  end(body: string): unknown;
}

export type NodeMiddleware<
  Request extends IncomingRequest,
  Response extends OutgoingResponse = OutgoingResponse,
> = (request: Request, response: Response, next: (error?: unknown) => void) => void;

/**
 * Calls `next` for requests within the limit, and answers the others itself: by a 429 with
 * `Retry-After`. As in `app.use(rateLimit({ limit: 100, per: 'minute' }))`.
 */
export function rateLimit<Request extends IncomingRequest = IncomingRequest>(
  limit: Limit,
  options?: GateOptions<Request>,
): NodeMiddleware<Request> {
  const decide = gate('rateLimit', limit, options, (request) => request);
  return (request, response, next) => {
    argument('rateLimit: next', next, callable);
    const answer = ({ headers, refusal }: Awaited<ReturnType<typeof decide>>): void => {
      for (const name in headers) {
        response.setHeader(name, besides(response.getHeader?.(name), name, headers[name]!));
      }
      if (refusal) {
        response.statusCode = refusal.status;
        response.end(refusal.body);
      } else {
        next();
      }
    };
    const fail = (thrown: unknown): void => next(errorOf('rateLimit', thrown));
    let decided: ReturnType<typeof decide>;
    try {
      decided = decide(request);
    } catch (error) {
      return fail(error);
    }
    if (!('then' in decided)) return answer(decided);
    // Somebody may have answered while the limiter was asked, such as a time limit of the server.
    decided.then((late) => {
      if (!response.headersSent) answer(late);
    }, fail);
  };
}
