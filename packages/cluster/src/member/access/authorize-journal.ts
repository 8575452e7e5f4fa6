/**
 * Checks a client's use of the journal. Queues, topics and sagas run in their clients, and members
 * see only streams. `@ds/broker` and `@ds/saga` declare which of their resources a stream belongs to,
 * and which right a request needs. Every other stream, and the journal as a whole, is closed.
 */
import { CATALOG, needOfAppend, needOfRegistration, needOfStream } from '@ds/broker/internal';
import { show } from '@ds/internal';
import { decodeJournalCommand, decodeJournalQuery } from '@ds/journal/internal';
import { isSagaStream } from '@ds/saga/internal/access';
import type { Need } from './grants.ts';
import type { Rights } from './rights.ts';

/** What a transaction needs that puts records for `stream` into its outbox. */
export function needOfOutbox(stream: string): Need | undefined {
  if (isSagaStream(stream)) return { access: 'write', resource: 'saga', name: '*' };
  const need = needOfStream('write', stream);
  return need !== 'shared' && need?.access === 'write' ? need : undefined;
}

/** @throws {ClusterError} `CLUSTER_PERMISSION_DENIED` */
function checkStream(
  rights: Rights,
  access: 'read' | 'write',
  stream: string,
  need = needOfStream(access, stream),
): void {
  if (isSagaStream(stream)) rights.require(access, 'saga', '*');
  else if (need === undefined) throw rights.deny(`${access} the stream ${show(stream)}`);
  else if (need !== 'shared') rights.require(need.access, need.resource, need.name);
  else if (!rights.hasAny('read', 'queue', 'topic')) throw rights.deny('use any queue or topic');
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
  if (kind === 'checkpoint' && isSagaStream(subject)) {
    rights.require('read', 'saga', '*');
    return;
  }
  if (kind === 'checkpoint') throw rights.deny('read a checkpoint of the journal');
  const { stream, category } = kind === 'head' ? { stream: subject, category: undefined } : subject;
  if (stream !== undefined) checkStream(rights, 'read', stream);
  else if (isSagaStream(category ?? '')) rights.require('read', 'saga', '*');
  else
    throw rights.deny(`read ${category ? `the category ${show(category)}` : 'the whole journal'}`);
}

/** @throws {ClusterError} `CLUSTER_PERMISSION_DENIED`, or any error for a malformed command */
export function checkJournalCommand(rights: Rights, bytes: Uint8Array): void {
  const command = decodeJournalCommand(bytes);
  if ('writes' in command) {
    if (command.writes.length === 0) throw rights.deny('append to no stream');
    for (const write of command.writes) {
      const { stream, records } = write;
      if (stream !== CATALOG || records.length === 0) {
        checkStream(rights, 'write', stream, needOfAppend(write));
        continue;
      }
      for (const need of records.map(needOfRegistration)) {
        if (!need) throw rights.deny('write a malformed entry to the catalog of the broker');
        rights.require(need.access, need.resource, need.name);
      }
    }
    return;
  }
  const [kind, subject, update] = command.operation;
  if (kind === 'delete' || kind === 'retain') checkStream(rights, 'write', subject);
  else if (kind === 'move' && isSagaStream(subject) && isSagaStream(`${update.category}`)) {
    rights.require('write', 'saga', '*');
  }
  // A step of the purge removes only what is deleted already.
  else if (kind !== 'clear' || !rights.hasAny('read', 'queue', 'topic', 'saga')) {
    throw rights.deny(`${kind} in the journal`);
  }
}
