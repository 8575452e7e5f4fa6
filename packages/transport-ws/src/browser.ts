export type { BrowserTransportOptions } from './client/browser-options.ts';
export type { WebSocketConstructor, WebSocketLike } from './client/browser-socket.ts';
export {
  type BrowserTransport,
  type BrowserTransportStatus,
  openBrowserTransport,
} from './client/browser-transport.ts';
export type { Carrier } from './client/carrier-fallback.ts';
export type { NodeLink } from './client/outbound-client.ts';
export type { RefusalReason } from './connection/close-reason.ts';
export type { ProblemListener } from './connection/connection-errors.ts';
export { WebSocketTransportError } from './errors.ts';
