import { a as systemKey, i as slotStart, n as Layout, o as decodeEnvelope, r as slotOf, s as encodeEnvelope, t as DATA_START } from "./layout-mzSLi1PN.js";
export { DATA_START, Layout, decodeEnvelope, encodeEnvelope, slotOf, slotStart, systemKey };
