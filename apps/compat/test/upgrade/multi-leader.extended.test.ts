/** Leaders, servers and clients of releases beside current ones, in one process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { scan, textKv } from '@ds/kv';
import type { MultiLeader } from '@ds/replication';
import { MemoryStore } from '@ds/storage/memory';
import type { Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { afterAll, beforeEach, expect, test, vi } from 'vitest';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './multi-leader-api.ts';

const RELEASE = PREVIOUS_RELEASE;
const NAMES = ['a', 'b', 'c'];
const PATIENT = { timeout: 180_000, interval: 20 };

type Api = typeof current;

const work = mkdtempSync(join(tmpdir(), 'ds-upgrade-'));
let released: Api;

async function importRelease(version: string): Promise<Api> {
  const [checkout, file] = [join(work, version), join(work, `${version}.mjs`)];
  extractRelease(version, checkout);
  await bundle(join(import.meta.dirname, 'multi-leader-api.ts'), checkout, file);
  return import(pathToFileURL(file).href);
}

beforeEach(async (context) => {
  if (!hasRelease(RELEASE)) {
    const reason = `release ${RELEASE} is not in this clone: run git fetch --unshallow`;
    if (process.env.CI === 'true') throw new Error(reason);
    context.skip(reason);
  }
  released ??= await importRelease(RELEASE);
});

afterAll(() => rmSync(work, { recursive: true, force: true }));

test.each([
  ['the log', 2 ** 20],
  ['snapshots', 200],
])(`leaders of ${RELEASE} upgrade under load and roll back, through %s`, async (_, maxLogBytes) => {
  const network = new MemoryNetwork();
  const stores = new Map(NAMES.map((id) => [id, new MemoryStore()]));
  const running = new Map<string, { kv: MultiLeader; transport: Transport; load: Promise<void> }>();
  const expected = new Set<string>();
  const writes = new Map(NAMES.map((id) => [id, 0]));

  /** Puts new keys and deletes every third, until the leader is stopped. */
  async function write(id: string, kv: MultiLeader): Promise<void> {
    for (await pause(5); running.has(id); await pause(5)) {
      const serial = writes.get(id)!;
      await kv.put(`${id}/${serial}`, 'v');
      if (serial % 3 === 0) await kv.delete(`${id}/${serial}`);
      else expected.add(`${id}/${serial}`);
      writes.set(id, serial + 1);
    }
  }
  async function start(id: string, api: Api): Promise<void> {
    const transport = network.join(id);
    const kv = await api.openMultiLeader({
      cluster: 'shop',
      transport,
      store: stores.get(id)!,
      neighbors: NAMES,
      maxLogBytes,
      installationId: 'production',
    });
    running.set(id, { kv, transport, load: write(id, kv) });
  }
  async function stop(id: string): Promise<void> {
    const { kv, transport, load } = running.get(id)!;
    running.delete(id);
    await load;
    await kv.close();
    await transport.close();
  }
  /** Waits until every running leader has written more, and has the others' earlier writes. */
  async function progress(): Promise<void> {
    const before = new Map(writes);
    await vi.waitFor(() => {
      for (const id of running.keys()) expect(writes.get(id)).toBeGreaterThan(before.get(id)! + 3);
    }, PATIENT);
    const needed = [...expected].filter((key) => running.has(key[0]!));
    await vi.waitFor(async () => {
      for (const { kv } of running.values()) {
        const held = new Set(await keysOf(kv));
        expect(needed.filter((key) => !held.has(key))).toEqual([]);
      }
    }, PATIENT);
  }

  for (const id of NAMES) await start(id, released);
  // Enough starts that leaders write checkpoints, which those of the other release must relay.
  for (const api of [released, current, released, current]) {
    for (const id of NAMES) {
      await stop(id);
      await progress();
      await start(id, api);
      await progress();
    }
  }

  const leaders = [...running.values()];
  running.clear();
  await Promise.all(leaders.map(({ load }) => load));
  for (const { kv } of leaders) await kv.sync();
  for (const { kv } of leaders) {
    expect(await keysOf(kv)).toEqual([...expected].sort());
    expect(kv.status()).toMatchObject({ installationId: 'production', problems: [] });
    expect(kv.status().archivedWriters).toBeGreaterThan(0);
  }
  await Promise.all(leaders.map(({ kv }) => kv.close()));
});

test(`remote clients and servers of ${RELEASE} work with current ones`, async () => {
  for (const [server, client] of [
    [released, current],
    [current, released],
  ] as const) {
    const network = new MemoryNetwork();
    const transport = network.join('a');
    const options = { cluster: 'shop', transport, store: new MemoryStore(), neighbors: [] };
    await using leader = await server.openMultiLeader(options);
    using _ = server.serveKv(leader, { transport });
    await using kv = await client.connectKv({ transport: network.join('app'), servers: ['a'] });
    const bookmark = new client.Bookmark();
    await kv.put('k', 'v', { bookmark });
    expect((await kv.get('k', { bookmark }))?.value).toHaveLength(1);
    expect(kv.guarantees.causalReads).toBe(leader.guarantees.causalReads);
  }
});

async function keysOf(kv: MultiLeader): Promise<string[]> {
  const keys: string[] = [];
  for await (const { key } of scan(textKv(kv))) keys.push(key);
  return keys;
}
