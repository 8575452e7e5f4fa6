import { expect, it } from 'vitest';
import { FailingPeers } from '../../src/concurrency/failing-peers.ts';

function start() {
  const clock = { nowMs: 0, monotonic: () => clock.nowMs };
  return { clock, peers: new FailingPeers(clock, { minAvoidedMs: 10, maxAvoidedMs: 40 }) };
}

it('a peer is avoided twice as long after each failed trial, until its failures are old', () => {
  const { clock, peers } = start();
  const times = [0, 10, 20, 40, 80].map((waitMs) => {
    clock.nowMs += waitMs;
    peers.failed('a');
    peers.failed('a');
    return peers.avoidedForMs('a');
  });
  expect(times).toEqual([10, 20, 40, 40, 10]);
  expect(peers.isFailing('b')).toBe(false);
});

it('a peer on trial gets one probe at a time, and is failing until one passes', async () => {
  const { clock, peers } = start();
  let probes = 0;
  const probe = async (afterMs: number, outcome: () => Promise<boolean>) => {
    clock.nowMs += afterMs;
    const counted = () => {
      probes += 1;
      return outcome();
    };
    for (const _ of [1, 2]) peers.probe('a', counted);
    await Promise.resolve();
    return [probes, peers.isFailing('a')];
  };
  peers.failed('a');
  expect(await probe(9, async () => true)).toEqual([0, true]);
  expect(await probe(1, async () => false)).toEqual([1, true]);
  expect(await probe(20, () => Promise.reject(new Error('timed out')))).toEqual([2, true]);
  expect(await probe(40, async () => true)).toEqual([3, false]);
});
