export type { Exporter } from './exporter.ts';
export type { FailureSource, TelemetryStatus } from './guard.ts';
export { type InstrumentOptions, instrument, type Telemetry } from './instrument.ts';
export type { ObserveOptions, StatusSource } from './status-metrics.ts';
