import { ManualClock } from '@ds/clock/memory';
import { type Bounds, type Entry, type Reader, StorageError } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { openKvStateMachine, type RaftNode } from '../../src/index.ts';

const INTERVAL_MS = 100;

/** A command is a key, and the length of its value; 0 deletes the key. */
async function open(writeBackMs = INTERVAL_MS) {
  const store = new MemoryStore();
  const clock = new ManualClock();
  const machine = await openKvStateMachine({
    store,
    writeBackMs,
    isDeletion: ([, length]) => length === 0,
    apply(transaction, [name = 0, length = 0]) {
      const key = Uint8Array.of(name);
      const former = transaction.get(key) ?? new Uint8Array();
      if (length === 0) transaction.delete(key);
      else transaction.put(key, new Uint8Array(length));
      return former;
    },
  });
  machine.opened!({} as RaftNode, clock);
  const apply = (...commands: (readonly number[])[]) =>
    machine.apply(
      commands.map((command, i) => ({
        index: machine.appliedIndex + 1 + i,
        term: 1,
        kind: 'command',
        command: Uint8Array.from(command),
      })),
    );
  const pass = async () => {
    clock.advance(INTERVAL_MS);
    await new Promise(setImmediate);
  };
  return { store, machine, apply, pass };
}

const dump = (reader: Reader, bounds: Bounds = {}) =>
  Array.from(reader.range(bounds), ({ key, value }) => `${key}=${value}`).join(' ');

it('reads as without a cache, and the store always holds the state after some batch', async () => {
  const batch = fc.array(fc.tuple(fc.nat(5), fc.nat(2)), { minLength: 1, maxLength: 3 });
  const large = fc.constant(Array.from({ length: 50 }, (_, key) => [key, 3]));
  const other = fc.constantFrom('pass', 'sync', 'snapshot', 'restore');
  const steps = fc.array(fc.oneof(batch, batch, batch, large, other), { minLength: 15 });
  const property = fc.property(steps, async (all) => {
    const [cached, plain] = [await open(), await open(0)];
    const states = [''];
    const snapshots = [];
    for (const step of all) {
      if (step === 'pass') await cached.pass();
      else if (step === 'sync') await cached.machine.sync();
      else if (step === 'snapshot')
        snapshots.push([cached.machine.snapshot(), plain.machine.snapshot()] as const);
      else if (step === 'restore') {
        await plain.apply([0, 4]);
        const snapshot = plain.machine.snapshot();
        await cached.machine.restore(snapshot, snapshot.chunks());
      } else expect(await cached.apply(...step)).toEqual(await plain.apply(...step));
      states.push(dump(plain.store));
      const mayLag = Array.isArray(step) || step === 'snapshot';
      expect(mayLag ? states : states.slice(-1)).toContain(dump(cached.store));
      for (const bounds of [{}, { reverse: true, limit: 2 }]) {
        expect(dump(cached.machine, bounds)).toBe(dump(plain.machine, bounds));
      }
    }
    await cached.machine.close();
    expect(dump(cached.store)).toBe(dump(plain.store));
    for (const [ours, expected] of snapshots) {
      expect([ours.index, dump(ours)]).toEqual([expected.index, dump(expected)]);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 15 });
});

it('writes the first batch immediately, and the rest of a stream once per interval', async () => {
  const { store, apply, pass } = await open();
  const write = vi.spyOn(store, 'write');
  for (let i = 0; i < 20; i += 1) await apply([i, 1]);
  expect(write).toHaveBeenCalledTimes(1);
  await pass();
  await pass();
  expect(write).toHaveBeenCalledTimes(2);
  await apply([0, 2]);
  expect(write).toHaveBeenCalledTimes(3);
});

it('a failure in the background fails the next apply and sync', async () => {
  const { store, machine, apply, pass } = await open();
  await apply([1, 1]);
  await apply([2, 1]);
  vi.spyOn(store, 'write').mockRejectedValue(new StorageError('STORAGE_IO', 'the disk is gone'));
  await pass();
  await expect(apply([3, 1])).rejects.toThrow('the disk is gone');
  await expect(machine.sync()).rejects.toThrow('the disk is gone');
});

it('on a full disk, cached changes go into the reserve, and deletes continue', async () => {
  const { store, machine, apply, pass } = await open();
  await apply([1, 1]);
  await apply([2, 1]);
  const write = store.write.bind(store);
  vi.spyOn(store, 'write').mockImplementation(async (batch, options) => {
    if (!options?.useReserve) throw new StorageError('STORAGE_FULL', 'no space left');
    return write(batch, options);
  });
  await pass();
  expect(machine.isLowOnSpace).toBe(true);
  await apply([1, 0]);
  expect(dump(store, { prefix: Uint8Array.of(1) })).toBe('1,2=0');
});

it.each([0, INTERVAL_MS])('a range reads the state when its loop starts (%i ms)', async (ms) => {
  const { machine, apply, pass } = await open(ms);
  await apply([1, 1], [2, 1]);
  const beforeCaching = machine.range();
  await apply([1, 2]);
  const beforeFlush = machine.range();
  await pass();
  await apply([1, 3], [2, 3]);
  const lengths = (range: Iterable<Entry>) => Array.from(range, ({ value }) => value.length);
  expect(lengths(beforeCaching)).toEqual([3, 3]);
  await pass();
  expect(lengths(beforeFlush)).toEqual([3, 3]);
});
