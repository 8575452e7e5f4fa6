/** The errors of the S3 protocol that the handler answers with. */
import { ObjectsError, type ObjectsErrorCode } from '../../errors.ts';

const STATUSES = {
  AuthorizationHeaderMalformed: 400,
  BadDigest: 400,
  EntityTooLarge: 400,
  IncompleteBody: 400,
  InvalidArgument: 400,
  InvalidDigest: 400,
  InvalidPart: 400,
  InvalidPartOrder: 400,
  InvalidRequest: 400,
  InvalidURI: 400,
  MalformedXML: 400,
  XAmzContentSHA256Mismatch: 400,
  AccessDenied: 403,
  InvalidAccessKeyId: 403,
  RequestTimeTooSkewed: 403,
  SignatureDoesNotMatch: 403,
  NoSuchBucket: 404,
  NoSuchKey: 404,
  NoSuchUpload: 404,
  MissingContentLength: 411,
  PreconditionFailed: 412,
  InvalidRange: 416,
  InternalError: 500,
  NotImplemented: 501,
  ServiceUnavailable: 503,
  InsufficientStorage: 507,
} as const;

export type S3ErrorCode = keyof typeof STATUSES;

export class S3Error extends Error {
  readonly code: S3ErrorCode;
  readonly status: number;

  constructor(code: S3ErrorCode, message: string) {
    super(message);
    this.code = code;
    this.status = STATUSES[code];
  }
}

/** The messages of a store name files and nodes, so clients get these instead. */
const STORE_ERRORS: Partial<Record<ObjectsErrorCode, readonly [S3ErrorCode, string]>> = {
  OBJECTS_CONFLICT: ['PreconditionFailed', 'a condition of the request does not hold'],
  OBJECTS_NOT_FOUND: ['NoSuchKey', 'the object does not exist'],
  OBJECTS_BAD_BODY: ['BadDigest', 'the body does not match its Content-MD5'],
  OBJECTS_FULL: ['InsufficientStorage', 'the store is full'],
  OBJECTS_REJECTED: ['InvalidRequest', 'the store is read-only, or the key is too long for it'],
  OBJECTS_UNAVAILABLE: ['ServiceUnavailable', 'the store is unavailable; retry later'],
  OBJECTS_CHANGED: ['ServiceUnavailable', 'the object was replaced meanwhile; retry'],
  OBJECTS_CLOSED: ['ServiceUnavailable', 'the server is stopping; retry later'],
};

export function toS3Error(error: unknown): S3Error {
  if (error instanceof S3Error) return error;
  const known = error instanceof ObjectsError ? STORE_ERRORS[error.code] : undefined;
  return new S3Error(...(known ?? (['InternalError', 'the store failed'] as const)));
}

export function notImplemented(feature: string): S3Error {
  return new S3Error('NotImplemented', `this server does not support ${feature}`);
}

export function found<T>(object: T | undefined): T {
  if (object === undefined) throw new S3Error('NoSuchKey', 'the object does not exist');
  return object;
}

export function conditionFailed(): S3Error {
  return new S3Error('PreconditionFailed', 'a condition of the request does not hold');
}
