/** A sharded store upgrades and rolls back one server and one router at a time, under load and moves. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { systemClock } from '@ds/clock';
import type { ShardedKv } from '@ds/shard';
import { MemoryNetwork } from '@ds/transport/memory';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

type Modules = typeof import('./shard-modules.ts');

const RELEASE = PREVIOUS_RELEASE;
const KEYS = [...'acegikmoqsuw'];

describe.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')(
  `sharding and ${RELEASE}`,
  () => {
    let work: string;
    let old: Modules;
    let current: Modules;

    beforeAll(async () => {
      work = mkdtempSync(join(tmpdir(), 'ds-shard-upgrade-'));
      extractRelease(RELEASE, join(work, 'release'));
      const load = async (checkout: string, file: string): Promise<Modules> => {
        await bundle(join(import.meta.dirname, 'shard-modules.ts'), checkout, join(work, file));
        return import(join(work, file));
      };
      old = await load(join(work, 'release'), 'old.mjs');
      current = await load(ROOT, 'new.mjs');
    });
    afterAll(() => rmSync(work, { recursive: true, force: true }));

    test('routers of both versions move data and lose no acknowledged write', async () => {
      const network = new MemoryNetwork({ clock: systemClock });
      const engines = { a: new old.MemoryStore(), b: new old.MemoryStore() };
      const stops = new Map<string, () => Promise<void>>();
      async function startServer(id: 'a' | 'b', modules: Modules): Promise<void> {
        await stops.get(id)?.();
        const kv = await modules.openKv({ store: engines[id] });
        const transport = network.join(id);
        const server = modules.serveKv(kv, { transport, name: id });
        stops.set(id, async () => {
          server.close();
          await Promise.all([transport.close(), kv.close()]);
        });
      }
      const routers = new Map<string, ShardedKv>();
      async function startRouter(id: string, modules: Modules): Promise<void> {
        routers.delete(id);
        await stops.get(id)?.();
        const transport = network.join(id);
        const connect = (name: string) => modules.connectKv({ transport, name, servers: [name] });
        const shards = { a: await connect('a'), b: await connect('b') };
        const options = { name: 'shop', map: shards.a, shards, splitAt: ['m'], pieceBytes: 20 };
        const kv = await modules.openSharded(options);
        routers.set(id, kv);
        stops.set(id, async () => {
          await Promise.all([kv, shards.a, shards.b].map((each) => each.close()));
          await transport.close();
        });
      }
      for (const id of ['a', 'b'] as const) await startServer(id, old);
      for (const id of ['r1', 'r2']) await startRouter(id, old);

      // Each key counts up, so a read must never be below the last acknowledged value.
      const acknowledged = new Map<string, number>();
      const read = async (kv: ShardedKv, key: string) =>
        Number(new TextDecoder().decode((await kv.get(key))?.value));
      let isRunning = true;
      const client = async (key: string): Promise<void> => {
        for (let count = 1; isRunning; count += 1, await turn()) {
          const kv = routers.get(count % 2 ? 'r1' : 'r2');
          if (!kv) continue;
          try {
            expect(await read(kv, key)).toBeGreaterThanOrEqual(acknowledged.get(key) ?? 0);
            await kv.put(key, `${count}`);
            acknowledged.set(key, count);
          } catch (error) {
            if (!/^KV_(CLOSED|UNAVAILABLE|UNCERTAIN)$/.test(Object(error).code)) throw error;
          }
        }
      };
      const clients = Promise.all(KEYS.map(client));
      async function moveWithBoth(): Promise<void> {
        const before = new Map(acknowledged);
        await routers.get('r1')!.move({ gte: 'd', lt: 't' }, 'b');
        await routers.get('r2')!.move({ gte: 'd', lt: 't' }, 'a');
        const isBehind = () => KEYS.some((key) => acknowledged.get(key) === before.get(key));
        while (isBehind()) await Promise.race([clients, turn()]);
      }
      try {
        await moveWithBoth();
        for (const restart of [
          () => startServer('b', current),
          () => startRouter('r1', current),
          () => startServer('a', current),
          () => startRouter('r2', current),
          () => startRouter('r1', old),
          () => startServer('a', old),
          () => startRouter('r2', old),
          () => startServer('b', old),
        ]) {
          await restart();
          await moveWithBoth();
        }
      } finally {
        isRunning = false;
        await clients;
      }
      const [r1, r2] = [routers.get('r1')!, routers.get('r2')!];
      for (const [key, count] of acknowledged)
        expect(await read(r2, key)).toBeGreaterThanOrEqual(count);
      expect((await r1.health!()).usedBytes).toBeGreaterThan(0);
      expect(r1.status()).toMatchObject({
        installationId: r2.status().installationId,
        problems: [],
      });
      for (const stop of [...stops.values()].reverse()) await stop();
    });
  },
);
