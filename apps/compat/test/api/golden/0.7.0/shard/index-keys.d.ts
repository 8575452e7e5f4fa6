import { a as planQuery, c as decodeIndexKey, i as encodeCursor, l as encodeIndexKey, u as encodeLeadingParts } from "./query-BNOeSRJz.js";
export { decodeIndexKey, encodeCursor, encodeIndexKey, encodeLeadingParts, planQuery };
