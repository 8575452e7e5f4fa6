/**
 * Three nodes with many groups each. They write to all groups under crashes and partitions, fall
 * idle, and then lose members of one group while the nodes stay up.
 *
 * Invariants: every acknowledged write survives; idle groups send nothing themselves; without any
 * call, an idle group replaces a stopped leader, and a leader without followers steps down.
 */
import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import { KvError } from '@ds/kv';
import { chaos, drawFaults, drawOne, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { createRaftGroups, type RaftGroup } from '../../src/groups/raft-groups.ts';
import { StoreDisk } from './crash-store.ts';

const MEMBERS = ['a', 'b', 'c'];
const ELECTION_MS = 200;
const TICK_MS = 10;
const CHAOS_MS = 300;
/** The node heartbeats in one election timeout: three rounds of a request and a response per link. */
const MAX_IDLE_MESSAGES = 3 * 2 * 6;
const WITHIN = { withinMs: 50 * ELECTION_MS };
const CALM = {
  delay: { minMs: 0.2, meanMs: 0.5, maxMs: 2 },
  loss: 0,
  duplicate: 0,
};

interface Host {
  readonly groups: RaftGroup[];
  sent(): number;
}

export interface GroupsRun {
  readonly acknowledged: number;
  readonly crashes: number;
}

export async function runGroups(seed: number): Promise<GroupsRun> {
  const random = seededRandom(seed, 'groups');
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const world = new World({ seed, network: faults.network, disk: faults.disk });
  // Enough groups crowd a node, but cost more.
  const names = Array.from({ length: seed % 10 === 0 ? 14 : 4 }, (_, i) => `g${i}`);
  const hosts = new Map<string, Host>();
  const acknowledged = names.map(() => new Set<string>());
  let isWriting = false;
  let writes = 0;

  async function write({ clock }: NodeEnvironment, group: number, { kv }: RaftGroup) {
    while (world.now < writesEndMs) {
      await sleep(clock, 40 - (clock.monotonic() % 40));
      if (!isWriting) continue;
      const key = String(writes++);
      try {
        await kv.put(key, 'v');
        acknowledged[group]!.add(key);
      } catch (error) {
        if (!(error instanceof KvError)) throw error;
      }
    }
  }

  async function openHost(environment: NodeEnvironment, disks: StoreDisk[]): Promise<void> {
    const { self, clock, transport, fileSystem, random } = environment;
    hosts.delete(self);
    const options = {
      clusterId: 'groups',
      directory: '/groups',
      transport,
      fileSystem,
      clock,
      random,
      electionTimeoutMs: ELECTION_MS,
      heartbeatIntervalMs: TICK_MS,
      timeoutMs: ELECTION_MS,
      bootstrap: true,
      segmentBytes: 4096,
      onProblem: () => {},
      openStore: ({ directory }: { directory: string }) =>
        disks[names.indexOf(directory.split('/')[2]!)]!.open(clock, random),
    };
    const host = createRaftGroups(options);
    const groups = await Promise.all(names.map((name) => host.open(name, { members: MEMBERS })));
    hosts.set(self, { groups, sent: () => transport.status().sent });
    for (const [i, group] of groups.entries()) void write(environment, i, group);
  }

  const membersOf = (group: number): RaftGroup[] =>
    [...hosts.values()].map(({ groups }) => groups[group]!);
  const leaderOf = (group: number): RaftGroup | undefined =>
    membersOf(group).find(({ node }) => node.status().role === 'leader');
  const allLead = (): boolean =>
    hosts.size === MEMBERS.length && names.every((_, group) => leaderOf(group) !== undefined);
  /** A message that was delayed during the chaos can block its connection long afterwards. */
  const allFollow = (): boolean =>
    names.every((_, group) => membersOf(group).every(({ node }) => node.status().leader));
  const sent = (): number => [...hosts.values()].reduce((sum, host) => sum + host.sent(), 0);

  /** Looks once per election timeout, which is cheaper than after every event. */
  async function eventually(what: string, holds: () => boolean): Promise<void> {
    for (let waitedMs = 0; waitedMs < WITHIN.withinMs; waitedMs += ELECTION_MS) {
      await world.runFor(ELECTION_MS);
      if (holds()) return;
    }
    assert.fail(`timed out until ${what}`);
  }

  async function quiesce(): Promise<void> {
    let before = Number.NEGATIVE_INFINITY;
    await eventually('the groups are quiescent', () => {
      const messages = sent() - before;
      before = sent();
      return allLead() && allFollow() && messages >= 0 && messages <= MAX_IDLE_MESSAGES;
    });
  }

  /** A quiescent member must have applied everything, without a read that would wake it. */
  async function verifyWrites(): Promise<void> {
    for (const [group, keys] of acknowledged.entries()) {
      for (const { kv, node } of membersOf(group)) {
        const { entries } = await kv.range({}, { consistency: 'stale' });
        const held = new Set(entries.map(({ key }) => new TextDecoder().decode(key)));
        const lost = [...keys].filter((key) => !held.has(key));
        assert.deepEqual(lost, [], `${node.self} lacks writes of group ${group}`);
      }
    }
  }

  async function loseMembers(): Promise<void> {
    const group = Math.floor(random() * names.length);
    const leader = leaderOf(group)!;
    const loss = drawOne(random, ['leader stops', 'leader closes', 'followers close'] as const);
    const lost =
      loss === 'followers close' ? membersOf(group).filter((each) => each !== leader) : [leader];
    for (const member of lost) {
      const stopped = member.node.close({ transfer: false });
      if (loss !== 'leader stops') void stopped.then(member.close);
    }
    await eventually(`the group notices that its ${loss}`, () =>
      loss === 'followers close' ? leaderOf(group) === undefined : leaderOf(group) !== undefined,
    );
  }

  let writesEndMs = Number.POSITIVE_INFINITY;
  try {
    for (const id of MEMBERS) {
      const disks = names.map(() => new StoreDisk());
      world.addNode(id, (environment) => openHost(environment, disks));
    }
    await world.runFor(3 * ELECTION_MS);
    isWriting = true;
    writesEndMs = world.now + CHAOS_MS;
    const pace = { crashEveryMs: 200, partitionEveryMs: 300, partitionMs: 100, downMs: 50 };
    chaos(world, { ...faults.chaos, ...pace, nodes: MEMBERS, durationMs: CHAOS_MS });
    await world.runFor(CHAOS_MS + TICK_MS);
    world.configureNetwork(CALM);
    world.configureDisks({ sync: { minMs: 0.1, meanMs: 0.3, maxMs: 1 } });
    await quiesce();
    await verifyWrites();
    await loseMembers();
    const count = acknowledged.reduce((sum, keys) => sum + keys.size, 0);
    return { acknowledged: count, crashes: world.counts().crashes };
  } finally {
    await world.close().catch(() => {});
  }
}
