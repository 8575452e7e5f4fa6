import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished } from 'vitest';
import { ReplicaReaders } from '../../src/stores/backup-source/replica-readers.ts';

it.each([
  { kind: 'quorum', isStuck: false, seconds: 600 },
  { kind: 'quorum', isStuck: true, seconds: 10 },
  { kind: 'snapshot', isStuck: false, seconds: 10 },
] as const)(
  'a backup waits $seconds s for a $kind reader (stuck: $isStuck)',
  async ({ kind, isStuck, seconds }) => {
    const clock = new ManualClock();
    const network = new MemoryNetwork({ clock });
    const hang = () => new Promise(() => {});
    const replica = { kv: { repair: hang, snapshot: hang }, state: () => ({ isComplete: true }) };
    const [a] = ['a', 'b'].map((self) => {
      const readers = new ReplicaReaders({
        transport: network.join(self),
        clock,
        random: () => 0.5,
        health: { isStuck: (member) => isStuck && member === 'b' },
        localReplica: () => replica as never,
      });
      onTestFinished(() => readers.close());
      return readers;
    });
    const pass = async (count: number) => {
      for (let second = 0; second < count; second += 1) {
        clock.advance(1_000);
        await setImmediate();
      }
    };
    await pass(1);
    const errors: unknown[] = [];
    a!.open('b', { store: 's', storeId: 's', shard: 0, kind }).catch((error) => errors.push(error));
    await pass(seconds - 1);
    expect(errors).toEqual([]);
    await pass(2);
    expect(errors).toMatchObject([{ code: 'KV_UNAVAILABLE' }]);
  },
);
