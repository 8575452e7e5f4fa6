import { kvConformance } from '@ds/kv/conformance';
import { describe, expect, it } from 'vitest';
import { BROKEN_STORES, runAgainst } from './broken-stores.ts';
import { modelConformance, TOPOLOGIES } from './model-store.ts';

for (const [name, guarantees] of Object.entries(TOPOLOGIES))
  kvConformance({ describe, it }, `a model of ${name}`, modelConformance(guarantees));

describe('the conformance suite', () => {
  it.each(BROKEN_STORES)('fails at rule $rule a store that $bug', async (store) => {
    expect((await runAgainst(store)).message).toMatch(`rule ${store.rule}:`);
  });

  it('has a broken store for every rule', () => {
    expect(new Set(BROKEN_STORES.map(({ rule }) => rule)).size).toBe(13);
  });

  it('demands the options that the guarantees need', () => {
    const register = (topology: string, change: object) => () =>
      kvConformance({ describe, it }, topology, {
        ...modelConformance(TOPOLOGIES[topology]!),
        ...change,
      });
    expect(register('leaderless, merge', { merge: undefined })).toThrow(
      /two values and their merge/,
    );
    expect(register('sharded by range', { shards: undefined })).toThrow(/two key prefixes/);
    expect(register('raft', { guarantees: undefined })).toThrow(TypeError);
    expect(register('raft', { open: undefined })).toThrow(TypeError);
  });
});
