/** What other `@ds` packages need from this one. It may change in any release. */

export { auxiliary } from './auxiliary-channel.ts';
export { Listeners } from './channel-table.ts';
export { isTracingRequests } from './diagnostics.ts';
export type { RequestsOptions } from './requests.ts';
export { measurePlain } from './transport.ts';
export { zeroCopy } from './zero-copy-channel.ts';
