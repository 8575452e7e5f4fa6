/** The types of `connectBtree` and `connectLsm`. */
export type { TabStoreOptions, TabWorker } from './tabs/page.ts';
export type { WatchEvent } from './tabs/protocol.ts';
export type { TabStore, TabWatchOptions } from './tabs/tab-store.ts';
