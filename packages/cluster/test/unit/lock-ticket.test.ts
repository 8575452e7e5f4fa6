import { ManualClock } from '@ds/clock/memory';
import { RaftClient } from '@ds/raft';
import { openLease } from '@ds/raft/coordination';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ticketOf } from '../../src/member/keys/value-format.ts';
import { Ticket } from '../../src/member/locks/lock-ticket.ts';
import { openManualCluster } from '../manual-cluster.ts';

/** Queues a ticket behind a holder. Its own clock then ends its lease, which the cluster keeps. */
async function queueWithLostLease() {
  const propose = vi.spyOn(RaftClient.prototype, 'propose');
  onTestFinished(() => propose.mockRestore());
  const { a, hold, settled } = await openManualCluster();
  const execute = (propose.mock.contexts[0] as RaftClient).propose;
  const releaseFirst = await hold(a, 'job');
  const second = hold(a, 'job');
  await settled(a.put('queued', true));
  const clock = new ManualClock();
  const lease = await settled(openLease({ execute, clock, ttlMs: 60_000 }));
  const name = ticketOf('job', lease.id, 0);
  const ticket = new Ticket({ name, owner: 'late', lease, execute, clock, random: () => 0 });
  await settled(ticket.join(new AbortController().signal));
  // Only a holder that came through the queue hands the lock over.
  await releaseFirst();
  const release = await second;
  clock.advance(60_000);
  expect(lease.lost.aborted).toBe(true);
  return { ticket, release, settled, holder: () => settled(a.lockHolder('job')) };
}

it('a waiter that has lost its lease leaves the queue', async () => {
  const { ticket, release, settled, holder } = await queueWithLostLease();
  await settled(ticket.withdraw());
  await release();
  expect(await holder()).toBeUndefined();
});

it('a waiter that has lost its lease frees a lock that was handed to it', async () => {
  const { ticket, release, settled, holder } = await queueWithLostLease();
  await release();
  expect(await holder()).toBeDefined();
  await settled(ticket.withdraw());
  expect(await holder()).toBeUndefined();
});

it('a release after the lease is lost leaves the lock to expire', async () => {
  const { ticket, release, settled, holder } = await queueWithLostLease();
  await release();
  await settled(ticket.release());
  expect(await holder()).toBeDefined();
});
