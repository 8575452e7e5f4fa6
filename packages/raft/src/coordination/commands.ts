/**
 * What can be asked of a coordination machine, as people write it: strings or bytes, checked before
 * they become a command (command-codec.ts).
 */
import {
  argument,
  bytes as bytesKind,
  checkOptions,
  type Fields,
  flag,
  validator as kindOf,
  oneOf,
  required,
  unknownKey,
} from '@ds/internal';
import {
  type Batch,
  type Condition,
  type DecodedCommand,
  type DecodedOperation,
  encodeCommand as encode,
  type LeaseCommand,
  MAX_KEY_BYTES,
  MAX_OPERATIONS,
  type MapOperation,
} from './command-codec.ts';
import { bytesOf, type Text, text } from './text.ts';

/** One step of a batch. Strings stand for their UTF-8. */
export type CoordinationOperation = MapOperation<Text>;

/**
 * Only if this key has this version now; 0: only if it is not there. With the key of a lock and its
 * token, whoever has lost the lock changes nothing any more.
 */
export interface Fence {
  readonly key: Text;
  readonly version: number;
}

export type CoordinationCommand =
  /**
   * All operations or none: every condition is judged against the keys as they are before the
   * batch. Of several operations on one key the last wins.
   */
  | Batch<Text>
  /** A batch of one put. `onlyIf` is a check before it, and so operation 0. */
  | {
      readonly kind: 'put';
      readonly key: Text;
      readonly value: Text;
      /** Only if the key has this version now; 0: only if it is not there. */
      readonly ifVersion?: number | undefined;
      /** The key goes when this lease does. */
      readonly lease?: number | undefined;
      readonly onlyIf?: Fence | undefined;
    }
  /** The same with a delete. */
  | {
      readonly kind: 'delete';
      readonly key: Text;
      readonly ifVersion?: number | undefined;
      readonly onlyIf?: Fence | undefined;
    }
  | LeaseCommand
  /** For the machine's own `apply`. */
  | { readonly kind: 'apply'; readonly command: Uint8Array; readonly onlyIf?: Fence | undefined };

const number = kindOf(
  'a whole number of at least 0',
  (value) => Number.isSafeInteger(value) && (value as number) >= 0,
  'number',
);
/** 0 would put keys without a lease, which stay for ever. */
const lease = kindOf(
  'the id of a lease, a whole number of at least 1',
  (value) => number.accepts(value) && value !== 0,
  'number',
);
const condition = kindOf<Condition>(
  "{ type: 'version', version }, { type: 'exists' } or { type: 'absent' }",
  (value) => {
    const { type, version, ...others } = Object(value) as Condition & { version?: unknown };
    const isRight = type === 'version' ? number.accepts(version) : version === undefined;
    const isKnown = type === 'version' || type === 'exists' || type === 'absent';
    return isKnown && isRight && Object.keys(others).length === 0;
  },
);
const operations = kindOf<readonly CoordinationOperation[]>(
  `an array of 1 to ${MAX_OPERATIONS} operations`,
  (value) => Array.isArray(value) && value.length >= 1 && value.length <= MAX_OPERATIONS,
);
const onlyIf = kindOf<Fence>('{ key, version }', (value) => {
  const { key, version, ...others } = Object(value) as Partial<Fence>;
  return text.accepts(key) && number.accepts(version) && Object.keys(others).length === 0;
});

type Kind = CoordinationCommand['kind'];
type Of<Name extends Kind> = Extract<CoordinationCommand, { kind: Name }>;

const kind = required(
  oneOf('batch', 'put', 'delete', 'grant', 'keep-alive', 'revoke', 'advance', 'apply'),
);
const FIELDS: { readonly [Name in Kind]: Fields<Of<Name>> } = {
  batch: { kind, operations: required(operations), lease },
  put: { kind, key: required(text), value: required(text), ifVersion: number, lease, onlyIf },
  delete: { kind, key: required(text), ifVersion: number, onlyIf },
  grant: { kind, ttlMs: required(number) },
  'keep-alive': { kind, lease: required(number) },
  revoke: { kind, lease: required(number) },
  advance: { kind, elapsedMs: required(number) },
  apply: { kind, command: required(bytesKind), onlyIf },
};
const FIELDS_OF_BATCH = { kind: true, operations: true, lease: true } as const;
const FIELDS_OF_PUT = { type: true, key: true, value: true, condition: true, look: true } as const;
const FIELDS_OF_OTHERS = { type: true, key: true, condition: true } as const;

/**
 * The bytes of a command, for `node.propose` or a client's.
 * @throws {TypeError|RangeError} for what the machine would answer as malformed.
 */
export function encodeCommand(command: CoordinationCommand): Uint8Array {
  if (isBatch(command)) return encode(plainBatch(command));
  const isKnown = kind.accepts(Object(command).kind);
  const fields = isKnown ? FIELDS[command.kind] : { kind };
  return encode(plain(checkOptions('encodeCommand', command, fields as Fields<typeof command>)));
}

/** With bytes in the place of strings, and one kind of write in the place of three. */
function plain(command: CoordinationCommand): DecodedCommand {
  switch (command.kind) {
    case 'batch':
      return plainBatch(command);
    case 'put': {
      const { key, value, ifVersion, lease, onlyIf } = command;
      const put = { type: 'put', key: keyBytes(key), value: bytesOf('the value', value) } as const;
      return batchOf({ ...put, condition: hasVersion(ifVersion) }, onlyIf, lease);
    }
    case 'delete': {
      const { kind: type, key, ifVersion, onlyIf } = command;
      return batchOf({ type, key: keyBytes(key), condition: hasVersion(ifVersion) }, onlyIf);
    }
    case 'apply':
      return { kind: 'apply', command: command.command, check: checkOf(command.onlyIf) };
    default:
      return command;
  }
}

function batchOf(operation: DecodedOperation, fence?: Fence, lease?: number): DecodedCommand {
  const check = checkOf(fence);
  return { kind: 'batch', operations: check ? [check, operation] : [operation], lease };
}

function checkOf(fence: Fence | undefined): DecodedOperation | undefined {
  if (fence === undefined) return undefined;
  return { type: 'check', key: keyBytes(fence.key), condition: hasVersion(fence.version) };
}

function hasVersion(version: number | undefined): Condition | undefined {
  if (version === undefined) return undefined;
  return version === 0 ? { type: 'absent' } : { type: 'version', version };
}

/** What is in order is seen by hand, since every write of a store comes this way. */
function isBatch(command: CoordinationCommand): command is Batch<Text> {
  if (Object(command).kind !== 'batch' || unknownKey(command, FIELDS_OF_BATCH)) return false;
  const { operations: given, lease: id } = command as Batch<Text>;
  return operations.accepts(given) && (id === undefined || lease.accepts(id));
}

function plainBatch({ operations, lease }: Batch<Text>): Batch {
  return { kind: 'batch', operations: operations.map(plainOperation), lease };
}

function plainOperation(operation: CoordinationOperation): DecodedOperation {
  const { type, key, condition: given } = Object(operation) as CoordinationOperation;
  const isPut = type === 'put';
  if (!isPut && type !== 'delete' && type !== 'check') {
    throw new TypeError("an operation has a type: 'put', 'delete' or 'check'");
  }
  const unknown = unknownKey(operation, isPut ? FIELDS_OF_PUT : FIELDS_OF_OTHERS);
  if (unknown !== undefined) throw new TypeError(`a ${type} has no '${unknown}'`);
  if (given !== undefined) argument(`the condition of a ${type}`, given, condition);
  const bytes = keyBytes(key);
  if (!isPut) return { type, key: bytes, condition: given };
  const { value, look } = operation as CoordinationOperation & { type: 'put' };
  if (look !== undefined) argument('the look of a put', look, flag);
  return { type, key: bytes, value: bytesOf('the value', value), condition: given, look };
}

/** The bytes of a key. @throws {RangeError} for one that no machine takes. */
export function keyBytes(key: Text): Uint8Array {
  const bytes = bytesOf('the key', key);
  if (bytes.length >= 1 && bytes.length <= MAX_KEY_BYTES) return bytes;
  throw new RangeError(`a key has 1 to ${MAX_KEY_BYTES} bytes, got ${bytes.length}`);
}
