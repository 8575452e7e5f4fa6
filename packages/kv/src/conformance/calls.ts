/** Rules 1 and 13: undeclared features, limits, invalid arguments, buffers and `close`. */
import type { Guarantees, Kv, Write } from '../index.ts';
import { assert, assertEqual, assertRejects, show, toBytes } from './assertions.ts';
import type { Rule } from './fixture.ts';

const MISTAKE = ['TypeError', 'RangeError'];

/** Resolves to the first change, and rejects if `watch` throws. */
async function startWatch(kv: Kv, prefix: string): Promise<unknown> {
  return kv.watch(prefix)[Symbol.asyncIterator]().next();
}

export const CALL_RULES: readonly Rule[] = [
  {
    title: 'rule 1: every node declares the expected guarantees',
    async run({ nodes, guarantees }) {
      for (const node of nodes) {
        for (const field of Object.keys(guarantees) as (keyof Guarantees)[])
          assertEqual(node.guarantees[field], guarantees[field], `guarantees.${field}`);
      }
    },
  },
  {
    title: 'rule 1: undeclared levels and features are rejected without effect',
    async run(t) {
      const { kv, guarantees, prefix, a, b } = t;
      const key = t.key('k');
      const version = await kv.put(key, a);
      const rejects = (call: Promise<unknown>, subject: string): Promise<unknown> =>
        assertRejects(call, 'KV_UNSUPPORTED', subject);
      for (const consistency of ['linearizable', 'quorum', 'session', 'stale'] as const) {
        if (guarantees.reads.includes(consistency)) continue;
        await rejects(kv.get(key, { consistency }), `a ${consistency} get`);
        await rejects(kv.range({ prefix }, { consistency }), `a ${consistency} range`);
      }
      for (const ack of ['one', 'quorum', 'all'] as const) {
        if (guarantees.acks.includes(ack)) continue;
        await rejects(kv.put(key, b, { ack }), `a put with ack ${ack}`);
        await rejects(kv.delete(key, { ack }), `a delete with ack ${ack}`);
        await rejects(kv.batch([{ type: 'delete', key }], { ack }), `a batch with ack ${ack}`);
      }
      if (!guarantees.conditions) {
        const fence = [{ key, version }];
        await rejects(kv.put(key, b, { if: { version } }), 'a conditional put');
        await rejects(kv.delete(key, { if: 'exists' }), 'a conditional delete');
        await rejects(kv.batch([{ type: 'check', key, if: 'exists' }]), 'a check');
        await rejects(kv.put(key, b, { fence }), 'a fenced put');
        await rejects(kv.get(key, { fence }), 'a fenced get');
        await rejects(kv.range({ prefix }, { fence }), 'a fenced range');
      }
      if (guarantees.conflicts === 'none' || guarantees.conflicts === 'last-wins') {
        await rejects(kv.put(key, b, { replaces: version }), 'a put with replaces');
        await rejects(kv.delete(key, { replaces: version }), 'a delete with replaces');
      }
      if (!guarantees.watch) await rejects(startWatch(kv, prefix), 'watch');
      await t.assertValue(key, a);
    },
  },
  {
    title: 'rule 13: invalid arguments are rejected without effect',
    async run(t) {
      const { kv, a, b } = t;
      const key = t.key('k');
      await kv.put(key, a);
      const put: Write = { type: 'put', key, value: b };
      const calls: Record<string, () => Promise<unknown>> = {
        'a numeric key': () => kv.get(1 as never),
        'a lone surrogate': () => kv.put(`${key}\ud800`, b),
        'a missing value': () => kv.put(key, undefined as never),
        'a delete without a key': () => kv.delete(undefined as never),
        'an unknown level': () => kv.get(key, { consistency: 'strong' as never }),
        'an unknown option': () => kv.put(key, b, { iff: 'absent' } as never),
        'a negative limit': () => kv.range({ limit: -1 }),
        'an unknown write type': () => kv.batch([{ ...put, type: 'set' } as never]),
      };
      if (t.guarantees.conditions)
        calls['an undefined version'] = () =>
          kv.put(key, b, { if: { version: undefined as never } });
      if (t.guarantees.maxBatchWrites > 1)
        calls['a key written twice'] = () => kv.batch([put, put]);
      for (const [subject, call] of Object.entries(calls))
        await assertRejects(call(), MISTAKE, subject);
      await t.assertValue(key, a);
    },
  },
  {
    title: 'rule 13: the declared limits are exact',
    async run(t) {
      const { kv, a } = t;
      const { maxKeyBytes, maxBatchBytes, maxBatchWrites, atomic } = t.guarantees;
      const longest = t.prefix + 'k'.repeat(maxKeyBytes - toBytes(t.prefix).length);
      await kv.put(longest, a);
      await t.assertValue(longest, a);
      await assertRejects(kv.put(`${longest}k`, a), 'KV_TOO_LARGE', 'an oversized key');
      const oversized = new Uint8Array(maxBatchBytes + 1);
      await assertRejects(kv.put(t.key(0), oversized), 'KV_TOO_LARGE', 'an oversized value');
      const writes = Array.from(
        { length: maxBatchWrites + 1 },
        (_, index): Write => ({ type: 'put', key: t.key(index), value: a }),
      );
      const codes = atomic === 'key' ? ['KV_TOO_LARGE', 'KV_UNSUPPORTED'] : 'KV_TOO_LARGE';
      await assertRejects(kv.batch(writes), codes, 'too many writes');
      await t.assertValue(t.key(0), undefined);
    },
  },
  {
    title: 'rule 13: the store shares no buffer with its caller',
    async run(t) {
      const key = t.key('k');
      const [keyBuffer, valueBuffer] = [toBytes(key), Uint8Array.from(toBytes(t.a))];
      const written = t.kv.put(keyBuffer, valueBuffer);
      keyBuffer.fill(0x21);
      valueBuffer.fill(0x21);
      await written;
      await t.assertValue(key, t.a);
      const { entries } = await t.kv.range({ prefix: t.prefix });
      for (const entry of [await t.read(key), ...entries]) {
        assert(entry !== undefined, `${key} is missing`);
        assertEqual(show(entry.key), show(key), 'the key of the entry');
        entry.key.fill(0x21);
        entry.value.fill(0x21);
      }
      await t.assertValue(key, t.a);
    },
  },
  {
    title: 'rule 13: close is idempotent, settles pending calls and rejects later ones',
    async run(t) {
      const { kv, prefix, a } = t;
      const key = t.key('k');
      const pending = Promise.allSettled([kv.put(key, a), kv.get(key)]);
      await Promise.all([kv.close(), kv.close(), pending]);
      await kv[Symbol.asyncDispose]();
      await assertRejects(kv.get(key), 'KV_CLOSED', 'get');
      await assertRejects(kv.range({ prefix }), 'KV_CLOSED', 'range');
      await assertRejects(kv.put(key, a), 'KV_CLOSED', 'put');
      await assertRejects(kv.delete(key), 'KV_CLOSED', 'delete');
      await assertRejects(kv.batch([{ type: 'delete', key }]), 'KV_CLOSED', 'batch');
      if (t.guarantees.watch) await assertRejects(startWatch(kv, prefix), 'KV_CLOSED', 'watch');
    },
  },
];
