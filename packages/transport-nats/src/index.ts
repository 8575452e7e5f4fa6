export { type DropReason, NatsTransportError, type NatsTransportErrorCode } from './errors.ts';
export {
  type NatsTransport,
  type NatsTransportStatus,
  openNatsTransport,
} from './nats-transport.ts';
export type { NatsClientOptions, NatsTransportOptions } from './options.ts';
export { type NatsPermissions, natsPermissions } from './subjects.ts';
