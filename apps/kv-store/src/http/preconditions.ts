/**
 * Evaluates `If-Match` and `If-None-Match` (RFC 9110, section 13).
 *
 * The log has three conditions: a version, "exists" and "absent". Headers that amount to one of
 * them cost nothing extra. Any others are evaluated against a linearizable read, and the write is
 * made conditional on the version that was read.
 */
import type { IncomingHttpHeaders } from 'node:http';
import type { Condition } from '@ds/raft/internal';
import { KvError } from '../errors.ts';
import type { KvNode } from '../node/kv-node.ts';
import type { ConditionalWriteOptions } from '../node/kv-node-options.ts';

/** The entity tags in each header as they were sent, or `['*']`. */
export interface Preconditions {
  readonly ifMatch: readonly string[] | undefined;
  readonly ifNoneMatch: readonly string[] | undefined;
}

/** A tag may contain commas (8.8.3), and a list may have empty elements (5.6.1.2). */
const ETAG_LIST = /^[ \t,]*(?:(?:W\/)?"[^"]*"[ \t]*(?:,[ \t,]*|$))*$/;
const ETAG = /(?:W\/)?"[^"]*"/g;

/** Never holds. The write still goes through the log, so a session's retry gets its first result. */
const NEVER: Condition = { type: 'version', version: Number.MAX_SAFE_INTEGER };
const MAX_ATTEMPTS = 16;

/** @throws {KvError} `KV_BAD_REQUEST` for a malformed header. */
export function readPreconditions(headers: IncomingHttpHeaders): Preconditions | undefined {
  const ifMatch = etagsIn(headers['if-match']);
  const ifNoneMatch = etagsIn(headers['if-none-match']);
  return ifMatch || ifNoneMatch ? { ifMatch, ifNoneMatch } : undefined;
}

/**
 * Evaluates a read's preconditions against `version`. Returns false if the response should be 304.
 * @throws {KvError} `KV_CONFLICT` if `If-Match` does not hold.
 */
export function wantsValue(headers: IncomingHttpHeaders, version: number): boolean {
  const preconditions = readPreconditions(headers);
  if (preconditions === undefined) return true;
  if (!ifMatchHolds(preconditions, version)) {
    const text = `the condition does not hold: the key's version is ${version}`;
    throw new KvError('KV_CONFLICT', text, { currentVersion: version });
  }
  return ifNoneMatchHolds(preconditions, version);
}

/**
 * Calls `write` with a condition under which `preconditions` hold for `key`.
 * @throws {KvError} `KV_CONFLICT` if they do not hold; `KV_OVERLOADED` if the key keeps changing.
 */
export async function writeIf<Result>(
  node: Pick<KvNode, 'get'>,
  key: Uint8Array,
  preconditions: Preconditions,
  options: ConditionalWriteOptions,
  write: (options: ConditionalWriteOptions) => Promise<Result>,
): Promise<Result> {
  const direct = asCondition(preconditions);
  if (direct !== undefined) return write({ ...options, condition: direct });
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
    const version = (await node.get(key))?.version ?? 0;
    if (!ifMatchHolds(preconditions, version) || !ifNoneMatchHolds(preconditions, version)) {
      return write({ ...options, condition: NEVER });
    }
    const condition: Condition = version === 0 ? { type: 'absent' } : { type: 'version', version };
    try {
      return await write({ ...options, condition });
    } catch (error) {
      const hasChanged = error instanceof KvError && error.code === 'KV_CONFLICT';
      // A session has recorded the conflict as the result of this sequence number.
      if (!hasChanged || options.tag !== undefined) throw error;
    }
  }
  const text = `the key changed during ${MAX_ATTEMPTS} attempts to evaluate the condition; retry later`;
  throw new KvError('KV_OVERLOADED', text, { retryAfterMs: 1_000 });
}

/** The equivalent condition of the log, if there is one. */
function asCondition({ ifMatch, ifNoneMatch }: Preconditions): Condition | undefined {
  if (ifMatch === undefined) return ifNoneMatch?.[0] === '*' ? { type: 'absent' } : undefined;
  if (ifNoneMatch !== undefined || ifMatch.length !== 1) return undefined;
  if (ifMatch[0] === '*') return { type: 'exists' };
  // Tags are compared as text, so "07" is not version 7.
  const version = Number(/^"(0|[1-9]\d{0,15})"$/.exec(ifMatch[0]!)?.[1]);
  return Number.isSafeInteger(version) ? { type: 'version', version } : NEVER;
}

/** Strong comparison: a weak tag never matches. Version 0 is an absent key. */
function ifMatchHolds({ ifMatch }: Preconditions, version: number): boolean {
  return ifMatch === undefined || ifMatch.some((tag) => matches(tag, version));
}

/** Weak comparison: a compressing proxy weakens ETags. */
function ifNoneMatchHolds({ ifNoneMatch = [] }: Preconditions, version: number): boolean {
  return !ifNoneMatch.some((tag) => matches(tag.replace(/^W\//, ''), version));
}

function matches(tag: string, version: number): boolean {
  return version > 0 && (tag === '*' || tag === `"${version}"`);
}

function etagsIn(text: string | undefined): string[] | undefined {
  if (text === undefined) return undefined;
  if (text === '*') return ['*'];
  // An empty header usually comes from an unset variable, and must not disable the condition.
  const tags = ETAG_LIST.test(text) ? text.match(ETAG) : null;
  if (tags !== null) return tags;
  throw new KvError('KV_BAD_REQUEST', `a version must be an ETag like "12", got ${text}`);
}
