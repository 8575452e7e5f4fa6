/** The text formats of S3 other than XML: percent-encoding, metadata headers and ETags. */
import { matching, type Validator } from '@ds/internal';

const METADATA_HEADER = 'x-amz-meta-';
/** S3 stores these with an object. Here they are metadata, named `http.<header>`. */
export const STORED_HEADERS: readonly string[] = [
  'cache-control',
  'content-disposition',
  'content-encoding',
  'content-language',
  'expires',
];
const STORED_PREFIX = 'http.';

export const BUCKET: Validator<string> = matching(
  'a bucket name: letters, digits, ".", "_" and "-", starting with a letter or digit',
  /^[a-z0-9][\w.-]{0,254}$/i,
);

/** Encodes everything but the unreserved characters of RFC 3986, as signatures require. */
export function encodeComponent(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

export function encodePath(path: string): string {
  return /^[\w./~-]*$/.test(path) ? path : encodeComponent(path).replaceAll('%2F', '/');
}

/** Decodes a part of a query, or a key in a listing, where `+` is a space. */
export function decodeComponent(text: string): string {
  return decodeURIComponent(text.replaceAll('+', ' '));
}

/** The header that carries an entry of an object's metadata. */
export function headerOf(name: string): string {
  return STORED_HEADERS.find((each) => STORED_PREFIX + each === name) ?? METADATA_HEADER + name;
}

/** The metadata among headers with lower-case names. */
export function metadataOf(headers: Iterable<readonly [string, unknown]>): Record<string, string> {
  const entries: [string, string][] = [];
  for (const [name, given] of headers) {
    const value = String(given);
    if (name.startsWith(METADATA_HEADER)) entries.push([name.slice(METADATA_HEADER.length), value]);
    if (!STORED_HEADERS.includes(name)) continue;
    const kept = name === 'content-encoding' ? withoutAwsChunked(value) : value.trim();
    if (kept !== '') entries.push([STORED_PREFIX + name, kept]);
  }
  return Object.fromEntries(entries);
}

/** This encoding describes the upload, not the object. */
function withoutAwsChunked(encodings: string): string {
  const kept = encodings.split(',').filter((each) => each.trim() !== 'aws-chunked');
  return kept.join(',').trim();
}

export function etagOf(version: string): string {
  return `"${version}"`;
}

export function versionOf(etag: string): string {
  return etag.trim().replace(/^(W\/)?"(.*)"$/, '$2');
}
