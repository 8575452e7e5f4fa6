import { n as SoakResult, t as SoakOptions } from "./soak-Bs7V_h83.js";
import { KeyValueStore } from "@ds/storage";
interface KillLoopOptions<Store extends KeyValueStore = KeyValueStore> {
    readonly program: string;
    readonly folder: string;
    readonly kills: number;
    readonly seed: number;
    open(directory: string): Promise<Store>;
    verify?(store: Store): unknown;
    readonly signal?: AbortSignal;
    progress?(text: string): void;
}
interface KillLoopResult {
    readonly kills: number;
    readonly killsWhileOpening: number;
    readonly batches: number;
}
declare function killLoop<Store extends KeyValueStore>(options: KillLoopOptions<Store>): Promise<KillLoopResult>;
declare function soakWithKills<Store extends KeyValueStore>(swept: SoakResult, soaked: SoakOptions, options: Omit<KillLoopOptions<Store>, "kills" | "seed" | "signal" | "progress">): Promise<SoakResult>;
declare function writeUntilKilled(open: (directory: string) => Promise<KeyValueStore>): Promise<void>;
declare function memoryInUse(): number;
export { KillLoopOptions, KillLoopResult, killLoop, memoryInUse, soakWithKills, writeUntilKilled };
