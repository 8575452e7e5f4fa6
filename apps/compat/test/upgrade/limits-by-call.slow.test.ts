/** The previous release's counts and blocks under changing limits, while its processes still run. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { HashRing } from '@ds/hashring';
import type { SharedLimiter } from '@ds/ratelimit';
import { serveLimiters } from '@ds/ratelimit/distributed';
import { MemoryNetwork } from '@ds/transport/memory';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore the cache's tests know how to start a server
import { hasRedis, RedisServer } from '../../../../packages/cache/test/redis/redis-server.ts';
// @boundaries-ignore the limiter's tests know how to start a server
import {
  describeWithPostgres,
  usePostgres,
} from '../../../../packages/ratelimit/test/postgres/server.ts';
import { PREVIOUS_RELEASE as RELEASE } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './limits-by-call.ts';

const POLICY = { limit: 10, per: 'day', timeoutMs: 60_000, whenUnavailable: 'deny' } as const;
const ALGORITHMS = ['token-bucket', 'sliding-window'] as const;
const WEEK_MS = 7 * 86_400_000;

/** @param open opens the limiter of this release, after the previous one has stored its state */
async function expectOneState(
  old: Omit<SharedLimiter, 'status'>,
  open: () => Promise<Omit<SharedLimiter, 'status'>>,
): Promise<void> {
  await old.decide('spent', 9);
  await old.block('blocked', WEEK_MS);
  const upgraded = await open();
  expect(await upgraded.decide('spent', { limit: 12 })).toMatchObject({
    allowed: true,
    remaining: 2,
  });
  expect((await upgraded.decide('blocked', { limit: 12 })).allowed).toBe(false);
  expect(await old.peek('spent')).toMatchObject({ allowed: false, remaining: 0 });

  // Each release sees the other's blocks, and the upgraded one lifts both.
  for (const [one, other] of [
    [upgraded, old],
    [old, upgraded],
  ] as const) {
    await one.block('mallory', WEEK_MS);
    expect((await other.peek('mallory')).allowed).toBe(false);
    await upgraded.reset('mallory');
    for (const each of [one, other]) expect((await each.peek('mallory')).allowed).toBe(true);
  }
}

describe.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')(
  `beside ${RELEASE}`,
  { timeout: 60_000 },
  () => {
    let previous: typeof current;
    beforeAll(async () => {
      const work = mkdtempSync(join(tmpdir(), 'ds-limits-by-call-'));
      const library = join(work, 'previous.mjs');
      extractRelease(RELEASE, join(work, RELEASE));
      await bundle(join(import.meta.dirname, 'limits-by-call.ts'), join(work, RELEASE), library);
      previous = await import(pathToFileURL(library).href);
      return () => rmSync(work, { recursive: true, force: true });
    }, 60_000);

    it.skipIf(!hasRedis).each(ALGORITHMS)('a %s on Redis keeps its state', async (algorithm) => {
      const server = await RedisServer.start();
      onTestFinished(() => server.close());
      const options = { ...POLICY, algorithm, name: 'logins', client: server.client() };
      await expectOneState(
        new previous.RedisLimiter(options),
        async () => new current.RedisLimiter(options),
      );
    });

    describeWithPostgres('on PostgreSQL', () => {
      const database = usePostgres();
      it.each(ALGORITHMS)(
        'a %s keeps its state, although the deploy changes its limit',
        async (algorithm) => {
          const options = { ...POLICY, algorithm, name: algorithm, pool: database.pool() };
          await expectOneState(await previous.openPostgresLimiter(options), () =>
            current.openPostgresLimiter({ ...options, limit: 5 }),
          );
        },
      );
    });

    it('a serving node that keeps its own limiter serves the callers of both releases', async () => {
      const network = new MemoryNetwork();
      const view = new HashRing({ epoch: 1, nodes: ['node'] });
      const transport = network.join('node');
      const options = { ...POLICY, name: 'api', view };
      await using _service = serveLimiters({ transport, view });
      await using _own = new current.DistributedLimiter({ ...options, transport });
      await using old = new previous.DistributedLimiter({
        ...options,
        transport: network.join('old'),
      });
      await using upgraded = new current.DistributedLimiter({
        ...options,
        transport: network.join('upgraded'),
      });

      expect((await old.decide('acme', 10)).allowed).toBe(true);
      expect((await upgraded.decide('acme', { limit: 12, cost: 3 })).allowed).toBe(false);
      expect((await upgraded.decide('acme', { limit: 12, cost: 2 })).allowed).toBe(true);
    });
  },
);
