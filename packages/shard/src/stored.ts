/** The keys and values that a router stores in its shards, which `@ds/cluster` converts. */
export { decodeEnvelope, encodeEnvelope } from './format/envelope.ts';
export { DATA_START, Layout, slotOf, slotStart, systemKey } from './format/layout.ts';
