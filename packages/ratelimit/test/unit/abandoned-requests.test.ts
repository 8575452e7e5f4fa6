/** Leases that an owner grants after their requester has stopped waiting. */
import { expect, it } from 'vitest';
import { LeaseClient } from '../../src/leases/lease-client.ts';
import {
  type LeaseRequest,
  type LeaseResponse,
  REMEMBERED_LEASES,
} from '../../src/leases/messages.ts';
import { RoundTrips } from '../../src/leases/round-trips.ts';

const RATE = { limit: 10, burst: 10 };
const LEASE_MS = 100;
const LATE_MS = REMEMBERED_LEASES * LEASE_MS;

function startClient() {
  const policy = { windowMs: 10_000, startsEmpty: false, leaseMs: LEASE_MS };
  const client = new LeaseClient({ ...policy, session: 1, roundTrips: new RoundTrips() });
  const ask = (key: string, owner = 'a', cost = 1): LeaseRequest =>
    client.request(key, { node: owner, epoch: 1 }, RATE, cost, cost, 0);
  return { client, ask };
}

function grant({ key, serial }: LeaseRequest, tokens = 1): LeaseResponse {
  const lease = tokens > 0 ? serial : 0;
  return {
    key,
    serial,
    lease,
    tokens,
    remaining: 0,
    retryAfterMs: 0,
    resetAfterMs: 0,
    isOpen: true,
  };
}

it('a late lease is returned once, and admits no call', () => {
  const { client, ask } = startClient();
  const late = grant(ask('ada'));
  expect(client.receive(late, 'a', LATE_MS)).toBe('surplus');
  expect(client.receive(late, 'a', LATE_MS)).toBe('ignored');
  expect(client.decide('ada', 1, RATE, LATE_MS)).toBeUndefined();
});

it('nothing is returned for a late response of another owner or key, or without tokens', () => {
  const { client, ask } = startClient();
  const request = ask('ada');
  client.clear(LATE_MS);
  expect(client.receive(grant(request), 'b', LATE_MS)).toBe('ignored');
  expect(client.receive({ ...grant(request), key: 'bob' }, 'a', LATE_MS)).toBe('ignored');
  expect(client.receive(grant(request, 0), 'a', LATE_MS)).toBe('ignored');
});

it('a late duplicate of a spent lease is not returned', () => {
  const { client, ask } = startClient();
  const response = grant(ask('ada'));
  client.repeatTo('a');
  expect(client.receive(response, 'a', 1)).toBe('accepted');
  expect(client.decide('ada', 1, RATE, 1)).toMatchObject({ allowed: true });
  expect(client.receive(response, 'a', LATE_MS)).toBe('ignored');
});

it('abandoned requests are repeated only to their owner, and only if they want tokens', () => {
  const { client, ask } = startClient();
  const wanted = [ask('ada'), ask('bob')];
  ask('of another owner', 'b');
  ask('without cost', 'a', 0);
  client.clear(LATE_MS);
  expect(client.repeatTo('a')).toEqual(wanted);
});

it('a silent owner leaves at most 1,000 requests in memory', () => {
  const { client, ask } = startClient();
  for (let i = 0; i <= 1_000; i += 1) ask(`key ${i}`);
  client.clear(LATE_MS);
  expect(client.repeatTo('a').length).toBeLessThanOrEqual(1_000);
});
