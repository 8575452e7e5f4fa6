/** The types of `connectBtree` and `connectLsm`, and what the engines build those from. */
export { type OpenTabEngine, serveTabStore } from './tabs/host-worker.ts';
export {
  connectTabStore,
  type TabEngine,
  type TabStoreOptions,
  type TabWorker,
} from './tabs/page.ts';
export type { WatchEvent } from './tabs/protocol.ts';
export type { TabStore, TabWatchOptions } from './tabs/tab-store.ts';
