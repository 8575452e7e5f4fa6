import { ManualClock } from '@ds/clock/memory';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, vi } from 'vitest';
import { openRaftLog, RaftError, type RaftStatus } from '../../src/index.ts';
import { LeaderRouter, MemberChanger } from '../../src/internal.ts';
import { openReplica } from '../../src/server.ts';

/** Node 'a' of a cluster whose leader the test chooses. */
function stubNode(leader: string | undefined) {
  const listeners = new Set<(status: RaftStatus) => void>();
  const status = (): RaftStatus =>
    ({ leader, role: leader === 'a' ? 'leader' : 'follower', members: ['a', 'b'] }) as never;
  return {
    self: 'a',
    status,
    changeMembers: vi.fn(() => Promise.reject(new RaftError('RAFT_NOT_LEADER', 'deposed'))),
    onChange: (listener: (status: RaftStatus) => void) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    elect: (next: string): void => {
      leader = next;
      for (const listener of listeners) listener(status());
    },
  };
}

it('a call waits for a leader, and is repeated only if it was not appended', async () => {
  const node = stubNode(undefined);
  const clock = new ManualClock();
  const call = { done: false, uncertain: false, resolve: vi.fn(), reject: vi.fn() };
  const uncertain = new RaftError('RAFT_UNCERTAIN', 'leadership was lost');
  const local = vi.fn(() => Promise.reject(uncertain));
  const forward = vi.fn(() => Promise.reject(new RaftError('RAFT_NOT_LEADER', 'deposed')));
  new LeaderRouter({ node, clock }).route(call, local, forward);
  node.elect('b');
  expect(call.uncertain).toBe(true);
  await Promise.resolve();
  expect(call.uncertain).toBe(false);
  node.elect('a');
  await Promise.resolve();
  clock.advance(1_000);
  expect(forward.mock.calls).toEqual([['b']]);
  expect(local).toHaveBeenCalledTimes(1);
  expect(call.reject.mock.calls).toEqual([[uncertain]]);
});

it('a change that waits for a connection ends when superseded or when leadership is lost', async () => {
  const node = stubNode('a');
  const transport = new MemoryNetwork().join('a');
  const changer = new MemberChanger({ node, transport, clock: new ManualClock() });
  const first = changer.change([{ type: 'voter', id: 'typo' }]);
  const second = changer.change([{ type: 'learner', id: 'typo' }]);
  await expect(first).rejects.toMatchObject({ code: 'RAFT_UNSAFE_CHANGE' });
  expect(node.changeMembers).not.toHaveBeenCalled();
  node.elect('b');
  await expect(second).rejects.toMatchObject({ code: 'RAFT_NOT_LEADER' });
});

it('a replica that fails to open releases its log and store', async () => {
  const identity = { self: 'a', clusterId: 'shop', fileSystem: new MemoryFileSystem() };
  const store = new MemoryStore();
  const close = vi.spyOn(store, 'close');
  const opening = openReplica({
    ...identity,
    directory: '/a',
    openStore: async () => store,
    openMachine: () => Promise.reject(new Error('no state machine')),
    raft: { members: ['a'], bootstrap: true, transport: new MemoryNetwork().join('a') },
  });
  await expect(opening).rejects.toThrow('no state machine');
  expect(close).toHaveBeenCalledTimes(1);
  await (await openRaftLog({ ...identity, directory: '/a/log' })).close();
});
