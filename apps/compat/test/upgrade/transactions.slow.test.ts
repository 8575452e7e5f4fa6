/** Coordinators and routers of the previous release and of this checkout share one store. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { type Kv, KvError, openKv } from '@ds/kv';
import { World } from '@ds/sim';
import { simulation } from '@ds/sim/vitest';
import { MemoryStore } from '@ds/storage/memory';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
// @boundaries-ignore the tests of @ds/txn own the workload and its invariants
import { runModelShards } from '../../../../packages/txn/test/simulation/model-shards.ts';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { asRemote } from './as-remote.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './released-transactions.ts';

const KEYS = ['ada', 'kim', 'zoe'];
const text = (bytes: Uint8Array): string => String.fromCharCode(...bytes);
const indexes = { value: { keys: (value: Uint8Array) => [text(value)] } };

describe.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
  `transactions and ${PREVIOUS_RELEASE}`,
  () => {
    const versions = { old: current, new: current };
    let work: string;

    beforeAll(async () => {
      work = mkdtempSync(join(tmpdir(), 'ds-transactions-'));
      const file = join(work, 'old.mjs');
      extractRelease(PREVIOUS_RELEASE, join(work, 'release'));
      await bundle(
        join(import.meta.dirname, 'released-transactions.ts'),
        join(work, 'release'),
        file,
      );
      versions.old = await import(pathToFileURL(file).href);
    });
    afterAll(() => rmSync(work, { recursive: true, force: true }));

    simulation(
      'coordinators of both versions are serializable together, under any faults',
      { seeds: 20, shrinkRuns: 0 },
      (seed) => runModelShards(seed, { node: 'c', open: versions.old.openTransactions }),
    );

    /** Two shards in a simulated world, with an index. Each call of a process takes `latencyMs`. */
    async function cluster(by: 'hash' | 'range') {
      const world = new World({ seed: 1 });
      const node = world.addNode('all', (environment) => environment);
      await world.runUntil(() => node.state === 'running', { withinMs: 10 });
      const { clock, random } = node.handle;
      const store = () => openKv({ store: new MemoryStore(), clock: new ManualClock(), random });
      const stores = [await store(), await store()];
      async function open(version: 'old' | 'new', latencyMs = 1, check = (_method: string) => {}) {
        const [a, b] = stores.map((kv): Kv => {
          const calls = (['get', 'range', 'put', 'delete', 'batch'] as const).map((method) => [
            method,
            async (...args: unknown[]) => {
              await sleep(clock, latencyMs * (0.5 + random()));
              check(method);
              return Reflect.apply(kv[method], kv, args);
            },
          ]);
          const slow: Kv = { ...kv, ...Object.fromEntries(calls) };
          return version === 'old' ? asRemote(slow) : slow;
        }) as [Kv, Kv];
        const { openSharded, openTransactions } = versions[version];
        const layout = by === 'hash' ? { by, slots: 2 } : { splitAt: ['m'] };
        const kv = await openSharded({
          name: 'shop',
          map: a,
          shards: { a, b },
          indexes,
          clock,
          random,
          ...layout,
        });
        const options = { encoding: 'json', asyncContext: false, recoveryMs: 400 } as const;
        return { kv, db: await openTransactions({ kv, clock, random, ...options }) };
      }
      async function run(main: () => Promise<void>): Promise<void> {
        let isSettled = false;
        const result = main().finally(() => (isSettled = true));
        result.catch(() => {});
        await world.runUntil(() => isSettled, { withinMs: 60_000 });
        await world.close();
        await result;
      }
      return { open, run, clock };
    }

    const directions = (['hash', 'range'] as const).flatMap((by) => [
      { by, first: 'old', second: 'new' } as const,
      { by, first: 'new', second: 'old' } as const,
    ]);

    test.each(directions)(
      'by $by, the $second version finishes what the $first one left at any write',
      async ({ by, first, second }) => {
        const outcomes = new Set<number>();
        for (let step = 1, hasDied = true; hasDied; step += 1) {
          const { open, run } = await cluster(by);
          await run(async () => {
            // The release creates the store, as it has before an upgrade.
            await (await open('old')).kv.index('value').build();
            const survivor = await open(second);
            await survivor.db.run((tx) => Promise.all(KEYS.map((key) => tx.put(key, 0))));
            let writes = Number.NEGATIVE_INFINITY;
            const dying = await open(first, 1, (method) => {
              if (method === 'batch') writes += 1;
              if (writes >= step) throw new KvError('KV_UNAVAILABLE', 'the process is dead');
            });
            writes = 0;
            const expected = await dying.db
              .run((tx) => Promise.all(KEYS.map((key) => tx.put(key, 1))))
              .then(
                () => 1,
                (error) => (error.code === 'TXN_UNAVAILABLE' ? 0 : Promise.reject(error)),
              );
            await dying.db.close();
            hasDied = writes >= step;
            const rows = await survivor.db.run((tx) => tx.range());
            expect(rows).toEqual(KEYS.map((key) => ({ key, value: expected })));
            const { entries } = await survivor.kv.index('value').query({ eq: `${expected}` });
            expect(entries.map(({ key }) => text(key))).toEqual(KEYS);
            expect(await survivor.kv.index('value').verify()).toMatchObject({ ok: true });
            outcomes.add(expected);
          });
        }
        expect([...outcomes]).toEqual([0, 1]);
      },
    );

    test.each(directions)(
      'by $by, a slow reader of the $first version finishes beside steady writers of the $second',
      async ({ by, first, second }) => {
        const { open, run, clock } = await cluster(by);
        await run(async () => {
          await open('old');
          const [reader, writer] = [await open(first, 4), await open(second)];
          await writer.db.run((tx) => Promise.all(KEYS.map((key) => tx.put(key, 0))));
          let isDone = false;
          const writing = (async () => {
            for (let i = 0; !isDone; i += 1) {
              await writer.db.run(async (tx) => {
                await tx.put(KEYS[i % 3]!, (await tx.get(KEYS[i % 3]!)) - 1);
                await tx.put(`new/${i}`, 1);
              });
            }
          })();
          const [sum, attempts] = await reader.db.run(async (tx) => {
            const rows = await tx.range();
            await sleep(clock, 30);
            return [rows.reduce((total, { value }) => total + value, 0), tx.attempt];
          });
          isDone = true;
          await writing;
          expect(sum).toBe(0);
          expect(attempts).toBeGreaterThan(1);
        });
      },
    );
  },
);
