import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { initialConfig } from '../../src/alter/configuration.ts';
import { encode, utf8 } from '../../src/format/codec.ts';
import { type Operation, put, writeHeader, writeOperation } from '../../src/format/operations.ts';
import { ShardMachine } from '../../src/replica/machine.ts';

function entryOf(index: number, operation: Operation) {
  const command = encode((out) => {
    writeHeader(out, { timeMs: 1, mayAdminister: true, refused: [] });
    out.list([operation], writeOperation);
  }, undefined);
  return { index, term: 1, kind: 'command', tag: undefined, command } as const;
}

function commitOf(key: string, id?: string): Operation {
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
  const machine = await ShardMachine.open(store, 0);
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
