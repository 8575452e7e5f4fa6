interface Timer {
    cancel(): void;
}
interface Clock {
    now(): number;
    monotonic(): number;
    setTimer(delayMs: number, fire: () => void): Timer;
}
declare function checkDelay(delayMs: number): number;
export { Timer as n, checkDelay as r, Clock as t };
