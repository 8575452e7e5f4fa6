/**
 * A member that closes tells the clients, which then ask the other members. Its transport may stay open
 * for seconds, as while a ring hands over its keys, and a closed channel drops requests silently.
 *
 * Invariant: a notice only chooses the first server to ask. If it is lost, a request times out instead.
 */
import type { NodeId, Requests } from '@ds/transport';
import { type Addressed, type AnyRequest, encodeRequest } from './client-protocol.ts';

const CLOSING_SERVICE = 'closing';

/** Call it just before closing `requests`. */
export function sendClosingNotice(requests: Requests<unknown, unknown>, client: NodeId): void {
  const notice = { service: CLOSING_SERVICE, body: new Uint8Array(0), known: [] };
  const plain = encodeRequest(0, { kind: 'service', ...notice });
  // The close rejects it before any answer can arrive.
  requests.request(client, plain, { timeoutMs: 1 }).catch(() => {});
}

/** For a client that is no member, and so serves nothing else. */
export function onClosingNotice(
  requests: Requests<unknown, unknown>,
  onClosing: (server: NodeId) => void,
): void {
  requests.serve((from, request) => {
    const { body } = request as Addressed<AnyRequest>;
    if (body.kind === 'service' && body.service === CLOSING_SERVICE) onClosing(from);
    throw new Error('this peer is a client of the group, and no member');
  });
}
