/**
 * Messages between binary clients and nodes on the channel `kv-client`: short arrays tagged by
 * their first element.
 *
 * ```
 * request  1 | key | stale?                                      read one key
 *          2 | command [| session | sequence | acknowledged]     write: a batch of @ds/raft
 *          3                                                     open a session
 *          4 | prefix or null | after or null | limit | stale?   read a page of a scan
 * response 0 | result | leader or null
 *          1 | code | message | [retry after ms, current version, operation], each or null
 * ```
 * The result is `null` or `[version, value]` for a key, the state machine's result for a write, a
 * number for a session, and `[[[key, version, value] ...], more?]` for a page. `leader` is a hint,
 * set if another node is the leader.
 *
 * A command is sent in its log encoding, so the node validates it without re-encoding it. Both
 * sides validate every field.
 */
import type { SessionTag } from '@ds/raft';
import { isKvErrorCode, KvError } from '../errors.ts';
import type { ScanPage, Versioned } from '../formats/scan.ts';

export const BINARY_CHANNEL = 'kv-client';

export type BinaryRequest =
  | { readonly kind: 'get'; readonly key: Uint8Array; readonly stale: boolean }
  | { readonly kind: 'write'; readonly command: Uint8Array; readonly tag: SessionTag | undefined }
  | { readonly kind: 'session' }
  | {
      readonly kind: 'scan';
      readonly prefix: Uint8Array | undefined;
      readonly after: Uint8Array | undefined;
      readonly limit: number;
      readonly stale: boolean;
    };

export type BinaryResponse =
  | { readonly kind: 'result'; readonly result: unknown; readonly leader: string | undefined }
  | { readonly kind: 'error'; readonly error: KvError };

const GET = 1;
const WRITE = 2;
const SESSION = 3;
const SCAN = 4;
const RESULT = 0;
const ERROR = 1;

export function encodeRequest(request: BinaryRequest): readonly unknown[] {
  switch (request.kind) {
    case 'get':
      return [GET, request.key, request.stale];
    case 'write': {
      const { command, tag } = request;
      if (tag === undefined) return [WRITE, command];
      return [WRITE, command, tag.session, tag.sequence, tag.acknowledged];
    }
    case 'session':
      return [SESSION];
    case 'scan': {
      const { prefix, after, limit, stale } = request;
      return [SCAN, prefix ?? null, after ?? null, limit, stale];
    }
  }
}

/** @throws {TypeError} if the request is malformed. */
export function decodeRequest(plain: unknown): BinaryRequest {
  const fields = array(plain);
  switch (fields[0]) {
    case GET:
      if (fields.length !== 3) break;
      return { kind: 'get', key: bytes(fields[1]), stale: flag(fields[2]) };
    case WRITE: {
      const [, command, session, sequence, acknowledged] = fields;
      if (fields.length === 2) return { kind: 'write', command: bytes(command), tag: undefined };
      if (fields.length !== 5) break;
      const tag = {
        session: integer(session),
        sequence: integer(sequence),
        acknowledged: integer(acknowledged),
      };
      return { kind: 'write', command: bytes(command), tag };
    }
    case SESSION:
      if (fields.length === 1) return { kind: 'session' };
      break;
    case SCAN: {
      const [, prefix, after, limit, stale] = fields;
      if (fields.length !== 5) break;
      return {
        kind: 'scan',
        prefix: optional(prefix, bytes),
        after: optional(after, bytes),
        limit: integer(limit),
        stale: flag(stale),
      };
    }
  }
  throw new TypeError('malformed request');
}

export function encodeResponse(answer: BinaryResponse): readonly unknown[] {
  if (answer.kind === 'result') return [RESULT, answer.result, answer.leader ?? null];
  const { code, message, retryAfterMs, currentVersion, operation } = answer.error;
  const facts = [retryAfterMs ?? null, currentVersion ?? null, operation ?? null];
  return [ERROR, code, message, facts];
}

/** @throws {TypeError} if the response is malformed. The caller validates the result. */
export function decodeResponse(plain: unknown): BinaryResponse {
  const fields = array(plain);
  const [kind, second, third, fourth] = fields;
  if (kind === RESULT && fields.length === 3) {
    return { kind: 'result', result: second, leader: optional(third, text) };
  }
  if (kind !== ERROR || fields.length !== 4 || !isKvErrorCode(second)) {
    throw new TypeError('malformed response');
  }
  const facts = array(fourth);
  const error = new KvError(second, text(third), {
    retryAfterMs: optional(facts[0], positive),
    currentVersion: optional(facts[1], integer),
    operation: optional(facts[2], integer),
  });
  return { kind: 'error', error };
}

export function encodeFound(found: Versioned | undefined): readonly unknown[] | null {
  return found === undefined ? null : [found.version, found.value];
}

/** @throws {TypeError} */
export function decodeFound(plain: unknown): Versioned | undefined {
  if (plain === null) return undefined;
  const [version, value] = array(plain);
  return { version: integer(version), value: bytes(value) };
}

export function encodePage({ entries, more }: ScanPage): readonly unknown[] {
  return [entries.map(({ key, version, value }) => [key, version, value]), more];
}

/** @throws {TypeError} */
export function decodePage(plain: unknown): ScanPage {
  const [entries, more] = array(plain);
  const read = array(entries).map((entry) => {
    const [key, version, value] = array(entry);
    return { key: bytes(key), version: integer(version), value: bytes(value) };
  });
  return { entries: read, more: flag(more) };
}

export { bytes as decodeBytes, integer as decodeSession };

function array(plain: unknown): readonly unknown[] {
  if (!Array.isArray(plain)) throw new TypeError('expected an array');
  return plain;
}

/** @throws {TypeError} */
function bytes(plain: unknown): Uint8Array {
  if (!(plain instanceof Uint8Array)) throw new TypeError('expected bytes');
  return plain;
}

function text(plain: unknown): string {
  if (typeof plain !== 'string') throw new TypeError('expected a string');
  return plain;
}

function flag(plain: unknown): boolean {
  if (typeof plain !== 'boolean') throw new TypeError('expected a boolean');
  return plain;
}

/** @throws {TypeError} */
function integer(plain: unknown): number {
  if (!Number.isSafeInteger(plain) || (plain as number) < 0) {
    throw new TypeError('expected a non-negative integer');
  }
  return plain as number;
}

function positive(plain: unknown): number {
  if (typeof plain !== 'number' || !(plain >= 0))
    throw new TypeError('expected a non-negative duration');
  return plain;
}

function optional<T>(plain: unknown, read: (plain: unknown) => T): T | undefined {
  return plain === null ? undefined : read(plain);
}
