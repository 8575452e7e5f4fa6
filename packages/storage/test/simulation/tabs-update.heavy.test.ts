/** Updates, and the writes of a page that was left: rules 6 and 7 of src/tabs/protocol.ts. */
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { StorageError, typedStore } from '../../src/index.ts';
import { sequencedStore, settle, World } from './tabs-world.ts';

const increment = (count = 0): number => count + 1;

async function started<V = number>(...given: ConstructorParameters<typeof World>) {
  const world = new World(...given);
  await world.handOver();
  const tabs = [world.connect<V>(), world.connect<V>(), world.connect<V>()] as const;
  await world.deliverAll();
  return { world, tabs, db: tabs[0], other: tabs[1] };
}

describe('under handovers and Back', () => {
  const step = fc.oneof(
    { weight: 4, arbitrary: fc.tuple(fc.constant('update'), fc.nat(2)) },
    { weight: 2, arbitrary: fc.tuple(fc.constant('put'), fc.nat(2)) },
    { weight: 30, arbitrary: fc.tuple(fc.constant('deliver'), fc.nat(5)) },
    { weight: 1, arbitrary: fc.tuple(fc.constant('back'), fc.nat(2)) },
    { weight: 1, arbitrary: fc.tuple(fc.constant('hand over'), fc.constant(0)) },
  );
  const check = (plant?: (world: World) => void) =>
    fc.assert(
      fc.property(fc.array(step, { minLength: 120, maxLength: 150 }), async (steps) => {
        const { world, tabs, db } = await started(sequencedStore());
        plant?.(world);
        const counts: number[] = [];
        const calls: Promise<unknown>[] = [];
        const start = (call: Promise<unknown>) =>
          calls.push(call.catch(({ code }) => expect(code).toBe('STORAGE_ABORTED')));
        for (const [kind, at] of steps) {
          if (kind === 'deliver') await world.deliver(at);
          else if (kind === 'hand over') await world.handOver();
          else if (kind === 'back') world.leaveAndReturn(at);
          else if (kind === 'put') start(tabs[at]!.put('other', 1));
          else start(tabs[at]!.update('count', increment).then((count) => counts.push(count)));
        }
        await world.deliverAll();
        await Promise.all(calls);
        expect(counts.sort((a, b) => a - b)).toEqual(counts.map((_, at) => at + 1));
        expect((await world.finish(db.get('count'))) ?? 0).toBe(counts.length);
      }),
      { seed: 1, numRuns: 40, endOnFailure: true },
    );

  it('a counter counts exactly the acknowledged updates', () => check());

  it('a host that ignores conditions is caught', async () => {
    const plant = (world: World) => {
      world.onCalls = ({ calls }) => {
        for (const [, write] of calls) {
          if (write.type === 'write' && write.batch.length > 0) Object(write).condition = undefined;
        }
      };
    };
    await expect(check(plant)).rejects.toThrow(/Property failed/);
  });
});

describe.each(['the same host', 'a new host'])('a page that returns to %s', (host) => {
  it.for([
    ['nobody', undefined, 2],
    ['a reader', undefined, 2],
    ['another tab', 'STORAGE_ABORTED', 9],
    ['a direct writer', 'STORAGE_ABORTED', 9],
  ] as const)(
    'after %s resends its writes only if they overwrite nothing',
    async ([visitor, code, value]) => {
      const { world, db, other } = await started(sequencedStore());
      await world.finish(other.put('a', 0));
      await world.finish(db.get('a'));
      const unanswered = db.put('a', 1);
      await world.deliver(0);
      world.clients[0]!.disconnect();
      const unsent = db.put('a', 2).catch((error) => error.code);

      await settle();
      if (visitor === 'a reader') await world.finish(other.get('a'));
      if (visitor === 'another tab') await world.finish(other.put('a', 9));
      if (visitor === 'a direct writer') await typedStore(world.store).put('a', 9);
      if (host === 'a new host') await world.handOver();
      world.leaveAndReturn(0);

      const calls = Promise.all([unanswered, unsent, db.put('later', 1), db.get('a')]);
      expect(await world.finish(calls)).toEqual([undefined, code, undefined, value]);
    },
  );
});

it('if the host counts no writes, a page that returns only learns the outcomes of its last saves', async () => {
  const { world, db } = await started();
  const calls: Promise<unknown>[] = [db.put('sent', 1)];
  await world.deliver(0);
  world.clients[0]!.disconnect();
  calls.push(db.put('a', 1), db.delete('sent'), db.update('b', increment), db.sync(), db.keys());
  const outcomes = Promise.all(calls.map((call) => call.catch(({ code }) => code)));
  world.leaveAndReturn(0);
  const aborted = Array(3).fill('STORAGE_ABORTED');
  expect(await world.finish(outcomes)).toEqual([undefined, ...aborted, undefined, ['sent']]);
});

it('updates keep their place among the calls of a connection, and run once each', async () => {
  const { world, db } = await started();
  const change = vi.fn(increment);
  const update = () => db.update('a', change);
  const calls = [update(), update(), db.get('a'), db.put('a', 7), update(), db.close()];
  expect(await world.finish(Promise.all(calls))).toEqual([1, 2, 2, undefined, 8, undefined]);
  expect(change).toHaveBeenCalledTimes(3);
});

it.for([
  ['json', null],
  ['msgpack', { at: new Date(5) }],
  ['text', ''],
  ['bytes', Uint8Array.of()],
] as const)('an update sees the %s value of a put that overtakes it', async ([encoding, value]) => {
  const { world, db, other } = await started<unknown>(undefined, { encoding });
  const change = vi.fn(() => value);
  await world.finish(Promise.all([db.update('a', change), other.put('a', value)]));
  expect(change.mock.calls).toEqual([[undefined], [value]]);
});

it('an update that fails changes nothing, and holds no later call back', async () => {
  const { world, db } = await started<unknown>();
  for (const change of [() => {}, async () => 1, () => Number.NaN]) {
    expect(await world.finish(db.update('a', change))).toBe('STORAGE_INVALID_VALUE');
  }
  expect(await world.finish(db.update('a', () => JSON.parse('')))).toBeInstanceOf(SyntaxError);
  expect(await world.finish(db.update('a', 1 as never))).toBeInstanceOf(TypeError);
  expect(await world.finish(db.update(Number.NaN, () => 1))).toBe('STORAGE_INVALID_KEY');
  expect(await world.finish(world.connect({}, true).update('a', () => 1))).toBe(
    'STORAGE_READ_ONLY',
  );
  expect(await world.finish(db.keys())).toEqual([]);
});

it('a late conflict does not revive an update that was withdrawn', async () => {
  const { world, db } = await started();
  const change = vi.fn(increment);
  const updating = db.update('a', change);
  await world.deliver(0);
  await settle();
  const late = world.queues[1]!.splice(0);
  expect(late).toHaveLength(1);
  world.leaveAndReturn(0);
  for (const queue of [0, 1]) await world.deliver(queue);
  world.queues[1]!.unshift(...late);
  expect(await world.finish(updating)).toBe('STORAGE_ABORTED');
  expect([change.mock.calls, await world.finish(db.keys())]).toEqual([[], []]);
});

it('a withdrawn write that was applied, but not synced, is not reported as aborted', async () => {
  const { world, db } = await started();
  const writing = db.put('a', 1, { durable: true });
  vi.spyOn(world.store, 'sync').mockRejectedValue(new StorageError('STORAGE_IO', 'broken'));
  await world.deliver(0);
  await settle();
  world.leaveAndReturn(0);
  expect(await world.finish(writing)).toBe('STORAGE_IO');
});

it('an update that returns nothing or a promise is told the remedy', async () => {
  const { world, db } = await started<unknown>(undefined, { encoding: 'msgpack' });
  for (const change of [() => {}, async () => 1]) {
    const message = db.update('a', change).catch((error) => error.message);
    expect(await world.finish(message)).toContain('must return the new value synchronously');
  }
});
