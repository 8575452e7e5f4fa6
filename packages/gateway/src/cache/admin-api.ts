/**
 * Purging and preloading over the internal listener. A push decides what every user receives, so
 * unlike the metrics these requests need a bearer token.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Problem } from '../http/problem.ts';
import { readBody } from '../http/read-body.ts';
import type { CacheControls } from './controls.ts';

const MAX_COMMAND_BYTES = 2 ** 16;
const MAX_PUSH_BYTES = 256 * 2 ** 20;
const PUSHED_FIELDS =
  /^(content-(type|language|disposition)|cache-(control|tag)|etag|last-modified)$/;
const METHODS = new Map([
  ['/cache', 'GET'],
  ['/cache/purge', 'POST'],
  ['/cache/preload', 'POST'],
  ['/cache/push', 'PUT'],
]);

/** Answers a request, or returns false if it is not for the cache. */
export function serveAdmin(
  controls: CacheControls,
  keyHash: string | undefined,
  request: IncomingMessage,
  response: ServerResponse,
): boolean {
  const [path = ''] = request.url!.split('?', 1);
  const method = METHODS.get(path);
  if (method === undefined) return false;
  const run = async (): Promise<unknown> => {
    authorize(keyHash, request);
    if (request.method === method) return execute(controls, path, request);
    response.setHeader('allow', method);
    throw new Problem(405, `${path} takes ${method}`);
  };
  run().then(
    (result) => {
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(result));
    },
    (error: Error) => {
      const isBadInput = [TypeError, RangeError, SyntaxError].some((type) => error instanceof type);
      const problem = new Problem(isBadInput ? 400 : 500, error.message);
      const { status, headers, body } = (error instanceof Problem ? error : problem).toResponse();
      response.writeHead(status, headers).end(body);
      request.resume();
    },
  );
  return true;
}

function authorize(keyHash: string | undefined, { headers }: IncomingMessage): void {
  if (keyHash === undefined) {
    throw new Problem(403, 'the cache has no admin key; set cache.adminKeyHash in the settings');
  }
  const token = /^Bearer (.+)$/i.exec(headers.authorization ?? '')?.[1];
  const hash = token === undefined ? undefined : createHash('sha256').update(token).digest();
  if (hash === undefined || !timingSafeEqual(hash, Buffer.from(keyHash, 'hex'))) {
    throw new Problem(403, 'the header Authorization must be Bearer and the admin key');
  }
}

async function execute(
  controls: CacheControls,
  path: string,
  request: IncomingMessage,
): Promise<unknown> {
  if (path === '/cache') return controls.cacheStatus();
  if (path === '/cache/push') {
    const url = new URLSearchParams(request.url!.slice(path.length)).get('url');
    if (url === null) throw new Problem(400, 'the query must name the URL, as in ?url=/app.js');
    if (request.headers['content-encoding'] !== undefined) {
      throw new Problem(415, 'not every client accepts an encoded body; push it unencoded');
    }
    const fields = Object.entries(request.headers).filter(([name]) => PUSHED_FIELDS.test(name));
    const headers = Object.fromEntries(fields) as Record<string, string>;
    return controls.push(url, await readBody(request, MAX_PUSH_BYTES), { headers });
  }
  const command = JSON.parse(String(await readBody(request, MAX_COMMAND_BYTES)));
  if (path === '/cache/purge') return controls.purge(command);
  const { url, ...options } = Object(command);
  return controls.preload(url, options);
}
