import { t as PolicyName } from "./create-DFl3N27E.js";
type SimulatedPolicy = PolicyName | "belady";
declare const SIMULATED_POLICIES: readonly SimulatedPolicy[];
declare function countHits(policy: SimulatedPolicy, capacity: number, requests: ArrayLike<unknown>, random?: () => number): number;
export { SIMULATED_POLICIES, SimulatedPolicy, countHits };
