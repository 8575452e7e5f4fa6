/** An in-memory cluster whose clock moves only when the test advances it. */
import { ManualClock } from '@ds/clock/memory';
import { onTestFinished } from 'vitest';
import type { ClusterHandle, MemberHandle } from '../src/index.ts';
import { type MemoryCluster, type MemoryClusterOptions, openMemoryCluster } from '../src/memory.ts';

export interface ManualCluster {
  readonly group: MemoryCluster;
  readonly a: MemberHandle;
  pass(ms: number): Promise<void>;
  /** Advances the clock until `promise` settles. */
  settled<T>(promise: Promise<T>): Promise<T>;
  /** Acquires a lock, and returns the function that releases it. */
  hold(holder: ClusterHandle, lock: string): Promise<() => Promise<void>>;
}

export async function openManualCluster(
  options: MemoryClusterOptions = {},
): Promise<ManualCluster> {
  const clock = new ManualClock();
  const group = await openMemoryCluster({ members: ['a'], ...options, clock });
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 10) {
      clock.advance(10);
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  const settled = async <T>(promise: Promise<T>): Promise<T> => {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    while (!isSettled) await pass(10);
    return promise;
  };
  const hold: ManualCluster['hold'] = (holder, lock) =>
    settled(
      new Promise((resolve, reject) => {
        const work = (): Promise<void> =>
          new Promise((release) => {
            resolve(() => {
              release();
              return settled(done);
            });
          });
        const done: Promise<void> = holder.lock(lock, work);
        done.catch(reject);
      }),
    );
  onTestFinished(() => settled(group.close()));
  const a = group.members.a as MemberHandle;
  await settled(a.put('started', true));
  return { group, a, pass, settled, hold };
}
