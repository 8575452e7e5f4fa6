import { m as BlockCodec, t as Compactor } from "./compactor-KbpSZ5Z0.js";
import { Clock } from "@ds/clock";
interface WorkerCompactorOptions {
    readonly program?: URL;
    readonly clock?: Pick<Clock, "setTimer">;
    readonly minJobBytes?: number;
}
declare function workerCompactor(options?: WorkerCompactorOptions): Compactor;
declare function deflateCodec(): BlockCodec;
export { type WorkerCompactorOptions, deflateCodec, workerCompactor };
