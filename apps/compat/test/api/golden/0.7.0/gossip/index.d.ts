import { NodeId, Transport, Unsubscribe } from "@ds/transport";
import { CodedError } from "@ds/internal";
import { Clock } from "@ds/clock";
type GossipErrorCode = "GOSSIP_FOREIGN_CLUSTER" | "GOSSIP_PROTOCOL_VERSION" | "GOSSIP_INVALID_MESSAGE" | "GOSSIP_INVALID_ADDRESS" | "GOSSIP_TOO_MANY_MEMBERS" | "GOSSIP_TOO_LARGE" | "GOSSIP_QUEUE_FULL" | "GOSSIP_CLOSED";
declare class GossipError extends CodedError<GossipErrorCode> {
    protected static override readonly codePrefix = "GOSSIP_";
    override readonly name = "GossipError";
}
type MemberState = "alive" | "suspect" | "dead" | "left";
type Metadata = Readonly<Record<string, string>>;
interface Member {
    readonly id: NodeId;
    readonly state: MemberState;
    readonly incarnation: number;
    readonly address: string | undefined;
    readonly metadata: Metadata;
}
interface MemberChange {
    readonly member: Member;
    readonly previous: Member | undefined;
}
interface Broadcast {
    readonly from: NodeId;
    readonly payload: unknown;
}
interface GossipStatus {
    readonly self: NodeId;
    readonly state: "running" | "leaving" | "closed";
    readonly members: Readonly<Record<MemberState, number>>;
    readonly healthMultiplier: number;
    readonly queuedUpdates: number;
    readonly queuedBroadcasts: number;
    readonly sent: number;
    readonly received: number;
    readonly rejected: number;
    readonly refutations: number;
    readonly droppedMembers: number;
    readonly droppedBroadcasts: number;
    readonly lastProblem: GossipError | undefined;
}
interface Gossip extends AsyncDisposable {
    readonly self: NodeId;
    members(options?: {
        readonly all?: boolean;
    }): Member[];
    readonly isAlive: (id: NodeId) => boolean;
    onChange(listener: (change: MemberChange) => unknown): Unsubscribe;
    setMetadata(metadata: Metadata): void;
    broadcast(payload: unknown): void;
    onBroadcast(listener: (broadcast: Broadcast) => unknown): Unsubscribe;
    leave(options?: {
        readonly signal?: AbortSignal;
    }): Promise<void>;
    status(): GossipStatus;
    close(): Promise<void>;
}
interface GossipSettings {
    readonly probeIntervalMs: number;
    readonly probeTimeoutMs: number;
    readonly indirectProbes: number;
    readonly suspicionMultiplier: number;
    readonly gossipIntervalMs: number;
    readonly fanout: number;
    readonly retransmitMultiplier: number;
    readonly syncIntervalMs: number;
    readonly reconnectIntervalMs: number;
    readonly retentionMs: number;
    readonly maxMembers: number;
    readonly lifeguard: boolean;
}
type GossipPreset = "lan" | "wan" | "local";
interface GossipOptions extends Partial<GossipSettings> {
    readonly cluster: string;
    readonly transport: Transport;
    readonly name?: string;
    readonly seeds?: readonly NodeId[] | Readonly<Record<NodeId, string>>;
    readonly address?: string;
    readonly metadata?: Metadata;
    readonly preset?: GossipPreset;
    readonly clock?: Clock;
    readonly random?: () => number;
    readonly onProblem?: (problem: GossipError) => unknown;
}
declare function openGossip(options: GossipOptions): Promise<Gossip>;
export { type Broadcast, type Gossip, GossipError, type GossipErrorCode, type GossipOptions, type GossipPreset, type GossipSettings, type GossipStatus, type Member, type MemberChange, type MemberState, type Metadata, openGossip };
