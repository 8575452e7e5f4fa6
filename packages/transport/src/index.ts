export {
  ChannelTable,
  type ChannelTableOptions,
  checkNodeId,
  type HandlerErrorListener,
} from './channel-table.ts';
export { TransportError, type TransportErrorCode, type TransportErrorOptions } from './errors.ts';
export { Requests, type RequestsInit, type RequestsStatus } from './requests.ts';
export type { RequestOptions } from './rpc-client.ts';
export type { RequestContext, RequestHandler } from './rpc-server.ts';
export type {
  Channel,
  DroppedCounts,
  NodeId,
  PeerEvent,
  Rejection,
  SendResult,
  Transport,
  TransportStatus,
  Unsubscribe,
} from './transport.ts';
export { copyPlain } from './transport.ts';
