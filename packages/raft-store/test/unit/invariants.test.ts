import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, onTestFinished } from 'vitest';
import { asDefined, initialConfig, withNullElements } from '../../src/alter/configuration.ts';
import { encode, utf8 } from '../../src/format/codec.ts';
import { GUARD_EPOCH } from '../../src/format/config.ts';
import { bytesOf, numberText, SPACE, spanOf } from '../../src/format/keys.ts';
import {
  type Commit,
  type Operation,
  put,
  UNCHECKED,
  writeHeader,
  writeOperation,
} from '../../src/format/operations.ts';
import { ABORTED } from '../../src/format/outcomes.ts';
import { ShardMachine } from '../../src/replica/machine.ts';

function entryOf(index: number, ...operations: Operation[]) {
  const command = encode((out) => {
    writeHeader(out, { timeMs: 1, mayAdminister: true, refused: [] });
    out.list(operations, writeOperation);
  }, undefined);
  return { index, term: 1, kind: 'command', tag: undefined, command } as const;
}

function commitOf(key: string, id?: string): Commit {
  return {
    type: 'commit',
    claim: 0,
    isLegacy: false,
    useReserve: false,
    layoutEpoch: 0,
    indexEpoch: 0,
    checks: [],
    spans: [],
    writes: [put(key, utf8('value'))],
    transaction: id === undefined ? undefined : { id, part: 0, participants: [0, 1] },
  };
}

it('a violated invariant stops the replica with its cause, and its batch is not written', async () => {
  const store = new MemoryStore();
  const machine = await ShardMachine.open(store, 0, new ManualClock());
  const config = initialConfig({ shards: 1 });
  await machine.apply([entryOf(1, { type: 'configure', config }), entryOf(2, commitOf('da', 'x'))]);
  await machine.sync();
  const before = [...store.range()];

  const { locks } = machine.state;
  locks.remove([...locks.prepared.values()][0]!);
  const batch = [entryOf(3, commitOf('db')), entryOf(4, { type: 'inquire', id: 'x', part: 0 })];
  await expect(machine.apply(batch)).rejects.toThrow(
    'a part holds locks exactly while its record is prepared',
  );

  await machine.close();
  expect(machine.appliedIndex).toBe(2);
  expect([...store.range()]).toEqual(before);
});

it('the operations that 0.15.0 logs before a configuration leave nothing behind', async () => {
  const machine = await ShardMachine.open(new MemoryStore(), 0, new ManualClock());
  onTestFinished(() => machine.close());
  const { reader, state } = machine;
  const marks = () => [reader.get(bytesOf(SPACE.counters))![0], state.config!.release];
  const by = { fields: ['a', 'b'], prefix: '', unique: false, scope: 'local' } as const;
  const guarded = withNullElements(initialConfig({ shards: 1, indexes: { by } }, 8));

  const part = { id: 'downgrade-guard', part: 0 };
  const key = SPACE.transaction + part.id + numberText(part.part);
  const items = [{ key, stored: Uint8Array.of(0, 1, 0, 0, 0) }];
  const guard: Operation[] = [
    { type: 'configure', config: { ...guarded, epoch: GUARD_EPOCH, isFilling: true } },
    { type: 'import', epoch: GUARD_EPOCH, items },
    { type: 'inquire', ...part },
    { type: 'forget', ...part },
  ];

  await machine.apply([entryOf(1, ...guard, { type: 'configure', config: guarded })]);
  expect(state.config).toEqual(guarded);
  expect(marks()).toEqual([2, 15]);
  expect([...reader.range({ prefix: bytesOf(SPACE.transaction) })]).toEqual([]);

  const dropped = { ...asDefined(guarded, { shards: 1 }), epoch: 2 };
  await machine.apply([entryOf(2, { type: 'configure', config: dropped })]);
  expect(marks()).toEqual([1, 15]);
});

/** A part with two appends under one order key. */
function appendOf(id: string, part = 0): Commit {
  const append = { ...put(`${SPACE.append}da`, utf8('job')), type: 'append' } as const;
  const transaction = { id, part, participants: [0, 0] };
  return { ...commitOf('da'), writes: [append, append], transaction };
}

function abortOf(id: string, part = 0): Operation {
  return { type: 'resolve', id, part, resolution: ABORTED };
}

/** Returns a function that applies operations to a new shard, and lists the prepared transactions. */
async function openConfigured() {
  const machine = await ShardMachine.open(new MemoryStore(), 0, new ManualClock());
  let index = 0;
  const apply = async (...operations: Operation[]): Promise<string[]> => {
    await machine.apply(operations.map((operation) => entryOf(++index, operation)));
    return [...machine.state.locks.prepared.values()].map(({ transaction }) => transaction.id);
  };
  await apply({ type: 'configure', config: initialConfig({ shards: 1 }) });
  onTestFinished(() => machine.close());
  return apply;
}

// Otherwise two transactions hold one lock, and a replica that rebuilds its locks stops.
it.each([0, 1])('a key of two parts stays locked after part %i is resolved', async (first) => {
  const apply = await openConfigured();
  expect(await apply(appendOf('x', 0), appendOf('x', 1))).toEqual(['x', 'x']);
  expect(await apply(abortOf('x', first), appendOf('y'))).toEqual(['x']);
  expect(await apply(abortOf('x', 1 - first), appendOf('y'))).toEqual(['y']);
});

it('a barrier holds back an append, and the read of a range does not', async () => {
  const apply = await openConfigured();
  const lockOfAll = (id: string, count: number): Commit => {
    const spans = [{ ...spanOf(SPACE.data), count, sequence: 0 }];
    return { ...commitOf('da', id), layoutEpoch: 1, spans, writes: [] };
  };
  expect(await apply(lockOfAll('barrier', UNCHECKED), appendOf('x'))).toEqual(['barrier']);
  expect(await apply(abortOf('barrier'), lockOfAll('read', 0), appendOf('x'))).toEqual([
    'read',
    'x',
  ]);
});
