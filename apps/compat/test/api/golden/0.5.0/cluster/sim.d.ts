import { v as MemberHandle } from "./cluster-wSGlRXjP.js";
import { n as OpenClusterOptions } from "./open-cluster-C2WpJRv5.js";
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
interface SimulatedMemberOptions extends Pick<OpenClusterOptions, "leaseMs" | "zone" | "merges" | "onProblem"> {
    readonly members: readonly string[];
}
declare function openSimulatedMember(environment: SimulatedEnvironment, options: SimulatedMemberOptions): Promise<MemberHandle>;
export { type SimulatedEnvironment, type SimulatedMemberOptions, openSimulatedMember };
