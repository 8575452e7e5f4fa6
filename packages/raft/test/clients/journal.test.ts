import { readFileSync } from 'node:fs';
import { runSuite } from '@ds/clock/conformance';
import { journalConformance } from '@ds/journal/conformance';
import { openLsmStore } from '@ds/storage-lsm';
import { expect, it } from 'vitest';
import { forceNewCluster, openRaftLog } from '../../src/index.ts';
import { connectRaftJournal, openRaftJournal, type RaftJournal } from '../../src/journal.ts';
import { collect, FOUNDERS, simulatedWorld } from './group-world.ts';

async function journalWorld(maxMessageBytes?: number) {
  const simulated = simulatedWorld(maxMessageBytes);
  const members: Record<string, RaftJournal> = {};
  for (const id of FOUNDERS) {
    members[id] = await simulated.add(id, (ports, { fileSystem }) =>
      openRaftJournal({
        ...{ ...ports, fileSystem, directory: 'journal', segmentBytes: 2 ** 16 },
        ...{ members: FOUNDERS, bootstrap: true, openStore: openLsmStore },
      }),
    );
  }
  const client = await simulated.add('web', (ports) =>
    connectRaftJournal({ ...ports, members: FOUNDERS }),
  );
  return { ...simulated, members, client };
}

const write = (data: number) => [{ stream: 'numbers', records: [{ type: 'number', data }] }];

it.each(['crashes', 'closes'])(
  "a client's writes apply once, and its reader misses none, while the leader %s",
  async (fault) => {
    const { world, members, client, settle, until } = await journalWorld();
    const { seen: pages } = collect(client.read({ follow: true }));
    await settle(client.append(write(0)));

    const leader = members.a!.member.status().leader!;
    const appending = Promise.all([1, 2, 3].map((data) => client.append(write(data))));
    await world.runFor(2);
    if (fault === 'crashes') world.crash(leader);
    else await settle(members[leader]!.close());
    await settle(appending);

    await until(() => pages.flat().length >= 4);
    expect(
      pages
        .flat()
        .map(({ data }) => data)
        .sort(),
    ).toEqual([0, 1, 2, 3]);
    const survivor = members[FOUNDERS.find((id) => id !== leader)!]!;
    expect(await settle(survivor.head('numbers'))).toBe(4);
  },
);

it('a conflict reaches a client as it reaches a member', async () => {
  const { members, client, settle } = await journalWorld();
  await settle(client.append(write(0)));
  for (const journal of [client, members.b!]) {
    const appending = journal.append([{ ...write(1)[0]!, expectedVersion: 0 }]);
    await expect(settle(appending)).rejects.toMatchObject({ code: 'JOURNAL_CONFLICT' });
  }
});

it.each(['leader', 'follower', 'client'])(
  'an oversized append of a %s is a RangeError, as the conformance suite requires',
  async (role) => {
    const { members, client, settle } = await journalWorld(2 ** 17);
    await settle(client.append(write(0)));
    const withRole = Object.values(members).find(({ member }) => member.status().role === role);
    const journal = role === 'client' ? client : withRole!;

    const create = () => ({ journal, close() {} });
    const results = runSuite(
      (runner) => void journalConformance({ ...runner, create }),
      (title) => title.startsWith('rule 10: a large append'),
    );
    expect((await settle(results)).map(({ error }) => error)).toEqual([undefined]);
    expect(await settle(journal.head(`large/${2 ** 17}`))).toBe(0);
    expect(await settle(journal.head(`large/${2 ** 16}`))).toBe(4);
  },
);

it('an aborted close reports the unconfirmed write, and still closes the member', async () => {
  const { world, members, client, settle } = await journalWorld();
  await settle(client.append(write(0)));
  for (const id of ['b', 'c']) world.crash(id);

  for (const journal of [client, members.a!]) {
    const appending = journal.append(write(1)).catch(() => 'failed');
    await world.runFor(100);
    const closing = journal.close({ signal: AbortSignal.abort() });
    await expect(settle(closing)).rejects.toMatchObject({ unconfirmed: 1 });
    expect(await appending).toBe('failed');
  }
  expect(members.a!.member.status().state).toBe('closed');
});

it('a member that joins after forceNewCluster has the positions of the survivor', async () => {
  const { world, client, settle, until, add } = await journalWorld();
  const kept = await settle(client.append(write(0)));
  await world.runFor(1_000);
  world.crash('a');
  const lost = await settle(client.append(write(1)));
  for (const id of ['b', 'c', 'web']) world.crash(id);

  const options = { directory: 'journal', segmentBytes: 2 ** 16, openStore: openLsmStore };
  world.restart('a', async ({ self, fileSystem, random, clock, transport }) => {
    const log = await openRaftLog({
      fileSystem,
      directory: 'journal/log',
      self,
      clusterId: 'journal',
      segmentBytes: 2 ** 16,
    });
    await forceNewCluster({ log, self, random });
    await log.close();
    return openRaftJournal({ ...options, fileSystem, random, clock, transport, members: ['a'] });
  });
  await until(() => world.node('a').state === 'running');
  const survivor = world.node<RaftJournal>('a').handle;
  const next = await settle(survivor.append(write(2)));
  const joiner = await add('d', (ports, { fileSystem }) =>
    openRaftJournal({ ...options, ...ports, fileSystem, members: [] }),
  );
  await settle(survivor.member.node.changeMembers([{ type: 'voter', id: 'd' }]));

  const read = async (after: number) =>
    (await settle(Array.fromAsync(joiner.read({ after })))).flat().map(({ position }) => position);
  expect(await read(0)).toEqual([kept.position, next.position]);
  await expect(read(lost.position)).rejects.toMatchObject({ isHistoryLost: true });
});

it('installing Raft does not install the journal', () => {
  const manifest = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
  expect(manifest.dependencies).not.toHaveProperty('@ds/journal');
  expect(manifest.peerDependenciesMeta['@ds/journal']).toEqual({ optional: true });
});
