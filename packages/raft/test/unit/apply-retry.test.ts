/** After a disk-full error, apply is retried with unmodified entries from the log. */
import { StorageError } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openKvStateMachine } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import { Hosts } from './hosts.ts';

const KEY = Uint8Array.of(7);
const UNCERTAIN = { code: 'RAFT_UNCERTAIN' };

/** Mutates the entries it owns, then fails with a full disk. */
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

it('a state machine that mutated its entries before a disk-full error gets fresh copies', async () => {
  const hosts = new Hosts();
  const { machine, disk } = await openFullMachine();
  const node = await hosts.open('a', ['a'], { machine });
  await hosts.leader(node);
  await hosts.done(node.readIndex());
  disk.isFull = true;
  const outcome = expect(node.propose(Uint8Array.of(1, 2, 3))).rejects.toMatchObject(UNCERTAIN);
  await hosts.until(() => node.status().problem !== undefined);
  await hosts.done(outcome);
  disk.isFull = false;
  await hosts.until(() => node.status().problem === undefined);
  expect(machine.get(KEY)).toEqual(Uint8Array.of(1, 2, 3));
});

it('a state machine on a full disk catches up by snapshot, and its callers are notified', async () => {
  const hosts = new Hosts();
  const { machine, disk } = await openFullMachine();
  const settings = { snapshotEveryEntries: 10, compactionTailEntries: 0, electionPriority: 0 };
  const log = new MemoryRaftLog();
  const all = ['a', 'b', 'c'];
  const a = await hosts.open('a', all, { ...settings, machine, log, electionPriority: 1 });
  const others = [await hosts.open('b', all, settings), await hosts.open('c', all, settings)];
  expect((await hosts.leader(a, ...others)).self).toBe('a');
  await hosts.done(a.propose(Uint8Array.of(1)));
  disk.isFull = true;
  const outcome = expect(a.propose(Uint8Array.of(2))).rejects.toMatchObject(UNCERTAIN);
  await hosts.until(() => a.status().problem !== undefined);
  for (const id of ['b', 'c']) hosts.network.cut('a', id);
  const next = await hosts.leader(...others);
  for (let i = 0; i < 40; i += 1) await hosts.done(next.propose(Uint8Array.of(4, i)));
  for (const id of ['b', 'c']) hosts.network.heal('a', id);
  await hosts.until(() => a.status().snapshotsInstalled === 1);
  disk.isFull = false;
  await hosts.until(() => a.status().appliedIndex === next.status().appliedIndex);
  expect(a.status()).toMatchObject({ state: 'open' });
  await outcome;
  expect(machine.get(Uint8Array.of(4, 39))).toEqual(Uint8Array.of(4, 39));
});

it('a proposal that a snapshot covers is settled without further writes', async () => {
  const hosts = new Hosts();
  const { machine } = await openFullMachine();
  const apply = machine.apply.bind(machine);
  let release = () => {};
  const settings = { snapshotEveryEntries: 10, compactionTailEntries: 0, electionPriority: 0 };
  const all = ['a', 'b', 'c'];
  const a = await hosts.open('a', all, { ...settings, machine, electionPriority: 1 });
  const others = [await hosts.open('b', all, settings), await hosts.open('c', all, settings)];
  expect((await hosts.leader(a, ...others)).self).toBe('a');
  await hosts.done(a.propose(Uint8Array.of(1)));
  machine.apply = async (entries, areOwn) => {
    await new Promise<void>((resolve) => (release = resolve));
    return apply(entries, areOwn);
  };
  const { appliedIndex } = a.status();
  const first = a.propose(Uint8Array.of(2));
  await hosts.until(() => a.status().commitIndex === appliedIndex + 1);
  const second = expect(a.propose(Uint8Array.of(3))).rejects.toMatchObject(UNCERTAIN);
  await hosts.until(() => a.status().commitIndex === appliedIndex + 2);
  for (const id of ['b', 'c']) hosts.network.cut('a', id);
  const next = await hosts.leader(...others);
  for (let i = 0; i < 40; i += 1) await hosts.done(next.propose(Uint8Array.of(4, i)));
  for (const id of ['b', 'c']) hosts.network.heal('a', id);
  await hosts.until(() => a.status().snapshotsInstalled === 1);
  machine.apply = apply;
  release();
  expect(await hosts.done(first)).toEqual(Uint8Array.of(2));
  await hosts.done(second);
});
