export type { LocalTransportOptions } from './local/local-transport.ts';
export {
  type IpcChannel,
  openPrimaryTransport,
  openProcessTransport,
  openWorkerTransport,
  PRIMARY,
  type PrimaryTransport,
  ProcessRelay,
  type ProcessTransportOptions,
} from './local/process-medium.ts';
