import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { IntervalTree } from '../../src/locks/interval-tree.ts';
import { LockWaits } from '../../src/locks/lock-waits.ts';
import { LockOwner, type LockRequest, LockTable } from '../../src/locks/two-phase-locking.ts';

const SEEDED = { seed: 20_261_226, numRuns: 600 };
const KEYS = ['a', 'b', 'c', 'd'];

const step = fc.record({
  who: fc.nat(5),
  action: fc.constantFrom('key', 'key', 'key', 'key', 'range', 'release'),
  mode: fc.constantFrom('shared', 'exclusive'),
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
      // Only an owner that was there before, and that someone waited for, may overtake.
      const { requests, isAwaited } = request.owner;
      if (requests[0] === request || !isAwaited) throw new Error('a newcomer overtook a request');
    }
  }
}

describe('the lock table', () => {
  it.each([
    ['one request', false],
    ['several requests', true],
  ])('is exclusive, fair and free of deadlock when owners wait for %s', async (_, isConcurrent) => {
    let victims = 0;
    const property = fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const table = new LockTable();
      const owners = Array.from({ length: 6 }, (_, age) => new LockOwner(age));
      for (const { who, action, mode, key, end } of steps) {
        const owner = owners[who]!;
        if (action === 'release') {
          table.release(owner);
          owners[who] = new LockOwner(who);
        } else if (isConcurrent || owner.waiting.size === 0) {
          const { waiting, deadlocks } =
            action === 'range'
              ? table.lockRange(owner, key, end, mode)
              : table.lockKey(owner, key, mode);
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
            (mode === 'shared' || own.mode === mode);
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
      return table.lockRange(new LockOwner(0), '', undefined, 'exclusive').waiting === undefined;
    });
    await fc.assert(property, SEEDED);
    expect(victims).toBeGreaterThan(100);
  });

  it('aborts no one when locks are taken in key order', async () => {
    const property = fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const table = new LockTable();
      const owners = Array.from({ length: 6 }, (_, age) => new LockOwner(age));
      return steps.every(({ who, mode, key }) => {
        const owner = owners[who]!;
        if (owner.waiting.size > 0 || owner.requests.some(({ start }) => start >= key)) return true;
        return table.lockKey(owner, key, mode).deadlocks.length === 0;
      });
    });
    await fc.assert(property, { ...SEEDED, numRuns: 200 });
  });

  it('grants the conflicting requests of newcomers in order of arrival', async () => {
    const property = fc.property(fc.array(step, { maxLength: 20, size: 'max' }), (steps) => {
      const table = new LockTable();
      let live: LockRequest[] = [];
      return steps.every(({ who, action, mode, key, end }, age) => {
        const owner = new LockOwner(age);
        if (action === 'release') table.release(live[who]?.owner ?? owner);
        else if (action === 'range') table.lockRange(owner, key, end, mode);
        else table.lockKey(owner, key, mode);
        live = [...live.filter((request) => request.owner.requests.length > 0), ...owner.requests];
        return live.every(
          (request, i) => request.isGranted !== live.slice(0, i).some((a) => conflict(a, request)),
        );
      });
    });
    await fc.assert(property, { ...SEEDED, numRuns: 300 });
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
  const [first, second, third] = [{ age: 1 }, { age: 2 }, { age: 3 }];

  it('aborts the youngest owner of a deadlock and names the keys', async () => {
    const locks = new LockWaits();
    locks.lockKey(first, 'a', 'exclusive');
    locks.lockSpan(second, { lower: 'b', upper: 'c' }, 'shared');
    const lost = locks.lockKey(second, 'a', 'shared');
    await locks.lockKey(first, 'b1', 'exclusive');
    await expect(lost).rejects.toMatchObject({ code: 'TXN_DEADLOCK', keys: ['a', 'b1'] });
    await expect(locks.lockKey(second, 'z', 'shared')).rejects.toThrow('deadlock');
  });

  it('lets an upgrade pass the queue, and a cancellation unblock it', async () => {
    const locks = new LockWaits();
    locks.lockKey(first, 'a', 'shared');
    const cancelled = locks.lockKey(second, 'a', 'exclusive');
    const read = locks.lockKey(third, 'a', 'shared');
    expect(read).toBeInstanceOf(Promise);
    locks.release(second, 'cancelled');
    await expect(cancelled).rejects.toBe('cancelled');
    await read;
    const write = locks.lockKey(second, 'a', 'exclusive');
    locks.release(third);
    expect(locks.lockKey(first, 'a', 'exclusive')).toBeUndefined();
    locks.release(first);
    await write;
    locks.release(second);
    expect(locks.size).toBe(0);
  });

  it('lets a holder pass the requests that wait behind a range that it blocks', async () => {
    const locks = new LockWaits();
    locks.lockKey(first, 'a', 'shared');
    const all = locks.lockSpan(second, { lower: '', upper: undefined }, 'exclusive');
    const late = locks.lockKey(third, 'b', 'exclusive');
    expect(locks.lockKey(first, 'b', 'exclusive')).toBeUndefined();
    locks.release(first);
    await all;
    locks.release(second);
    await late;
  });
});
