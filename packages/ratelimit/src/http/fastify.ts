/** For Fastify. */
import { besides } from './response.ts';
import type { IncomingRequest } from './client-address.ts';
import { type GateOptions, gate, type Limit } from './rate-limit-request.ts';

/** The parts of Fastify's request and reply that a limit needs. */
export interface FastifyRequest {
  readonly raw: IncomingRequest;
}

export interface FastifyReply {
  code(status: number): unknown;
  getHeader(name: string): unknown;
  header(name: string, value: string): unknown;
  send(body: string): unknown;
}

/** A hook, as in `app.addHook('onRequest', rateLimitFastify({ limit: 100, per: 'minute' }))`. */
export function rateLimitFastify<Request extends FastifyRequest = FastifyRequest>(
  limit: Limit,
  options?: GateOptions<Request>,
): (request: Request, reply: FastifyReply) => Promise<unknown> {
  const decide = gate('rateLimitFastify', limit, options, ({ raw }) => raw);
  return async (request, reply) => {
    const { headers, refusal } = await decide(request);
    for (const name in headers) {
      reply.header(name, besides(reply.getHeader(name), name, headers[name]!));
    }
    if (!refusal) return undefined;
    reply.code(refusal.status);
    // An async hook that has answered returns the reply, or Fastify would go on to the route.
    reply.send(refusal.body);
    return reply;
  };
}
