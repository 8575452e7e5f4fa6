/** A commit waits for two parallel disk syncs and for no deferrable work. */
import { ManualClock } from '@ds/clock/memory';
import { alteredFiles } from '@ds/sim/engines';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it } from 'vitest';
import { openKvStateMachine, openRaftLog, openRaftNode, type RaftNode } from '../../src/index.ts';

const MEMBERS = ['a', 'b'];

async function member(
  self: string,
  clock: ManualClock,
  network: MemoryNetwork,
  done: string[],
): Promise<RaftNode> {
  const note = (what: string): unknown => done.push(`${self} ${what}`);
  const fileSystem = alteredFiles(new MemoryFileSystem(), (file) => ({
    write: (position, data) => {
      note('writes');
      file.write(position, data);
    },
    datasync: () => {
      note('syncs');
      return file.datasync();
    },
  }));
  const log = await openRaftLog({ fileSystem, directory: 'log', self, clusterId: 'test' });
  const machine = await openKvStateMachine({
    store: new MemoryStore(),
    apply: (_transaction, command) => {
      note('applies');
      return command;
    },
  });
  const transport = Object.assign(network.join(self), { flush: () => note('sends') });
  return openRaftNode({
    self,
    members: MEMBERS,
    bootstrap: true,
    clusterId: 'test',
    transport,
    clock,
    log,
    machine,
    electionPriority: self === 'a' ? 1 : 0,
  });
}

/** Lets time pass until `isOver`. */
async function pass(clock: ManualClock, isOver: () => boolean): Promise<void> {
  for (let ms = 0; ms < 10_000 && !isOver(); ms += 1) {
    clock.advance(1);
    for (let turn = 0; turn < 30; turn += 1) await Promise.resolve();
  }
}

async function driven<T>(clock: ManualClock, promise: Promise<T>): Promise<T> {
  let isSettled = false;
  void promise.finally(() => (isSettled = true));
  await pass(clock, () => isSettled);
  return promise;
}

describe('a command', () => {
  it('is sent to followers before the leader writes it, and synced before any apply', async () => {
    const clock = new ManualClock();
    const network = new MemoryNetwork({ clock });
    const done: string[] = [];
    const opening = MEMBERS.map((id) => member(id, clock, network, done));
    const nodes = await driven(clock, Promise.all(opening));
    await pass(clock, () => nodes.some((node) => node.status().role === 'leader'));
    const leader = nodes.find((node) => node.status().role === 'leader')!;
    const follower = nodes.find((node) => node !== leader)!;
    for (let i = 0; i < 2; i += 1) {
      done.length = 0;
      await driven(clock, leader.propose(Uint8Array.of(i)));
    }
    const of = ({ self }: RaftNode): string[] =>
      done.filter((what) => what.startsWith(self)).map((what) => what.slice(self.length + 1));
    expect(of(leader).slice(0, 3)).toEqual(['sends', 'writes', 'syncs']);
    // The follower learns with the second command that the first one is committed.
    expect(of(follower).slice(0, 3)).toEqual(['writes', 'syncs', 'applies']);
    await driven(clock, Promise.all(nodes.map((node) => node.close({ transfer: false }))));
  });
});
