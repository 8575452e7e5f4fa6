/**
 * The wire envelope: a Raft message or a hello, plus the sender's group id and disk id. A node name
 * is not enough, because another cluster or a replacement disk may reuse it.
 */

import { type Channel, type NodeId, TransportError } from '@ds/transport';
import type { Configuration } from '../configuration/configuration.ts';
import { decodeConfiguration, encodeConfiguration } from '../configuration/configuration-codec.ts';
import {
  decodeMessage,
  encodeMessage,
  type RaftMessage,
  SENDER_FIELDS,
  type SenderIdentity,
} from '../core/message.ts';
import { isCount } from '../counts.ts';

export type { SenderIdentity };

/** Handshake message for bootstrap, joining and address changes; see discovery/bootstrap.ts. */
export interface Hello {
  readonly kind: 'greeting';
  /** The receiver should reply with its own hello. */
  readonly wantsReply: boolean;
  /** The sender's log has no entries. */
  readonly isEmpty: boolean;
  readonly configuration: Configuration;
  readonly address: string;
  /** The sender's configured cluster name. */
  readonly clusterId: string;
  /** The message size limit of the sender's transport. */
  readonly maxMessageBytes: number;
  /** The nodes with which the sender would found a cluster. */
  readonly members: readonly string[];
}

export interface Envelope extends SenderIdentity {
  readonly body: RaftMessage | Hello;
}

type Plain = readonly (number | boolean | string | Uint8Array)[];

const HELLO = 'greeting';

function encodeEnvelope(body: Envelope['body'], sender: SenderIdentity): Plain {
  if (body.kind !== 'greeting') return encodeMessage(body, sender);
  const { wantsReply, isEmpty, configuration, address, clusterId, maxMessageBytes, members } = body;
  const bytes = encodeConfiguration(configuration);
  return [
    HELLO,
    wantsReply,
    isEmpty,
    maxMessageBytes,
    bytes,
    address,
    clusterId,
    ...members,
    sender.group,
    sender.disk,
  ];
}

/** @throws {TypeError} for malformed input. */
export function decodeEnvelope(plain: unknown): Envelope {
  if (!Array.isArray(plain) || plain.length < 3) throw new TypeError('malformed envelope');
  const group: unknown = plain[plain.length - 2];
  const disk: unknown = plain[plain.length - 1];
  if (!isCount(group) || !isCount(disk)) throw new TypeError('malformed sender identity');
  const body =
    plain[0] === HELLO ? decodeHello(plain.slice(0, -SENDER_FIELDS)) : decodeMessage(plain);
  return { group, disk, body };
}

function decodeHello([
  ,
  wantsReply,
  isEmpty,
  maxBytes,
  bytes,
  ...texts
]: readonly unknown[]): Hello {
  const isValid =
    typeof wantsReply === 'boolean' &&
    typeof isEmpty === 'boolean' &&
    isCount(maxBytes) &&
    bytes instanceof Uint8Array &&
    texts.length > 1 &&
    texts.every((text) => typeof text === 'string');
  if (!isValid) throw new TypeError('malformed hello');
  const [address, clusterId, ...members] = texts as [string, string, ...string[]];
  const configuration = decodeConfiguration(bytes as Uint8Array);
  return {
    kind: 'greeting',
    wantsReply,
    isEmpty,
    configuration,
    address,
    clusterId,
    maxMessageBytes: maxBytes,
    members,
  };
}

/**
 * Encodes messages and passes them to the transport. Followers at the same index are sent the same
 * message object consecutively, so the last encoding is cached.
 */
export class MessageSender {
  readonly #channel: Channel<unknown>;
  #encoded: { readonly body: Envelope['body']; readonly group: number; readonly wire: unknown } = {
    body: { kind: 'timeout-now', term: 0 },
    group: 0,
    wire: [],
  };

  constructor(channel: Channel<unknown>) {
    this.#channel = channel;
  }

  /** Returns whether the transport accepted the message. */
  send(to: NodeId, body: Envelope['body'], sender: SenderIdentity): boolean {
    const { group } = sender;
    if (body !== this.#encoded.body || group !== this.#encoded.group) {
      this.#encoded = { body, group, wire: encodeEnvelope(body, sender) };
    }
    if (this.#channel.send(to, this.#encoded.wire) === 'queued') return true;
    if (!this.#channel.isClosed()) return false;
    // This stops the node of a disconnected worker, whose timers would keep the process alive.
    throw new TransportError('TRANSPORT_CLOSED', 'the transport is closed');
  }
}
