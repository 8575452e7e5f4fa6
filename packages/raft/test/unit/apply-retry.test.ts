/** A machine whose disk is full is given its entries again: as they are in the log. */
import { StorageError } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openKvStateMachine } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import { Machines } from './machines.ts';

const KEY = Uint8Array.of(7);
const UNCERTAIN = { code: 'RAFT_UNCERTAIN' };

/** Changes the bytes that are its own, and only then finds no room. */
async function openFullMachine() {
  const machine = await openKvStateMachine({
    store: new MemoryStore(),
    apply: (transaction, command) => {
      transaction.put(KEY, command);
      return command;
    },
  });
  const disk = { isFull: false };
  const apply = machine.apply.bind(machine);
  machine.apply = async (entries, areOwn) => {
    if (!disk.isFull) return apply(entries, areOwn);
    if (areOwn) for (const { command } of entries) command.fill(0xff);
    throw new StorageError('STORAGE_FULL', 'no space left');
  };
  return { machine, disk };
}

it('a machine that has changed its bytes before it found no room gets them anew', async () => {
  const machines = new Machines();
  const { machine, disk } = await openFullMachine();
  const node = await machines.open('a', ['a'], { machine });
  await machines.leader(node);
  await machines.done(node.readIndex());
  disk.isFull = true;
  const outcome = expect(node.propose(Uint8Array.of(1, 2, 3))).rejects.toMatchObject(UNCERTAIN);
  await machines.until(() => node.status().problem !== undefined);
  await machines.done(outcome);
  disk.isFull = false;
  await machines.until(() => node.status().problem === undefined);
  expect(machine.get(KEY)).toEqual(Uint8Array.of(1, 2, 3));
});

it('a machine without room is brought up to date by a snapshot, and its callers hear of it', async () => {
  const machines = new Machines();
  const { machine, disk } = await openFullMachine();
  const settings = { snapshotEveryEntries: 10, compactionTailEntries: 0, electionPriority: 0 };
  const log = new MemoryRaftLog();
  const all = ['a', 'b', 'c'];
  const a = await machines.open('a', all, { ...settings, machine, log, electionPriority: 1 });
  const others = [await machines.open('b', all, settings), await machines.open('c', all, settings)];
  expect((await machines.leader(a, ...others)).self).toBe('a');
  await machines.done(a.propose(Uint8Array.of(1)));
  disk.isFull = true;
  const outcome = expect(a.propose(Uint8Array.of(2))).rejects.toMatchObject(UNCERTAIN);
  await machines.until(() => a.status().problem !== undefined);
  for (const id of ['b', 'c']) machines.network.cut('a', id);
  const next = await machines.leader(...others);
  for (let i = 0; i < 40; i += 1) await machines.done(next.propose(Uint8Array.of(4, i)));
  for (const id of ['b', 'c']) machines.network.heal('a', id);
  await machines.until(() => a.status().snapshotsInstalled === 1);
  disk.isFull = false;
  await machines.until(() => a.status().appliedIndex === next.status().appliedIndex);
  expect(a.status()).toMatchObject({ state: 'open' });
  await outcome;
  expect(machine.get(Uint8Array.of(4, 39))).toEqual(Uint8Array.of(4, 39));
});

it('who waits for a command that only a snapshot brings is told, though nobody else writes', async () => {
  const machines = new Machines();
  const { machine } = await openFullMachine();
  const apply = machine.apply.bind(machine);
  let release = () => {};
  const settings = { snapshotEveryEntries: 10, compactionTailEntries: 0, electionPriority: 0 };
  const all = ['a', 'b', 'c'];
  const a = await machines.open('a', all, { ...settings, machine, electionPriority: 1 });
  const others = [await machines.open('b', all, settings), await machines.open('c', all, settings)];
  expect((await machines.leader(a, ...others)).self).toBe('a');
  await machines.done(a.propose(Uint8Array.of(1)));
  machine.apply = async (entries, areOwn) => {
    await new Promise<void>((resolve) => (release = resolve));
    return apply(entries, areOwn);
  };
  const { appliedIndex } = a.status();
  const first = a.propose(Uint8Array.of(2));
  await machines.until(() => a.status().commitIndex === appliedIndex + 1);
  const second = expect(a.propose(Uint8Array.of(3))).rejects.toMatchObject(UNCERTAIN);
  await machines.until(() => a.status().commitIndex === appliedIndex + 2);
  for (const id of ['b', 'c']) machines.network.cut('a', id);
  const next = await machines.leader(...others);
  for (let i = 0; i < 40; i += 1) await machines.done(next.propose(Uint8Array.of(4, i)));
  for (const id of ['b', 'c']) machines.network.heal('a', id);
  await machines.until(() => a.status().snapshotsInstalled === 1);
  machine.apply = apply;
  release();
  expect(await machines.done(first)).toEqual(Uint8Array.of(2));
  await machines.done(second);
});
