/** Translates between HTTP headers and an object's attributes, conditions and ranges. */
import type { OutgoingHttpHeaders } from 'node:http';
import { type ByteRange, DEFAULT_CONTENT_TYPE } from '../../create-store.ts';
import type { Condition, ObjectInfo, VersionCondition } from '../../object-store.ts';
import { COMPLETION_TOKEN, CONTENT_TYPE, METADATA } from '../../validate.ts';
import { etagOf, headerOf, metadataOf, STORED_HEADERS, versionOf } from '../encoding.ts';
import type { Exchange } from './exchange.ts';
import { type ParsedRequest, valid } from './request.ts';
import { notImplemented, S3Error } from './s3-error.ts';

export type Attributes = Pick<ObjectInfo, 'contentType' | 'metadata'>;

/** The parameters with which a signed GET overrides headers of its response. */
export const OVERRIDES: readonly string[] = [...STORED_HEADERS, 'content-type'].map(
  (name) => `response-${name}`,
);

/** Ignoring one of these would break a promise to the client, such as encryption. */
const UNSUPPORTED =
  /^x-amz-(server-side-encryption|copy-source-server-side|object-lock|grant-|tagging$|write-offset|website-redirect|rename-source|if-match-)/;

export function rejectUnsupportedHeaders({ headers }: ParsedRequest): void {
  for (const name of headers.keys()) if (UNSUPPORTED.test(name)) throw notImplemented(name);
  const acl = headers.get('x-amz-acl') || 'private';
  if (acl !== 'private' && !acl.startsWith('bucket-owner-')) throw notImplemented('ACLs');
}

export function attributesOf({ headers }: ParsedRequest): Attributes {
  const contentType = headers.get('content-type') || DEFAULT_CONTENT_TYPE;
  return {
    contentType: valid('Content-Type', contentType, CONTENT_TYPE),
    metadata: valid('the metadata', metadataOf(headers), METADATA),
  };
}

export function responseHeaders({ query }: ParsedRequest, info: ObjectInfo): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders = {
    etag: etagOf(info.version),
    'last-modified': new Date(info.modifiedMs).toUTCString(),
    'content-type': info.contentType,
    'accept-ranges': 'bytes',
    'x-content-type-options': 'nosniff',
  };
  for (const [name, value] of Object.entries(info.metadata)) {
    if (name !== COMPLETION_TOKEN) headers[headerOf(name)] = value;
  }
  if (query.size === 0) return headers;
  for (const name of OVERRIDES) {
    const value = query.get(name);
    if (value === undefined) continue;
    if (/[^ -~]/.test(value))
      throw new S3Error('InvalidArgument', `${name} must be printable ASCII`);
    headers[name.slice('response-'.length)] = value;
  }
  return headers;
}

export function writeCondition({ headers }: ParsedRequest): { if?: Condition } {
  const [match, noneMatch] = [headers.get('if-match'), headers.get('if-none-match')];
  if (noneMatch === undefined) return match === undefined ? {} : { if: versionCondition(match) };
  if (match === undefined && noneMatch === '*') return { if: 'absent' };
  throw unsupportedCondition();
}

/** @param etag may be `*`, which the current version matches */
export async function deleteCondition(
  { store, signal }: Exchange,
  key: string,
  etag: string | undefined,
): Promise<{ if?: VersionCondition }> {
  if (etag === undefined) return {};
  if (etag !== '*') return { if: versionCondition(etag) };
  // Any version may go, so one that replaces this one meanwhile needs no condition either.
  if (await store.head(key, { signal })) return {};
  throw new S3Error('PreconditionFailed', 'the object does not exist');
}

function versionCondition(etag: string): VersionCondition {
  const version = versionOf(etag);
  if (/^[!#-)+-~]{1,256}$/.test(version)) return { version };
  throw unsupportedCondition();
}

function unsupportedCondition(): S3Error {
  return notImplemented('conditions other than If-None-Match: * or If-Match with one ETag');
}

/**
 * Evaluates the conditions of a read in the order of RFC 9110, section 13.2.2.
 * @param prefix of the headers' names
 */
export function readCondition(
  { headers }: ParsedRequest,
  { version, modifiedMs }: ObjectInfo,
  prefix = '',
): 'holds' | 'failed' | 'not-modified' {
  const matches = (name: string): boolean | undefined =>
    headers
      .get(prefix + name)
      ?.split(',')
      .some((etag) => etag.trim() === '*' || versionOf(etag) === version);
  // An HTTP date has whole seconds. An absent or invalid one is NaN, and fails both comparisons.
  const modified = modifiedMs - (modifiedMs % 1000);
  const date = (name: string): number => {
    const text = headers.get(prefix + name);
    return text === undefined ? Number.NaN : Date.parse(text);
  };
  if (!(matches('if-match') ?? !(modified > date('if-unmodified-since')))) return 'failed';
  return (matches('if-none-match') ?? modified <= date('if-modified-since'))
    ? 'not-modified'
    : 'holds';
}

/**
 * Parses one byte range. A suffix has a negative `start`. Like S3, it ignores an invalid header or one
 * with several ranges.
 */
export function parseRange(header: string | undefined): ByteRange | undefined {
  if (header === undefined) return undefined;
  const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/.exec(header) ?? [];
  const most = Number.MAX_SAFE_INTEGER;
  const count = (digits: string): number => Math.min(Number(digits), most - 1);
  if (first === '') return last === '' ? undefined : { start: -count(last) || most, end: most };
  const range = { start: count(first), end: last === '' ? most : count(last) + 1 };
  return range.start < range.end ? range : undefined;
}
