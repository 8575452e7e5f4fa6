import { n as ClockErrorCode, o as TimeMeasurement, r as BoundedClock, t as ClockError } from "./errors-CO0pqGCi.js";
import { t as Clock } from "./clock-BORzyCT8.js";
declare function answerNtpRequest(packet: Uint8Array, clock: BoundedClock): Uint8Array;
type NtpRequest = (server: string, packet: Uint8Array, signal: AbortSignal) => Promise<Uint8Array>;
interface NtpServerStatus {
    readonly server: string;
    readonly state: "unknown" | "ok" | "falseticker" | "unreachable" | "unsynchronized" | "malformed" | "rate-limited" | "denied";
    readonly rejected: number;
    readonly cause: unknown;
}
interface NtpSourceOptions {
    readonly servers: readonly string[];
    readonly request?: NtpRequest | undefined;
    readonly maxFalsetickers?: number | undefined;
    readonly samples?: number | undefined;
    readonly spacingMs?: number | undefined;
    readonly timeoutMs?: number | undefined;
    readonly maxDriftPpm?: number | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
interface NtpEstimate extends TimeMeasurement {
    readonly offsetMs: number;
    readonly errorMs: number;
}
interface NtpSource {
    readonly clock: Clock;
    measure(options?: {
        readonly signal?: AbortSignal | undefined;
    }): Promise<NtpEstimate>;
    status(): readonly NtpServerStatus[];
}
declare function ntpSource(options: NtpSourceOptions): NtpSource;
interface SynchronizeOptions {
    readonly intervalMs?: number | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly onError?: ((error: unknown) => void) | undefined;
}
declare function synchronizeClock(clock: BoundedClock, source: NtpSource, options?: SynchronizeOptions): Promise<NtpEstimate>;
export { ClockError, type ClockErrorCode, type NtpEstimate, type NtpRequest, type NtpServerStatus, type NtpSource, type NtpSourceOptions, type SynchronizeOptions, answerNtpRequest, ntpSource, synchronizeClock };
