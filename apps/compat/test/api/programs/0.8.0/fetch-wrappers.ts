/** A program that derives its types from the wrapper of Fetch handlers. */
import { type Handler, rateLimitFetch } from '@ds/ratelimit/http';

export const asHandler = (limited: ReturnType<typeof rateLimitFetch>): Handler<[]> => limited;

export function limitAll(...given: Parameters<typeof rateLimitFetch<[]>>): Handler<[]> {
  return rateLimitFetch(...given);
}

export const unlimited: typeof rateLimitFetch =
  (handler) =>
  async (request, ...rest) =>
    handler(request, ...rest);
