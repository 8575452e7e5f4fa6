import { Clock } from "@ds/clock";
import { MeterProvider, TextMapPropagator, TracerProvider } from "@opentelemetry/api";
type FailureSource = "tracing" | "propagation" | "metrics" | "export" | "status" | "message" | "logger";
interface TelemetryStatus {
    readonly state: "open" | "closed";
    readonly observed: number;
    readonly errors: Readonly<Record<FailureSource, number>>;
    readonly overflows: number;
}
interface Exporter {
    export(items: never, done: (result: {
        code: number;
        error?: Error;
    }) => void): void;
}
interface StatusSource {
    status(): unknown;
}
interface ObserveOptions {
    readonly attributes?: Readonly<Record<string, string | number | boolean>> | undefined;
    readonly counters?: readonly string[] | undefined;
}
interface InstrumentOptions {
    readonly tracerProvider?: TracerProvider | undefined;
    readonly meterProvider?: MeterProvider | undefined;
    readonly propagator?: TextMapPropagator | undefined;
    readonly includeKeys?: boolean | undefined;
    readonly includeErrorMessages?: boolean | undefined;
    readonly includeBaggage?: boolean | undefined;
    readonly requireParentSpan?: boolean | undefined;
    readonly clock?: Clock | undefined;
}
interface Telemetry extends Disposable {
    observe(name: string, source: StatusSource, options?: ObserveOptions): () => void;
    guardExporter<E extends Exporter>(exporter: E): E;
    status(): TelemetryStatus;
    close(): void;
}
declare function instrument(options?: InstrumentOptions): Telemetry;
export { type Exporter, type FailureSource, type InstrumentOptions, type ObserveOptions, type StatusSource, type Telemetry, type TelemetryStatus, instrument };
