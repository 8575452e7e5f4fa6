/**
 * Checks a client's use of the journal. Queues, topics and sagas run in their clients, and members
 * see only streams. So each stream's name says to which resource it belongs (see the formats of
 * `@ds/broker` and `@ds/saga`). Every other stream, and the journal as a whole, is closed.
 */
import { show } from '@ds/internal';
import { decodeJournalCommand, decodeJournalQuery } from '@ds/journal/machine';
import type { Resource } from './grants.ts';
import type { Rights } from './rights.ts';

const QUEUE_STREAM = /^ds-(?:queue|inbox|completed|queue-index)\/(.+)$/s;
const TOPIC_STREAM = /^ds-(?:topic|compaction|compacted)\/([^/]+)\//;
/** Reading a topic in a group writes these. */
const GROUP_STREAM = /^ds-(?:members|offset|groups)\/([^/]+)(?:\/|$)/;
const SAGA_STREAM =
  /^saga(?::|-(?:outline|program|index|event|schedule|idle|request|receipt|refused)(?:\/|$))/;
/** Ends the order keys of the starts and signals of sagas in transactions. */
export const SAGA_REQUESTS = 'saga-request';
/** The names of all queues and topics. */
const CATALOG = 'ds-broker/catalog';
/** What every user of the broker reads. */
const SHARED_STREAMS = [CATALOG, 'ds-broker/upgrades', 'ds-streams-catalog'];
const MAX_PARTITIONS = 256;

/** The resource whose data is in `stream`. */
export function ownerOfStream(stream: string): [Resource, name: string] | undefined {
  const queue = QUEUE_STREAM.exec(stream)?.[1];
  if (queue !== undefined) return ['queue', queue];
  const topic = TOPIC_STREAM.exec(stream)?.[1];
  if (topic !== undefined) return ['topic', topic];
  return SAGA_STREAM.test(stream) ? ['saga', '*'] : undefined;
}

/** @throws {ClusterError} `CLUSTER_PERMISSION_DENIED` */
function checkStream(rights: Rights, access: 'read' | 'write', stream: string): void {
  const owner = ownerOfStream(stream);
  const consumed = GROUP_STREAM.exec(stream)?.[1];
  if (owner !== undefined) rights.require(access, ...owner);
  else if (consumed !== undefined) rights.require('read', 'topic', consumed);
  else if (access === 'write' || !SHARED_STREAMS.includes(stream)) {
    throw rights.deny(`${access} the stream ${show(stream)}`);
  } else if (!rights.hasAny('read', 'queue', 'topic')) throw rights.deny('use any queue or topic');
}

/** Sagas ask where the journal ends. The last record may be anyone's, so it must be blanked. */
export function asksForEnd(rights: Rights, bytes: Uint8Array): boolean {
  const [kind, subject] = decodeJournalQuery(bytes);
  if (kind !== 'page' || !rights.has('read', 'saga', '*')) return false;
  const { stream, category, reverse, limit } = subject;
  return stream === undefined && category === undefined && reverse === true && limit === 1;
}

/** @throws {ClusterError} `CLUSTER_PERMISSION_DENIED`, or any error for a malformed query */
export function checkJournalQuery(rights: Rights, bytes: Uint8Array): void {
  const [kind, subject] = decodeJournalQuery(bytes);
  if (kind === 'checkpoint' && SAGA_STREAM.test(subject)) {
    rights.require('read', 'saga', '*');
    return;
  }
  if (kind === 'checkpoint') throw rights.deny('read a checkpoint of the journal');
  const { stream, category } = kind === 'head' ? { stream: subject, category: undefined } : subject;
  if (stream !== undefined) checkStream(rights, 'read', stream);
  else if (SAGA_STREAM.test(category ?? '')) rights.require('read', 'saga', '*');
  else
    throw rights.deny(`read ${category ? `the category ${show(category)}` : 'the whole journal'}`);
}

/** @throws {ClusterError} `CLUSTER_PERMISSION_DENIED`, or any error for a malformed command */
export function checkJournalCommand(rights: Rights, bytes: Uint8Array): void {
  const command = decodeJournalCommand(bytes);
  if ('writes' in command) {
    if (command.writes.length === 0) throw rights.deny('append to no stream');
    for (const { stream, records } of command.writes) {
      if (stream !== CATALOG || records.length === 0) checkStream(rights, 'write', stream);
      else for (const record of records) checkRegistration(rights, record);
    }
    return;
  }
  const [kind, subject, update] = command.operation;
  if (kind === 'delete' || kind === 'retain') checkStream(rights, 'write', subject);
  else if (kind === 'move' && SAGA_STREAM.test(subject) && SAGA_STREAM.test(`${update.category}`)) {
    rights.require('write', 'saga', '*');
  }
  // A step of the purge removes only what is deleted already.
  else if (kind !== 'clear' || !rights.hasAny('read', 'queue', 'topic', 'saga')) {
    throw rights.deny(`${kind} in the journal`);
  }
}

/** One malformed entry of the catalog would keep every client from opening its queues. */
function checkRegistration(
  rights: Rights,
  record: { type: string; id?: string | undefined; text: string; data?: Uint8Array | undefined },
): void {
  const { type, id, text, data } = record;
  const { format, name, partitions, readsArchive } = Object(JSON.parse(`[${text}]`)[0]);
  const hasPartitions = Number.isInteger(partitions) && partitions > 0;
  const isEntry =
    data === undefined &&
    format === 1 &&
    readsArchive === true &&
    typeof name === 'string' &&
    /^[^\0]{1,100}$/.test(name) &&
    id === `${type}/${name}`;
  if (isEntry && type === 'queue') rights.require('write', type, name);
  else if (isEntry && type === 'topic' && hasPartitions && partitions <= MAX_PARTITIONS) {
    rights.require('write', type, name);
  } else throw rights.deny('write a malformed entry to the catalog of the broker');
}
