/**
 * The span and metrics of each operation channel.
 *
 * Names follow OpenTelemetry's semantic conventions 1.44 for RPC, messaging and databases. The RPC
 * and messaging names are not stable yet. They are literals, because the conventions' package may
 * remove them from its incubating entry point in a minor release; a test compares the two.
 */
import { type Attributes, SpanKind } from '@opentelemetry/api';
import {
  ATTR_DB_NAMESPACE,
  ATTR_DB_OPERATION_BATCH_SIZE,
  ATTR_DB_OPERATION_NAME,
  ATTR_DB_SYSTEM_NAME,
  METRIC_DB_CLIENT_OPERATION_DURATION,
} from '@opentelemetry/semantic-conventions';
import type { AttributeMap } from './attributes.ts';
import type { Metric } from './instruments.ts';

export interface OperationMapping {
  readonly kind: SpanKind;
  /** The span name, from the metric attributes. */
  readonly name: (attributes: Attributes) => string;
  /** When a span needs a parent: always, or unless `requireParentSpan` is false. */
  readonly needsParent?: 'always' | 'optional';
  readonly constants?: Attributes;
  /** Low-cardinality attributes, for the span and the metrics. */
  readonly dimensions?: AttributeMap;
  /** Attributes for the span only, read at the start and at the end. */
  readonly details?: AttributeMap;
  /** Span attributes that hold user keys, and need `includeKeys`. */
  readonly keys?: AttributeMap;
  readonly duration: Metric;
  /** A counter of the fact `count`. */
  readonly messages?: Metric;
}

/** The boundaries that the conventions advise for RPC and messaging, in seconds. */
const CALL_BUCKETS: readonly number[] = [
  0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10,
];
/** The boundaries that the conventions advise for databases. */
export const DATABASE_BUCKETS: readonly number[] = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10];
const LONG_BUCKETS: readonly number[] = [0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60, 300, 1800];
/** A saga may wait for days: 2 hours, 6 hours, and 1, 3, 7 and 30 days. */
export const SAGA_BUCKETS: readonly number[] = [
  ...LONG_BUCKETS,
  ...[2, 6, 24, 72, 168, 720].map((hours) => hours * 3600),
];

function duration(name: string, of: string, buckets: readonly number[] = CALL_BUCKETS): Metric {
  return { name, unit: 's', description: `Duration of ${of}.`, buckets };
}

/**
 * A duration metric that the semantic conventions define. It must have the conventions' exact
 * description, because collectors warn if one metric name has two descriptions.
 */
function standardDuration(name: string, description: string, buckets = CALL_BUCKETS): Metric {
  return { name, unit: 's', description, buckets };
}

function messages(name: string, description: string): Metric {
  return { name, unit: '{message}', description };
}

const RPC = {
  name: ({ 'rpc.method': method }: Attributes) => (method === '_OTHER' ? 'ds' : `${method}`),
  needsParent: 'always',
  constants: { 'rpc.system.name': 'ds' },
  dimensions: { 'rpc.method': 'name' },
  details: { 'ds.node': 'self', 'ds.peer': 'peer' },
} as const;

const DESTINATION = { 'messaging.destination.name': 'destination', 'ds.broker.kind': 'kind' };

function messaging(operation: 'send' | 'process') {
  return {
    name: ({ 'messaging.destination.name': destination }: Attributes) =>
      destination === '_OTHER' ? operation : `${operation} ${destination}`,
    constants: {
      'messaging.system': 'ds',
      'messaging.operation.name': operation,
      'messaging.operation.type': operation,
    },
    keys: { 'ds.key': 'key' },
  };
}

export const OPERATIONS: Readonly<Record<string, OperationMapping>> = {
  'ds:transport:request': {
    ...RPC,
    kind: SpanKind.CLIENT,
    duration: standardDuration(
      'rpc.client.call.duration',
      'Measures the duration of an outgoing Remote Procedure Call (RPC).',
    ),
  },
  'ds:transport:serve': {
    ...RPC,
    kind: SpanKind.SERVER,
    duration: standardDuration(
      'rpc.server.call.duration',
      'Measures the duration of an incoming Remote Procedure Call (RPC).',
    ),
  },
  'ds:broker:send': {
    ...messaging('send'),
    kind: SpanKind.PRODUCER,
    // A deferred send only prepares records that the caller may append later. It takes almost no
    // time, so its metrics get an attribute by which they can be excluded.
    dimensions: { ...DESTINATION, 'ds.broker.deferred': 'deferred' },
    details: { 'messaging.batch.message_count': 'batchSize' },
    duration: standardDuration(
      'messaging.client.operation.duration',
      'Duration of messaging operation initiated by a producer or consumer client.',
    ),
    messages: messages(
      'messaging.client.sent.messages',
      'Number of messages producer attempted to send to the broker.',
    ),
  },
  'ds:broker:process': {
    ...messaging('process'),
    kind: SpanKind.CONSUMER,
    dimensions: {
      ...DESTINATION,
      'messaging.consumer.group.name': 'group',
      'messaging.destination.partition.id': 'partition',
    },
    details: {
      'messaging.batch.message_count': 'batchSize',
      'messaging.message.id': 'id',
      'ds.broker.offset': 'offset',
      'ds.attempt': 'attempt',
    },
    duration: standardDuration('messaging.process.duration', 'Duration of processing operation.'),
    messages: messages(
      'messaging.client.consumed.messages',
      'Number of messages that were delivered to the application.',
    ),
  },
  'ds:saga:start': {
    kind: SpanKind.PRODUCER,
    name: (attributes) => `start ${attributes['ds.saga.name']}`,
    dimensions: { 'ds.saga.name': 'saga' },
    details: { 'ds.saga.is_new': 'isNew' },
    keys: { 'ds.saga.id': 'sagaId' },
    duration: duration('ds.saga.start.duration', 'saga starts'),
  },
  'ds:saga:step': {
    kind: SpanKind.CONSUMER,
    name: (attributes) => `${attributes['ds.saga.action']} ${attributes['ds.saga.step']}`,
    dimensions: { 'ds.saga.name': 'saga', 'ds.saga.step': 'step', 'ds.saga.action': 'action' },
    details: { 'ds.saga.path': 'path', 'ds.saga.round': 'round', 'ds.attempt': 'attempt' },
    keys: { 'ds.saga.id': 'sagaId' },
    duration: duration('ds.saga.step.duration', 'attempts of saga steps', LONG_BUCKETS),
  },
  'ds:kv:call': {
    kind: SpanKind.CLIENT,
    name: (attributes) => `${attributes[ATTR_DB_OPERATION_NAME]}`,
    needsParent: 'optional',
    constants: { [ATTR_DB_SYSTEM_NAME]: 'ds.kv' },
    dimensions: { [ATTR_DB_OPERATION_NAME]: 'method', [ATTR_DB_NAMESPACE]: 'namespace' },
    details: { [ATTR_DB_OPERATION_BATCH_SIZE]: 'batchSize' },
    keys: { 'ds.key': 'key' },
    duration: standardDuration(
      METRIC_DB_CLIENT_OPERATION_DURATION,
      'Duration of database client operations.',
      DATABASE_BUCKETS,
    ),
  },
  'ds:txn:run': {
    kind: SpanKind.INTERNAL,
    name: () => 'transaction',
    dimensions: { 'ds.txn.isolation': 'isolation' },
    details: { 'ds.attempts': 'attempts' },
    duration: duration('ds.txn.duration', 'transactions, with retries', DATABASE_BUCKETS),
  },
  'ds:cache:load': {
    kind: SpanKind.INTERNAL,
    name: () => 'cache load',
    dimensions: { 'ds.cache.background': 'background' },
    keys: { 'ds.key': 'key' },
    duration: duration('ds.cache.load.duration', 'cache loads', DATABASE_BUCKETS),
  },
  'ds:eventstore:command': {
    kind: SpanKind.INTERNAL,
    name: (attributes) => `command ${attributes['ds.eventstore.category']}`,
    dimensions: { 'ds.eventstore.category': 'category' },
    details: { 'ds.eventstore.events': 'events', 'ds.attempts': 'attempts' },
    keys: { 'ds.eventstore.stream': 'stream' },
    duration: duration('ds.eventstore.command.duration', 'commands', DATABASE_BUCKETS),
  },
  'ds:shard:move': {
    kind: SpanKind.INTERNAL,
    name: () => 'shard move',
    dimensions: { 'ds.shard.map': 'name', 'ds.shard.from': 'from', 'ds.shard.to': 'to' },
    details: { 'ds.shard.records': 'records', 'ds.shard.bytes': 'bytes' },
    duration: duration('ds.shard.move.duration', 'moves between shards', LONG_BUCKETS),
  },
};
