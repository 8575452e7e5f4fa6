/**
 * Finds the bucket and key of a request. A path-style request is `HOST/BUCKET/KEY`, and a
 * virtual-hosted one, the default of the AWS SDKs, is `BUCKET.DOMAIN/KEY`.
 *
 * The two can be identical, signature included: `a.example.com/b/c` is the key `c` of bucket `b`, or
 * the key `b/c` of bucket `a`. Without its domains, the server serves a request that can only be
 * path-style, and refuses what it would have to guess.
 */
import { isIP } from 'node:net';
import { matching, type Validator } from '@ds/internal';
import { type ParsedRequest, splitPath } from './request.ts';
import { S3Error } from './s3-error.ts';

export interface Address {
  /** Empty for the service itself. */
  readonly bucket: string;
  /** Empty for the bucket itself. */
  readonly key: string;
}

export const DOMAIN: Validator<string> = matching(
  'a host name without a scheme or port, such as "s3.example.com"',
  /^[\w-]+(\.[\w-]+)*$/,
);

/** The bucket names that S3 allows, and so the only ones that an SDK puts in a host name. */
const HOSTABLE = /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;

/** Parameters that only the list of buckets takes. */
const SERVICE_PARAMETERS = ['max-buckets', 'bucket-region'];

/** Parameters that only operations on a whole bucket take. */
const BUCKET_PARAMETERS = [
  'list-type',
  'prefix',
  'delimiter',
  'encoding-type',
  'max-keys',
  'marker',
  'location',
  'versioning',
  'delete',
];

export function addressOf(
  request: ParsedRequest,
  domains: ReadonlySet<string>,
  buckets: ReadonlyMap<string, unknown>,
): Address {
  const { path, message } = request;
  const inPath = splitPath(path);
  const host = (message.headers.host ?? '').replace(/\.?(:\d*)?$/, '').toLowerCase();
  if (domains.has(host) || isIP(host) !== 0) return inPath;

  let suspected: string | undefined;
  // The first match is the longest domain. A bucket's name may contain dots too.
  for (let dot = host.indexOf('.'); dot > 0; dot = host.indexOf('.', dot + 1)) {
    const bucket = host.slice(0, dot);
    if (domains.has(host.slice(dot + 1))) return { bucket, key: path.slice(1) };
    if (buckets.has(bucket) && HOSTABLE.test(bucket)) suspected = bucket;
  }
  // A server is often named after its bucket, as in `files.example.com/files/KEY`.
  if (suspected === undefined || suspected === inPath.bucket) return inPath;
  if (isPathStyle(request, inPath)) return inPath;
  const domain = host.slice(suspected.length + 1);
  throw new S3Error(
    'InvalidRequest',
    `the host ${host} begins with the bucket ${suspected}, so the request may be virtual-hosted. ` +
      `If it is, set forcePathStyle on the client, or add '${domain}' to the server's domains. ` +
      `If not, add '${host}' to them`,
  );
}

/** Whether something other than its host shows that a request is path-style. */
function isPathStyle({ method, query, headers }: ParsedRequest, { bucket, key }: Address): boolean {
  // A signed request without a client name is path-style. The SDKs that put the bucket in the host
  // name all identify themselves, so this request comes from `connectS3` or has a hand-written URL.
  const namesClient = headers.has('user-agent') || headers.has('amz-sdk-invocation-id');
  if (headers.has('authorization') && !namesClient) return true;

  if (key !== '') return false;
  if (bucket === '') {
    return (
      query.get('x-id') === 'ListBuckets' || SERVICE_PARAMETERS.some((name) => query.has(name))
    );
  }
  // A virtual-hosted operation on a bucket has the path `/`.
  const listsUploads = method === 'GET' && query.has('uploads');
  return listsUploads || BUCKET_PARAMETERS.some((name) => query.has(name));
}
