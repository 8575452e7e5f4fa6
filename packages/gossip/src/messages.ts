/** The wire format and its validation; docs/internals.md describes each message. */
import {
  argument,
  flag,
  integer,
  oneOf,
  plainObject,
  show,
  type Validator,
  validator,
  word,
} from '@ds/internal';
import { checkNodeId, type NodeId } from '@ds/transport';
import { measurePlain } from '@ds/transport/internal';
import { GossipError } from './errors.ts';
import {
  MAX_ADDRESS_BYTES,
  MAX_METADATA_BYTES,
  type MemberRecord,
  type MemberState,
  metadataShape,
} from './member-record.ts';

export const PROTOCOL_VERSION = 1;
export const MAX_BROADCAST_BYTES = 4_096;
/** A message piggybacks this many bytes of member records, and as many of broadcasts. */
export const PIGGYBACK_BYTES = 16_384;
/** The smallest `maxMessageBytes` of a transport. Every message fits in it. */
export const MAX_MESSAGE_BYTES = 65_536;
/** A longer member table is sent in several `sync` messages. */
export const SYNC_PAGE_BYTES: number = MAX_MESSAGE_BYTES - 1_024;

export interface BroadcastRecord {
  readonly origin: NodeId;
  readonly boot: number;
  readonly sequence: number;
  readonly payload: unknown;
}

export type Body =
  | { readonly type: 'ping' | 'ack' | 'nack'; readonly sequence: number }
  | { readonly type: 'ping-req'; readonly sequence: number; readonly target: NodeId }
  | { readonly type: 'sync'; readonly reply: boolean }
  | { readonly type: 'gossip' };

export interface Message {
  readonly version: number;
  readonly cluster: string;
  readonly body: Body;
  readonly records: readonly MemberRecord[];
  readonly broadcasts: readonly BroadcastRecord[];
}

type Plain = Readonly<Record<string, unknown>>;

const list = validator<readonly unknown[]>(
  'an array of at most 1024 items',
  (value) => Array.isArray(value) && value.length <= 1_024,
);
// Leaves room to increment any accepted value.
const counter = integer(0, 2 ** 52);
const state = oneOf<MemberState>('alive', 'suspect', 'dead', 'left');
const metadataText = word(MAX_METADATA_BYTES);
export const addressText: Validator<string> = word(MAX_ADDRESS_BYTES);

/** @throws {GossipError} for a message of another version or cluster, or a malformed one. */
export function decodeMessage(cluster: string, plain: unknown): Message {
  try {
    const message = argument('the message', plain, plainObject);
    const version = argument('version', message.version, counter);
    if (version !== PROTOCOL_VERSION) {
      throw new GossipError(
        'GOSSIP_PROTOCOL_VERSION',
        `a peer uses gossip protocol version ${version}, not ${PROTOCOL_VERSION}; run compatible releases on all nodes`,
      );
    }
    if (message.cluster !== cluster) {
      throw new GossipError(
        'GOSSIP_FOREIGN_CLUSTER',
        `a peer belongs to cluster ${show(message.cluster)}, not ${show(cluster)}; check the seeds and the cluster name`,
      );
    }
    return {
      version,
      cluster,
      body: decodeBody(argument('body', message.body, plainObject)),
      records: argument('records', message.records, list).map(decodeRecord),
      broadcasts: argument('broadcasts', message.broadcasts, list).map(decodeBroadcast),
    };
  } catch (cause) {
    if (cause instanceof GossipError && cause.code !== 'GOSSIP_TOO_LARGE') throw cause;
    throw new GossipError(
      'GOSSIP_INVALID_MESSAGE',
      `a peer sent a malformed gossip message: ${(cause as Error).message}`,
      { cause },
    );
  }
}

/** @throws {GossipError} `GOSSIP_TOO_LARGE`, {TransportError} if it is not plain data. */
export function measurePayload(payload: unknown): number {
  // Nested as deeply as in a message, so that sending cannot exceed the transport's depth limit.
  const bytes = measurePlain([[[payload]]]) - 3;
  if (bytes <= MAX_BROADCAST_BYTES) return bytes;
  throw new GossipError(
    'GOSSIP_TOO_LARGE',
    `a broadcast must be at most ${MAX_BROADCAST_BYTES} bytes, got ${bytes}; broadcast a reference to the data`,
  );
}

function decodeBody(body: Plain): Body {
  const { type } = body;
  switch (type) {
    case 'ping':
    case 'ack':
    case 'nack':
      return { type, sequence: argument('sequence', body.sequence, counter) };
    case 'ping-req':
      return {
        type,
        sequence: argument('sequence', body.sequence, counter),
        target: nodeId(body.target),
      };
    case 'sync':
      return { type, reply: argument('reply', body.reply, flag) };
    case 'gossip':
      return { type };
    default:
      throw new TypeError(`unknown message type ${show(type)}`);
  }
}

function decodeRecord(plain: unknown): MemberRecord {
  const record = argument('a record', plain, plainObject);
  const metadata = argument('metadata', record.metadata, metadataText);
  argument('metadata', JSON.parse(metadata), metadataShape);
  return {
    id: nodeId(record.id),
    incarnation: argument('incarnation', record.incarnation, counter),
    boot: argument('boot', record.boot, counter),
    state: argument('state', record.state, state),
    address: record.address === null ? null : argument('address', record.address, addressText),
    metadata,
    accuser: record.accuser === null ? null : nodeId(record.accuser),
  };
}

function decodeBroadcast(plain: unknown): BroadcastRecord {
  const { origin, boot, sequence, payload } = argument('a broadcast', plain, plainObject);
  measurePayload(payload);
  return {
    origin: nodeId(origin),
    boot: argument('boot', boot, counter),
    sequence: argument('sequence', sequence, counter),
    payload,
  };
}

function nodeId(value: unknown): NodeId {
  checkNodeId(value as NodeId);
  return value as NodeId;
}
