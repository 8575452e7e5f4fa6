// A login that counts only failures, in Express, Fastify and Hono. It throws if anything is wrong.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http from '@ds/ratelimit/http';
import express from 'express';
import fastify from 'fastify';
import { Hono } from 'hono';

const [LIMIT, CAPACITY, FAILED] = [{ limit: 1, per: 'day' }, { limit: 9 }, { count: 'failed' }];

const server = express()
  .use(http.shedLoad(CAPACITY), http.rateLimit(LIMIT, FAILED))
  .get('/:status', ({ params }, response) => response.sendStatus(Number(params.status)))
  .listen(0, '127.0.0.1');
await once(server.unref(), 'listening');

const app = fastify()
  .addHook('onRequest', http.shedLoadFastify(CAPACITY))
  .addHook('onRequest', http.rateLimitFastify(LIMIT, FAILED))
  .get('/:status', ({ params }, reply) => void reply.code(Number(params.status)).send());
const origin = await app.listen({ port: 0, host: '127.0.0.1' });

const hono = new Hono()
  .use(http.shedLoadHono(CAPACITY), http.rateLimitHono(LIMIT, { ...FAILED, key: () => 'all' }))
  .get('/:status', (context) => context.text('', Number(context.req.param('status'))));

for (const get of [
  (path) => fetch(`http://127.0.0.1:${server.address().port}${path}`),
  (path) => fetch(origin + path),
  (path) => hono.request(path),
]) {
  for (const status of [200, 200, 401]) {
    const response = await get(`/${status}`);
    assert.equal(response.status, status);
    assert.match(response.headers.get('ratelimit'), /r=0/);
  }
  const denied = await get('/200');
  assert.equal(denied.status, 429);
  assert.ok(Number(denied.headers.get('retry-after')) > 80_000);
}
await app.close();
