import { t as Clock } from "./clock-BORzyCT8.js";
import { CodedError } from "@ds/internal";
type Causality = "before" | "after" | "equal" | "concurrent";
interface TimeInterval {
    readonly earliestMs: number;
    readonly latestMs: number;
}
interface BoundedClockOptions {
    readonly clock?: Clock;
    readonly uncertaintyMs: number;
    readonly maxDriftPpm?: number;
    readonly maxUncertaintyMs?: number;
}
interface TimeMeasurement extends TimeInterval {
    readonly askedAtMs: number;
    readonly heardAtMs: number;
}
declare class BoundedClock {
    #private;
    constructor(options: BoundedClockOptions);
    now(): TimeInterval;
    isPast(timeMs: number): boolean;
    isFuture(timeMs: number): boolean;
    synchronize(measurement: TimeMeasurement): void;
    commitWait(timeMs: number, signal?: AbortSignal): Promise<void>;
}
declare function compareIntervals(a: TimeInterval, b: TimeInterval): Causality;
type ClockErrorCode = "CLOCK_MALFORMED" | "CLOCK_LIMIT" | "CLOCK_EXHAUSTED" | "CLOCK_AMNESIA" | "CLOCK_REMOTE_AHEAD" | "CLOCK_FORWARD_JUMP" | "CLOCK_ABOVE_BOUND" | "CLOCK_DISJOINT" | "CLOCK_NO_QUORUM" | "CLOCK_UNCERTAIN";
declare class ClockError extends CodedError<ClockErrorCode> {
    protected static override readonly codePrefix = "CLOCK_";
    override readonly name = "ClockError";
}
export { TimeInterval as a, Causality as c, BoundedClockOptions as i, ClockErrorCode as n, TimeMeasurement as o, BoundedClock as r, compareIntervals as s, ClockError as t };
