import { Clock } from "@ds/clock";
interface Instant {
    readonly monotonicMs: number;
    readonly wallMs: number;
}
declare function instant(clock: Clock): Instant;
declare class Lease {
    #private;
    extend(from: Instant, forMs: number): void;
    end(): void;
    holds(clock: Clock): boolean;
}
export { instant as n, Lease as t };
