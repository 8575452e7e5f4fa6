import { KvError } from '@ds/kv';
import { describe, expect, it } from 'vitest';
import type { ShardedKv } from '../../src/index.ts';
import { cluster, dump, intercept, keyOf, layoutOf } from './move-cluster.ts';

describe.each([
  ['move', (kv: ShardedKv) => kv.move({ gte: keyOf(1) }, 'b'), ':a k0001:b'],
  ['addShard', (kv: ShardedKv) => kv.addShard('c'), ':c k0002:a m:b'],
  ['drainShard', (kv: ShardedKv) => kv.drainShard('a'), ':b'],
])('%s with a fault at every write', (_, run, layout) => {
  it.each(['crash before', 'crash after', 'crash and apply late', 'apply late'])(
    '%s',
    async (fault) => {
      for (let step = 1; ; step += 1) {
        const { kv, open, expectSettled } = await cluster(6, { pieceBytes: 50 });
        const before = await dump(kv);
        const crashes = fault.startsWith('crash');
        let writes = 0;
        let late: (() => Promise<unknown>) | undefined;
        const mover: ShardedKv = await open((store) =>
          intercept(store, async (write) => {
            writes += 1;
            if (writes !== step) return write();
            if (fault === 'crash after') await write();
            if (fault.endsWith('late')) late = write;
            if (crashes) await mover.close();
            throw new KvError('KV_UNCERTAIN', 'injected');
          }),
        );
        const outcome = await run(mover).catch((error) => error.code);
        if (writes < step) return expect(step).toBeGreaterThan(8);
        expect(outcome).toBe(crashes ? 'KV_CLOSED' : undefined);
        if (crashes) {
          await kv.recover();
          await expectSettled(before);
          await run(kv);
        }
        expect(await layoutOf(kv)).toBe(layout);
        // A late copy would undo these writes, and a late cleanup would delete the records.
        if (late) await kv.move({ lt: keyOf(4) }, layout === ':b' ? 'b' : 'a');
        await kv.put(keyOf(1), 'newer');
        await kv.delete(keyOf(4));
        const after = await dump(kv);
        await late?.().catch((error) => expect(error.code).toMatch(/KV_FENCED|KV_CONFLICT/));
        await expectSettled(after);
      }
    },
  );
});
