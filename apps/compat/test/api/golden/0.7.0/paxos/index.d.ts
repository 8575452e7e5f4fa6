import { NodeId, Transport, Unsubscribe } from "@ds/transport";
import { Clock } from "@ds/clock";
import { CodedError } from "@ds/internal";
import { KeyValueStore } from "@ds/storage";
import { Kv, KvProblem } from "@ds/kv";
interface GroupOptions {
    readonly transport: Transport;
    readonly members: readonly NodeId[];
    readonly name?: string | undefined;
    readonly clock?: Clock | undefined;
}
interface PaxosOptions extends GroupOptions {
    readonly store: KeyValueStore;
    readonly timeoutMs?: number | undefined;
    readonly random?: (() => number) | undefined;
}
interface ElectionOptions {
    readonly heartbeatIntervalMs?: number | undefined;
    readonly electionTimeoutMs?: number | undefined;
}
interface BullyOptions extends GroupOptions, ElectionOptions {
    readonly canLead?: (() => boolean) | undefined;
}
interface BullyStatus {
    readonly self: NodeId;
    readonly leader: NodeId | undefined;
}
interface Bully extends Disposable {
    onLeader(listener: (leader: NodeId | undefined) => void): Unsubscribe;
    status(): BullyStatus;
    close(): void;
}
declare function openBully(options: BullyOptions): Bully;
type PaxosErrorCode = "PAXOS_UNAVAILABLE" | "PAXOS_TOO_LARGE" | "PAXOS_WRONG_STORE" | "PAXOS_CORRUPT" | "PAXOS_FAILED" | "PAXOS_CLOSED";
declare class PaxosError extends CodedError<PaxosErrorCode> {
    protected static override readonly codePrefix = "PAXOS_";
    override readonly name = "PaxosError";
}
interface ForceNewInstallationOptions {
    readonly store: KeyValueStore;
    readonly random?: (() => number) | undefined;
}
declare function forceNewInstallation(options: ForceNewInstallationOptions): Promise<string>;
interface PaxosStatus {
    readonly self: NodeId;
    readonly state: "joining" | "open" | "failed" | "closed";
    readonly installationId: string | undefined;
    readonly problems: readonly KvProblem[];
}
interface PaxosKvOptions extends PaxosOptions, ElectionOptions {
    readonly retainedLogBytes?: number | undefined;
}
interface PaxosKvStatus extends PaxosStatus {
    readonly role: "leader" | "candidate" | "follower";
    readonly leader: NodeId | undefined;
    readonly ballot: number;
    readonly appliedSlot: number;
}
interface PaxosKv extends Kv {
    status(): PaxosKvStatus;
}
declare function openPaxosKv(options: PaxosKvOptions): Promise<PaxosKv>;
interface PaxosCallOptions {
    readonly signal?: AbortSignal | undefined;
}
interface Paxos extends AsyncDisposable {
    propose(name: string, value: string | Uint8Array, options?: PaxosCallOptions): Promise<Uint8Array>;
    learn(name: string, options?: PaxosCallOptions): Promise<Uint8Array | undefined>;
    status(): PaxosStatus;
    close(): Promise<void>;
}
declare function openPaxos(options: PaxosOptions): Promise<Paxos>;
export { type Bully, type BullyOptions, type BullyStatus, type ElectionOptions, type ForceNewInstallationOptions, type GroupOptions, type Paxos, type PaxosCallOptions, PaxosError, type PaxosErrorCode, type PaxosKv, type PaxosKvOptions, type PaxosKvStatus, type PaxosOptions, type PaxosStatus, forceNewInstallation, openBully, openPaxos, openPaxosKv };
