/** The encoding of index keys and queries, which the stores of `@ds/cluster` share. */
export { decodeIndexKey, encodeIndexKey, encodeLeadingParts } from './index-entries/encoding.ts';
export { encodeCursor, planQuery } from './index-entries/query.ts';
