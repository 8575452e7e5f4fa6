// The throttler's storage and the store for cache-manager in real NestJS applications, which are
// decorated by hand because this file is not compiled. It throws if anything is wrong.
import 'reflect-metadata';
import assert from 'node:assert/strict';
import { KeyvStore } from '@ds/cache/keyv';
import { RedisTier, TieredCache } from '@ds/cache/redis';
import { NestThrottlerStorage } from '@ds/ratelimit/nestjs';
import { CACHE_MANAGER, CacheModule } from '@nestjs/cache-manager';
import { Controller, Get, Module } from '@nestjs/common';
import { APP_GUARD, NestFactory } from '@nestjs/core';
import { Throttle, ThrottlerGuard, ThrottlerModule } from '@nestjs/throttler';
import { Keyv } from 'keyv';
import redis from './redis.mjs';

const HOUR_MS = 3_600_000;
const ROUTES = {
  usual: {},
  blocking: { limit: 1, blockDuration: 5 * HOUR_MS },
  unblocked: { limit: 1, blockDuration: 0 },
  closed: { limit: 0 },
};
const closing = [];

async function open(storage) {
  class Routes {}
  for (const [name, policy] of Object.entries(ROUTES)) {
    Routes.prototype[name] = { [name]: () => 'served' }[name];
    const method = [
      Routes.prototype,
      name,
      Object.getOwnPropertyDescriptor(Routes.prototype, name),
    ];
    for (const decorate of [Get(name), Throttle({ default: policy })]) decorate(...method);
  }
  Controller()(Routes);
  const tier = new RedisTier({ redis, prefix: 'cache', timeoutMs: 60_000 });
  const tiered = new TieredCache({ maxEntries: 99, tier });
  class Application {}
  Module({
    imports: [
      ThrottlerModule.forRoot({ throttlers: [{ limit: 2, ttl: HOUR_MS }], storage }),
      CacheModule.register({ stores: [new Keyv({ store: new KeyvStore(tiered) })] }),
    ],
    controllers: [Routes],
    providers: [{ provide: APP_GUARD, useClass: ThrottlerGuard }],
  })(Application);
  const app = await NestFactory.create(Application, { logger: ['error'] });
  await app.listen(0, '127.0.0.1');
  closing.push(app, tiered);
  const url = await app.getUrl();
  return { get: (path) => fetch(`${url}/${path}`), cache: app.get(CACHE_MANAGER) };
}

/** What a client sees, when its requests go to the servers in turn. Times are in whole hours. */
async function observe(...servers) {
  const seen = [];
  for (const path of Object.keys(ROUTES)) {
    for (let turn = 0; turn < 3; turn += 1) {
      const { status, headers } = await servers[turn % servers.length].get(path);
      const hours = Math.round(headers.get('retry-after') / 3_600);
      seen.push(`${path} ${status} ${headers.get('x-ratelimit-remaining')} ${hours}`);
    }
  }
  return seen;
}

const shared = () => new NestThrottlerStorage({ client: redis, name: 'shop', timeoutMs: 60_000 });
const [one, other] = [await open(shared()), await open(shared())];
const withOwnStorage = await observe(await open(undefined));
assert.deepEqual(withOwnStorage.slice(0, 3), [
  'usual 200 1 0',
  'usual 200 0 0',
  'usual 429 null 1',
]);
assert.deepEqual(await observe(await open(new NestThrottlerStorage())), withOwnStorage);
assert.deepEqual(await observe(one, other), withOwnStorage);

await one.cache.set('user', { name: 'Ada' }, HOUR_MS);
assert.deepEqual(await other.cache.wrap('user', () => assert.fail('it was set')), { name: 'Ada' });
await other.cache.mset([{ key: 'team', value: 7 }]);
// cache-manager 6.0 does not wait for the writes of `mset`.
while ((await other.cache.get('team')) !== 7) await new Promise(setImmediate);
// A miss is null in cache-manager 6, and undefined from 7 on.
const [team, absent] = await one.cache.mget(['team', 'absent']);
assert.deepEqual([team, absent ?? null], [7, null]);
await other.cache.del('user');
assert.equal(await other.cache.get('user'), absent);
await one.cache.clear();
assert.equal(await one.cache.get('team'), absent);

for (const each of closing) await each.close();
redis.disconnect();
