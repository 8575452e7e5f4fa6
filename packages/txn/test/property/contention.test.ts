import { Claims, LockNames } from '@ds/kv/internal';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { summarize } from '../../src/distributed/claims.ts';
import { LockRequest, Locks } from '../../src/distributed/locks.ts';
import { inSpan } from '../../src/keys.ts';

const { covers, decode: decodeClaims, encode: encodeClaims } = Claims;

const key = fc
  .tuple(fc.nat(80), fc.uint8Array({ minLength: 1, maxLength: 3 }))
  .map(([length, tail]) => 'k'.repeat(length) + String.fromCharCode(...tail));
const span = fc.record({ lower: key, upper: fc.option(key, { nil: undefined }) });

it('a stored claim is small, and covers every key that its members read', async () => {
  const keys = fc.array(key, { maxLength: 300, size: 'max' });
  await fc.assert(
    fc.property(keys, fc.array(span, { maxLength: 12 }), fc.array(key), (reads, spans, others) => {
      const value = encodeClaims([
        { id: 'a', beat: 1, ...summarize([{ reads: new Set(reads), spans }]) },
      ]);
      const [claim] = decodeClaims(value)!;
      const inSpans = others.filter((each) => spans.some((one) => inSpan(each, one)));
      expect([...reads, ...inSpans].filter((each) => !covers(claim!, [each]))).toEqual([]);
      expect(value.length).toBeLessThan(10_000);
    }),
    { numRuns: 30 },
  );
});

it('a claim of keys covers no lock name, and one of lock names no key', () => {
  const deletes = [LockNames.ofDelete('a')];
  const claimOf = (spans: ReturnType<typeof LockNames.allDeletes>[]) => ({
    id: 'a',
    beat: 1,
    ...summarize([{ reads: new Set<string>(), spans }]),
  });
  const many = Array.from({ length: 20 }, (_, i) => ({ lower: `x${i}`, upper: `y${i}` }));
  expect(covers(claimOf([{ lower: '', upper: undefined }]), deletes)).toBe(false);
  expect(covers(claimOf([LockNames.allDeletes(), ...many]), deletes)).toBe(true);
  expect(covers(claimOf([LockNames.allDeletes(), ...many]), ['a'])).toBe(false);
});

it('any other JSON is rejected as a list of claims, or usable', async () => {
  const field = fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.constantFrom('a', 1, []));
  const claim = fc.record({ id: field, beat: field, keys: field, spans: field });
  await fc.assert(
    fc.property(fc.oneof(field, fc.array(claim, { maxLength: 2 })), (claims) => {
      const decoded = decodeClaims(new TextEncoder().encode(JSON.stringify({ format: 1, claims })));
      for (const each of decoded ?? []) expect(typeof covers(each, ['k'])).toBe('boolean');
    }),
  );
});

it('locks exclude conflicting holders, and a stream of younger ones cannot starve a waiter', async () => {
  const locks = new Locks();
  const { signal } = new AbortController();
  const request = (age: number, keys: string): LockRequest => {
    const each = new LockRequest(age);
    for (const name of keys) each.writes.add(name);
    void locks.acquire(each, signal);
    return each;
  };
  // One of the two keys is always held, and a successor is always waiting for it.
  const running = [request(1, 'a'), request(2, 'b')];
  const both = request(3, 'ab');
  for (let age = 4; age < 20 && both.state !== 'held'; age += 1) {
    const finished = running.shift()!;
    locks.release(finished);
    running.push(request(age, [...finished.writes][0]!));
  }
  expect([both, ...running].map(({ state }) => state)).toEqual(['held', 'waiting', 'waiting']);
});
