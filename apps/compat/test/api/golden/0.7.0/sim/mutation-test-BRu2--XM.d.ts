import { t as SoakOptions } from "./soak-Bs7V_h83.js";
interface CaughtBug {
    readonly name: string;
    readonly caught: boolean;
    readonly seeds: number;
    readonly events: number;
    readonly message?: string;
}
interface Catch {
    readonly events: number;
    readonly message?: string;
}
declare function findPlantedBug(name: string, options: SoakOptions, attempt: (seed: number) => Promise<Catch | undefined>): Promise<CaughtBug>;
export { CaughtBug as n, findPlantedBug as r, Catch as t };
