/** The common suite on Sentinel and Cluster, with failovers and slot migrations. */

import { hashSlot } from '@ds/internal/hash-slot';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  type ClusterDeployment,
  hasRedis,
  type ReplicatedDeployment,
  startCluster,
  startSentinel,
} from './deployments.ts';
import { eventually, LIBRARIES, never, useCaches } from './fixture.ts';
import { KEYS, testTier } from './suite.ts';

const STARTERS = { Sentinel: startSentinel, Cluster: startCluster };

for (const [kind, start] of Object.entries(STARTERS)) {
  describe.skipIf(!hasRedis).each(LIBRARIES)(`${kind} with %s`, { timeout: 120_000 }, (library) => {
    let servers: ReplicatedDeployment;
    const fixture = useCaches(library, () => servers);
    const { open, names, call } = fixture;
    beforeAll(async () => {
      servers = await start();
    }, 120_000);
    afterAll(() => servers?.close());

    testTier(library, fixture);

    if (kind === 'Cluster') {
      it('computes the same slots as the server', async () => {
        for (const name of ['123456789', 'ü🍰', 'a{b}{c}', 'a{}{b}', '{{a}}', 'a{b'])
          expect(hashSlot(name)).toBe(await servers.nodes[0]!.call('CLUSTER', 'KEYSLOT', name));
      });

      it('keeps values and invalidations while slots migrate', async () => {
        const cluster = servers as ClusterDeployment;
        const [one, other] = [open(), open()];
        await one.set('key', 'old', { tags: ['team'] });
        await one.set('kept', 'old');
        await other.fetch('key', never);
        await cluster.migrate((await names('*:key'))[0]!, async () => {
          expect(await open().fetch('key', never)).toBe('old');
          await one.set('key', 'midway', { tags: ['team'] });
          await eventually(async () => expect(await other.fetch('key', never)).toBe('midway'));
        });
        for (const pattern of ['*/tag:*', 'generation'])
          await cluster.migrate((await names(pattern))[0]!, () => one.delete('absent'));
        expect(await other.fetch('key', never)).toBe('midway');
        await one.deleteTag('team');
        await eventually(() => expect(other.get('key')).toBeUndefined());
        expect([one.get('kept'), one.status().problem]).toEqual(['old', undefined]);
      });
    }

    it('follows a failover, and serves no value whose deletion the failover lost', async () => {
      const options = { maxStaleMs: 2_000 };
      const [one, other] = [open(options), open(options)];
      await eventually(async () => {
        await one.set('key', 'old');
        await other.fetch('key', never);
      });
      const name = (await names('*:key'))[0]!;
      const entry = String(await call('GET', name));
      await one.delete('key');
      const deposed = await servers.primaryOf(name);
      await servers.failover(name);
      // The new primary did not receive the deletion.
      await eventually(() => call('SET', name, entry));
      await eventually(async () => {
        await one.set('probe', 'value');
        expect(await names('*:probe')).not.toEqual([name.replace(/key$/, 'probe')]);
        expect(other.status().problem).toBeUndefined();
        expect(await other.fetch('probe', never)).toBe('value');
      });
      expect(await other.fetch('key', () => 'new')).toBe('new');
      // While the clients learn the new topology, the tier may be unavailable again.
      await eventually(async () => {
        for (const key of KEYS) await one.set(key, 'old');
        for (const key of KEYS) expect(await other.fetch(key, never)).toBe('old');
      });
      for (const key of KEYS) await eventually(() => one.delete(key));
      await eventually(() => expect(KEYS.filter((key) => other.get(key))).toEqual([]));

      await eventually(() => one.set('kept', 'value'));
      await deposed.kill();
      const later = open();
      await eventually(async () => expect(await later.fetch('kept', never)).toBe('value'));
    });
  });
}
