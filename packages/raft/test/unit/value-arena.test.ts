/** The values of a batch share a reused buffer, which no reader may notice. */
import { ManualClock } from '@ds/clock/memory';
import type { Batch, Entry } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { openKvStateMachine, type RaftNode } from '../../src/index.ts';

const filled = (byte: number): Uint8Array => new Uint8Array(100).fill(byte);
const valuesOf = (entries: Iterable<Entry>) => Array.from(entries, ({ value }) => value);

/** A command is one byte: the key to put, and each byte of its value. */
async function open(writeBackMs: number, store = new MemoryStore()) {
  const machine = await openKvStateMachine({
    store,
    writeBackMs,
    apply(transaction, key) {
      transaction.put(key, filled(key[0]!));
      return key;
    },
  });
  machine.opened!({} as RaftNode, new ManualClock());
  const put = async (...keys: number[]): Promise<void> => {
    for (const key of keys) {
      const index = machine.appliedIndex + 1;
      await machine.apply([{ index, term: 1, kind: 'command', command: Uint8Array.of(key) }]);
    }
  };
  return { store, machine, put };
}

it('steady batches pass their values to the store in one buffer', async () => {
  const { store, machine, put } = await open(0);
  const write = vi.spyOn(store, 'write');
  const keys = Array.from({ length: 200 }, (_, key) => key);
  await put(...keys);
  const buffers = write.mock.calls.map(([[first]]) => first?.type === 'put' && first.value.buffer);
  expect(new Set(buffers).size).toBe(1);
  expect(valuesOf(machine.range())).toEqual(keys.map(filled));
});

it.each([0, 100])(
  'a store that keeps the buffers of its writes finds them unchanged',
  async (ms) => {
    const kept: Uint8Array[] = [];
    class KeepingStore extends MemoryStore {
      override write(batch: Batch): Promise<void> {
        for (const each of batch)
          if (each.type === 'put' && each.value.length === 100) kept.push(each.value);
        return super.write(batch);
      }
    }
    const { machine, put } = await open(ms, new KeepingStore());
    for (const key of [1, 2, 3]) {
      await put(key);
      await machine.sync();
    }
    expect(kept).toEqual([1, 2, 3].map(filled));
  },
);

it('cached values keep their bytes while later batches are applied', async () => {
  const { machine, put } = await open(100);
  await put(1, 2, 3, 4);
  expect(machine.get(Uint8Array.of(2))).toEqual(filled(2));
});

it.each(['snapshot', 'started range', 'unstarted range'])(
  'a %s keeps its values after the cache has been flushed',
  async (reader) => {
    const { machine, put } = await open(100);
    await put(1, 2, 3);
    const bounds = { lte: Uint8Array.of(3) };
    const source = reader === 'snapshot' ? machine.snapshot() : machine;
    const entries = source.range(bounds)[Symbol.iterator]();
    const first = reader === 'started range' ? [entries.next().value.value] : [];
    await machine.sync();
    await put(7, 8, 9);
    const rest = valuesOf({ [Symbol.iterator]: () => entries });
    expect([...first, ...rest]).toEqual([1, 2, 3].map(filled));
  },
);
