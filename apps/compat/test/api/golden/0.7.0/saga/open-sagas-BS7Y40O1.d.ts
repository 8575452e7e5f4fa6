import { V as Definition, c as Sagas, x as RunIndex } from "./sagas-BuTrSWsv.js";
import { KeyValueStore, Transaction } from "@ds/storage";
import { Journal } from "@ds/journal";
import { Clock } from "@ds/clock";
interface SagasOptions<Tx = Transaction> {
    readonly store?: KeyValueStore | undefined;
    readonly sagas: readonly Definition[];
    readonly journal?: Journal<Tx> | undefined;
    readonly index?: RunIndex<Tx> | undefined;
    readonly leaseMs?: number | undefined;
    readonly maxRunning?: number | undefined;
    readonly retentionMs?: number | undefined;
    readonly keepEndedMs?: number | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
declare function openSagas<Tx = Transaction>(options: SagasOptions<Tx>): Promise<Sagas<Tx>>;
declare function openMemorySagas(options: Pick<SagasOptions, "sagas" | "maxRunning" | "retentionMs" | "clock" | "random">): Promise<Sagas>;
declare function redefineSagas(opened: object, sagas: readonly Definition[]): Promise<void>;
export { redefineSagas as i, openMemorySagas as n, openSagas as r, SagasOptions as t };
