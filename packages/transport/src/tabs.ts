export type { LocalTransportOptions } from './local/local-transport.ts';
export { openTabTransport, type TabTransportOptions } from './local/tab-medium.ts';
