import { n as Lattice, r as ReplicaId } from "./crdt-BQ45dXkG.js";
import { n as decodeVersion, r as encodeVersion, t as VersionVector } from "./version-vector-DymrCPnd.js";
import { a as decodeKnown, i as Replicated, n as decodeSyncMessage, o as encodeKnown, r as Known, t as SyncMessage } from "./sync-message-BtOCOs0U.js";
import { t as CrdtError } from "./errors-Bx1spAI9.js";
import { Clock } from "@ds/clock";
interface DeltaReplicaOptions<State> {
    readonly type: Lattice<State>;
    readonly replica: ReplicaId | string;
    readonly maxDeltas?: number;
}
type DeltaListener<State> = (delta: State, origin: "local" | "remote") => void;
declare class DeltaReplica<State> {
    #private;
    readonly replica: ReplicaId;
    constructor(options: DeltaReplicaOptions<State>);
    static load<State>(bytes: Uint8Array, options: DeltaReplicaOptions<State>): DeltaReplica<State>;
    get state(): State;
    get value(): unknown;
    change(mutate: (state: State, replica: ReplicaId) => State): void;
    onChange(listener: DeltaListener<State>): () => void;
    known(after?: number): VersionVector;
    version(after?: number): VersionVector;
    updateSince(known?: VersionVector): Uint8Array;
    save(): Uint8Array;
    apply(update: Uint8Array): VersionVector;
}
interface Replicable {
    version(after?: number): VersionVector;
    updateSince(known: VersionVector, maxBytes?: number, after?: number): Uint8Array;
    apply(update: Uint8Array): VersionVector | void;
    readonly replica?: number;
    readonly edits?: number;
    onChange?(listener: (change: unknown, origin: "local" | "remote") => void): () => void;
}
interface SyncChannel {
    send(to: string, message: SyncMessage): unknown;
    onMessage(handle: (from: string, message: SyncMessage) => void): () => void;
    isClosed?(): boolean;
    close?(): void;
}
interface Neighbours {
    peers(): Iterable<string>;
    onPeer(listener: (event: {
        readonly kind: "up" | "down";
        readonly peer: string;
    }) => void): () => void;
}
interface ReplicatorOptions {
    readonly replicated: Replicable | Replicated;
    readonly channel: SyncChannel;
    readonly neighbours: Neighbours;
    readonly clock?: Pick<Clock, "setTimer">;
    readonly batchMs?: number;
    readonly exchangeMs?: number;
    readonly maxUpdateBytes?: number;
    readonly onApplied?: () => void;
    readonly onReport?: (from: string, known: VersionVector) => void;
    readonly onRejected?: (from: string, error: CrdtError) => void;
}
interface ReplicatorStatus {
    readonly sentUpdates: number;
    readonly sentBytes: number;
    readonly appliedUpdates: number;
    readonly rejected: number;
}
declare class Replicator {
    #private;
    constructor(options: ReplicatorOptions);
    changed(): void;
    exchange(peers?: Iterable<string>): void;
    status(): ReplicatorStatus;
    close(): void;
    [Symbol.dispose](): void;
}
interface SyncTransport extends Neighbours {
    channel(name: string, decode: (plain: unknown) => SyncMessage): SyncChannel;
}
interface ReplicateOptions extends Omit<ReplicatorOptions, "replicated" | "channel" | "neighbours"> {
    readonly name?: string;
}
declare function replicate(document: Replicable | Replicated, transport: SyncTransport, options?: ReplicateOptions): Replicator;
export { type DeltaListener, DeltaReplica, type DeltaReplicaOptions, Known, type Neighbours, type Replicable, type ReplicateOptions, Replicated, Replicator, type ReplicatorOptions, type ReplicatorStatus, type SyncChannel, type SyncMessage, type SyncTransport, type VersionVector, decodeKnown, decodeSyncMessage, decodeVersion, encodeKnown, encodeVersion, replicate };
