import { i as RaftNode, l as WaitOptions, o as RaftStatus } from "./node-15ptEPxC.js";
import { i as RaftMemberOptions } from "./member-DvA7771r.js";
import { Clock } from "@ds/clock";
import { NodeId } from "@ds/transport";
import { HashRing } from "@ds/hashring";
interface Roster {
    readonly epoch: number;
    readonly nodes: readonly NodeId[];
    readonly down: readonly unknown[];
    readonly earlier?: readonly Roster[];
}
interface LiveNodes {
    readonly epoch: number;
    readonly nodes: readonly NodeId[];
}
interface CurrentRingOptions {
    readonly node: Pick<RaftNode, "readIndex" | "status" | "self">;
    readonly clock: Clock;
    readonly readRoster: (signal: AbortSignal) => Roster | undefined;
    readonly writeDown: (down: readonly NodeId[], signal: AbortSignal) => Promise<unknown>;
}
declare class CurrentRing {
    #private;
    constructor(options: CurrentRingOptions);
    get current(): HashRing | undefined;
    get history(): readonly LiveNodes[];
    get leftMs(): number;
    close(): void;
}
interface RingOptions extends RaftMemberOptions {
    readonly members: readonly NodeId[];
    readonly name?: string;
    readonly mayJoin?: (node: NodeId) => boolean;
}
interface RingView {
    (): HashRing | undefined;
    readonly maxLagMs: number;
}
interface RingStatus {
    readonly epoch: number;
    readonly isConfirmed: boolean;
    readonly nodes: readonly NodeId[];
    readonly down: readonly NodeId[];
    readonly leaving: readonly NodeId[];
    readonly raft: RaftStatus;
}
interface Ring extends AsyncDisposable {
    readonly view: RingView;
    ready(options?: WaitOptions): Promise<HashRing>;
    remove(id: NodeId, options?: WaitOptions): Promise<void>;
    status(): RingStatus;
    close(): Promise<void>;
}
declare function openRing(options: RingOptions): Promise<Ring>;
export { CurrentRing, type CurrentRingOptions, type Ring, type RingOptions, type RingStatus, type RingView, type Roster, openRing };
