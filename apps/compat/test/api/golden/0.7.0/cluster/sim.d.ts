import { y as MemberHandle } from "./cluster-BInKtWD1.js";
import { n as OpenClusterOptions } from "./default-stack-CAMzi4TY.js";
import { Clock } from "@ds/clock";
import { Transport } from "@ds/transport";
import { FileSystem } from "@ds/storage";
interface SimulatedEnvironment {
    readonly self: string;
    readonly clock: Clock;
    readonly transport: Transport;
    readonly fileSystem: FileSystem;
    readonly random: () => number;
}
interface SimulatedMemberOptions extends Pick<OpenClusterOptions, "leaseMs" | "zone" | "leaderZone" | "electionTimeoutMs" | "leaseReads" | "merges" | "onProblem"> {
    readonly members: readonly string[];
}
declare function openSimulatedMember(environment: SimulatedEnvironment, options: SimulatedMemberOptions): Promise<MemberHandle>;
export { type SimulatedEnvironment, type SimulatedMemberOptions, openSimulatedMember };
