export { type ClientDoor, type ClientDoorStatus, openClientDoor } from './client-door.ts';
export type {
  ClientDoorOptions,
  ClientIdentity,
  ClientOpening,
  ClientOpeningSignal,
} from './client-door-options.ts';
export {
  WebSocketTransportError,
  type WebSocketTransportErrorCode,
  type WebSocketTransportErrorOptions,
} from './errors.ts';
export type {
  ListenOn,
  OwnPort,
  ServerTls,
  SharedServer,
  UpgradingServer,
} from './listen-options.ts';
export {
  type ClientTransport,
  type ClientTransportOptions,
  openClientTransport,
} from './node-client.ts';
export type { OpeningRequest } from './opening-request.ts';
export type { WebSocketTransportOptions } from './options.ts';
export type { PeerLink } from './peering.ts';
export type { ProblemListener } from './problem.ts';
export type { RefusalReason } from './refusal.ts';
export type { DialTls } from './tls-options.ts';
export {
  openWebSocketTransport,
  type WebSocketTransport,
  type WebSocketTransportStatus,
} from './websocket-transport.ts';
