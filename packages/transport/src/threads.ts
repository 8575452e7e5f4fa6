export type { LocalTransportOptions } from './local/local-transport.ts';
export {
  openThreadTransport,
  ThreadRelay,
  type ThreadTransportOptions,
} from './local/thread-medium.ts';
