/**
 * Checks how a request is framed, and reads its body.
 *
 * Node's strict parser rejects most malformed requests, among them conflicting lengths. This file
 * adds the ambiguities that it lets through (RFC 9112, 3.2 and 6.1). Every request is reframed
 * for the backend, so the two cannot disagree about where it ends.
 */
import type { IncomingMessage } from 'node:http';
import { Http2ServerRequest } from 'node:http2';
import { Readable } from 'node:stream';
import { Problem } from './problem.ts';

/** A body up to this size is buffered, so a slow caller holds no backend and a retry is possible. */
export const BUFFERED_BYTES: number = 2 ** 20;

const HOST = /^[\w.~%!$&'()*+;=:[\]-]*$/;

/** Whether the text has only the characters of a host and a port. */
export function isHost(text: string): boolean {
  return HOST.test(text);
}

export function hostOf({ headers }: IncomingMessage): string | undefined {
  return (headers[':authority'] as string | undefined) ?? headers.host;
}

/** @throws {Problem} 400 or 501 */
export function checkFraming(request: IncomingMessage): void {
  const { headers, rawHeaders, httpVersion } = request;
  const coding = headers['transfer-encoding'];
  if (coding !== undefined) {
    if (httpVersion !== '1.1') throw new Problem(400, 'Transfer-Encoding requires HTTP/1.1');
    if (coding.toLowerCase() !== 'chunked') {
      throw new Problem(501, 'the only supported Transfer-Encoding is chunked');
    }
  }
  let hosts = 0;
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const name = rawHeaders[index]!;
    if (name.length === 4 && name.toLowerCase() === 'host') hosts += 1;
  }
  if (hosts > 1 || !isHost(hostOf(request) ?? '')) {
    throw new Problem(400, 'the request must have one Host header with a host and a port');
  }
  const authority = headers[':authority'] as string | undefined;
  if (hosts > 0 && authority !== undefined && originOf(authority) !== originOf(headers.host!)) {
    throw new Problem(400, 'Host and :authority must name the same host');
  }
}

/** HTTP/2 is served only over TLS, so the default port is 443 (RFC 9113, 8.3.1). */
function originOf(authority: string): string {
  return authority.toLowerCase().replace(/:(443)?$/, '');
}

export function declaresBody(request: IncomingMessage): boolean {
  if (request instanceof Http2ServerRequest) return !request.stream.endAfterHeaders;
  const { headers } = request;
  return headers['transfer-encoding'] !== undefined || (headers['content-length'] ?? '0') !== '0';
}

/** @throws {Problem} 413 */
export function checkLength({ headers }: IncomingMessage, maxBytes: number): void {
  if (Number(headers['content-length']) > maxBytes) throw tooLarge(maxBytes);
}

/**
 * Buffers a body, or returns a stream once it exceeds {@link BUFFERED_BYTES}.
 * @throws {Problem} 400 or 413, which the stream may also fail with
 */
export async function receiveBody(
  request: IncomingMessage,
  maxBytes: number,
): Promise<Buffer | Readable> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of limited(request, 0, maxBytes)) {
    parts.push(part);
    bytes += part.length;
    if (bytes > BUFFERED_BYTES) return Readable.from(rest());
  }
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts);

  async function* rest(): AsyncGenerator<Buffer> {
    try {
      yield* parts.splice(0);
      yield* limited(request, bytes, maxBytes);
    } finally {
      // If the backend answers early, the rest must be drained before the next request.
      request.resume();
    }
  }
}

async function* limited(
  request: IncomingMessage,
  readBytes: number,
  maxBytes: number,
): AsyncGenerator<Buffer> {
  let bytes = readBytes;
  try {
    // Do not destroy an oversized request, or the client would never receive the 413.
    for await (const part of request.iterator({ destroyOnReturn: false })) {
      bytes += (part as Buffer).length;
      if (bytes > maxBytes) break;
      yield part as Buffer;
    }
  } catch {
    throw incomplete();
  }
  if (bytes > maxBytes) throw tooLarge(maxBytes);
  // Node ends the body of an HTTP/2 stream that was reset as if it were whole.
  // `aborted` is not set if the response had already ended.
  if (request instanceof Http2ServerRequest && (request.aborted || request.stream.closed))
    throw incomplete();
}

function incomplete(): Problem {
  return new Problem(400, 'the request body is incomplete');
}

function tooLarge(maxBytes: number): Problem {
  return new Problem(413, `the body exceeds ${maxBytes} bytes`);
}
