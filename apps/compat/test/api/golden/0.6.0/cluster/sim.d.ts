import { y as MemberHandle } from "./cluster-DqA84esq.js";
import { n as OpenClusterOptions } from "./open-cluster-Bl7WAaFk.js";
import { Transport } from "@ds/transport";
import { Clock } from "@ds/clock";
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
