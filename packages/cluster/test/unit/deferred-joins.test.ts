import { ManualClock } from '@ds/clock/memory';
import type { RaftNode } from '@ds/raft';
import { encodeCommand } from '@ds/raft/coordination';
import { expect, it } from 'vitest';
import { TICKET_PREFIX, ticketOf } from '../../src/member/keys/value-format.ts';
import { deferringJoins } from '../../src/member/locks/deferred-joins.ts';
import type { LockQueues } from '../../src/member/locks/lock-queues.ts';

const joinOf = (lock: string): Uint8Array =>
  encodeCommand({ kind: 'put', key: TICKET_PREFIX + ticketOf(lock, 1, 0), value: 'a' });

it('a join of a long queue waits for the next proposal, or else for 5 ms', async () => {
  const clock = new ManualClock();
  const proposed: Uint8Array[] = [];
  const node = {
    status: () => ({ role: 'leader' }),
    propose: async (command: Uint8Array) => Uint8Array.of(proposed.push(command)),
  };
  const queues = { isEmpty: false, lengthOf: (lock: string) => (lock === 'long' ? 3 : 2) };
  const { propose } = deferringJoins(node as RaftNode, queues as LockQueues, clock);
  const [long, short] = [joinOf('long'), joinOf('short')];
  const results = [propose(long)];
  expect(proposed).toEqual([]);
  results.push(propose(short), propose(long));
  expect(proposed).toEqual([long, short]);
  clock.advance(5);
  expect((await Promise.all(results)).map(([position]) => position)).toEqual([1, 2, 3]);
});
