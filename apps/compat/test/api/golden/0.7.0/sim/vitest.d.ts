import { n as ExploreSettings, r as Scenario } from "./explore-Li0adswH.js";
interface SimulationOptions<Result> extends Pick<ExploreSettings<Result>, "seeds" | "firstSeed" | "maxFailures" | "shrinkRuns" | "onRun"> {
    readonly artifacts?: string | undefined;
    readonly timeoutMs?: number;
    readonly minSeeds?: number;
    readonly evidence?: (results: readonly Result[]) => void;
}
declare function simulation<Result>(title: string, options: SimulationOptions<Result>, scenario: Scenario<Result>): void;
export { SimulationOptions, simulation };
