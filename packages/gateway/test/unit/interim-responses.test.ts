import { expect, it } from 'vitest';
import { InterimResponses } from '../../src/backends/interim-responses.ts';

const CONTINUE = 'HTTP/1.1 100 Continue\r\n\r\n';
const HINTS = 'HTTP/1.1 103 Early Hints\r\nLink: </HTTP/1.1 100>\r\n\r\n';
const OK = 'HTTP/1.1 200 OK\r\n\r\n';

it.each([
  ['alone', CONTINUE, OK],
  ['after other interim responses', `${HINTS}${CONTINUE}${CONTINUE}\r\n${CONTINUE}${HINTS}`, OK],
  ['of HTTP/1.0', 'HTTP/1.0 100\r\n\r\n', OK],
  ['before an upgrade', HINTS + CONTINUE, 'HTTP/1.1 101 Switching Protocols\r\n\r\n'],
])('a 100 Continue %s becomes 109 at any chunk size, and no body changes', (_, interim, final) => {
  const expected = interim.replace(/^(HTTP\/1\.\d) 100/gm, '$1 109') + final + CONTINUE;
  const responses = new InterimResponses();
  for (let size = 1; size <= expected.length; size += 1) {
    const bytes = Buffer.from(interim + final + CONTINUE);
    responses.expectResponse();
    for (let at = 0; at < bytes.length; at += size)
      responses.rewrite(bytes.subarray(at, at + size));
    expect(bytes.toString()).toBe(expected);
  }
});
