/** The encoding of index keys and queries, which the stores of `@ds/cluster` share. */
export { decodeIndexKey, encodeIndexKey, encodeLeadingParts } from './indexes/encoding.ts';
export { encodeCursor, planQuery } from './indexes/query.ts';
