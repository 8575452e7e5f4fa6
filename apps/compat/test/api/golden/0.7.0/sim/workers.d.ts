import { c as Exploration, n as ExploreSettings } from "./explore-Li0adswH.js";
interface WorkerOptions<Result> extends ExploreSettings<Result> {
    readonly scenario: URL | string;
    readonly workers?: number;
    readonly maxRunMs?: number;
}
declare function exploreInWorkers<Result>(options: WorkerOptions<Result>): Promise<Exploration>;
declare function collectFailuresInWorkers<Result>(options: WorkerOptions<Result>): Promise<Exploration>;
export { WorkerOptions, collectFailuresInWorkers, exploreInWorkers };
