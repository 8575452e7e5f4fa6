/** The latest request for a node wins, and a node that is not connected is not added. */

import { ManualClock } from '@ds/clock/memory';
import type { CoreParts } from '@ds/cluster/internal';
import { type Configuration, type MemberChange, RaftError, type RaftStatus } from '@ds/raft';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { KvError } from '../../src/errors.ts';
import { changeMembers, openMembership } from '../../src/node/member-changes.ts';

const voter = (id: string): MemberChange => ({ type: 'voter', id });
const remove = (id: string): MemberChange => ({ type: 'remove', id });

function membershipOf(node: object, network: MemoryNetwork, clock: ManualClock) {
  const parts = { node, transport: network.join('n1'), clock, random: Math.random };
  return openMembership(parts as unknown as CoreParts);
}

/** A stub leader whose changes block until the test releases them. */
function leader() {
  const asked: MemberChange['type'][] = [];
  const goOn: (() => void)[] = [];
  const members = ['n1'];
  const node = {
    status: () => ({ role: 'leader', members }) as unknown as RaftStatus,
    onChange: () => () => {},
    changeMembers: (
      changes: readonly MemberChange[],
      { signal }: { signal?: AbortSignal | undefined } = {},
    ) => {
      asked.push(...changes.map(({ type }) => type));
      return new Promise<Configuration>((resolve, reject) => {
        signal?.addEventListener('abort', () => reject(signal.reason));
        goOn.push(() => resolve({ voters: members } as unknown as Configuration));
      });
    },
  };
  const network = new MemoryNetwork();
  const clock = new ManualClock();
  const membership = membershipOf(node, network, clock);
  return { membership, asked, goOn, clock, network };
}

const settled = () => new Promise((resolve) => setImmediate(resolve));

it('a node that is removed while it is being added is not added after all', async () => {
  const { membership, asked, goOn, network } = leader();
  network.join('n9');
  await settled();
  const adding = changeMembers(membership, [voter('n9')]);
  adding.catch(() => {});
  await settled();
  const removing = changeMembers(membership, [remove('n9')]);
  await expect(adding).rejects.toMatchObject({
    code: 'KV_UNSAFE_CHANGE',
    message: expect.stringContaining("superseded by a later request for 'n9' to be removed"),
  });
  expect(asked).toEqual(['voter', 'remove']);
  goOn[1]!();
  await removing;
});

it('without a leader, a removal points to --force-new-cluster', async () => {
  const node = {
    status: () => ({ role: 'follower', members: ['n1', 'n2'] }) as unknown as RaftStatus,
    onChange: () => () => {},
    changeMembers: async () => {
      throw new RaftError('RAFT_NOT_LEADER', 'no leader');
    },
  };
  const membership = membershipOf(node, new MemoryNetwork(), new ManualClock());
  await expect(changeMembers(membership, [remove('n2')])).rejects.toMatchObject({
    code: 'KV_NOT_LEADER',
    message: expect.stringContaining('--force-new-cluster'),
  });
});

it('a duplicate request does not cancel the first', async () => {
  const { membership, goOn, network } = leader();
  network.join('n9');
  await settled();
  const both = [changeMembers(membership, [voter('n9')]), changeMembers(membership, [voter('n9')])];
  await settled();
  for (const go of goOn) go();
  await Promise.all(both);
});

it('an unknown node is not added, and one that connects in time is', async () => {
  const { membership, asked, goOn, clock, network } = leader();
  const typo = changeMembers(membership, [voter('n99')]);
  typo.catch(() => {});
  clock.advance(10_000);
  await expect(typo).rejects.toMatchObject({ code: 'KV_TIMED_OUT' });
  expect(asked).toEqual([]);
  const late = changeMembers(membership, [voter('n9')]);
  clock.advance(5_000);
  network.join('n9');
  while (goOn.length === 0) await settled();
  goOn[0]!();
  await late;
  expect(asked).toEqual(['voter']);
});

it('a change that is not complete after 30 seconds has an unknown outcome', async () => {
  const { membership, clock } = leader();
  const removing = changeMembers(membership, [remove('n2')]);
  clock.advance(30_000);
  await expect(removing).rejects.toMatchObject({
    code: 'KV_UNCERTAIN',
    message: expect.stringContaining('did not complete within 30000 ms'),
  });
});

it('pending changes reject when the node closes', async () => {
  const { membership } = leader();
  const adding = changeMembers(membership, [voter('n9')]);
  membership.close(new KvError('KV_CLOSED', 'this node is shutting down'));
  await expect(adding).rejects.toMatchObject({ code: 'KV_CLOSED' });
});
