/** Connects the diagnostics channels and status sources of a process to OpenTelemetry. */
import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  arrayOf,
  checkOptions,
  flag,
  name as nonEmpty,
  type Operation,
  object,
  recordOf,
  validator,
} from '@ds/internal';
import type { MeterProvider, TextMapPropagator, TracerProvider } from '@opentelemetry/api';
import { CardinalityLimit, type Facts } from './attributes.ts';
import { poll, takeChannels } from './diagnostics.ts';
import { EVENTS } from './event-table.ts';
import { recordEvent } from './events.ts';
import { type Exporter, guardExporter } from './exporter.ts';
import { Guard, type TelemetryStatus } from './guard.ts';
import { Instruments } from './instruments.ts';
import { OPERATIONS } from './operation-table.ts';
import { OperationRecorder, type OperationSettings } from './operations.ts';
import { Propagation } from './propagation.ts';
import {
  type ObserveOptions,
  StatusMetrics,
  type StatusSettings,
  type StatusSource,
} from './status-metrics.ts';

export interface InstrumentOptions {
  /** @default the global provider, also if it is registered later */
  readonly tracerProvider?: TracerProvider | undefined;
  /** @default the global provider, also if it is registered later */
  readonly meterProvider?: MeterProvider | undefined;
  /** @default the global propagator, also if it is registered later */
  readonly propagator?: TextMapPropagator | undefined;
  /** Adds keys, stream names and saga ids to spans, but never to metrics. @default false */
  readonly includeKeys?: boolean | undefined;
  /** Adds error messages and stacks, which may contain keys and values, to spans. @default false */
  readonly includeErrorMessages?: boolean | undefined;
  /** Sends baggage to peers, and stores it with messages and sagas. @default false */
  readonly includeBaggage?: boolean | undefined;
  /** Kv calls get spans only inside a trace, because many packages poll a Kv. @default true */
  readonly requireParentSpan?: boolean | undefined;
  /** Measures durations for metrics. The SDK times spans. @default systemClock */
  readonly clock?: Clock | undefined;
}

export interface Telemetry extends Disposable {
  /**
   * Reports the fields of `source.status()` as metrics named `ds.<name>.status.<field>`. Replaces
   * an earlier source of the same name and attributes. Does nothing after `close`.
   * @returns a function that stops reporting and releases the source
   */
  observe(name: string, source: StatusSource, options?: ObserveOptions): () => void;
  /** Wraps an SDK exporter, so that its errors become failed exports and appear in `status()`. */
  guardExporter<E extends Exporter>(exporter: E): E;
  status(): TelemetryStatus;
  /** Stops recording. Operations in progress still end their spans. The providers stay open. */
  close(): void;
}

/** The API does not announce the registration of a global meter provider. */
const PROVIDER_POLL_MS = 1000;

const metricName = validator<string>(
  'up to 64 lower-case letters, digits, underscores and dots, starting with a letter',
  (value) => typeof value === 'string' && /^[a-z][a-z\d_.]{0,63}$/.test(value),
  'string',
);
const attributeValue = validator('a string, a number or a boolean', (value) =>
  ['string', 'number', 'boolean'].includes(typeof value),
);

/**
 * Records the operations and events of all `@ds` packages in this thread as spans and metrics.
 * If several instrumentations are open, only the newest one records them.
 * @throws {TypeError} for an invalid option. Later failures are only counted and sent to `diag`.
 */
export function instrument(options?: InstrumentOptions): Telemetry {
  const given = checkOptions('instrument', options, {
    tracerProvider: object<TracerProvider>('a TracerProvider', 'getTracer'),
    meterProvider: object<MeterProvider>('a MeterProvider', 'getMeter'),
    propagator: object<TextMapPropagator>('a TextMapPropagator', 'inject', 'extract'),
    includeKeys: flag,
    includeErrorMessages: flag,
    includeBaggage: flag,
    requireParentSpan: flag,
    clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  });
  const { clock = systemClock } = given;
  const guard = new Guard();
  const instruments = new Instruments(given.meterProvider);
  const channels = takeChannels(
    listenersOf({
      tracerProvider: given.tracerProvider,
      includeKeys: given.includeKeys ?? false,
      includeErrorMessages: given.includeErrorMessages ?? false,
      requireParentSpan: given.requireParentSpan ?? true,
      clock,
      guard,
      instruments,
      limit: new CardinalityLimit(guard),
      propagation: new Propagation(given.propagator, given.includeBaggage ?? false, guard),
    }),
  );
  if (channels.hasReplaced) {
    guard.log('warn', 'instrument() was called again; only the newest open instance records');
  }

  const sources = new Map<string, { settings: StatusSettings; metrics?: StatusMetrics }>();
  let stopPolling: (() => void) | undefined;
  let isClosed = false;

  /** Registers each source with the current meter. */
  const bindSources = (): void =>
    guard.attempt('metrics', () => {
      const meter = instruments.meter();
      for (const entry of sources.values()) {
        if (entry.metrics?.meter === meter) continue;
        entry.metrics?.close();
        entry.metrics = new StatusMetrics(meter, entry.settings);
      }
    });
  const remove = (id: string): void => {
    sources.get(id)?.metrics?.close();
    sources.delete(id);
  };
  const close = (): void => {
    if (isClosed) return;
    isClosed = true;
    channels.release();
    stopPolling?.();
    for (const id of sources.keys()) remove(id);
  };

  return {
    observe(name, source, observeOptions) {
      argument('observe: name', name, metricName);
      argument('observe: source', source, object<StatusSource>('an object', 'status'));
      const checked = checkOptions('observe', observeOptions, {
        attributes: recordOf(attributeValue),
        counters: arrayOf(nonEmpty),
      });
      const attributes = { ...checked.attributes };
      const id = JSON.stringify([name, Object.entries(attributes).sort()]);
      const entry = { settings: { ...checked, attributes, name, source, clock, guard } };
      if (!isClosed) {
        remove(id);
        sources.set(id, entry);
        bindSources();
        if (!given.meterProvider) stopPolling ??= poll(PROVIDER_POLL_MS, bindSources);
      }
      return () => {
        if (sources.get(id) === entry) remove(id);
      };
    },
    guardExporter(exporter) {
      argument('guardExporter: exporter', exporter, object<Exporter>('an exporter', 'export'));
      return guardExporter(exporter, guard);
    },
    status: () => ({
      state: isClosed ? 'closed' : 'open',
      observed: sources.size,
      errors: { ...guard.errors },
      overflows: guard.overflows,
    }),
    close,
    [Symbol.dispose]: close,
  };
}

function listenersOf(settings: OperationSettings): Map<string, (message: unknown) => void> {
  const operations = new OperationRecorder(settings);
  const listeners = new Map<string, (message: unknown) => void>();
  const listen = <Message>(channel: string, record: (message: Message) => void): void => {
    listeners.set(channel, (message) =>
      settings.guard.attempt('message', () => record(message as Message)),
    );
  };
  listen<Operation<Facts>>('ds:trace:detach', (message) => operations.detach(message));
  for (const [channel, mapping] of Object.entries(OPERATIONS)) {
    listen<Operation<Facts>>(channel, (message) => operations.start(mapping, message));
  }
  for (const [channel, mapping] of Object.entries(EVENTS)) {
    listen<Facts>(channel, (message) => recordEvent(settings, mapping, message));
  }
  return listeners;
}
