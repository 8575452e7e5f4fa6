/** `checkKv` of `@ds/sim` on random concurrent histories of correct and broken model stores. */
import { Bookmark, type Guarantees, type Kv, KvError } from '@ds/kv';
import {
  checkKv,
  History,
  type KvInput,
  type KvOutput,
  type KvResult,
  recordKv,
  seededRandom,
} from '@ds/sim';
import { describe, expect, it } from 'vitest';
import { BROKEN_STORES } from './broken-stores.ts';
import { ModelStore, TOPOLOGIES } from './model-store.ts';

const SEEDS = [1, 2, 3, 4];
const KEYS = ['1/x', '1/y'];

async function runWorkload(
  guarantees: Guarantees,
  Store: typeof ModelStore,
  seed: number,
): Promise<KvResult> {
  const store = new Store(guarantees);
  const history = new History<KvInput, KvOutput>();
  const nodes = [0, 1].map((node) => recordKv(store.connect(node), history));
  const random = seededRandom(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  let written = 0;

  async function step(kv: Kv, bookmark: Bookmark): Promise<unknown> {
    const key = pick(KEYS);
    const read = { bookmark, consistency: pick(guarantees.reads) };
    const entry = await kv.get(key, read);
    const isCausal = guarantees.conflicts === 'merge' || guarantees.conflicts === 'siblings';
    const guard =
      entry === undefined
        ? {}
        : pick([
            {},
            isCausal ? { replaces: entry.version } : {},
            guarantees.conditions ? { if: { version: entry.version } } : {},
            guarantees.conditions ? { fence: [{ key, version: entry.version }] } : {},
          ]);
    const controller = new AbortController();
    const options = { bookmark, ack: pick(guarantees.acks), signal: controller.signal };
    const value = Uint8Array.of(written++);
    const keys = guarantees.atomic === 'key' ? [key] : KEYS;
    const call = pick<() => Promise<unknown>>([
      () => kv.put(key, value, { ...options, ...guard }),
      () => kv.put(key, value, { ...options, ...guard }),
      () => kv.delete(key, { ...options, ...guard }),
      () =>
        kv.batch(
          keys.map((each) => ({ type: 'put', key: each, value })),
          options,
        ),
      () => kv.range({ limit: pick([1, 2]), reverse: pick([true, false]) }, read),
    ])();
    if (random() < 0.1) controller.abort();
    if (random() < 0.2) store.isPartitioned = !store.isPartitioned;
    return call;
  }

  const client = async (): Promise<void> => {
    const bookmark = new Bookmark();
    for (let round = 0; round < 15; round += 1) {
      await step(pick(nodes), bookmark).catch((error) => {
        if (!(error instanceof KvError)) throw error;
      });
    }
  };
  await Promise.all([client(), client(), client()]);
  store.isPartitioned = false;
  store.settle();
  const settledFrom = history.operations.length;
  for (const kv of nodes) await kv.range();
  const merge = (a: Uint8Array, b: Uint8Array): Uint8Array => store.merge([a, b]);
  return checkKv(history.operations, guarantees, { merge, settledFrom });
}

describe('checkKv', () => {
  it.each(Object.entries(TOPOLOGIES))('accepts the histories of %s', async (_, guarantees) => {
    for (const seed of SEEDS) {
      const { verdict, violations, restricted } = await runWorkload(guarantees, ModelStore, seed);
      expect({ seed, verdict, violations }).toEqual({ seed, verdict: 'kept', violations: [] });
      if (guarantees.reads.length > 1) expect(restricted).toBeGreaterThan(0);
    }
  });

  it.each([
    'reports a sent write as having had no effect',
    'applies a batch write by write',
    'serves linearizable reads locally during a partition',
    'serves quorum reads from one replica',
    'does not wait for the bookmark',
    'resolves concurrent writes in order of arrival',
    'replaces siblings that the writer has not seen',
    'collects a tombstone that a replica has missed',
  ])('rejects a history of a store that %s', async (name) => {
    const { topology, Store } = BROKEN_STORES.find(({ bug }) => bug === name)!;
    let verdict = 'kept';
    for (let seed = 1; seed <= 50 && verdict !== 'violated'; seed += 1)
      ({ verdict } = await runWorkload(TOPOLOGIES[topology]!, Store, seed));
    expect(verdict).toBe('violated');
  });
});
