export { auxiliary } from './auxiliary-channel.ts';
export {
  ChannelTable,
  type ChannelTableOptions,
  checkNodeId,
  type HandlerErrorListener,
  Listeners,
} from './channel-table.ts';
export { isTracingRequests } from './diagnostics.ts';
export { TransportError, type TransportErrorCode, type TransportErrorOptions } from './errors.ts';
export {
  Requests,
  type RequestsInit,
  type RequestsOptions,
  type RequestsStatus,
} from './requests.ts';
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
export { copyPlain, MAX_PLAIN_DEPTH, measurePlain } from './transport.ts';
export { zeroCopy } from './zero-copy-channel.ts';
