/** The requests of the HTTP carriers on Node, whose `fetch` cannot be given a CA. */
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { offAbort, onAbort } from '@ds/internal';
import type { SendRequest } from './http-request.ts';

export function nodeRequests(tls: Record<string, string | Buffer>): SendRequest {
  return (url, { method, signal, headers = {}, body, onData }) =>
    new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const send = url.startsWith('https:') ? httpsRequest : httpRequest;
      const request = send(url, { ...tls, method, headers }, (response) => {
        const status = response.statusCode!;
        if (status === 200 && onData) response.on('data', onData);
        else response.resume();
        response.on('error', reject).on('end', () => resolve(status));
      });
      // With Node's `signal` option, aborting a complete response raises an unhandled socket error.
      const abort = (): void => {
        reject(signal.reason);
        request.destroy();
      };
      onAbort(signal, abort);
      request.on('error', reject).on('close', () => offAbort(signal, abort));
      request.end(body);
    });
}
