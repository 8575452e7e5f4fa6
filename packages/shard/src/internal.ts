/** What other `@ds` packages need from this one. It may change in any release. */

export { decodeEnvelope, encodeEnvelope } from './format/envelope.ts';
export { DATA_START, Layout, slotOf, slotStart, systemKey } from './format/layout.ts';
export { decodeIndexKey, encodeIndexKey, encodeLeadingParts } from './index-entries/encoding.ts';
export { encodeCursor, planQuery } from './index-entries/query.ts';
