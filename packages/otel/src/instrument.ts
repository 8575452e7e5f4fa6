/** Connects the diagnostics channels and status sources of a process to OpenTelemetry. */
import { type Clock, systemClock } from '@ds/clock';
import {
  anyNumber,
  anyOf,
  argument,
  arrayOf,
  CLOCK,
  checkOptions,
  flag,
  matching,
  name as nonEmpty,
  type Operation,
  object,
  recordOf,
  text,
} from '@ds/internal';
import type { MeterProvider, TextMapPropagator, TracerProvider } from '@opentelemetry/api';
import type { Facts } from './attributes.ts';
import { CardinalityLimit } from './cardinality-limit.ts';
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

/**
 * The options of {@link instrument}. Spans and metrics are discarded until there is a provider for
 * them, either in these options or registered globally.
 */
export interface InstrumentOptions {
  /**
   * Creates the spans. It still needs a global context manager, and a propagator.
   * @default the global provider, also if it is registered later
   */
  readonly tracerProvider?: TracerProvider | undefined;
  /**
   * Creates the metrics.
   * @default the global provider, also if it is registered later
   */
  readonly meterProvider?: MeterProvider | undefined;
  /**
   * Carries contexts in requests, messages and sagas.
   * @default the global propagator, also if it is registered later
   */
  readonly propagator?: TextMapPropagator | undefined;
  /**
   * Adds keys, stream names and saga ids to spans, but never to metrics. They are cut to 256
   * characters. In a binary key, `%` and bytes outside printable ASCII are percent-encoded. A cache
   * key that is an object is left out.
   * @default false
   */
  readonly includeKeys?: boolean | undefined;
  /**
   * Adds the message to a failed span's status, and an `exception` event with the stack. Both may
   * contain keys and values.
   * @default false
   */
  readonly includeErrorMessages?: boolean | undefined;
  /**
   * Sends baggage with requests, stores it with messages and sagas, and restores it for their
   * handlers, also outside a trace. Requests to browser clients carry it too. A context is limited
   * to 1,024 characters; a longer one loses its baggage, and then its `tracestate`.
   * @default false
   */
  readonly includeBaggage?: boolean | undefined;
  /**
   * Whether a call of a key-value store gets a span only inside an existing trace. With `false`, a
   * call outside any trace starts a new one, and so does the background polling of shards and
   * transactions.
   * @default true
   */
  readonly requireParentSpan?: boolean | undefined;
  /** Measures durations for metrics. The SDK times spans. @default systemClock */
  readonly clock?: Clock | undefined;
}

/** A running instrumentation, from {@link instrument}. */
export interface Telemetry extends Disposable {
  /**
   * Reports the fields of `source.status()` as metrics named `ds.<name>.status.<field>`. Replaces
   * an earlier source of the same name and attributes. Does nothing after `close`. `name` has up to
   * 64 lower-case letters, digits, underscores and dots. The status is read once immediately and
   * once per collection.
   * @returns a function that stops reporting and releases the source
   *
   * @example
   * ```ts
   * const stop = telemetry.observe('shop', { status: () => ({ orders }) }, { counters: ['orders'] });
   * ```
   */
  observe(name: string, source: StatusSource, options?: ObserveOptions): () => void;
  /**
   * Wraps an SDK exporter, so that its errors become failed exports and appear in `status()`.
   *
   * @example
   * ```ts
   * const processor = new BatchSpanProcessor({ exporter: telemetry.guardExporter(new ConsoleSpanExporter()) });
   * ```
   */
  guardExporter<E extends Exporter>(exporter: E): E;
  /** Returns the counts of caught errors and of cardinality overflows. */
  status(): TelemetryStatus;
  /**
   * Unsubscribes, and removes all status sources. Operations in progress still end their spans.
   * Idempotent. Flush and shut down the providers yourself; do so first if the last collection
   * should include the statuses.
   */
  close(): void;
}

/** The API does not announce the registration of a global meter provider. */
const PROVIDER_POLL_MS = 1000;

const metricName = matching(
  'up to 64 lower-case letters, digits, underscores and dots, starting with a letter',
  /^[a-z][a-z\d_.]{0,63}$/,
);
const attributeValue = anyOf('a string, a number or a boolean', text, anyNumber, flag);

/**
 * Records the operations and events of all `@ds` packages in this thread as spans and metrics, in
 * the instrumentation scope `@ds/otel`. If several instances are open, the newest one records them,
 * and the previous one resumes when it is closed. Each keeps reporting its own `observe` sources.
 * @throws {TypeError | RangeError} for an invalid option. Later failures are only counted and sent
 *   to `diag`.
 *
 * @example
 * ```ts
 * const telemetry = instrument();
 * telemetry.observe('users', cache); // ds.users.status.hits, ds.users.status.entries, ...
 * ```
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
    clock: CLOCK,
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
