/** The part of `@ds/storage/internal` from which the engines build their stores for tabs. */

export { type OpenTabEngine, serveTabStore } from './tabs/host-worker.ts';
export { connectTabStore, type TabEngine } from './tabs/page.ts';
