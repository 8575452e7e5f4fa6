/**
 * The only way into this folder, which holds the stores whose router and transactions are layered on
 * each shard's `Kv`: every topology but Raft, and the legacy Raft stores.
 */
export { gateOf, type OpenStore, SharedStore } from './open-store.ts';
export { userWriteOf } from './ordered-store.ts';
export { PutCoalescer, replacedBy } from './put-coalescer.ts';
export { createRouter, isOrdered, type Ports, userKeyOf } from './router.ts';
export { MARKER } from './transaction-gate.ts';
