/** An S3 request, parsed from its raw target. A URL parser would resolve `..` across buckets. */
import type { IncomingMessage } from 'node:http';
import { argument, type Validator } from '@ds/internal';
import { decodeComponent } from '../encoding.ts';
import { isChecksumOfNothing } from './checksums.ts';
import { S3Error } from './s3-error.ts';

export interface ParsedRequest {
  readonly message: IncomingMessage;
  readonly method: string;
  /** Decoded, with its leading slash. */
  readonly path: string;
  readonly query: ReadonlyMap<string, string>;
  /** Includes the `x-amz-*` headers that a presigned URL has moved into its query. */
  readonly headers: ReadonlyMap<string, string>;
}

export function parseRequest(message: IncomingMessage): ParsedRequest {
  const target = message.url ?? '';
  if (!target.startsWith('/')) throw new S3Error('InvalidURI', 'the target must be a path');
  const headers = new Map<string, string>();
  const sent = message.headers;
  for (const name of Object.keys(sent)) headers.set(name, `${sent[name]}`);
  const query = new Map<string, string>();
  const mark = target.indexOf('?');
  for (const pair of mark < 0 ? [] : target.slice(mark + 1).split('&')) {
    if (pair === '') continue;
    const [name = '', ...parts] = pair.split('=').map((part) => decode(part, decodeComponent));
    if (query.has(name)) throw new S3Error('InvalidArgument', `the query repeats ${name}`);
    const value = parts.join('=');
    query.set(name, value);
    const header = name.toLowerCase();
    // Unless it is given a checksum, a presigner computes one before there is a body.
    if (header.startsWith('x-amz-') && !isChecksumOfNothing(header, value)) {
      headers.set(header, value);
    }
  }
  const path = decode(mark < 0 ? target : target.slice(0, mark), decodeURIComponent);
  return { message, method: message.method ?? '', path, query, headers };
}

/** Splits `/bucket/key`. */
export function splitPath(path: string): { bucket: string; key: string } {
  const start = path.startsWith('/') ? 1 : 0;
  const slash = path.indexOf('/', start);
  if (slash < 0) return { bucket: path.slice(start), key: '' };
  return { bucket: path.slice(start, slash), key: path.slice(slash + 1) };
}

export function decode(text: string, decoder: (text: string) => string): string {
  try {
    return decoder(text);
  } catch {
    throw new S3Error('InvalidURI', 'the URI must be percent-encoded UTF-8');
  }
}

/** Validates a value that the client sent. */
export function valid<T>(what: string, value: unknown, kind: Validator<T>): T {
  try {
    return argument(what, value, kind);
  } catch (error) {
    throw new S3Error('InvalidArgument', (error as Error).message);
  }
}

/** Parses a decimal number. Anything else gives NaN, which no validator accepts. */
export function decimal(text: string | undefined): number {
  return /^\d{1,16}$/.test(text ?? '') ? Number(text) : Number.NaN;
}
