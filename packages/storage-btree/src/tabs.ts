export type { TabStore, TabStoreOptions, TabWatchOptions, WatchEvent } from '@ds/storage/tabs';
export { connectBtree } from './tabs/connect.ts';
export { serveBtree } from './tabs/serve.ts';
