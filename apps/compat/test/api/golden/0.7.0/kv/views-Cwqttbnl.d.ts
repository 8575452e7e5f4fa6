import { d as Input, f as Kv } from "./kv-D0PXcHBO.js";
interface Codec<V> {
    encode(value: V): Input;
    decode(bytes: Uint8Array): V;
}
declare function textKv(kv: Kv): Kv<string, string>;
declare function jsonKv<T = unknown>(kv: Kv): Kv<T, string>;
declare function codecKv<V>(kv: Kv, codec: Codec<V>): Kv<V, string>;
export { textKv as i, codecKv as n, jsonKv as r, Codec as t };
