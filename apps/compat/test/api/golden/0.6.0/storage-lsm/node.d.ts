import { f as BlockCodec, t as Compactor } from "./compactor-CNFdU9YT.js";
import { Clock } from "@ds/clock";
interface WorkerCompactorOptions {
    readonly program?: URL;
    readonly clock?: Pick<Clock, "setTimer">;
}
declare function workerCompactor({ program, clock }?: WorkerCompactorOptions): Compactor;
declare function deflateCodec(): BlockCodec;
export { type WorkerCompactorOptions, deflateCodec, workerCompactor };
