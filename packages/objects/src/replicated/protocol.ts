/** The requests that data nodes serve. Each carries the store's id, and another id is rejected. */
import {
  absentOr,
  bytes,
  checked,
  flag,
  list,
  matching,
  natural,
  record,
  type Shape,
  text,
} from '@ds/internal/calls';
import { BLOCK_BYTES } from '../files/block-file.ts';
import { SHARD } from '../files/file-tree.ts';
import { BLOB_ID, COPY_NAME } from './records.ts';

export const MAX_CHUNK_BYTES: number = 64 * 2 ** 20;
export const MAX_PIECE_BYTES: number = 8 * BLOCK_BYTES;
/** The most names in one message. They fit the smallest message that a piece fits. */
export const MAX_NAMES = 500;

/** One piece of a copy, which the receiver stores and passes on to `forward`. */
export interface WriteRequest {
  readonly type: 'write';
  readonly name: string;
  /** Separates the pieces of concurrent attempts to write the same copy. */
  readonly transfer: string;
  /** The size of the whole chunk. */
  readonly size: number;
  readonly offset: number;
  readonly data: Uint8Array;
  readonly crc: number;
  readonly forward: readonly string[];
}

export interface Failure {
  readonly node: string;
  readonly code: string;
  readonly message: string;
}

export type Request =
  | WriteRequest
  | { readonly type: 'read'; readonly name: string; readonly start: number; readonly end: number }
  /** With `sync`, an intact copy is also made durable. */
  | { readonly type: 'verify'; readonly name: string; readonly sync?: boolean }
  | { readonly type: 'status' }
  | { readonly type: 'inventory'; readonly shard: string; readonly after: string }
  /** Each name is that of a copy, or the id of a blob, which stands for all its copies. */
  | { readonly type: 'remove'; readonly names: readonly string[] };

export interface Responses {
  /** `stored`: the nodes of the pipeline on which this piece completed a durable copy. */
  readonly write: { readonly stored: readonly string[]; readonly failures: readonly Failure[] };
  readonly read: { readonly data: Uint8Array };
  readonly verify: { readonly isIntact: boolean };
  readonly status: {
    readonly shards: readonly string[];
    /** Copies in which a read found corruption. */
    readonly corrupt: readonly string[];
    /** Whether this node can run background repair. */
    readonly repairs: boolean;
  };
  readonly inventory: { readonly names: readonly string[]; readonly more: boolean };
  readonly remove: { readonly removed: number };
}

export type Response = Responses[keyof Responses];
export type Envelope = Request & { readonly store: string };

const isEnvelope = record({ type: text, store: text });
const isCopy = matching(COPY_NAME);

const REQUESTS: Readonly<Record<Request['type'], Shape>> = {
  write: record({
    name: isCopy,
    transfer: matching(BLOB_ID),
    size: natural,
    offset: natural,
    data: bytes,
    crc: natural,
    forward: list(text),
  }),
  read: record({ name: isCopy, start: natural, end: natural }),
  verify: record({ name: isCopy, sync: absentOr(flag) }),
  status: record({}),
  inventory: record({ shard: matching(SHARD), after: text }),
  remove: record({ names: list((name) => isCopy(name) || matching(BLOB_ID)(name)) }),
};

const RESPONSES: Readonly<Record<Request['type'], Shape>> = {
  write: record({
    stored: list(text),
    failures: list(record({ node: text, code: text, message: text })),
  }),
  read: record({ data: bytes }),
  verify: record({ isIntact: flag }),
  status: record({ shards: list(matching(SHARD)), corrupt: list(isCopy), repairs: flag }),
  inventory: record({ names: list(isCopy), more: flag }),
  remove: record({ removed: natural }),
};

export function decodeRequest(plain: unknown): Envelope {
  const request = plain as Envelope;
  const isValid =
    isEnvelope(plain) &&
    Object.hasOwn(REQUESTS, request.type) &&
    REQUESTS[request.type](plain) &&
    isWithinBounds(request);
  if (!isValid) throw new TypeError('malformed request to a data node');
  return request;
}

function isWithinBounds(request: Request): boolean {
  if (request.type === 'read') {
    return request.start < request.end && request.end - request.start <= MAX_PIECE_BYTES;
  }
  if (request.type !== 'write') return true;
  const { size, offset, data } = request;
  const end = offset + data.length;
  const isAligned = offset % BLOCK_BYTES === 0 && (end === size || end % BLOCK_BYTES === 0);
  const fits = data.length > 0 && data.length <= MAX_PIECE_BYTES;
  return isAligned && fits && end <= size && size <= MAX_CHUNK_BYTES;
}

export function decodeResponse<Type extends Request['type']>(
  type: Type,
  plain: unknown,
): Responses[Type] {
  return checked(`response to '${type}'`, plain, RESPONSES[type]);
}
