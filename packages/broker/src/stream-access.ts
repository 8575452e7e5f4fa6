/**
 * Says which queue or topic a use of the journal concerns, and which right it needs. Queues and
 * topics run in their clients, so a server that enforces grants sees only streams and records.
 */
import { type Changes, storeOfJob } from './queue/records.ts';
import {
  CATALOG,
  GROUP_STREAMS,
  QUEUE_STREAMS,
  STREAM_JOBS,
  TOPIC_STREAMS,
} from './stream-names.ts';

export interface BrokerNeed {
  readonly access: 'read' | 'write';
  readonly resource: 'queue' | 'topic';
  readonly name: string;
}

/** One stream of an append, as the server has decoded it. `text` is a JSON list that starts with the data. */
export interface ReceivedWrite {
  readonly stream: string;
  readonly expectedVersion?: number | 'exists' | undefined;
  readonly records: readonly {
    readonly type: string;
    readonly id?: string | undefined;
    readonly text: string;
    readonly data?: Uint8Array | undefined;
  }[];
}

const MAX_PARTITIONS = 256;
/** No stream reaches this version. */
const UNREACHABLE_VERSION = 2 ** 52;
/** The records that delete a queue are much shorter. */
const MAX_DELETION_LENGTH = 1_000;

/** `'shared'` for what every user of the broker reads, and undefined for what no grant opens. */
export function needOfStream(
  access: BrokerNeed['access'],
  stream: string,
): BrokerNeed | 'shared' | undefined {
  if ([CATALOG, STREAM_JOBS].includes(stream)) {
    return access === 'read' ? 'shared' : undefined;
  }
  const [kind = '', name = '', ...rest] = stream.split('/');
  const isIn = (kinds: object): boolean => Object.values(kinds).includes(kind);
  // Only the name of a queue may contain slashes.
  const queue = stream.slice(kind.length + 1);
  if (isIn(QUEUE_STREAMS) && queue !== '') return { access, resource: 'queue', name: queue };
  if (name === '') return undefined;
  if (isIn(TOPIC_STREAMS) && rest.length > 0) return { access, resource: 'topic', name };
  return isIn(GROUP_STREAMS) ? { access: 'read', resource: 'topic', name } : undefined;
}

/**
 * An append that can never take effect only reads: it is how `QueueLog.findVersion` looks up a
 * finished job by its id.
 */
export function needOfAppend(write: ReceivedWrite): ReturnType<typeof needOfStream> {
  const { stream, records, expectedVersion } = write;
  const isLookup =
    stream.startsWith(`${QUEUE_STREAMS.archive}/`) &&
    records.length === 1 &&
    Number(expectedVersion) >= UNREACHABLE_VERSION;
  return needOfStream(isLookup ? 'read' : 'write', stream);
}

/**
 * For a record of the catalog. Undefined if it is malformed, which would keep every client from
 * opening its queues.
 */
export function needOfRegistration(
  record: ReceivedWrite['records'][number],
): BrokerNeed | undefined {
  const { type, id, data } = record;
  const { format, name, partitions } = dataOf(record);
  const hasPartitions = Number.isInteger(partitions) && partitions > 0;
  const isEntry =
    data === undefined &&
    format === 1 &&
    typeof name === 'string' &&
    /^[^\0]{1,100}$/.test(name) &&
    id === `${type}/${name}`;
  const isTopic = type === 'topic' && hasPartitions && partitions <= MAX_PARTITIONS;
  if (!isEntry || !(type === 'queue' || isTopic)) return undefined;
  return { access: 'write', resource: type, name };
}

/**
 * Whether this is one of the small records that `deleteQueue` appends before it frees a queue's
 * space. A server must admit them while its disk is full.
 */
export function isStepOfQueueDeletion(write: ReceivedWrite): boolean {
  const [record, ...others] = write.records;
  if (record === undefined || others.length > 0 || record.data !== undefined) return false;
  if (record.text.length > MAX_DELETION_LENGTH) return false;
  switch (write.stream.split('/', 1)[0]) {
    case QUEUE_STREAMS.inbox:
      return record.type === 'yield';
    case QUEUE_STREAMS.archive:
      return record.type === 'end' && write.expectedVersion === undefined;
    case QUEUE_STREAMS.log:
      return dataOf(record).isDeletion === true;
    case QUEUE_STREAMS.index:
      return dataOf(record).runs?.length === 0;
    default:
      return false;
  }
}

/**
 * Whether this write belongs to the workers of a queue or to the consumers of a topic. A server that
 * holds back producers for lack of space admits it, because retention frees only what is consumed.
 */
export function isStepOfConsumer({ stream, records }: ReceivedWrite): boolean {
  const [kind = ''] = stream.split('/', 1);
  switch (kind) {
    case QUEUE_STREAMS.inbox:
      // A request for a turn, or the completion of a job by a transaction.
      return records.every((record) => !dataOf(record).jobs?.length);
    case QUEUE_STREAMS.log:
      return !isOnlyDeduplicatedAdd(records.map(dataOf));
    case QUEUE_STREAMS.archive:
    case QUEUE_STREAMS.index:
      return true;
    default:
      return Object.values<string>(GROUP_STREAMS).includes(kind);
  }
}

/**
 * A producer appends to the log only to deduplicate. Other new jobs there come from the inbox, as
 * those of transactions do, or from a process whose workers share its appends.
 */
function isOnlyDeduplicatedAdd(commit: readonly Partial<Changes>[]): boolean {
  if (commit.some(({ update, remove }) => update?.length || remove?.length)) return false;
  return commit.some(({ put, counters }) => {
    // Earlier jobs may be copies that compaction has made.
    const job = put?.find(({ sequence }) => sequence === counters?.sequence)?.job;
    return job?.deduplicationId !== undefined && storeOfJob(job.id) === undefined;
  });
}

function dataOf({ text }: ReceivedWrite['records'][number]) {
  return Object(JSON.parse(`[${text}]`)[0]);
}
