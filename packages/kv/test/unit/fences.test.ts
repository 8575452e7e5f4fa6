import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { type Kv, openKv } from '../../src/index.ts';
import { forwardGet, forwardPut } from '../../src/internal.ts';
import { encodeFences, FenceDecoder } from '../../src/remote/fences.ts';

const key = Uint8Array.of(0, 2, 0xff);

it.each([1, 2, 3, 4, 100])(
  'a reused fence with a key of %i bytes is packed losslessly',
  (length) => {
    const fences = Object.freeze([{ key: new Uint8Array(length).fill(0xfb), version: 'a é\n' }]);
    const wire = encodeFences(fences);
    const decoder = new FenceDecoder();
    expect(wire).toBeTypeOf('string');
    expect(decoder.decode(wire)).toEqual(fences);
    expect(decoder.decode(wire)).toBe(decoder.decode(wire));
    expect(encodeFences([...fences])).toEqual([[fences[0]!.key, 'a é\n']]);
  },
);

it('long fences and those of several keys stay lists', () => {
  const [short, long] = [
    { key, version: '1' },
    { key, version: '1'.repeat(256) },
  ];
  expect(encodeFences(Object.freeze([short, short]))).toHaveLength(2);
  expect(encodeFences(Object.freeze([long]))).toEqual([[key, long.version]]);
});

it.each(['', ' 1', 'AAAA', 'A 1', '!!!! 1', `AAAA ${'1'.repeat(256)}`])(
  'a malformed packed fence is rejected (%#)',
  (text) => {
    expect(() => new FenceDecoder().decode(text)).toThrow('a packed fence must be');
  },
);

it('a write of a fence key rejects later writes of the same group', async () => {
  await using kv = await openKv({ store: new MemoryStore() });
  const fence = [{ key, version: await kv.put(key, 'first') }];
  const before = [kv.put('a', '', { fence }), kv.put('b', '', { fence }), kv.put(key, 'second')];
  await expect(kv.put('c', '', { fence })).rejects.toMatchObject({ code: 'KV_FENCED' });
  await Promise.all(before);
});

it('a forwarded call respects fences, replaced methods and close', async () => {
  const kv = await openKv({ store: new MemoryStore() });
  const call = { fence: [{ key, version: 'old' }], bookmark: undefined, signal: undefined };
  const outcomes = (target: Kv) =>
    Promise.all([
      forwardGet(target, key, { ...call, consistency: 'linearizable' }).catch(({ code }) => code),
      forwardPut(target, key, key, { ...call, ack: 'quorum' }).catch(({ code }) => code),
    ]);
  expect(await outcomes(kv)).toEqual(['KV_FENCED', 'KV_FENCED']);
  expect(await outcomes({ ...kv, get: async () => undefined, put: async () => 'own' })).toEqual([
    undefined,
    'own',
  ]);
  await kv.close();
  expect(await outcomes(kv)).toEqual(['KV_CLOSED', 'KV_CLOSED']);
});
