export type { TabStore, TabStoreOptions, TabWatchOptions, WatchEvent } from '@ds/storage/tabs';
export { connectLsm } from './tabs/connect.ts';
export { serveLsm } from './tabs/serve.ts';
