/**
 * The body of a request, decoded and verified while it streams.
 *
 * Invariant: the stream ends normally only if it had the declared length, signature and checksums.
 * Otherwise it throws, and a put that consumes it has no effect.
 */
import { createHash } from 'node:crypto';
import { parseXml, type XmlElement } from '../xml.ts';
import { decodeAwsChunked } from './aws-chunked.ts';
import { type Checksum, checksumFor, isChecksumHeader } from './checksums.ts';
import { decimal, type ParsedRequest } from './request.ts';
import { notImplemented, S3Error } from './s3-error.ts';
import type { Authenticated } from './signature.ts';

export interface Payload {
  readonly body: AsyncIterable<Uint8Array>;
  readonly size: number;
  /** The `Content-MD5` in hexadecimal. A store computes this digest anyway, and so checks it. */
  readonly md5: string | undefined;
  /** The checksum headers, complete after the body has been read. */
  readonly checksums: ReadonlyMap<string, string>;
}

/** Enough for 10,000 parts or 1,000 escaped keys. */
const MAX_DOCUMENT_BYTES = 8 * 2 ** 20;

/** Whether the chunks of each streaming mode are signed. */
const STREAMING: ReadonlyMap<string, boolean> = new Map([
  ['STREAMING-UNSIGNED-PAYLOAD-TRAILER', false],
  ['STREAMING-AWS4-HMAC-SHA256-PAYLOAD', true],
  ['STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER', true],
]);

export function checksumsOf({ headers }: ParsedRequest): Map<string, string> {
  return new Map([...headers].filter(([name]) => isChecksumHeader(name)));
}

/** @param checksums the headers that describe this body */
export function payloadOf(
  request: ParsedRequest,
  { payload, verifyNext }: Authenticated,
  maxBytes: number,
  checksums: Map<string, string> = checksumsOf(request),
): Payload {
  const { headers, message } = request;
  const isStreaming = STREAMING.has(payload);
  const isHashed = /^[0-9a-f]{64}$/.test(payload);
  if (!isStreaming && !isHashed && payload !== 'UNSIGNED-PAYLOAD') {
    throw notImplemented('this X-Amz-Content-Sha256');
  }
  // Otherwise the framing would be stored as content.
  if (!isStreaming && headers.get('content-encoding')?.includes('aws-chunked')) {
    throw new S3Error('InvalidRequest', 'aws-chunked needs a STREAMING X-Amz-Content-Sha256');
  }
  const lengthHeader = isStreaming ? 'x-amz-decoded-content-length' : 'content-length';
  const size = decimal(headers.get(lengthHeader));
  if (Number.isNaN(size)) throw new S3Error('MissingContentLength', `${lengthHeader} is required`);
  assertSize(size, maxBytes);

  // The connection must outlive a rejected body, so that the client gets the reason.
  const raw = message.iterator({ destroyOnReturn: false });
  const trailers = new Map<string, string>();
  const signed = STREAMING.get(payload) ? verifyNext : undefined;
  const decoded = isStreaming ? decodeAwsChunked(raw, trailers, signed) : raw;
  const trailer = headers.get('x-amz-trailer')?.trim().toLowerCase();
  if (trailer !== undefined) checksums.set(trailer, '');
  const hash = isHashed ? createHash('sha256') : undefined;

  async function* measured(): AsyncGenerator<Uint8Array> {
    let received = 0;
    for await (const piece of decoded) {
      received += piece.length;
      if (received > size) break;
      hash?.update(piece);
      yield piece;
    }
    if (received !== size) throw new S3Error('IncompleteBody', `the body must have ${size} bytes`);
    if (hash && hash.digest('hex') !== payload) {
      throw new S3Error('XAmzContentSHA256Mismatch', 'the body is not the one that was signed');
    }
    if (trailer !== undefined) checksums.set(trailer, trailers.get(trailer) ?? '');
  }
  return { body: checksummed(measured(), checksums), size, md5: md5Of(request), checksums };
}

/** Passes `body` through, and throws at its end unless it has the `expected` checksums by then. */
export function checksummed(
  body: AsyncIterable<Uint8Array>,
  expected: ReadonlyMap<string, string>,
): AsyncIterable<Uint8Array> {
  const running = [...expected.keys()].map((name): [string, Checksum] => [name, checksumFor(name)]);
  async function* verified(): AsyncGenerator<Uint8Array> {
    for await (const piece of body) {
      for (const [, checksum] of running) checksum.update(piece);
      yield piece;
    }
    for (const [name, checksum] of running) {
      if (checksum.digest().toString('base64') === expected.get(name)) continue;
      throw new S3Error('BadDigest', `the body does not match its ${name}`);
    }
  }
  return running.length === 0 ? body : verified();
}

/** Reads an XML body whose root element is `name`. */
export async function readDocument(
  request: ParsedRequest,
  authenticated: Authenticated,
  name: string,
  checksums?: Map<string, string>,
): Promise<{ readonly root: XmlElement; readonly text: string }> {
  const { body, md5 } = payloadOf(request, authenticated, MAX_DOCUMENT_BYTES, checksums);
  const pieces: Uint8Array[] = [];
  for await (const piece of body) pieces.push(piece);
  const bytes = Buffer.concat(pieces);
  if (md5 !== undefined && md5 !== createHash('md5').update(bytes).digest('hex')) {
    throw new S3Error('BadDigest', 'the body does not match its Content-MD5');
  }
  const text = bytes.toString().trimEnd();
  let root: XmlElement;
  try {
    root = parseXml(text);
  } catch (error) {
    const cause = (error as Error).message.slice(0, 200);
    throw new S3Error('MalformedXML', `the body must be a well-formed ${name} document: ${cause}`);
  }
  if (root.localName === name) return { root, text };
  throw new S3Error('MalformedXML', `the root element of the body must be ${name}`);
}

export function assertSize(size: number, maxBytes: number): void {
  if (size <= maxBytes) return;
  throw new S3Error('EntityTooLarge', `${size} bytes exceed the limit of ${maxBytes}`);
}

function md5Of({ headers }: ParsedRequest): string | undefined {
  const digest = headers.get('content-md5');
  if (digest === undefined) return undefined;
  if (/^[A-Za-z0-9+/]{22}==$/.test(digest)) return Buffer.from(digest, 'base64').toString('hex');
  throw new S3Error('InvalidDigest', 'Content-MD5 must be 16 bytes in Base64');
}
