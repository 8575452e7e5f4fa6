import { CodedError } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { RefusalReason } from './connection/close-reason.ts';

/** Error codes, documented in docs/errors.md. */
export type WebSocketTransportErrorCode =
  | 'WS_TRANSPORT_PORT_IN_USE'
  | 'WS_TRANSPORT_CANNOT_LISTEN'
  | 'WS_TRANSPORT_NOT_CONNECTED'
  | 'WS_TRANSPORT_UNTRUSTED'
  | 'WS_TRANSPORT_REFUSED'
  | 'WS_TRANSPORT_UNDECODABLE';

/** The facts that a {@link WebSocketTransportError} carries. */
export interface WebSocketTransportErrorOptions extends ErrorOptions {
  /** The affected peer, if known. */
  readonly peer?: NodeId | undefined;
  /** Set if one side rejected the other. */
  readonly reason?: RefusalReason | undefined;
}

/** The error class of this package; match on `code`. Sending throws `TransportError` instead. */
export class WebSocketTransportError extends CodedError<WebSocketTransportErrorCode> {
  protected static override readonly codePrefix = 'WS_TRANSPORT_';
  override readonly name = 'WebSocketTransportError';
  /** The affected peer, if known. */
  readonly peer: NodeId | undefined;
  /** Set if one side rejected the other. */
  readonly reason: RefusalReason | undefined;

  constructor(
    code: WebSocketTransportErrorCode,
    message: string,
    { peer, reason, ...options }: WebSocketTransportErrorOptions = {},
  ) {
    super(code, message, options);
    this.peer = peer;
    this.reason = reason;
  }
}
