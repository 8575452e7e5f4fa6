/** Rules 2 to 6: durability, failed writes, batches, conditions, fences and versions. */
import type { Condition, Input, Version, Write } from '../index.ts';
import { assert, assertEqual, assertRejects, outcomeOf, show } from './assertions.ts';
import type { Rule } from './fixture.ts';

const put = (key: Input, value: Input): Write => ({ type: 'put', key, value });

export const WRITE_RULES: readonly Rule[] = [
  {
    title: 'rule 2: puts and deletes acknowledged at each level survive a restart',
    async run(t) {
      const { acks } = t.guarantees;
      for (const ack of acks) await t.kv.put(t.key(`deleted-${ack}`), t.a);
      await t.makeVisible();
      for (const ack of acks) {
        await t.kv.put(t.key(ack), t.b, { ack });
        await t.kv.delete(t.key(`deleted-${ack}`), { ack });
      }
      // A restart may cause a failover, which may lose a write that only one replica has.
      if (acks.includes('one')) await t.settle();
      await t.reopen();
      for (const ack of acks) {
        await t.assertValue(t.key(ack), t.b);
        await t.assertValue(t.key(`deleted-${ack}`), undefined);
      }
    },
  },
  {
    title: 'rule 2: empty, binary and large values are stored exactly',
    when: ({ conflicts }) => conflicts !== 'merge',
    async run(t) {
      const length = Math.min(20_000, t.guarantees.maxBatchBytes >> 1);
      const values = ['', '\ufeffé\0', Uint8Array.from({ length }, (_, index) => index)];
      for (const [index, value] of values.entries()) await t.kv.put(t.key(index), value);
      for (const [index, value] of values.entries())
        await t.assertValue(t.key(index), value, t.other);
    },
  },
  {
    title: 'rule 3: an aborted write has no effect or fails with KV_UNCERTAIN',
    async run(t) {
      const reason = Object.assign(new Error('aborted by the suite'), { name: 'Reason' });
      const signal = AbortSignal.abort(reason);
      await assertRejects(t.kv.get(t.key('k'), { signal }), 'Reason', 'an aborted get');
      await assertRejects(t.kv.put(t.key('k'), t.a, { signal }), 'Reason', 'an aborted put');
      await t.assertValue(t.key('k'), undefined);
      for (const microtasks of [0, 3, 30]) {
        const key = t.key(microtasks);
        const controller = new AbortController();
        const pending = outcomeOf(t.kv.put(key, t.a, { signal: controller.signal }));
        for (let turn = 0; turn < microtasks; turn += 1) await undefined;
        controller.abort(reason);
        const outcome = await pending;
        // Gives a write that is still in flight the time of a round trip to take effect.
        await t.overwrite(t.key('later'), t.b);
        if (outcome !== 'KV_UNCERTAIN')
          await t.assertValue(key, outcome === 'ok' ? t.a : undefined);
      }
    },
  },
  {
    title: 'rule 4: a batch applies within the atomic scope, and a wider one is rejected',
    async run(t) {
      const { kv, a, b, distantKey } = t;
      const { atomic, conflicts, maxBatchWrites } = t.guarantees;
      const [x, y] = [t.key('x'), t.key('y')];
      const version = await kv.batch([put(x, a)]);
      await t.assertValue(x, a);
      if (conflicts === 'none') assertEqual((await t.read(x))?.version, version, 'the version');
      const wide = [put(y, a), put(distantKey, b)];
      if (atomic === 'store') await kv.batch(wide);
      else {
        const codes = maxBatchWrites > 1 ? 'KV_UNSUPPORTED' : ['KV_UNSUPPORTED', 'KV_TOO_LARGE'];
        await assertRejects(kv.batch(wide), codes, `a batch wider than one ${atomic}`);
      }
      await t.assertValue(y, atomic === 'store' ? a : undefined);
      await t.assertValue(distantKey, atomic === 'store' ? b : undefined);
      await kv.batch([{ type: 'delete', key: x }]);
      await t.assertValue(x, undefined);
    },
  },
  {
    title: 'rule 4: readers see all of a batch or none of it',
    when: ({ atomic, conflicts }) => atomic !== 'key' && conflicts === 'none',
    async run(t) {
      const keys = ['x', 'y', 'z'].map((name) => t.key(name));
      let version: Version | undefined;
      const write = async (): Promise<void> => {
        for (const value of [t.a, t.b, t.a, t.b])
          version = await t.kv.batch(keys.map((key) => put(key, value)));
      };
      const read = async (): Promise<void> => {
        for (let round = 0; round < 8; round += 1) {
          const { entries } = await t.other.range({ prefix: t.prefix });
          const values = entries.map(({ value }) => show(value));
          const isWhole = values.length === keys.length && new Set(values).size === 1;
          assert(values.length === 0 || isWhole, `a range saw part of a batch: ${values}`);
        }
      };
      await Promise.all([write(), read()]);
      for (const key of keys) assertEqual((await t.read(key))?.version, version, 'the version');
    },
  },
  {
    title: 'rule 4: a write applies only if its condition holds',
    when: ({ conditions }) => conditions,
    async run(t) {
      const { kv, a, b } = t;
      const key = t.key('k');
      const conflicts = async (condition: Condition, current?: Version): Promise<void> => {
        const subject = `a write if ${JSON.stringify(condition)}`;
        const error = await assertRejects(
          kv.put(key, a, { if: condition }),
          'KV_CONFLICT',
          subject,
        );
        assertEqual(error.version, current, 'the current version in KV_CONFLICT');
        await assertRejects(kv.delete(key, { if: condition }), 'KV_CONFLICT', subject);
      };
      await conflicts('exists');
      const first = await kv.put(key, a, { if: 'absent' });
      const second = await kv.put(key, b, { if: { version: first } });
      await conflicts('absent', second);
      await conflicts({ version: first }, second);
      await conflicts({ version: 'another format' }, second);
      await t.assertValue(key, b);
      const third = await kv.put(key, a, { if: 'exists' });
      await kv.delete(key, { if: { version: third } });
      await conflicts({ version: third });
      await t.assertValue(key, undefined);
      await kv.put(key, b, { if: 'absent' });
    },
  },
  {
    title: 'rule 4: conditions see the state before the batch, and one failure cancels all writes',
    when: ({ conditions, atomic }) => conditions && atomic !== 'key',
    async run(t) {
      const { kv, a, b } = t;
      const [x, y, z] = [t.key('x'), t.key('y'), t.key('z')];
      const version = await kv.put(x, a);
      const writes: Write[] = [{ type: 'delete', key: x }, put(y, b)];
      const failing = kv.batch([...writes, { type: 'check', key: z, if: 'exists' }]);
      const error = await assertRejects(failing, 'KV_CONFLICT', 'a batch with a failing check');
      assertEqual(error.index, 2, 'the index in KV_CONFLICT');
      await t.assertValue(x, a);
      await t.assertValue(y, undefined);
      await kv.batch([
        ...writes,
        { type: 'check', key: x, if: { version } },
        { type: 'check', key: y, if: 'absent' },
        { type: 'check', key: z, if: 'absent' },
      ]);
      await t.assertValue(x, undefined);
      await t.assertValue(y, b);
      await t.assertValue(z, undefined);
    },
  },
  {
    title: 'rule 4: exactly one of several racing conditional writes succeeds',
    when: ({ conditions }) => conditions,
    async run(t) {
      const key = t.key('k');
      const race = async (condition: Condition): Promise<void> => {
        const racers = [t.kv, t.other, t.kv, t.other];
        const outcomes = await Promise.all(
          racers.map((node, index) => outcomeOf(node.put(key, `${index}`, { if: condition }))),
        );
        const expected = ['KV_CONFLICT', 'KV_CONFLICT', 'KV_CONFLICT', 'ok'];
        assertEqual([...outcomes].sort(), expected, 'the outcomes of the race');
        await t.assertValue(key, `${outcomes.indexOf('ok')}`);
      };
      await race('absent');
      await race({ version: await t.kv.put(key, t.a) });
      if (t.guarantees.atomic === 'key') return;
      // Write skew: each batch requires the absence of the key that the other one creates.
      const claim = (mine: string, theirs: string): Write[] => [
        { type: 'check', key: t.key(theirs), if: 'absent' },
        put(t.key(mine), t.a),
      ];
      const claims = [t.kv.batch(claim('x', 'y')), t.other.batch(claim('y', 'x'))];
      const outcomes = await Promise.all(claims.map(outcomeOf));
      assertEqual(outcomes.sort(), ['KV_CONFLICT', 'ok'], 'the outcomes of exclusive batches');
    },
  },
  {
    title: 'rule 5: fenced calls succeed only while the fence has its version',
    when: ({ conditions }) => conditions,
    async run(t) {
      const { kv, a, b, prefix } = t;
      const { atomic } = t.guarantees;
      const owner = t.key('owner');
      const key = atomic === 'key' ? owner : t.key('k');
      const fence = [{ key: owner, version: await kv.put(owner, a) }];
      await t.makeVisible();
      await kv.get(key, { fence });
      if (atomic !== 'key') await kv.range({ prefix }, { fence });
      await kv.put(key, a, { fence });
      const isFenced = async (): Promise<void> => {
        await t.makeVisible();
        const calls: Record<string, () => Promise<unknown>> = {
          get: () => kv.get(key, { fence }),
          put: () => kv.put(key, b, { fence }),
          delete: () => kv.delete(key, { fence }),
          batch: () => kv.batch([put(key, b)], { fence }),
        };
        if (atomic !== 'key') calls.range = () => kv.range({ prefix }, { fence });
        for (const [name, call] of Object.entries(calls))
          await assertRejects(call(), 'KV_FENCED', `${name} with an outdated fence`);
      };
      await t.other.put(owner, b);
      await t.other.put(key, a);
      await isFenced();
      await t.assertValue(key, a);
      await kv.delete(owner);
      await isFenced();
    },
  },
  {
    title: 'rule 5: a fence is evaluated atomically with its write, within the atomic scope',
    when: ({ conditions }) => conditions,
    async run(t) {
      const key = t.key('k');
      const fence = [{ key, version: await t.kv.put(key, t.a) }];
      const racers = [t.kv, t.other].map((node) => outcomeOf(node.put(key, t.b, { fence })));
      assertEqual((await Promise.all(racers)).sort(), ['KV_FENCED', 'ok'], 'racing fenced puts');
      if (t.guarantees.atomic === 'store') return;
      const distant = [{ key: t.distantKey, version: await t.kv.put(t.distantKey, t.a) }];
      const subject = 'a fence outside the atomic scope';
      await assertRejects(t.kv.put(key, t.a, { fence: distant }), 'KV_UNSUPPORTED', subject);
      await assertRejects(t.kv.get(key, { fence: distant }), 'KV_UNSUPPORTED', subject);
      await t.assertValue(key, t.b);
    },
  },
  {
    title: 'rule 6: a version never recurs with another value, across deletes and restarts',
    async run(t) {
      const key = t.key('k');
      const values = new Map<Version, string>();
      const write = async (value: Input): Promise<void> => {
        const returned = await t.overwrite(key, value);
        const entry = await t.read(key);
        assert(entry !== undefined, `${key} is missing after a put`);
        if (t.guarantees.conflicts === 'none') assertEqual(entry.version, returned, 'the version');
        for (const version of [returned, entry.version]) {
          assert(typeof version === 'string', `a version must be a string, got ${typeof version}`);
          assertEqual(show(value), values.get(version) ?? show(value), `version ${version}`);
          values.set(version, show(value));
        }
      };
      await write(t.a);
      await write(t.b);
      await t.remove(key);
      await write(t.b);
      await write(t.a);
      await t.remove(key);
      await t.settle();
      await t.reopen();
      await write(t.b);
      await write(t.a);
    },
  },
];
