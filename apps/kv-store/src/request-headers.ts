/** Parses and validates the condition, session, lease and authorization headers. */
import type { IncomingHttpHeaders } from 'node:http';
import type { SessionTag } from '@ds/raft';
import type { Condition } from '@ds/raft/coordination';
import { KvError } from './errors.ts';
import type { KvNode } from './kv-node.ts';
import type { ConditionalWriteOptions } from './kv-node-options.ts';
import { leaseNamed } from './lease-name.ts';

/** The options in a write's headers. A plain put has none and costs almost nothing. */
export function readWriteOptions(
  headers: IncomingHttpHeaders,
  node: Pick<KvNode, 'raftStatus'>,
): ConditionalWriteOptions {
  const lease = headers['ds-lease'];
  return {
    condition: readCondition(headers),
    tag: readSessionTag(headers),
    lease: lease === undefined ? undefined : leaseNamed(node, String(lease)),
  };
}

/**
 * The condition of `If-Match: "<version>"`, `If-Match: *` (the key exists) or `If-None-Match: *`
 * (it does not).
 */
export function readCondition(headers: IncomingHttpHeaders): Condition | undefined {
  const ifMatch = headers['if-match'];
  const ifNoneMatch = headers['if-none-match'];
  if (ifMatch === undefined && ifNoneMatch === undefined) return undefined;
  if (ifMatch !== undefined && ifNoneMatch !== undefined) {
    throw new KvError('KV_BAD_REQUEST', 'If-Match and If-None-Match are mutually exclusive');
  }
  if (ifNoneMatch !== undefined) {
    if (ifNoneMatch === '*') return { type: 'absent' };
    throw new KvError('KV_BAD_REQUEST', 'If-None-Match must be * on a write');
  }
  if (ifMatch === '*') return { type: 'exists' };
  return { type: 'version', version: readEtag(ifMatch!) };
}

/**
 * Evaluates a read's `If-Match` and `If-None-Match` against `version` (RFC 9110, 13.2.2). Returns
 * false if the response should be 304.
 * @throws {KvError} `KV_CONFLICT` if `If-Match` does not hold.
 */
export function wantsValue(headers: IncomingHttpHeaders, version: number): boolean {
  const ifMatch = headers['if-match'];
  const ifNoneMatch = headers['if-none-match'];
  if (
    ifMatch !== undefined &&
    !etagsIn(ifMatch).some((tag) => tag === '*' || tag === `"${version}"`)
  ) {
    const text = `the condition does not hold: the key's version is ${version}`;
    throw new KvError('KV_CONFLICT', text, { currentVersion: version });
  }
  if (ifNoneMatch === undefined) return true;
  // Use weak comparison: a compressing proxy weakens ETags.
  const known = etagsIn(ifNoneMatch).map((tag) => tag.replace(/^W\//, ''));
  return !known.some((tag) => tag === '*' || tag === `"${version}"`);
}

function etagsIn(text: string): string[] {
  if (text.trim() === '*') return ['*'];
  const tags = text.split(',').map((tag) => tag.trim());
  if (tags.every((tag) => /^(W\/)?"[^"]*"$/.test(tag))) return tags;
  throw new KvError('KV_BAD_REQUEST', `versions must be ETags like "12", got ${text}`);
}

/** The token of `Authorization: Bearer TOKEN`; empty without one. */
export function tokenOf({ authorization = '' }: IncomingHttpHeaders): string {
  return /^Bearer +(\S+)$/i.exec(authorization)?.[1] ?? '';
}

/** Rejects conditional headers on a resource that has no version. */
export function rejectConditions(headers: IncomingHttpHeaders, instead: string): void {
  if (headers['if-match'] === undefined && headers['if-none-match'] === undefined) return;
  throw new KvError(
    'KV_BAD_REQUEST',
    `If-Match and If-None-Match apply to a single key: ${instead}`,
  );
}

/** Parses the version in an ETag such as `"12"`. */
export function readEtag(text: string): number {
  const match = /^"(\d{1,16})"$/.exec(text);
  const version = match ? Number(match[1]) : Number.NaN;
  if (Number.isSafeInteger(version)) return version;
  throw new KvError('KV_BAD_REQUEST', `a version must be an ETag like "12", got ${text}`);
}

/** The tag of `DS-Session`, `DS-Sequence` and `DS-Acknowledged`; the last defaults to 0. */
export function readSessionTag(headers: IncomingHttpHeaders): SessionTag | undefined {
  const session = headers['ds-session'];
  const sequence = headers['ds-sequence'];
  if (session === undefined && sequence === undefined) return undefined;
  const acknowledged = headers['ds-acknowledged'] ?? '0';
  const tag = {
    session: readInteger('DS-Session', session),
    sequence: readInteger('DS-Sequence', sequence),
    acknowledged: readInteger('DS-Acknowledged', acknowledged),
  };
  if (tag.session < 1 || tag.sequence < 1 || tag.acknowledged >= tag.sequence) {
    throw new KvError(
      'KV_BAD_REQUEST',
      'DS-Session and DS-Sequence must be at least 1, and DS-Acknowledged below DS-Sequence',
    );
  }
  return tag;
}

function readInteger(name: string, text: string | string[] | undefined): number {
  const number = typeof text === 'string' && /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(number)) return number;
  throw new KvError('KV_BAD_REQUEST', `${name} must be a non-negative integer`);
}
