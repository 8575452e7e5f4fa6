export type { LocalTransportOptions } from './local/local-transport.ts';
export {
  type IpcChannel,
  openProcessTransport,
  ProcessRelay,
  type ProcessTransportOptions,
} from './local/process-medium.ts';
