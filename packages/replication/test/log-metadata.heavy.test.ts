/** The metadata of single-leader stores and chains depends on their members, not on their past. */

import { inspect } from 'node:util';
import { Bookmark, type Kv, KvError, type WriteOptions } from '@ds/kv';
import { World } from '@ds/sim';
import type { Batch, KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openChain, openSingleLeader } from '../src/index.ts';

const NODES = ['a', 'b', 'c'];
/** `DS_SEEDS=5` gives 3,000 restarts and 200 replacements. */
const SCALE = Math.max(1, Math.round(Number(process.env.DS_SEEDS ?? 1)));
const [RESTARTS, REPLACEMENTS] = [600 * SCALE, 40 * SCALE];

interface Node extends Kv {
  status(): {
    position: number;
    committed: number;
    voting?: boolean;
    leased?: boolean;
    lostWrites: number;
  };
}

class MeteredStore extends MemoryStore {
  written = 0;

  override write(...args: Parameters<KeyValueStore['write']>): Promise<void> {
    for (const each of args[0] as Batch) {
      if (each.type === 'put') this.written += each.key.length + each.value.length;
    }
    return super.write(...args);
  }

  /** The same data for the next process. A crashed one never releases its engine. */
  reopen(): MeteredStore {
    const copy = new MeteredStore();
    void copy.write([...this.range()].map((row) => ({ type: 'put', ...row })));
    return copy;
  }

  /** The bytes outside the data and the retained log. */
  metadataBytes(): number {
    const rows = [...this.range()].filter(
      ({ key }) => !'dl'.includes(String.fromCharCode(key[0]!)),
    );
    return rows.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  }
}

/** A compare-and-set register without timers, which outlives the crashes of its callers. */
function oneKeyAuthority(): Kv {
  let entry: { value: Uint8Array; version: string } | undefined;
  async function put(_: string, value: string, { if: condition }: WriteOptions): Promise<string> {
    const expected = typeof condition === 'object' ? condition.version : undefined;
    if (expected !== entry?.version) throw new KvError('KV_CONFLICT', 'the view has changed');
    entry = { value: new TextEncoder().encode(value), version: `${Number(expected ?? 0) + 1}` };
    return entry.version;
  }
  const guarantees = { reads: ['linearizable'], conditions: true };
  return { guarantees, get: async () => entry, put, batch: put } as unknown as Kv;
}

it.each(['single-leader', 'chain'])(
  `%s: after ${RESTARTS} restarts and ${REPLACEMENTS} disk replacements, a put writes at most twice the bytes of the first`,
  async (topology) => {
    const world = new World({
      seed: 1,
      network: { delay: { kind: 'constant', ms: 1 } },
      maxEvents: 1e8,
    });
    const stores = new Map<string, MeteredStore>();
    const authority = oneKeyAuthority();
    for (const id of NODES) {
      world.addNode(id, async ({ transport, clock, random }) => {
        const store = stores.get(id)?.reopen() ?? new MeteredStore();
        stores.set(id, store);
        const common = { cluster: 'shop', transport, clock, random, store, maxLogBytes: 2048 };
        return topology === 'chain'
          ? openChain({ ...common, authority, nodes: NODES, leaseMs: 100 })
          : openSingleLeader({
              ...common,
              bootstrap: true,
              replicas: NODES,
              leader: 'a',
              timeoutMs: 400,
            });
      });
    }
    const node = (id: string) => world.node<Node>(id).handle;
    async function until(holds: () => boolean): Promise<void> {
      for (let rounds = 0; !holds(); rounds += 1) {
        if (rounds > 500)
          throw world.stalled(
            inspect(
              NODES.map((id) => node(id).status()),
              { depth: 4 },
            ),
          );
        await world.runFor(10);
      }
    }
    async function run<T>(call: Promise<T>): Promise<T> {
      let isSettled = false;
      const settle = () => (isSettled = true);
      call.then(settle, settle);
      await until(() => isSettled);
      return call;
    }
    const isReady = (id: string): boolean => {
      if (world.node(id).state !== 'running') return false;
      const { voting, leased, position, committed } = node(id).status();
      return (voting ?? leased)! && committed > 0 && committed === position;
    };
    const bookmark = new Bookmark();
    async function measurePut(): Promise<number> {
      await world.runFor(500);
      for (const store of stores.values()) store.written = 0;
      await run(node('a').put('hot', 'x'.repeat(20), { bookmark }));
      await world.runFor(20);
      return Math.max(...[...stores.values()].map(({ written }) => written));
    }

    await until(() => NODES.every(isReady));
    world.crash('a');
    world.restart('a');
    await until(() => NODES.every(isReady));
    const version = await run(node('a').put('cold', 'old'));
    const first = await measurePut();
    let largestMetadata = 0;
    for (let restart = 1; restart <= RESTARTS + REPLACEMENTS; restart += 1) {
      // Only a restart of the single leader starts an epoch, and only a follower can lose its disk.
      const isReplaced = restart % 16 === 0;
      const id = isReplaced ? NODES[1 + ((restart / 16) % 2)]! : 'a';
      world.crash(id);
      if (isReplaced) stores.delete(id);
      world.restart(id);
      await until(() => world.node(id).state === 'running');
      await run(
        node(id)
          .put('hot', `${restart}`, { bookmark })
          .catch(() => undefined),
      );
      await until(() => NODES.every(isReady));
      largestMetadata = Math.max(largestMetadata, stores.get('b')!.metadataBytes());
    }
    const last = await measurePut();
    console.info({ topology, first, last, largestMetadata, bookmark: `${bookmark}`.length });
    expect(last).toBeLessThanOrEqual(2 * first);
    expect(largestMetadata).toBeLessThan(4000);
    expect(`${bookmark}`.length).toBeLessThan(128);
    for (const id of NODES) {
      const entry = await run(node(id).get('cold', { consistency: 'session', bookmark }));
      expect([entry?.version, node(id).status().lostWrites]).toEqual([version, 0]);
    }
    await world.close();
  },
);
