import { WriteSet } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';

const of = (...values: number[]): Uint8Array => Uint8Array.from(values);
const key = fc
  .array(fc.constantFrom(0, 1, 255), { minLength: 1, maxLength: 2 })
  .map((values) => of(...values));
const change = fc.oneof(
  fc.record({ type: fc.constant('put' as const), key, value: fc.uint8Array({ maxLength: 2 }) }),
  fc.record({ type: fc.constant('delete' as const), key }),
);
const side = (...names: string[]) =>
  fc.dictionary(fc.constantFrom(...names), key, { maxKeys: 1, noNullPrototype: true });
const bounds = fc
  .tuple(side('gt', 'gte'), side('lt', 'lte'), side('prefix'), fc.boolean(), fc.nat(8))
  .map(([lower, upper, prefix, reverse, limit]) => ({
    ...lower,
    ...upper,
    ...prefix,
    reverse,
    limit,
  }));
const step = fc.record({ batch: fc.array(change), isKept: fc.boolean(), bounds, key });

it('reads like a store that has applied the changes that were not rolled back', async () => {
  const property = fc.property(fc.array(change), fc.array(step), async (initial, steps) => {
    const [store, model] = [new MemoryStore(), new MemoryStore()];
    await Promise.all([store.write(initial), model.write(initial)]);
    const writes = new WriteSet(store);
    for (const { batch, isKept, bounds, key } of steps) {
      writes.savepoint();
      for (const each of batch) {
        if (each.type === 'put') writes.put(each.key, each.value);
        else writes.delete(each.key);
      }
      if (isKept) await model.write(batch);
      else writes.rollBack();
      expect(writes.get(key)).toEqual(model.get(key));
      expect([...writes.range(bounds)]).toEqual([...model.range(bounds)]);
    }
    expect([...writes.range()]).toEqual([...model.range()]);
    await store.write(writes.operations());
    expect([...store.range()]).toEqual([...model.range()]);
  });
  await fc.assert(property, { seed: 1, numRuns: 150 });
});

it('a range ignores writes made during the loop', async () => {
  const store = new MemoryStore();
  await store.write([1, 2, 3].map((n) => ({ type: 'put', key: of(n), value: of(n) })));
  const writes = new WriteSet(store);
  writes.put(of(4), of(4));
  const seen: number[] = [];
  for (const { value } of writes.range()) {
    seen.push(...value);
    writes.put(of(2), of(9));
    writes.delete(of(3));
    writes.delete(of(4));
  }
  expect(seen).toEqual([1, 2, 3, 4]);
});

it('shares no buffer with the caller', () => {
  const writes = new WriteSet(new MemoryStore());
  const [name, value] = [Buffer.of(1), Buffer.of(2)];
  writes.put(name, value);
  const [entry] = writes.range();
  for (const each of [name, value, writes.get(of(1))!, entry!.key, entry!.value]) each.fill(9);
  expect(writes.operations()).toEqual([{ type: 'put', key: of(1), value: of(2) }]);
});

it('rolls back everything without a savepoint', () => {
  const writes = new WriteSet(new MemoryStore());
  writes.put(of(1), of(1));
  writes.delete(of(2));
  expect([writes.size, writes.has(of(2)), [...writes.range()].length]).toEqual([2, true, 1]);
  writes.rollBack();
  writes.put(of(3), of(3));
  expect([writes.size, writes.has(of(2)), [...writes.range()].length]).toEqual([1, false, 1]);
});

it('rejects keys and values that are not bytes, and records nothing', () => {
  const writes = new WriteSet(new MemoryStore());
  const text = 'a' as never;
  for (const method of ['get', 'has', 'delete', 'put', 'set'] as const) {
    expect(() => writes[method](text, of(1))).toThrow(`${method}: the key`);
  }
  expect(() => writes.put(of(1), text)).toThrow('put: the value');
  expect(() => writes.set(of(1), text)).toThrow('set: the value');
  expect(() => [...writes.range({ limit: -1 })]).toThrow('limit must be');
  expect(writes.size).toBe(0);
});

it('a range keeps the changes of its start, however many pages it fetches', () => {
  for (const reverse of [false, true]) {
    const writes = new WriteSet(new MemoryStore());
    for (let n = 0; n < 100; n += 2) writes.put(of(n), of(1));
    writes.savepoint();
    writes.put(of(51), of(1));
    const expected = [...writes.range({ reverse })];
    const seen = [];
    for (const entry of writes.range({ reverse })) {
      if (seen.push(entry) === 20) writes.rollBack();
      for (let n = 0; n < 100; n += 3) writes.put(of(n), of(2));
      writes.delete(of(100 - entry.key[0]!));
    }
    expect(seen).toEqual(expected);
    expect(seen).toHaveLength(51);
  }
});

it('a short read of a wide range does not visit every pending change', () => {
  const writes = new WriteSet(new MemoryStore());
  for (let n = 0; n < 1_000; n += 1) writes.put(of(n >> 8, n & 255), of(1));
  const lookups = vi.spyOn(Map.prototype, 'get');
  const [last] = writes.range({ reverse: true, limit: 1 });
  const count = lookups.mock.calls.length;
  lookups.mockRestore();
  expect(last?.key).toEqual(of(3, 231));
  expect(count).toBeLessThan(50);
});
