/** The latest request for a node wins, and a node that is not connected is not added. */

import { ManualClock } from '@ds/clock/memory';
import { type Configuration, type MemberChange, RaftError, type RaftStatus } from '@ds/raft';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { MemberChanges } from '../../src/node/member-changes.ts';

const voter = (id: string): MemberChange => ({ type: 'voter', id });
const remove = (id: string): MemberChange => ({ type: 'remove', id });

/** A stub leader whose changes block until the test releases them. */
function leader() {
  const asked: MemberChange['type'][] = [];
  const goOn: (() => void)[] = [];
  const members = ['n1'];
  const raft = {
    status: () => ({ role: 'leader', members }) as unknown as RaftStatus,
    transferLeadership: async () => {},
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
  const changes = new MemberChanges({ raft, clock, transport: network.join('n1') });
  return { changes, asked, goOn, clock, network };
}

const settled = () => new Promise((resolve) => setImmediate(resolve));

it('a node that is removed while it is being added is not added after all', async () => {
  const { changes, asked, goOn, network } = leader();
  network.join('n9');
  await settled();
  const adding = changes.change([voter('n9')], undefined);
  adding.catch(() => {});
  await settled();
  const removing = changes.change([remove('n9')], undefined);
  await expect(adding).rejects.toMatchObject({
    code: 'KV_UNSAFE_CHANGE',
    message: expect.stringContaining("superseded by a later request for 'n9' to be removed"),
  });
  expect(asked).toEqual(['voter', 'remove']);
  goOn[1]!();
  await removing;
});

it('without a leader, a removal points to --force-new-cluster', async () => {
  const raft = {
    status: () => ({ role: 'follower', members: ['n1', 'n2'] }) as unknown as RaftStatus,
    transferLeadership: async () => {},
    onChange: () => () => {},
    changeMembers: async () => {
      throw new RaftError('RAFT_NOT_LEADER', 'no leader');
    },
  };
  const transport = new MemoryNetwork().join('n1');
  const changes = new MemberChanges({ raft, clock: new ManualClock(), transport });
  await expect(changes.change([remove('n2')], undefined)).rejects.toMatchObject({
    code: 'KV_NOT_LEADER',
    message: expect.stringContaining('--force-new-cluster'),
  });
});

it('a duplicate request does not cancel the first', async () => {
  const { changes, goOn, network } = leader();
  network.join('n9');
  await settled();
  const both = [changes.change([voter('n9')], undefined), changes.change([voter('n9')], undefined)];
  await settled();
  for (const go of goOn) go();
  await Promise.all(both);
});

it('an unknown node is not added, and one that connects in time is', async () => {
  const { changes, asked, goOn, clock, network } = leader();
  const typo = changes.change([voter('n99')], undefined);
  typo.catch(() => {});
  clock.advance(10_000);
  await expect(typo).rejects.toMatchObject({ code: 'KV_TIMED_OUT' });
  expect(asked).toEqual([]);
  const late = changes.change([voter('n9')], undefined);
  clock.advance(5_000);
  network.join('n9');
  while (goOn.length === 0) await settled();
  goOn[0]!();
  await late;
  expect(asked).toEqual(['voter']);
});

it('pending changes reject when the node closes', async () => {
  const { changes } = leader();
  const adding = changes.change([voter('n9')], undefined);
  changes.close();
  await expect(adding).rejects.toMatchObject({ code: 'KV_CLOSED' });
});
