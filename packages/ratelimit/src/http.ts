export type { ShedOptions } from './http/admit-request.ts';
export type { Limit, RequestLimit } from './http/choose-limiter.ts';
export { addressKey, clientAddress, type IncomingRequest } from './http/client-address.ts';
export { ExpressStore, type ExpressStoreOptions } from './http/express-store.ts';
export {
  type FastifyReply,
  type FastifyRequest,
  rateLimitFastify,
} from './http/fastify.ts';
export { type HonoContext, rateLimitFetch, rateLimitHono } from './http/fetch.ts';
export type { Handler } from './http/fetch-handler.ts';
export { type KoaContext, rateLimitKoa, shedLoadKoa } from './http/koa.ts';
export { type NodeMiddleware, type OutgoingResponse, rateLimit } from './http/node.ts';
export type { GateOptions } from './http/rate-limit-request.ts';
export type { ClosingResponse } from './http/request-end.ts';
export type { DeniedResponse } from './http/response.ts';
export {
  type Capacity,
  shedLoad,
  shedLoadFastify,
  shedLoadFetch,
  shedLoadHono,
} from './http/shed-load.ts';
