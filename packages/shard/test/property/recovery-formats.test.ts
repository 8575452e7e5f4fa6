import { readFileSync } from 'node:fs';
import { openKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { contains, type Span, subtract, toBytes } from '../../src/format/keys.ts';
import { decodeCounter, encodeCounter } from '../../src/loss-detection/evidence.ts';
import { missingLossCopies, readLossCopies } from '../../src/loss-detection/loss-copies.ts';
import { decodeSetAside, setAside, withLosses } from '../../src/loss-detection/lost-writes.ts';
import { decodeForward, encodeForward } from '../../src/routing/map-store.ts';

const golden: Record<'counter' | 'forward' | 'setAside', string> = JSON.parse(
  readFileSync(new URL('../golden/recovery-v1.json', import.meta.url), 'utf8'),
);
const SEEDED = { seed: 1 };
const span = fc
  .tuple(fc.nat(250), fc.option(fc.integer({ min: 1, max: 5 }), { nil: undefined, freq: 50 }))
  .map(
    ([at, length]): Span => ({
      start: Uint8Array.of(at),
      end: (length && Uint8Array.of(at + length)) || undefined,
    }),
  );
const KEYS = Array.from({ length: 256 }, (_, i) => Uint8Array.of(i));

it.each([
  ['counter', (stored: Uint8Array) => encodeCounter(decodeCounter(stored))],
  ['forward', (stored: Uint8Array) => encodeForward(decodeForward(stored))],
] as const)(
  'the golden %s keeps its bytes, and damage is reported as corruption',
  async (kind, recode) => {
    const stored = toBytes(kind, golden[kind]);
    expect(recode(stored)).toEqual(stored);
    await fc.assert(
      fc.property(fc.nat(stored.length - 1), fc.integer({ min: 1, max: 255 }), (at, flip) => {
        expect(() => recode(stored.with(at, stored[at]! ^ flip))).toThrow(/corrupt/);
      }),
      SEEDED,
    );
  },
);

it('a record that is set aside keeps its format, and a truncated key is corruption', () => {
  const record = { key: toBytes('key', 'pear'), value: toBytes('value', 'old') };
  const [put] = setAside({ ...record, version: '1' }, 7, 0);
  expect(put?.type === 'put' && put.value.toHex()).toBe(golden.setAside);
  expect(decodeSetAside(Uint8Array.fromHex(golden.setAside))).toEqual(record);
  for (let length = 0; length < 9; length += 1) {
    expect(() => decodeSetAside(Uint8Array.fromHex(golden.setAside).slice(0, length))).toThrow(
      /corrupt/,
    );
  }
});

it('the copy of a loss keeps its format, and damage is reported as corruption', async () => {
  const { key, value } = JSON.parse(
    readFileSync(new URL('../golden/loss-v1.json', import.meta.url), 'utf8'),
  );
  const loss = {
    start: Uint8Array.fromHex('6d'),
    end: Uint8Array.fromHex('70'),
    shard: 'b',
    extent: 'all',
  } as const;
  await using kv = await openKv({ store: new MemoryStore() });
  await kv.put(Uint8Array.fromHex(key), value);
  expect([await readLossCopies(kv), await missingLossCopies(kv, [loss])]).toEqual([[loss], []]);
  await kv.put(Uint8Array.fromHex(key), value.replace('"70"', '"71"'));
  await expect(readLossCopies(kv)).rejects.toMatchObject({ code: 'KV_CORRUPT' });
});

it('subtracting spans leaves exactly the keys that none of them has', async () => {
  await fc.assert(
    fc.property(span, fc.array(span, { maxLength: 30 }), (whole, others) => {
      const parts = subtract(whole, others);
      const isLeft = (key: Uint8Array) =>
        contains(whole, key) && !others.some((s) => contains(s, key));
      expect(KEYS.filter((key) => parts.some((s) => contains(s, key)) !== isLeft(key))).toEqual([]);
    }),
    SEEDED,
  );
});

it('the list of losses is bounded, and never drops a key', async () => {
  await fc.assert(
    fc.property(fc.array(span, { minLength: 100, maxLength: 200 }), (spans) => {
      const added = spans.map((each, i) => ({ ...each, shard: `s${i}`, extent: 'all' as const }));
      const losses = withLosses([], added);
      expect(losses.length).toBeLessThanOrEqual(64);
      expect(spans.flatMap((each) => subtract(each, losses))).toEqual([]);
    }),
    { ...SEEDED, numRuns: 10 },
  );
});
