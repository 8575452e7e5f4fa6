/** The requests that data nodes serve. Each carries the store's id, and another id is rejected. */
import { BLOCK_BYTES } from '../files/block-file.ts';
import { SHARD } from '../files/file-tree.ts';
import {
  BLOB_ID,
  COPY_NAME,
  hasShape,
  isCount,
  isFlag,
  isText,
  listOf,
  matching,
  optional,
  type Shape,
} from './records.ts';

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

const isBytes = (value: unknown): boolean => value instanceof Uint8Array;
const isCopy = matching(COPY_NAME);

const REQUESTS: Readonly<Record<Request['type'], Shape>> = {
  write: {
    name: isCopy,
    transfer: matching(BLOB_ID),
    size: isCount,
    offset: isCount,
    data: isBytes,
    crc: isCount,
    forward: listOf(isText),
  },
  read: { name: isCopy, start: isCount, end: isCount },
  verify: { name: isCopy, sync: optional(isFlag) },
  status: {},
  inventory: { shard: matching(SHARD), after: isText },
  remove: { names: listOf((name) => isCopy(name) || matching(BLOB_ID)(name)) },
};

const RESPONSES: Readonly<Record<Request['type'], Shape>> = {
  write: {
    stored: listOf(isText),
    failures: listOf((each) => hasShape(each, { node: isText, code: isText, message: isText })),
  },
  read: { data: isBytes },
  verify: { isIntact: isFlag },
  status: { shards: listOf(matching(SHARD)), corrupt: listOf(isCopy), repairs: isFlag },
  inventory: { names: listOf(isCopy), more: isFlag },
  remove: { removed: isCount },
};

export function decodeRequest(plain: unknown): Envelope {
  const request = plain as Envelope;
  const isValid =
    hasShape(plain, { type: isText, store: isText }) &&
    Object.hasOwn(REQUESTS, request.type) &&
    hasShape(plain, REQUESTS[request.type]) &&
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
  if (!hasShape(plain, RESPONSES[type])) throw new TypeError(`malformed response to '${type}'`);
  return plain as Responses[Type];
}
