import { r as ReplicaId } from "./crdt-BQ45dXkG.js";
type VersionVector = ReadonlyMap<ReplicaId, number>;
declare function encodeVersion(version: VersionVector): Uint8Array;
declare function decodeVersion(bytes: Uint8Array): VersionVector;
export { decodeVersion as n, encodeVersion as r, VersionVector as t };
