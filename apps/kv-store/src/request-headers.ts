/** What a request's headers say about conditions and sessions; all of it checked. */
import type { IncomingHttpHeaders } from 'node:http';
import type { SessionTag } from '@ds/raft';
import type { Condition } from '@ds/raft/coordination';
import { KvError } from './errors.ts';
import type { KvNode } from './kv-node.ts';
import type { ConditionalWriteOptions } from './kv-node-options.ts';
import { leaseNamed } from './lease-name.ts';

/** What a write's headers ask for; a plain put has none of them and pays next to nothing. */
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
    throw new KvError('KV_BAD_REQUEST', 'If-Match and If-None-Match exclude each other');
  }
  if (ifNoneMatch !== undefined) {
    if (ifNoneMatch === '*') return { type: 'absent' };
    throw new KvError('KV_BAD_REQUEST', 'a write takes no If-None-Match but *');
  }
  if (ifMatch === '*') return { type: 'exists' };
  return { type: 'version', version: readEtag(ifMatch!) };
}

/**
 * What a read's `If-Match` and `If-None-Match` make of it, as RFC 9110 (13.2.2) has it: whether the
 * client wants the value, which has this version, or has it already.
 * @throws {KvError} `KV_CONFLICT` when `If-Match` does not hold.
 */
export function wantsValue(headers: IncomingHttpHeaders, version: number): boolean {
  const ifMatch = headers['if-match'];
  const ifNoneMatch = headers['if-none-match'];
  if (
    ifMatch !== undefined &&
    !etagsIn(ifMatch).some((tag) => tag === '*' || tag === `"${version}"`)
  ) {
    const text = `the condition does not hold: the version of the key is ${version}`;
    throw new KvError('KV_CONFLICT', text, { currentVersion: version });
  }
  if (ifNoneMatch === undefined) return true;
  // Weak ones count as well here: a proxy that packs answers weakens their tags.
  const known = etagsIn(ifNoneMatch).map((tag) => tag.replace(/^W\//, ''));
  return !known.some((tag) => tag === '*' || tag === `"${version}"`);
}

function etagsIn(text: string): string[] {
  if (text.trim() === '*') return ['*'];
  const tags = text.split(',').map((tag) => tag.trim());
  if (tags.every((tag) => /^(W\/)?"[^"]*"$/.test(tag))) return tags;
  throw new KvError('KV_BAD_REQUEST', `versions are given as ETags like "12", got ${text}`);
}

/** The token of `Authorization: Bearer TOKEN`; empty without one. */
export function tokenOf({ authorization = '' }: IncomingHttpHeaders): string {
  return /^Bearer +(\S+)$/i.exec(authorization)?.[1] ?? '';
}

/** What has no version of its own takes no conditions. */
export function rejectConditions(headers: IncomingHttpHeaders, instead: string): void {
  if (headers['if-match'] === undefined && headers['if-none-match'] === undefined) return;
  throw new KvError('KV_BAD_REQUEST', `If-Match and If-None-Match are for one key: ${instead}`);
}

/** The version in an ETag of ours: `"12"`. */
export function readEtag(text: string): number {
  const match = /^"(\d{1,16})"$/.exec(text);
  const version = match ? Number(match[1]) : Number.NaN;
  if (Number.isSafeInteger(version)) return version;
  throw new KvError('KV_BAD_REQUEST', `a version is given as an ETag like "12", got ${text}`);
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
    throw new KvError('KV_BAD_REQUEST', 'DS-Acknowledged is below DS-Sequence, which starts at 1');
  }
  return tag;
}

function readInteger(name: string, text: string | string[] | undefined): number {
  const number = typeof text === 'string' && /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(number)) return number;
  throw new KvError('KV_BAD_REQUEST', `${name} is a whole number`);
}
