/**
 * Serves an upgrade request as an ordinary request. `Upgrade` is an offer that a server may ignore
 * (RFC 9110, section 7.8), and `curl --http2` and Java's HttpClient offer h2c by default.
 *
 * Once a server has an 'upgrade' listener, Node detaches its HTTP parser from every connection that
 * makes an offer. The request's head is therefore put back on the stream without the offer, and the
 * connection is injected into the server again, which then parses the body and any later requests.
 */
import type { EventEmitter } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { Server as TlsServer } from 'node:tls';

export function offersWebSocket({ headers }: IncomingMessage): boolean {
  return /(^|,)\s*websocket\s*($|[,/])/i.test(headers.upgrade ?? '');
}

/** @param rest the bytes that were received after the request's head */
export function declineUpgrade(server: EventEmitter, request: IncomingMessage, rest: Buffer): void {
  const { socket } = request;
  const destroy = (): void => void socket.destroy();
  socket.on('error', destroy);
  socket.unshift(Buffer.concat([headWithoutOffer(request), rest]));
  const inject = (): void => {
    if (socket.destroyed) return;
    // The new parser would not know about the pending response to an earlier, pipelined request.
    const pending = (socket as Socket & { _httpMessage?: ServerResponse | null })._httpMessage;
    if (pending) {
      pending.once('close', inject);
      return;
    }
    // Cancel the keep-alive timeout that such a response has started.
    socket.off('error', destroy).setTimeout(0);
    server.emit(server instanceof TlsServer ? 'secureConnection' : 'connection', socket);
  };
  // The old parser is still on the stack.
  queueMicrotask(inject);
}

/** `Upgrade` has no effect unless `Connection` lists it, so only that option is removed. */
function headWithoutOffer({ method, url, httpVersion, rawHeaders }: IncomingMessage): Buffer {
  let head = `${method} ${url} HTTP/${httpVersion}\r\n`;
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at]!;
    let value = rawHeaders[at + 1]!;
    // Node's parser treats `Proxy-Connection` like `Connection`.
    if (/^(proxy-)?connection$/i.test(name)) {
      const options = value.split(',').filter((option) => !/upgrade/i.test(option));
      value = options.join(',');
    }
    head += `${name}:${value}\r\n`;
  }
  return Buffer.from(`${head}\r\n`, 'latin1');
}
