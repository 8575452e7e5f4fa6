/**
 * Finds the bucket and key of a request. A path-style request is `HOST/BUCKET/KEY`, and a
 * virtual-hosted one, the default of the AWS SDKs, is `BUCKET.DOMAIN/KEY`.
 *
 * Nothing in a request says which it is: `a.example.com/b/c` is the key `c` of bucket `b`, or the key
 * `b/c` of bucket `a`. So the server must be told its domains, and refuses what it would have to guess.
 */
import { isIP } from 'node:net';
import { type Validator, validator } from '@ds/internal';
import { type ParsedRequest, splitPath } from './request.ts';
import { S3Error } from './s3-error.ts';

export interface Address {
  /** Empty for the service itself. */
  readonly bucket: string;
  /** Empty for the bucket itself. */
  readonly key: string;
}

export const DOMAIN: Validator<string> = validator(
  'a host name without a scheme or port, such as "s3.example.com"',
  (value) => typeof value === 'string' && /^[\w-]+(\.[\w-]+)*$/.test(value),
  'string',
);

export function addressOf(
  request: ParsedRequest,
  domains: ReadonlySet<string>,
  buckets: ReadonlyMap<string, unknown>,
): Address {
  const { path, query, message } = request;
  const inPath = splitPath(path);
  const host = (message.headers.host ?? '').replace(/\.?(:\d*)?$/, '').toLowerCase();
  if (domains.has(host) || isIP(host) !== 0) return inPath;

  let suspected: string | undefined;
  // The first match is the longest domain. A bucket's name may contain dots too.
  for (let dot = host.indexOf('.'); dot > 0; dot = host.indexOf('.', dot + 1)) {
    const bucket = host.slice(0, dot);
    if (domains.has(host.slice(dot + 1))) return { bucket, key: path.slice(1) };
    if (buckets.has(bucket)) suspected = bucket;
  }
  // A server is often named after its bucket, as in `files.example.com/files/KEY`.
  if (suspected === undefined || suspected === inPath.bucket) return inPath;
  if (path === '/' && query.get('x-id') === 'ListBuckets') return inPath;
  const domain = host.slice(suspected.length + 1);
  throw new S3Error(
    'InvalidRequest',
    `the host ${host} begins with the bucket ${suspected}, so the request may be virtual-hosted. ` +
      `If it is, set forcePathStyle on the client, or add '${domain}' to the server's domains. ` +
      `If not, add '${host}' to them`,
  );
}
