/**
 * Header fields that arrive on several lines.
 *
 * Joining them is allowed (RFC 9110, 5.3), but not harmless: browsers read only the first challenge
 * of a `WWW-Authenticate` line. So inside the gateway the lines are joined by a comma and a line
 * feed, which no value can contain. List parsers take that for whitespace, and the lines are split
 * again on the way out. `Set-Cookie` is no list, and is always an array.
 */
import type { IncomingHttpHeaders } from 'node:http';

const SEPARATOR = ',\n';

export function joinLines(lines: readonly string[]): string {
  return lines.join(SEPARATOR);
}

/** A value as Node and undici take it: an array if it has several lines. */
export function splitLines(value: string | string[]): string | string[] {
  return typeof value === 'string' && value.includes('\n') ? value.split(SEPARATOR) : value;
}

/** A value on one line. */
export function combined(value: string): string {
  return value.replaceAll('\n', ' ');
}

/** Splits the lines of every field. Returns the argument itself if none is repeated. */
export function withSplitLines(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  let split = headers;
  for (const name in headers) {
    const value = headers[name];
    if (typeof value !== 'string' || !value.includes('\n')) continue;
    if (split === headers) split = { ...headers };
    split[name] = splitLines(value);
  }
  return split;
}

/** A request's headers with all their lines. Node joins some repeated fields, and drops others. */
export function receivedLines(request: {
  readonly headers: IncomingHttpHeaders;
  readonly rawHeaders: readonly string[];
  readonly httpVersionMajor: number;
}): IncomingHttpHeaders {
  const { headers, rawHeaders } = request;
  if (rawHeaders.length === 2 * Object.keys(headers).length) return headers;
  const lines = new Map<string, string[]>();
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const name = rawHeaders[index]!.toLowerCase();
    const known = lines.get(name);
    if (known) known.push(rawHeaders[index + 1]!);
    else lines.set(name, [rawHeaders[index + 1]!]);
  }
  // HTTP/2 sends each cookie separately, and HTTP/1.1 needs them on one line (RFC 9113, 8.2.3).
  if (request.httpVersionMajor === 2) lines.delete('cookie');
  return { ...headers, ...Object.fromEntries([...lines].filter(([, all]) => all.length > 1)) };
}
