/**
 * Checks what a client with a named token sends to the cluster's own Raft group: its keys, locks and
 * journal. The member that receives a request does this before it proposes or forwards it.
 *
 * The ids of sessions and leases are sealed (sealed-ids.ts). So a lock is handed over directly only
 * between clients of one token. Otherwise the holder releases it, and the next waiter takes it.
 *
 * Removing a grant also ends what the client has begun under it:
 *
 * - A lease is renewed only while the token may write all its keys. The holder learns of the refusal
 *   before the lease expires, so its critical sections have the rest of the TTL to stop.
 * - Releasing a lock or leaving its queue needs no grant, and so keeps the rest of the lease alive.
 * - A query may wait for a write. Its answer is withheld if the grants no longer allow it.
 */
import { Buffer } from 'node:buffer';
import { type Clock, deadline } from '@ds/clock';
import { show } from '@ds/internal';
import { notLaterThan, withoutContents } from '@ds/journal/internal';
import { type RaftClient, RaftError } from '@ds/raft';
import type { CoordinationMachine } from '@ds/raft/coordination';
import { decodeResult, encodeCommand } from '@ds/raft/coordination';
import { type DecodedOperation, decodeCommand, encodeResult } from '@ds/raft/internal';
import type { ClientRequest, ClientResponse } from '@ds/raft/server';
import { ClusterError } from '../../errors.ts';
import { keyOf, LOCK_PREFIX, lockOfTicket, ownerOf, TICKET_PREFIX } from '../keys/value-format.ts';
import {
  decodeKeyLease,
  decodeQuery,
  encodeKeyLease,
  encodeQuery,
} from '../reads/read-messages.ts';
import { asksForEnd, checkJournalCommand, checkJournalQuery } from './authorize-journal.ts';
import type { Rights } from './rights.ts';

type Serve = (request: ClientRequest) => Promise<ClientResponse>;

export interface RaftRequestParts {
  /** The member's own. */
  readonly client: Pick<RaftClient, 'propose'>;
  readonly machine: CoordinationMachine;
  readonly clock: Clock;
  /** The name of the requesting client. */
  readonly from: string;
  readonly currentRights: () => Rights;
}

const SESSION = 'session';
const LEASE = 'lease';
const GRANT_TIMEOUT_MS = 5_000;
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Passes `request` to `serve` if `rights` allow it. */
export function serveLimited(
  parts: RaftRequestParts,
  rights: Rights,
  request: ClientRequest,
  serve: Serve,
): Promise<ClientResponse> {
  try {
    if (rights.token.grants.length === 0) throw rights.deny('do anything');
    if (request.kind === 'propose') return propose(parts, rights, request, serve);
    if (request.kind === 'query') {
      return query(rights, request, serve).then((response) => {
        const current = parts.currentRights();
        if (current.token === rights.token) return response;
        // A repeated query changes nothing: a cursor keeps its last page.
        return serveLimited(parts, current, request, serve);
      });
    }
    return serve(request).then((response) => {
      if (response.kind !== 'session') return response;
      return { ...response, session: rights.token.ids.seal(SESSION, response.session) };
    });
  } catch (error) {
    // The checks are synchronous, so this is a denial or the error of a decoder.
    const { message } =
      error instanceof ClusterError ? error : rights.deny(`send a malformed '${request.kind}'`);
    return Promise.resolve({ kind: 'refused', reason: message });
  }
}

function propose(
  parts: RaftRequestParts,
  rights: Rights,
  request: ClientRequest & { kind: 'propose' },
  serve: Serve,
): Promise<ClientResponse> {
  const { ids } = rights.token;
  const tag = { ...request.tag, session: ids.unseal(SESSION, request.tag.session) };
  const send = (command: Uint8Array) => serve({ kind: 'propose', command, tag });
  const command = decodeCommand(request.command);
  switch (command?.kind) {
    case 'batch': {
      const released = releaseWithoutGrant(parts, rights, command.operations, send);
      if (released) return released;
      for (const operation of command.operations) checkOperation(rights, operation);
      if (command.lease === undefined) return send(request.command);
      return send(encodeCommand({ ...command, lease: ids.unseal(LEASE, command.lease) }));
    }
    case 'grant':
      if (!rights.hasAny('write', 'lock', 'key')) throw rights.deny('write any lock or key');
      return grantLease(parts, rights, request.command);
    case 'keep-alive':
    case 'revoke': {
      // The keys are unreadable meanwhile. The client asks again.
      if (parts.machine.isRestoring)
        return Promise.resolve({ kind: 'not-leader', leader: undefined });
      const lease = ids.unseal(LEASE, command.lease);
      for (const key of parts.machine.keysOf(lease)) {
        const isReleased = command.kind === 'revoke' && isOfLock(key);
        if (!isReleased) checkOperation(rights, { type: 'delete', key });
      }
      return send(encodeCommand({ ...command, lease }));
    }
    case 'apply': {
      if (command.check) checkOperation(rights, command.check);
      checkJournalCommand(rights, command.command);
      // A time in the future would expire the records and tombstones of other clients.
      const own = notLaterThan(command.command, Math.max(0, Math.floor(parts.clock.now())));
      const bytes = request.command;
      const head = bytes.subarray(0, bytes.length - command.command.length);
      return send(own === command.command ? bytes : Buffer.concat([head, own]));
    }
    default:
      throw rights.deny(`propose ${command?.kind ?? 'malformed'} commands`);
  }
}

/**
 * In the member's session. In the client's, a repeated sequence number would return the cached result
 * of another command, and the member would seal a number that the client has chosen.
 */
async function grantLease(
  { client, clock }: RaftRequestParts,
  { token }: Rights,
  command: Uint8Array,
): Promise<ClientResponse> {
  using limit = deadline(clock, GRANT_TIMEOUT_MS);
  try {
    const result = decodeResult(await client.propose(command, { signal: limit.signal }));
    const number = result.status === 'ok' ? token.ids.seal(LEASE, result.number) : result.number;
    return { kind: 'result', result: encodeResult({ ...result, number }) };
  } catch (error) {
    // The client asks again. A lease that nobody uses expires.
    if (limit.signal.aborted || error instanceof RaftError) return { kind: 'overloaded' };
    throw error;
  }
}

/**
 * Serves a batch that gives up a lock or a queue key for which the token has no grant any more.
 * Returns undefined for any other batch.
 */
function releaseWithoutGrant(
  { machine, from }: RaftRequestParts,
  rights: Rights,
  operations: readonly DecodedOperation[],
  send: (command: Uint8Array) => Promise<ClientResponse>,
): Promise<ClientResponse> | undefined {
  const last = operations.at(-1);
  const isRelease = operations.every(({ type, key }) => type === 'delete' && isOfLock(key));
  if (!isRelease || last?.condition?.type !== 'version' || machine.isRestoring) return undefined;
  const name = decoder.decode(last.key.subarray(1));
  if (rights.has('write', 'lock', name.includes('\0') ? lockOfTicket(name) : name))
    return undefined;
  // This member may lag, and cannot know who has written a later version.
  if (last.condition.version > machine.appliedIndex) return undefined;
  const own = operations.flatMap((operation) => {
    const record = machine.lookup(operation.key);
    if (record === undefined || ownerOf(record.value) !== from) return [];
    const condition = { type: 'version', version: record.version } as const;
    return operation === last ? last : { ...operation, condition };
  });
  if (own.includes(last)) return send(encodeCommand({ kind: 'batch', operations: own }));
  if (machine.lookup(last.key)?.version === last.condition.version) return undefined;
  // The key is gone already, as after an attempt whose response was lost.
  const result = encodeResult({ status: 'conflict', number: 0 });
  return Promise.resolve({ kind: 'result', result });
}

function isOfLock(key: Uint8Array): boolean {
  return key[0] === LOCK_PREFIX.charCodeAt(0) || key[0] === TICKET_PREFIX.charCodeAt(0);
}

function checkOperation(
  rights: Rights,
  { type, key }: Pick<DecodedOperation, 'type' | 'key'>,
): void {
  const access = type === 'check' ? 'read' : 'write';
  const text = decoder.decode(key);
  const [space, name] = [text[0], text.slice(1)];
  if (space === keyOf('')) rights.require(access, 'key', name);
  else if (space === LOCK_PREFIX) requireLock(rights, access, name);
  else if (space === TICKET_PREFIX && name.includes('\0')) {
    requireLock(rights, access, lockOfTicket(name));
  } else throw rights.deny(`${access} the internal key ${show(text)}`);
}

/** Only the locks of members have a NUL in their names. */
function requireLock(rights: Rights, access: 'read' | 'write', name: string): void {
  if (name.includes('\0')) throw rights.deny(`${access} the internal lock ${show(name)}`);
  rights.require(access, 'lock', name);
}

function query(
  rights: Rights,
  request: ClientRequest & { kind: 'query' },
  serve: Serve,
): Promise<ClientResponse> {
  const question = decodeQuery(request.query);
  switch (question.kind) {
    case 'entry':
      rights.require('read', 'key', question.key);
      return serve(request);
    case 'holder':
      requireLock(rights, 'read', question.key);
      return serve(request);
    case 'turn':
      requireLock(rights, 'write', question.lock);
      // A caller without a ticket has no queue key yet.
      if (question.name !== '') requireLock(rights, 'write', lockOfTicket(question.name));
      return serve(request);
    case 'journal':
      if (asksForEnd(rights, question.question)) {
        return serve(request).then((response) => {
          if (response.kind !== 'result') return response;
          return { ...response, result: withoutContents(response.result) };
        });
      }
      checkJournalQuery(rights, question.question);
      return serve(request);
    case 'lease':
      rights.require('write', 'key', question.key);
      return serve(request).then((response) => {
        if (response.kind !== 'result') return response;
        const found = decodeKeyLease(response.result);
        const lease = found.lease && rights.token.ids.seal(LEASE, found.lease);
        return { ...response, result: encodeKeyLease({ ...found, lease }) };
      });
    case 'page': {
      const { prefix } = question;
      if (!rights.hasAll('read', 'key', prefix)) {
        throw rights.deny(`read all keys under ${show(prefix)}`);
      }
      // A cursor is found by its id alone, and keeps the prefix with which it began.
      const id = JSON.stringify([rights.token.record.sealKey, prefix, question.id]);
      return serve({ ...request, query: encodeQuery({ ...question, id }) });
    }
    default:
      throw rights.deny('send this query');
  }
}
