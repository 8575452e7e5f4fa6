/**
 * Removes credentials from a request's query before it is logged. Anyone who reads the log could
 * otherwise use them.
 */

/** The signatures of presigned URLs of S3, Google Cloud Storage, CloudFront and Azure; OAuth tokens. */
const CREDENTIAL =
  /([?&](?:x-amz-signature|x-amz-security-token|x-goog-signature|signature|sig|access_token)=)[^&]+/gi;

export function withoutCredentials(target: string): string {
  return target.includes('?') ? target.replace(CREDENTIAL, '$1REDACTED') : target;
}
