/** Parses and validates the session, lease, range and authorization headers. */
import type { IncomingHttpHeaders } from 'node:http';
import type { SessionTag } from '@ds/raft';
import { KvError } from '../errors.ts';
import type { KvNode } from '../node/kv-node.ts';
import type { ConditionalWriteOptions } from '../node/kv-node-options.ts';
import { leaseNamed } from '../node/lease-name.ts';

/** A write's session tag and lease. A plain put has none and costs almost nothing. */
export function readWriteOptions(
  headers: IncomingHttpHeaders,
  node: Pick<KvNode, 'raftStatus'>,
): ConditionalWriteOptions {
  const lease = headers['ds-lease'];
  return {
    tag: readSessionTag(headers),
    lease: lease === undefined ? undefined : leaseNamed(node, String(lease)),
  };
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

/** Rejects a partial PUT, which would replace the whole value with the part (RFC 9110, 14.5). */
export function rejectPartialContent(headers: IncomingHttpHeaders): void {
  const range = headers['content-range'];
  if (range === undefined) return;
  const text = `partial writes are not supported, got Content-Range: ${range}; send the whole value`;
  throw new KvError('KV_BAD_REQUEST', text);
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
