import { type Kv, KvError, textKv, update } from '@ds/kv';
import { asStored, encodeStored } from '@ds/kv/intents';
import { simulation } from '@ds/sim/vitest';
import { describe, expect, it } from 'vitest';
import { findIndexBug } from './index-plants.ts';
import { abandon, evasivePlainToken, overwrittenIntent, runPlainCalls } from './plain-calls.ts';
import { PLAIN_MUTANTS } from './plain-plants.ts';
import { longReader, type Report, steadyPlainWriter, uniqueClaims } from './progress.ts';
import { Scene } from './scene.ts';

simulation(
  'plain writes and transactions are serializable together, and plain reads see committed values',
  { seeds: 8, shrinkRuns: 0 },
  (seed) => runPlainCalls(seed),
);

it('a transaction runs again if a put has overwritten its intent', overwrittenIntent);
it('a transaction notices plain deletes during its validation', evasivePlainToken);
it('steady plain puts do not starve a transaction', () => steadyPlainWriter(2));

it.each<Report>([
  { reads: 'range', writers: 'own transactions', isContended: false },
  { reads: 'range', writers: 'plain', isContended: true },
  { reads: 'query', writers: 'plain', isContended: true },
])('a long reader does not stop the writers of other keys: %o', async (report) => {
  await longReader(2, report);
});

it.each([
  [1, 10],
  [1, 100],
  [4, 100],
])('%i processes claim a unique key %i times at a linear cost', async (processes, claims) => {
  await uniqueClaims(2, processes, claims);
});

it.each(Object.keys(PLAIN_MUTANTS.plants))('a planted bug is caught: %s', async (name) => {
  const options = { firstSeed: 1, seeds: 3, signal: new AbortController().signal, progress() {} };
  expect(await findIndexBug(PLAIN_MUTANTS, name, options)).toMatchObject({ caught: true });
});

describe('beside the intents of a dead coordinator', () => {
  it.each([
    { step: 4, values: ['old', undefined] },
    { step: 5, values: ['new', 'new'] },
  ])('plain calls see and finish the outcome $values', async ({ step, values }) => {
    await using scene = new Scene(1);
    const { kv, router, clock, random } = await abandon(scene, step);
    await scene.run(async () => {
      const stored = textKv({ ...router, get: (key) => router.get(key, asStored({})) });
      await expect(stored.get('a')).rejects.toThrow(/transaction.*leave it unchanged/);
      expect([(await kv.get('a'))?.value, (await kv.get('x'))?.value]).toEqual(values);
      const page = await kv.range({ limit: 1 });
      expect([page.entries[0]!.value, page.more]).toEqual([values[0], values[1] !== undefined]);
      for (const [index, key] of ['a', 'x'].entries()) {
        const result = await update(kv, key, (value) => `${value}!`, { clock, random });
        expect(result).toBe(`${values[index]}!`);
      }
    });
  });

  it('a coordinator behind a wrapper that rebuilds the options still finishes them', async () => {
    await using scene = new Scene(1);
    const { router, transactions } = await abandon(scene, 5);
    const wrapper: Kv = {
      ...router,
      get: (key, options) => router.get(key, { signal: options?.signal }),
      batch: (writes, options) => router.batch(writes, { signal: options?.signal }),
    };
    await scene.run(async () => {
      const db = await transactions(wrapper);
      await db.run(async (tx) => tx.put('x', `${await tx.get('a')}er`));
      expect(await db.run((tx) => tx.get('x'))).toBe('newer');
    });
  });
});

it('a plain value that looks like an envelope is kept, for transactions too', async () => {
  await using scene = new Scene(1);
  const { router, transactions } = await scene.start('a');
  const value = encodeStored({ type: 'tombstone' });
  await scene.run(async () => {
    const db = await transactions();
    await router.put('a', value);
    expect((await router.get('a'))?.value).toEqual(value);
    expect((await db.kv.get('a'))?.value).toEqual(value);
  });
});

it('a plain delete does not need the shard of the reserved keys', async () => {
  await using scene = new Scene(1);
  let isDown = false;
  const { kv, transactions } = await scene.start('a', (shard) => {
    if (isDown && shard === 'left') throw new KvError('KV_UNAVAILABLE', 'the shard is down');
  });
  await scene.run(async () => {
    await transactions();
    await kv.put('x', 'old');
    isDown = true;
    await kv.delete('x');
    expect(await kv.get('x')).toBeUndefined();
    await expect(kv.put('x', 'new', { if: 'exists' })).rejects.toMatchObject({
      code: 'KV_CONFLICT',
    });
    await kv.put('x', 'new', { if: 'absent' });
  });
});
