export { type CapturedEvent, committedEvents } from './intents/captured-events.ts';
export type { IndexedAs, IndexPosition, IndexScan, TransactionHooks } from './intents/hooks.ts';
