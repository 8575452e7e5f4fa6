import { connectKv, type Kv, KvError, serveKv, textKv, update } from '@ds/kv';
import { asStored, encodeStored } from '@ds/kv/internal';
import { simulation } from '@ds/sim/vitest';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it } from 'vitest';
import { findIndexBug } from './index-plants.ts';
import {
  abandon,
  announcesDelete,
  deleteAfterMove,
  type Evasion,
  evasivePlainToken,
  overwrittenIntent,
  runPlainCalls,
} from './plain-calls.ts';
import { PLAIN_MUTANTS } from './plain-plants.ts';
import { longReader, type Report, steadyPlainWriter, uniqueClaims } from './progress.ts';
import { type Process, Scene } from './scene.ts';

simulation(
  'plain writes and transactions are serializable together, and plain reads see committed values',
  { seeds: 8, shrinkRuns: 0 },
  (seed) => runPlainCalls(seed),
);

it('a transaction runs again if a put has overwritten its intent', overwrittenIntent);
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

function connectTo({ router, clock, random }: Process): Promise<Kv> {
  const network = new MemoryNetwork({ clock });
  serveKv(router, { transport: network.join('router'), clock, random });
  return connectKv({ transport: network.join('client'), servers: ['router'], clock, random });
}

describe('beside the intents of a dead coordinator', () => {
  it.each([
    { step: 4, value: 'old', keys: ['a'] },
    { step: 5, value: 'new', keys: ['a', 'x'] },
  ])('a client of a served router sees the committed value $value', async (expected) => {
    await using scene = new Scene(1);
    const survivor = await abandon(scene, expected.step);
    await scene.run(async () => {
      const kv = textKv(await connectTo(survivor));
      expect((await kv.get('a'))?.value).toBe(expected.value);
      expect((await kv.range()).entries.map(({ key }) => key)).toEqual(expected.keys);
      for await (const change of kv.watch('a')) {
        expect(change).toMatchObject({ type: 'put', key: 'a', value: expected.value });
        break;
      }
      const creating = kv.put('x', 'mine', { if: 'absent' });
      if (expected.keys.includes('x')) await expect(creating).rejects.toThrow(KvError);
      else await creating;
    });
  });

  it.each([false, true])('a remote coordinator finishes them; wrapped: %s', async (isWrapped) => {
    await using scene = new Scene(1);
    const survivor = await abandon(scene, 5);
    await scene.run(async () => {
      const remote = await connectTo(survivor);
      const wrapper: Kv = {
        ...remote,
        get: (key, options) => remote.get(key, { signal: options?.signal }),
        batch: (writes, options) => remote.batch(writes, { signal: options?.signal }),
      };
      const db = await survivor.transactions(isWrapped ? wrapper : remote);
      await db.run(async (tx) => tx.put('x', `${await tx.get('a')}er`));
      expect((await survivor.kv.get('x'))?.value).toBe('newer');
      expect(await db.run((tx) => tx.get('x'))).toBe('newer');
    });
  });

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

describe('a validation notices plain deletes', () => {
  const inFullBatch: Evasion['remove'] = (kv, key) => {
    const others = Array.from({ length: kv.guarantees.maxBatchWrites - 1 }, (_, i) => key + i);
    return kv.batch([key, ...others].map((each) => ({ type: 'delete', key: each })));
  };
  const ifExists: Evasion['remove'] = async (kv, key) =>
    (await kv.get(key)) && kv.delete(key, { if: 'exists' });
  const indexes = { first: { keys: (value: Uint8Array) => [value[0]!] } };

  it.each<[string, Evasion]>([
    ['of a process with transactions', { isAware: true }],
    ['of a router that has seen no transaction', {}],
    ['in a store with an index', { layout: { by: 'hash', slots: 2, indexes } }],
    ['with a condition', { remove: ifExists }],
    ['in a batch that has no room for another condition', { remove: inFullBatch }],
  ])('%s', async (_, evasion) => {
    await evasivePlainToken(evasion);
  });

  it('of a key that has moved since it was read', deleteAfterMove);

  it('after its coordinator has failed over to another served router', async () => {
    await using scene = new Scene(1);
    const [a, b, other] = [await scene.start('a'), await scene.start('b'), await scene.start('c')];
    await scene.run(async () => {
      const { clock, random } = a;
      const network = new MemoryNetwork({ clock });
      const first = serveKv(a.router, { transport: network.join('a'), clock, random });
      serveKv(b.router, { transport: network.join('b'), clock, random });
      const transport = network.join('client');
      const remote = await connectKv({ transport, servers: ['a', 'b'], clock, random });
      const db = await a.transactions(remote);
      await Promise.all([first.drain(), db.run((tx) => tx.get('x'))]);
      expect(remote.status().server).toBe('b');
      expect(await announcesDelete(other, 'x')).toBe(true);
    });
  });

  it('but a store without transactions announces none', async () => {
    await using scene = new Scene(1);
    const process = await scene.start('a');
    expect(await scene.run(() => announcesDelete(process, 'x'))).toBe(false);
  });
});
