import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { IntervalTree } from '../../src/locks/interval-tree.ts';
import { LockOwner, type LockRequest, LockTable } from '../../src/locks/lock-table.ts';
import { Locks } from '../../src/locks/locks.ts';

const SEEDED = { seed: 20_261_226, numRuns: 600 };
const KEYS = ['a', 'b', 'c', 'd'];

const step = fc.record({
  who: fc.nat(5),
  action: fc.constantFrom(...['shared', 'shared', 'exclusive', 'exclusive', 'range', 'release']),
  key: fc.constantFrom(...KEYS),
  end: fc.constantFrom(...KEYS, undefined),
});

function conflict(a: LockRequest, b: LockRequest): boolean {
  const overlap = a.start < b.end && b.start < a.end;
  return a.owner !== b.owner && overlap && (a.mode === 'exclusive' || b.mode === 'exclusive');
}

/** Checks the rules by comparing all pairs of requests. */
function checkState(table: LockTable, owners: readonly LockOwner[]): void {
  const all = owners.flatMap(({ requests }) => requests);
  const waiting = all.filter(({ isGranted }) => !isGranted);
  if (table.size !== all.length || table.waiting !== waiting.length) throw new Error('miscounted');
  for (const request of all) {
    const rivals = all.filter((other) => conflict(request, other));
    if (!request.isGranted) {
      if (rivals.length === 0) throw new Error('a request waits for no one');
      continue;
    }
    for (const rival of rivals) {
      if (rival.isGranted) throw new Error('conflicting locks are held');
      if (rival.id > request.id) continue;
      const earlier = request.owner.requests.filter(({ id }) => id < request.id);
      const isExcused = earlier.some(
        (own) => conflict(own, rival) || (own.start <= rival.start && rival.end <= own.end),
      );
      if (!isExcused) throw new Error('a request was overtaken by a stranger');
    }
  }
}

describe('the lock table', () => {
  it.each([
    ['one request', false],
    ['several requests', true],
  ])('is exclusive, fair and free of deadlock when owners wait for %s', (_, isConcurrent) => {
    let victims = 0;
    const property = fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const table = new LockTable();
      const owners = Array.from({ length: 6 }, (_, age) => new LockOwner(age));
      for (const { who, action, key, end } of steps) {
        const owner = owners[who]!;
        if (action === 'release') {
          table.release(owner);
          owners[who] = new LockOwner(who);
        } else if (isConcurrent || owner.waiting.size === 0) {
          const { waiting, deadlocks } =
            action === 'range'
              ? table.lockRange(owner, key, end)
              : table.lockKey(owner, key, action as 'shared' | 'exclusive');
          for (const { victim, keys } of deadlocks) {
            victims += 1;
            if (victim.age === 0 || keys.length === 0) throw new Error('the oldest was aborted');
            owners[victim.age] = new LockOwner(victim.age);
          }
          const covered =
            action === 'range' ? KEYS.filter((k) => k >= key && k < (end ?? 'z')) : [key];
          const holds = (k: string) => (own: LockRequest) =>
            own.isGranted &&
            own.start <= k &&
            k < own.end &&
            (action !== 'exclusive' || own.mode === action);
          if (!waiting && !covered.every((k) => owner.requests.some(holds(k)))) {
            throw new Error('a granted lock is not held');
          }
        }
        checkState(table, owners);
      }
      // Without a deadlock, some owner can always finish.
      while (owners.length > 0) {
        const running = owners.findIndex(({ waiting }) => waiting.size === 0);
        if (running < 0) throw new Error('an undetected deadlock');
        table.release(owners.splice(running, 1)[0]!);
        checkState(table, owners);
      }
      return !KEYS.some((key) => table.isLocked(key));
    });
    fc.assert(property, SEEDED);
    expect(victims).toBeGreaterThan(100);
  });

  it('aborts no one when locks are taken in key order', () => {
    const property = fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const table = new LockTable();
      const owners = Array.from({ length: 6 }, (_, age) => new LockOwner(age));
      return steps.every(({ who, action, key }) => {
        const owner = owners[who]!;
        if (owner.waiting.size > 0 || owner.requests.some(({ start }) => start >= key)) return true;
        const mode = action === 'shared' ? 'shared' : 'exclusive';
        return table.lockKey(owner, key, mode).deadlocks.length === 0;
      });
    });
    fc.assert(property, { ...SEEDED, numRuns: 200 });
  });

  it('inspects only logarithmically many unrelated intervals', () => {
    let reads = 0;
    const tree = new IntervalTree();
    for (let id = 0; id < 8192; id += 1) {
      const start = String(id).padStart(4, '0');
      tree.add({
        id,
        end: `${start}\0`,
        get start() {
          reads += 1;
          return start;
        },
      });
    }
    reads = 0;
    expect(tree.overlapping('4000', '4002').map(({ id }) => id)).toEqual([4000, 4001]);
    expect(reads).toBeLessThan(50);
  });
});

describe('waiting for locks', () => {
  it('aborts the youngest owner of a deadlock and names the keys', async () => {
    const locks = new Locks();
    const [older, younger] = [locks.begin(1), locks.begin(2, (keys) => keys.sort())];
    expect([older.exclusive('a'), younger.range('b', 'c')]).toEqual([undefined, undefined]);
    const lost = younger.shared('a');
    await older.exclusive('b1');
    await expect(lost).rejects.toEqual(['a', 'b1']);
    await expect(younger.shared('z')).rejects.toEqual(['a', 'b1']);
    expect(locks.status()).toEqual({ owners: 1, locks: 2, waiting: 0, deadlocks: 1 });
  });

  it('lets an upgrade pass the queue, and a cancellation unblock it', async () => {
    const locks = new Locks();
    const [holder, writer, reader] = [locks.begin(1), locks.begin(2), locks.begin(3)];
    holder.shared('a');
    holder.shared('b');
    const cancelled = [writer.exclusive('a'), writer.exclusive('b')];
    const read = reader.shared('a');
    expect(read).toBeInstanceOf(Promise);
    expect(holder.exclusive('b')).toBeUndefined();
    writer.release('cancelled');
    await expect(cancelled[0]).rejects.toBe('cancelled');
    await read;
    holder.release();
    reader.release();
    expect(locks.idle).toBe(true);
  });
});
