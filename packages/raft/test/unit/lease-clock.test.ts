/** The lease clock reports all elapsed time, and none of it twice. */
import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { decodeCommand } from '../../src/coordination/command-codec.ts';
import { LeaseClock } from '../../src/coordination/lease-clock.ts';
import { RaftError, type RaftErrorCode, type RaftNode } from '../../src/index.ts';

it('counts from its own election, since earlier leaders reported the time before', async () => {
  const clock = new ManualClock();
  const said: unknown[] = [];
  let follow = (_status: unknown): void => {};
  const node = {
    status: () => ({ role: 'follower', state: 'open' }),
    onChange: (listener: typeof follow) => {
      follow = listener;
      return () => {};
    },
    propose: async (command: Uint8Array) => void said.push(decodeCommand(command)),
  } as unknown as RaftNode;
  const leaseClock = new LeaseClock({ node, clock, leases: () => 1 });
  for (const role of ['leader', 'follower', 'leader']) {
    clock.advance(400);
    follow({ role, state: 'open' });
  }
  clock.advance(500);
  leaseClock.close();
  expect(said).toEqual([{ kind: 'advance', elapsedMs: 500 }]);
});

it('carries over the time of a rejected advance, but not of an uncertain one', async () => {
  const clock = new ManualClock();
  const outcomes: (RaftErrorCode | undefined)[] = ['RAFT_UNCERTAIN', 'RAFT_OVERLOADED', undefined];
  const said: unknown[] = [];
  const node = {
    status: () => ({ role: 'leader', state: 'open' }),
    onChange: () => () => {},
    propose: async (command: Uint8Array) => {
      said.push(decodeCommand(command));
      const code = outcomes[said.length - 1];
      if (code !== undefined) throw new RaftError(code, 'not now');
    },
  } as unknown as RaftNode;
  const leaseClock = new LeaseClock({ node, clock, leases: () => 1 });
  for (let i = 0; i < 4; i += 1) {
    clock.advance(500);
    for (let turn = 0; turn < 10; turn += 1) await Promise.resolve();
  }
  leaseClock.close();
  expect(said).toEqual([500, 500, 1_000, 500].map((elapsedMs) => ({ kind: 'advance', elapsedMs })));
});
