/** The first parts of the names of the broker's streams. See docs/format.md. */

/** Each is followed by `/QUEUE`. */
export const QUEUE_STREAMS = {
  log: 'ds-queue',
  inbox: 'ds-inbox',
  archive: 'ds-completed',
  index: 'ds-queue-index',
} as const;

/** Each is followed by `/TOPIC/`. Publishers write these. */
export const TOPIC_STREAMS = {
  messages: 'ds-topic',
  compaction: 'ds-compaction',
  compacted: 'ds-compacted',
} as const;

/** Each is followed by `/TOPIC`. Consumers write these. */
export const GROUP_STREAMS = {
  members: 'ds-members',
  offset: 'ds-offset',
  groups: 'ds-groups',
} as const;

/** The names of all queues and topics. */
export const CATALOG = 'ds-broker/catalog';
/** The jobs of `@ds/streams`, which hold back the retention of the topics that they read. */
export const STREAM_JOBS = 'ds-streams-catalog';
