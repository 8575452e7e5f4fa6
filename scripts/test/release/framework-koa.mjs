// The middleware for Koa on a real server. It throws if anything is wrong.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { rateLimitKoa, shedLoadKoa } from '@ds/ratelimit/http';
import Koa from 'koa';

async function serve(...middleware) {
  const app = new Koa();
  app.silent = true;
  for (const each of middleware) app.use(each);
  const server = app.listen(0, '127.0.0.1').unref();
  await once(server, 'listening');
  return (path = '/') => fetch(`http://127.0.0.1:${server.address().port}${path}`);
}

function route(context) {
  if (context.path === '/wrong') context.throw(401);
  context.body = 'served';
}

{
  const get = await serve(rateLimitKoa({ limit: 1, per: 'day' }), route);
  const [allowed, denied] = [await get(), await get()];
  assert.equal(await allowed.text(), 'served');
  assert.match(allowed.headers.get('ratelimit'), /r=0/);
  assert.equal(denied.status, 429);
  assert.ok(Number(denied.headers.get('retry-after')) > 80_000);
  assert.equal(denied.headers.get('content-type'), 'application/problem+json');
  assert.equal((await denied.json()).status, 429);
}
{
  const limit = { limit: 1, per: 'day', blockMs: 1e9 };
  const get = await serve(rateLimitKoa(limit, { count: 'failed', key: ({ ip }) => ip }), route);
  for (const [path, status] of [
    ['/', 200],
    ['/', 200],
    ['/wrong', 401],
  ]) {
    assert.equal((await get(path)).status, status);
  }
  assert.equal((await get()).headers.get('retry-after'), '1000000');
}
{
  const stream = new PassThrough();
  stream.write('first');
  const get = await serve(shedLoadKoa({ limit: 1 }), (context) => {
    if (context.path === '/stream') context.body = stream;
    else route(context);
  });
  const streaming = await get('/stream');
  assert.equal((await get()).status, 503);
  stream.end();
  assert.equal(await streaming.text(), 'first');
  assert.equal((await get('/wrong')).status, 401);
  assert.equal((await get()).status, 200);
}
