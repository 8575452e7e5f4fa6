/** Writes to a caller, where HTTP/1 and HTTP/2 differ. */
import { type IncomingHttpHeaders, type ServerResponse, STATUS_CODES } from 'node:http';
import { constants, Http2ServerResponse } from 'node:http2';
import { combined, splitLines } from '../http/field-lines.ts';

/** Response fields that are no lists, so a repetition of their value adds nothing. */
const SINGLETONS = new Set([
  ...['age', 'date', 'etag', 'expires', 'last-modified', 'location', 'retry-after'],
  ...['content-length', 'content-location', 'content-md5', 'content-range', 'content-type'],
  ...['content-disposition', 'x-content-type-options', 'x-frame-options'],
  ...['access-control-allow-credentials', 'access-control-allow-origin', 'access-control-max-age'],
]);

/** @param fields a flat list of names and values */
export function writeHead(
  response: ServerResponse,
  status: number,
  fields: (string | string[])[],
): void {
  if (response instanceof Http2ServerResponse) writeHttp2Head(response, status, fields);
  else response.writeHead(status, STATUS_CODES[status] ?? '', fields);
}

function writeHttp2Head(
  response: Http2ServerResponse,
  status: number,
  fields: (string | string[])[],
): void {
  const lines: Record<string, string[]> = Object.create(null);
  for (let index = 0; index < fields.length; index += 2) {
    (lines[String(fields[index]).toLowerCase()] ??= []).push(...[fields[index + 1]!].flat());
  }
  // Node sends no content with these, and HTTP/2 clients reset a stream that declares some.
  if (status === 204 || status === 205) delete lines['content-length'];
  // An attempt that failed has left its headers behind.
  for (const name of response.getHeaderNames()) {
    if (!name.startsWith(':')) response.removeHeader(name);
  }
  try {
    response.writeHead(status, lines);
  } catch (error) {
    // Node refuses to repeat a field such as `X-Content-Type-Options`, which services do.
    // Every line of a list counts: `Content-Encoding: gzip` twice means two compressions.
    if (Object(error).code !== 'ERR_HTTP2_HEADER_SINGLE_VALUE') throw error;
    for (const name in lines) {
      if (name === 'set-cookie' || name === 'www-authenticate') continue;
      const values = SINGLETONS.has(name) ? [...new Set(lines[name])] : lines[name]!;
      lines[name] = [values.join(', ')];
    }
    response.writeHead(status, lines);
  }
}

/** Ends a response. HTTP/2 has already ended one that has no body, and takes no further chunk. */
export function endResponse(response: ServerResponse, body: Buffer): void {
  if (body.length > 0) response.end(body);
  else response.end();
}

/** Sends a 1xx response, unless the caller cannot take it now (RFC 9110, 15.2). */
export function writeInterim(
  response: ServerResponse,
  status: number,
  headers: IncomingHttpHeaders,
): void {
  if (response.headersSent) return;
  if (response instanceof Http2ServerResponse) {
    const { stream } = response;
    const fields = Object.entries(headers).map(([name, value]) => [name, combined(String(value))]);
    if (!stream.closed)
      stream.additionalHeaders({ ...Object.fromEntries(fields), ':status': status });
    return;
  }
  // A pipelined response has no socket before its turn.
  const { socket } = response;
  if (response.req.httpVersion !== '1.1' || !socket?.writable || socket.writableNeedDrain) return;
  let head = `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\n`;
  for (const name in headers) {
    for (const line of [splitLines(headers[name]!)].flat()) head += `${name}: ${line}\r\n`;
  }
  socket.write(`${head}\r\n`, 'latin1');
}

/** Ends a response so that the caller cannot take it for complete. */
export function abortResponse(response: ServerResponse): void {
  if (response instanceof Http2ServerResponse) response.destroy(new Error('the body broke off'));
  else response.destroy();
}

/** Asks the caller to use a new connection for its next request. */
export function closeAfter(response: ServerResponse): void {
  if (response instanceof Http2ServerResponse) response.stream.session?.close();
  else response.shouldKeepAlive = false;
}

/** Makes an HTTP/2 caller repeat its request over HTTP/1.1. Returns false for any other caller. */
export function requireHttp1(response: ServerResponse): boolean {
  if (!(response instanceof Http2ServerResponse)) return false;
  response.stream.close(constants.NGHTTP2_HTTP_1_1_REQUIRED);
  return true;
}
