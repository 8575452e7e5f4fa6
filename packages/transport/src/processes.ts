export type { IpcChannel } from './local/ipc-pipe.ts';
export type { LocalTransportOptions } from './local/local-transport.ts';
export {
  openProcessTransport,
  ProcessRelay,
  type ProcessTransportOptions,
} from './local/process-medium.ts';
