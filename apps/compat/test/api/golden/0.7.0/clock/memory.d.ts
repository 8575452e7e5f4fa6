import { n as Timer, t as Clock } from "./clock-BORzyCT8.js";
interface ManualClockOptions {
    readonly wallMs?: number;
}
declare class ManualClock implements Clock {
    #private;
    constructor(options?: ManualClockOptions);
    now(): number;
    monotonic(): number;
    get pendingTimers(): number;
    get nextDeadline(): number;
    setTimer(delayMs: number, fire: () => void): Timer;
    advance(byMs: number): void;
    run(byMs: number): Promise<void>;
    setWall(wallMs: number): void;
}
export { ManualClock, ManualClockOptions };
