/**
 * Commands of a coordination machine as the bytes that the log keeps.
 *
 *     batch       21 | lease, or 0 | count | operation ...
 *     grant       22 | time in ms
 *     keep-alive  23 | lease
 *     revoke      24 | lease
 *     advance     25 | time that has passed, in ms
 *     apply       26 | 0, or 1 and a check | command of the machine's own
 *     operation   kind + 16 * condition | [version] | length | key | [length | value]
 *
 * The first byte is the format, 2, and the kind, in hexadecimal. Kinds of operations: 1 put (has a
 * value), 2 delete, 3 check. Conditions: 0 none, 1 `version` (has a version), 2 `exists`,
 * 3 `absent`, 4 none, but a put looks whether there was a value. Numbers are LEB128 varints.
 *
 * Invariants: what decodes encodes to the same bytes. Decoding trusts nothing, reads each byte once
 * and allocates no more than the input is long; keys and values are views of the input.
 */
import { ByteReader, varintBytes, writeVarint } from '@ds/internal';

/** The longest key. Every member must read a command the same way, so no option changes it. */
export const MAX_KEY_BYTES = 1_024;
/** The most operations in a batch. */
export const MAX_OPERATIONS = 1_024;

/** What must be so for an operation, and with it the whole batch, to take effect. */
export type Condition =
  | { readonly type: 'version'; readonly version: number }
  | { readonly type: 'exists' }
  | { readonly type: 'absent' };

/** One step of a batch, with keys and values as `Bytes`. */
export type MapOperation<Bytes> =
  | {
      readonly type: 'put';
      /** 1 to 1024 bytes. */
      readonly key: Bytes;
      readonly value: Bytes;
      readonly condition?: Condition | undefined;
      /** Whether to look if there was a value; a condition looks in any case. @default false */
      readonly look?: boolean | undefined;
    }
  | {
      readonly type: 'delete' | 'check';
      readonly key: Bytes;
      readonly condition?: Condition | undefined;
    };

export type DecodedOperation = MapOperation<Uint8Array>;

/** A lease is asked for, lives and ends. */
export type LeaseCommand =
  /** A new lease; its id is the answer's number. */
  | { readonly kind: 'grant'; readonly ttlMs: number }
  /** Its time begins anew; how long that is, in ms, is the answer's number. */
  | { readonly kind: 'keep-alive'; readonly lease: number }
  | { readonly kind: 'revoke'; readonly lease: number }
  /** Time has passed, by the clock of whoever leads. Members say this by themselves. */
  | { readonly kind: 'advance'; readonly elapsedMs: number };

export interface Batch<Bytes = Uint8Array> {
  readonly kind: 'batch';
  /** 1 to 1024. */
  readonly operations: readonly MapOperation<Bytes>[];
  /** What is put goes when this lease does. */
  readonly lease?: number | undefined;
}

export type DecodedCommand =
  | Batch
  | LeaseCommand
  | {
      /** For the machine's own `apply`. */
      readonly kind: 'apply';
      readonly command: Uint8Array;
      /** Only if this holds. */
      readonly check: DecodedOperation | undefined;
    };

const FORMAT = 0x20;
const KINDS = ['', 'batch', 'grant', 'keep-alive', 'revoke', 'advance', 'apply'] as const;
const TYPES = ['', 'put', 'delete', 'check'] as const;
const CONDITIONS = ['', 'version', 'exists', 'absent'] as const;
const LOOK = 4;

/** The bytes of a command whose fields are in order. */
export function encodeCommand(command: DecodedCommand): Uint8Array {
  switch (command.kind) {
    case 'batch':
      return encodeBatch(command);
    case 'grant':
      return encodeNumber(command.kind, command.ttlMs);
    case 'advance':
      return encodeNumber(command.kind, command.elapsedMs);
    case 'apply': {
      const { check, command: own } = command;
      const start = check === undefined ? 2 : 2 + operationBytes(check);
      const target = allocateWithHeader(command.kind, start + own.length);
      if (check !== undefined) {
        target[1] = 1;
        writeOperation(target, 2, check);
      }
      target.set(own, start);
      return target;
    }
    default:
      return encodeNumber(command.kind, command.lease);
  }
}

function encodeBatch({ kind, operations, lease = 0 }: Batch): Uint8Array {
  let bytes = 1 + varintBytes(lease) + varintBytes(operations.length);
  for (const operation of operations) bytes += operationBytes(operation);
  const target = allocateWithHeader(kind, bytes);
  let at = writeVarint(target, writeVarint(target, 1, lease), operations.length);
  for (const operation of operations) at = writeOperation(target, at, operation);
  return target;
}

function encodeNumber(kind: DecodedCommand['kind'], value: number): Uint8Array {
  const target = allocateWithHeader(kind, 1 + varintBytes(value));
  writeVarint(target, 1, value);
  return target;
}

function allocateWithHeader(kind: DecodedCommand['kind'], bytes: number): Uint8Array {
  const target = new Uint8Array(bytes);
  target[0] = FORMAT + KINDS.indexOf(kind);
  return target;
}

function operationBytes(operation: DecodedOperation): number {
  const { key, condition } = operation;
  let bytes = 1 + varintBytes(key.length) + key.length;
  if (condition?.type === 'version') bytes += varintBytes(condition.version);
  if (operation.type !== 'put') return bytes;
  return bytes + varintBytes(operation.value.length) + operation.value.length;
}

function writeOperation(target: Uint8Array, start: number, operation: DecodedOperation): number {
  const { type, key, condition } = operation;
  const looks = type === 'put' && operation.look === true;
  const kind = condition ? CONDITIONS.indexOf(condition.type) : looks ? LOOK : 0;
  target[start] = TYPES.indexOf(type) + 16 * kind;
  let at = start + 1;
  if (condition?.type === 'version') at = writeVarint(target, at, condition.version);
  at = writeVarint(target, at, key.length);
  target.set(key, at);
  at += key.length;
  if (type !== 'put') return at;
  at = writeVarint(target, at, operation.value.length);
  target.set(operation.value, at);
  return at + operation.value.length;
}

/** The command that `bytes` spell; nothing for anything else. */
export function decodeCommand(bytes: Uint8Array): DecodedCommand | undefined {
  try {
    return readCommand(bytes);
  } catch {
    // Encoding checked it, so only a peer of another version or a hostile one gets here.
    return undefined;
  }
}

/** @throws {RangeError} for what is no command. */
function readCommand(bytes: Uint8Array): DecodedCommand {
  const reader = new ByteReader(bytes, 1);
  const kind = KINDS[bytes[0]! - FORMAT];
  if (!kind) throw new RangeError('a command of no known kind');
  if (kind === 'apply') {
    const count = reader.integer();
    if (count > 1) throw new RangeError('more than one check');
    const check = count === 1 ? readOperation(reader) : undefined;
    if (check && check.type !== 'check') throw new RangeError('another operation than a check');
    return { kind, command: reader.bytes(reader.remaining), check };
  }
  const number = reader.integer();
  const command = kind === 'batch' ? readBatch(reader, number) : leaseCommand(kind, number);
  reader.finish();
  return command;
}

function leaseCommand(kind: LeaseCommand['kind'], number: number): LeaseCommand {
  if (kind === 'grant') return { kind, ttlMs: number };
  if (kind === 'advance') return { kind, elapsedMs: number };
  return { kind, lease: number };
}

function readBatch(reader: ByteReader, lease: number): Batch {
  const count = reader.integer();
  if (count < 1 || count > MAX_OPERATIONS) throw new RangeError('a count out of range');
  const operations: DecodedOperation[] = [];
  for (let i = 0; i < count; i += 1) operations.push(readOperation(reader));
  return { kind: 'batch', operations, lease: lease === 0 ? undefined : lease };
}

function readOperation(reader: ByteReader): DecodedOperation {
  const tag = reader.byte();
  const type = TYPES[tag & 15];
  if (!type) throw new RangeError('an operation of no known kind');
  const look = (type === 'put' && tag >> 4 === LOOK) || undefined;
  const condition = look ? undefined : readCondition(reader, tag >> 4);
  const key = reader.bytes(reader.integer());
  if (key.length < 1 || key.length > MAX_KEY_BYTES) throw new RangeError('a key of bad length');
  if (type !== 'put') return { type, key, condition };
  return { type, key, value: reader.bytes(reader.integer()), condition, look };
}

function readCondition(reader: ByteReader, kind: number): Condition | undefined {
  if (kind === 0) return undefined;
  const type = CONDITIONS[kind];
  if (!type) throw new RangeError('a condition of no known kind');
  return type === 'version' ? { type, version: reader.integer() } : { type };
}
