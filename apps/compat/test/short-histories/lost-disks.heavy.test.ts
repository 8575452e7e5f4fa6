/**
 * Only `bootstrap: true` founds a group, with a row for each call that can found one. Hosts lose their
 * disks and restart with default options. Each may then wait, but none may serve without the old write.
 */
import { applyJournal, openReplicatedJournal } from '@ds/journal/machine';
import type { Kv } from '@ds/kv';
import { openRaftLog, openRaftMember, openRaftNode } from '@ds/raft';
import { openCoordinationMachine } from '@ds/raft/coordination';
import { createRaftKv } from '@ds/raft/kv';
import { openLeaderless, openSingleLeader } from '@ds/replication';
import { type NodeEnvironment, World } from '@ds/sim';
import { describe, expect, it } from 'vitest';
// @boundaries-ignore only two tests of this app need the package
import { openPaxos, openPaxosKv } from '../../../../packages/paxos/src/index.ts';
// @boundaries-ignore the server has no exports
import { openKvNode } from '../../../kv-store/src/node/open-kv-node.ts';
// @boundaries-ignore the server has no exports
import { foundingOf } from '../../../kv-store/src/server/bootstrap.ts';
import { entrance as cluster } from './entrances/cluster.ts';
import { DATA, type Program, SEGMENT_BYTES, type StartOptions } from './entrances/entrance.ts';
import { entrance as groups, openStore } from './entrances/groups.ts';
import { entrance as member, optionsOf } from './entrances/member.ts';
import { entrance as ring } from './entrances/ring.ts';
import { entrance as store } from './entrances/store.ts';

type Store = Pick<Program, 'write' | 'read'>;
type Start = (host: NodeEnvironment, options: StartOptions) => Promise<Store>;

const OLD = 1;
const NEW = 2;
/** Longer than any wait after which a node might give up on the others. */
const PATIENCE_MS = 15_000;
const encoder = new TextEncoder();

const engineOf = ({ fileSystem }: NodeEnvironment) => openStore({ fileSystem, directory: 'store' });

function portsOf({ transport, clock, random }: NodeEnvironment, options: StartOptions) {
  const onProblem = (problem: string): void => options.onProblem(problem, DATA);
  return { transport, clock, random, onProblem, ...options.init };
}

async function presentIds(get: (id: number) => Promise<unknown>): Promise<number[]> {
  const values = await Promise.all([OLD, NEW].map(get));
  return [OLD, NEW].filter((_, at) => values[at] !== undefined);
}

function storeOf(kv: Kv): Store {
  return {
    write: (id) => kv.put(String(id), ''),
    read: () => presentIds((id) => kv.get(String(id))),
  };
}

const ENTRANCES: Record<string, Start> = {
  'a member': member.start,
  'a ring and its group': ring.start,
  createRaftGroups: groups.start,
  'the standalone store': store.start,
  'the cluster': cluster.start,

  async 'kv-store'({ self, transport, fileSystem, clock, random }, options) {
    const onProblem = (problem: string): void => options.onProblem(problem, DATA);
    const others = options.founders.filter((id) => id !== self);
    // The flags are checked against the real disk, on which this directory never exists.
    const flags = {
      ...{ id: self, cluster: 'kv', data: `${import.meta.filename}.absent`, join: false },
      listen: { host: '127.0.0.1', port: 7201 },
      peers: Object.fromEntries(others.map((id) => [id, `ws://${id}:7201`])),
      bootstrap: options.init.bootstrap === true,
    };
    const [founding] = await Promise.allSettled([foundingOf(flags)]);
    if (founding.status === 'rejected') {
      // A server without peers does not even start.
      onProblem(founding.reason.message);
      const refuse = () => Promise.reject(founding.reason);
      return { write: refuse, read: refuse };
    }

    const { members, bootstrap } = founding.value;
    const node = await openKvNode({
      ...{ self, members, transport, fileSystem, clock, random },
      ...{ clusterId: 'kv', directory: 'data', segmentBytes: SEGMENT_BYTES },
      raft: { bootstrap, onProblem },
    });
    const keyOf = (id: number) => encoder.encode(String(id));
    return {
      write: (id) => node.put(keyOf(id), keyOf(id)),
      read: () => presentIds((id) => node.get(keyOf(id))),
    };
  },

  async 'a node with its Kv'(host, options) {
    const { self, transport, fileSystem, clock, random } = host;
    const identity = { self, clusterId: 'shop' };
    const location = { fileSystem, directory: 'log', segmentBytes: SEGMENT_BYTES };
    const log = await openRaftLog({ ...identity, ...location });
    const machine = await openCoordinationMachine({ store: await engineOf(host) });
    const parts = { ...identity, members: options.founders, log, machine };
    const node = await openRaftNode({ ...portsOf(host, options), ...parts });
    return storeOf(createRaftKv({ node, machine, transport, clock, random }));
  },

  async 'a replicated journal'(host, options) {
    const { machine, propose, readIndex } = await openRaftMember({
      ...optionsOf(host, options, DATA),
      encoding: 'raw',
      openStore,
      apply: applyJournal,
    });
    const { clock, random } = host;
    const journal = openReplicatedJournal({ machine, propose, readIndex, clock, random });
    return {
      write: (id) => journal.append([{ stream: 'ids', records: [{ type: 'id', data: id }] }]),
      async read() {
        const ids: number[] = [];
        for await (const page of journal.read({ stream: 'ids' })) {
          for (const { data } of page) ids.push(data as number);
        }
        return ids;
      },
    };
  },

  async 'Paxos registers'(host, options) {
    const parts = { members: options.founders, store: await engineOf(host) };
    const paxos = await openPaxos({ ...portsOf(host, options), ...parts });
    return {
      write: (id) => paxos.propose(String(id), String(id)),
      read: () => presentIds((id) => paxos.learn(String(id))),
    };
  },

  async 'Multi-Paxos'(host, options) {
    const parts = { members: options.founders, store: await engineOf(host) };
    return storeOf(await openPaxosKv({ ...portsOf(host, options), ...parts }));
  },

  async 'a single-leader store'(host, options) {
    const parts = { cluster: 'shop', replicas: options.founders, store: await engineOf(host) };
    return storeOf(await openSingleLeader({ ...portsOf(host, options), ...parts, leader: 'a' }));
  },

  async 'a leaderless store'(host, options) {
    const { founders } = options;
    const placement = { view: { epoch: 1, nodes: founders }, replicas: founders.length };
    const parts = { cluster: 'shop', ...placement, store: await engineOf(host) };
    return storeOf(await openLeaderless({ ...portsOf(host, options), ...parts }));
  },
};

const LOSSES = [
  { hosts: 'a', lost: 'a', cut: '' },
  { hosts: 'abc', lost: 'abc', cut: '' },
  { hosts: 'abc', lost: 'ab', cut: '' },
  { hosts: 'abc', lost: 'ab', cut: 'c' },
  { hosts: 'abc', lost: 'a', cut: 'a' },
];

describe.each(Object.entries(ENTRANCES))('%s', (_, open) => {
  it.each(LOSSES)(
    'serves no empty store when $lost of $hosts lose their disks, with $cut cut off',
    async ({ hosts, lost, cut }) => {
      await using world = new World({ seed: 1 });
      const founders = [...hosts];
      const stores = new Map<string, Store>();
      const told = new Set<string>();
      const program = (init: StartOptions['init']) => async (host: NodeEnvironment) => {
        const onProblem = (problem: string): void => {
          if (/bootstrap: true|--bootstrap/.test(problem)) told.add(host.self);
        };
        stores.set(host.self, await open(host, { founders, init, onProblem }));
      };
      /** Calls every host, and resolves with the results of those that have succeeded in time. */
      const callAll = async <T>(call: (store: Store) => Promise<T>): Promise<T[]> => {
        let outcomes: PromiseSettledResult<T>[] = [];
        for (const each of stores.values()) {
          void Promise.allSettled([call(each)]).then((one) => (outcomes = [...outcomes, ...one]));
        }
        await world.reaches(() => outcomes.length === stores.size, { withinMs: PATIENCE_MS });
        return outcomes.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
      };

      for (const id of founders) world.addNode(id, program({ bootstrap: true }));
      await world.runFor(4_000);
      expect(await callAll((each) => each.write(OLD))).toHaveLength(founders.length);
      await world.runFor(1_000);

      if (cut) world.partition([[cut], founders.filter((id) => id !== cut)]);
      for (const id of lost) world.crash(id, { disk: 'lost' });
      for (const id of lost) stores.delete(id);
      for (const id of lost) world.restart(id, program({}));
      await world.runFor(500);
      expect([...told].sort().join(''), 'the hosts that name the option at once').toBe(lost);

      await world.runFor(PATIENCE_MS);
      const acknowledged = await callAll((each) => each.write(NEW));
      const answers = await callAll((each) => each.read());
      for (const ids of answers) expect(ids).toContain(OLD);
      if (lost === hosts) expect([...acknowledged, ...answers]).toEqual([]);
      for (const id of founders) world.crash(id);
    },
  );
});
