import { n as ByteWriter, t as ByteReader } from "./bytes---JEqy6P.js";
type ReplicaId = number;
interface Lattice<State, Value = unknown> {
    readonly tag: number;
    initial(): State;
    value(state: State): Value;
    join(left: State, right: State): State;
    absorb(state: State, delta: State): void;
    write(writer: ByteWriter, state: State): void;
    read(reader: ByteReader): State;
}
interface Crdt<State, Value, Mutators> extends Lattice<State, Value> {
    readonly mutators: Mutators;
}
declare function encode<State>(type: Lattice<State>, state: State): Uint8Array;
declare function decode<State>(type: Lattice<State>, bytes: Uint8Array): State;
export { encode as a, decode as i, Lattice as n, ReplicaId as r, Crdt as t };
