import { simulation } from '@ds/sim/vitest';
import type { KeyValueStore } from '@ds/storage';
import { expect, it } from 'vitest';
import { runSingleNode, type SingleNodeRun } from './single-node.ts';

simulation(
  'under power loss and disk faults, nothing that a caller has seen is undone',
  { seeds: 20, minSeeds: 8, evidence },
  (seed) => runSingleNode(seed),
);

function evidence(runs: readonly SingleNodeRun[]): void {
  for (const count of ['crashes', 'acknowledged', 'conflicts'] as const) {
    expect(
      runs.reduce((sum, run) => sum + run[count], 0),
      count,
    ).toBeGreaterThan(runs.length / 2);
  }
}

const bugs: Record<string, (store: KeyValueStore) => Partial<KeyValueStore>> = {
  'acknowledging before the sync': (store) => ({ write: (batch) => store.write(batch) }),
  'reading a group before its sync': (store) => ({
    snapshot: () => ({
      get: (key) => store.get(key),
      range: (bounds) => store.range(bounds),
      release() {},
      [Symbol.dispose]() {},
    }),
  }),
};

it.each(Object.entries(bugs))('the scenario catches %s', async (_, bug) => {
  const plant = (store: KeyValueStore) =>
    new Proxy(store, {
      get(_, name: keyof KeyValueStore) {
        const member = bug(store)[name] ?? store[name];
        return typeof member === 'function' ? member.bind(store) : member;
      },
    });
  const explore = async () => {
    for (let seed = 1; seed <= 100; seed += 1) await runSingleNode(seed, plant);
  };
  await expect(explore()).rejects.toThrow(/fell|was lost|two increments|bookmark/);
});

it('a B+tree whose creation was interrupted survives a power loss at its next start', async () => {
  expect((await runSingleNode(454_292_220)).acknowledged).toBeGreaterThan(0);
});
