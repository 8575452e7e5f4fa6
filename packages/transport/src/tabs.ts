export type { LocalTransportOptions } from './local/local-transport.ts';
export { openTabTransport } from './local/tab-medium.ts';
