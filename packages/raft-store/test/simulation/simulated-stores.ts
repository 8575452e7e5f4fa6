/**
 * Raft stores in a simulated world, without a cluster. The replicas, coordinators and alterations are
 * the product's. store-record.ts stands in for the cluster's control plane.
 */
import { createRaftGroups, type RaftGroups } from '@ds/raft/kv';
import { type NodeEnvironment, World, type WorldOptions } from '@ds/sim';
import { openLsmStore } from '@ds/storage-lsm';
import type { Transport } from '@ds/transport';
import { auditIndexes } from '../../src/alter/index-audit.ts';
import { configureShards } from '../../src/alter/shard-work.ts';
import { openHandle } from '../../src/handle/open-handle.ts';
import { HostedRaftStore } from '../../src/hosted-raft-store.ts';
import type { IndexReport, RaftStoreHandle } from '../../src/index.ts';
import { openShard, type ShardReplica } from '../../src/open-shard.ts';
import { RaftStore } from '../../src/raft-store.ts';
import {
  type Deploy,
  type Deployment,
  elapse,
  MEMBERS,
  type Restore,
  type StoreChanges,
  type StoreOptions,
} from './deployment.ts';
import { IdealLogs } from './ideal-log.ts';
import { StoreRecord } from './store-record.ts';

export interface SimulatedStoresOptions {
  readonly world?: WorldOptions;
  /** `'raft'` runs Raft groups on LSM trees and simulated disks. @default 'ideal' (ideal-log.ts) */
  readonly log?: 'ideal' | 'raft';
  /** Whether the stores behave as they must while a member still runs 0.5.0. */
  readonly isBesideOldMembers?: boolean;
  /** The release that all members run. @default 6 */
  readonly release?: number;
}

const RELEASE = 6;
const OPERATOR = 'd';
const TICK_MS = 100;
/** As in a cluster, a client learns of a new configuration late, unless a shard tells it. */
const CLIENT_TICK_MS = 1_000;
const WITHIN_MS = 300_000;

export const onIdealLogs: Deploy = (world) => new SimulatedStores({ world });
export const onRaft: Deploy = (world) => new SimulatedStores({ world, log: 'raft' });

export class SimulatedStores implements Deployment {
  readonly world: World;
  readonly #release: number | undefined;
  readonly #records = new Map<string, StoreRecord>();
  /** Includes those that have crashed. */
  readonly #processes: StoreProcess[] = [];
  #operator = 'a';

  constructor({
    world = { seed: 1 },
    log,
    isBesideOldMembers,
    release = RELEASE,
  }: SimulatedStoresOptions = {}) {
    this.world = new World(world);
    this.#release = isBesideOldMembers ? undefined : release;
    const logs = new IdealLogs(this.world);
    for (const id of MEMBERS) {
      this.#addNode(id, log === 'raft' ? raftGroupsOf : (ports) => logs.groupsOf(ports));
    }
  }

  async run<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => (isSettled = true));
    if (await this.world.reaches(() => isSettled, { withinMs: WITHIN_MS })) return work;
    throw this.world.stalled('a call did not finish');
  }

  async addOperator(): Promise<void> {
    this.#addNode(OPERATOR);
    this.#operator = OPERATOR;
  }

  async create(name: string, options: StoreOptions): Promise<void> {
    const record = new StoreRecord(name, options, this.#release, () => this.world.now);
    this.#records.set(name, record);
    const { config } = record.state;
    const store = this.storeOn(this.#operator, name);
    await configureShards(store, config.layout.shards, config, store.closed);
  }

  async open<V>(node: string, name: string): Promise<RaftStoreHandle<V>> {
    const store = this.storeOn(node, name);
    return openHandle(store, { name, encoding: 'json', clock: store.router.clock }) as never;
  }

  alter(name: string, changes: StoreChanges): Promise<void> {
    return this.#records.get(name)!.alter(changes);
  }

  async cancelAlteration(name: string): Promise<void> {
    this.#records.get(name)!.cancel('it was cancelled');
  }

  checkIndexes(name: string, options: { repair?: boolean } = {}): Promise<IndexReport> {
    return auditIndexes(this.storeOn(this.#operator, name), options.repair === true, undefined);
  }

  /** Takes the same cut of the shards as a cluster's backup, and restores it by the same calls. */
  async backUp(name: string): Promise<Restore> {
    const store = this.storeOn(this.#operator, name);
    const handle = openHandle(store, { name, encoding: 'bytes', clock: store.router.clock });
    await using snapshot = await handle.snapshot();
    const entries: never[] = [];
    for await (const entry of snapshot.scan()) entries.push(entry as never);
    return async (copy, options) => {
      await this.create(copy, options);
      const { calls } = this.storeOn(this.#operator, copy);
      await Promise.all(entries.map((entry) => calls.restore(entry, undefined)));
    };
  }

  /** The coordinator behind the handles of `node`. */
  storeOn(node: string, name: string): RaftStore {
    if (!this.world.nodes.some(({ id }) => id === node)) this.#addNode(node);
    return this.world.node<StoreProcess>(node).handle.storeOf(this.#records.get(name)!);
  }

  /** The member that leads a shard. It waits until there is one. */
  async leaderOf(name: string, shard: number): Promise<string> {
    const { directory } = this.storeOn(this.#operator, name).router.network;
    while (directory.local(shard)?.leader === undefined) await elapse(this.world, 10);
    return directory.local(shard)!.leader!;
  }

  /** Closes the stores of crashed nodes too, whose abort listeners would keep the world alive. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const { id } of this.world.nodes) this.world.crash(id);
    await this.world.close();
    for (const each of this.#processes) each.abandon();
  }

  #addNode(id: string, groupsOf?: (environment: NodeEnvironment) => RaftGroups): void {
    this.world.addNode(id, (environment) => {
      const started = new StoreProcess(environment, this.#records, groupsOf?.(environment));
      this.#processes.push(started);
      return started;
    });
  }
}

/** A member or a client. Only a member that is given `groups` has replicas. */
class StoreProcess {
  readonly #environment: NodeEnvironment;
  readonly #records: ReadonlyMap<string, StoreRecord>;
  readonly #groups: RaftGroups | undefined;
  readonly #isMember: boolean;
  readonly #stores = new Map<StoreRecord, { store: RaftStore; hosted?: HostedRaftStore }>();
  /** By group. It is undefined while it opens. */
  readonly #replicas = new Map<string, ShardReplica | undefined>();

  constructor(
    environment: NodeEnvironment,
    records: ReadonlyMap<string, StoreRecord>,
    groups: RaftGroups | undefined,
  ) {
    this.#environment = environment;
    this.#records = records;
    this.#groups = groups;
    this.#isMember = groups !== undefined || environment.self === OPERATOR;
    this.#tick();
  }

  storeOf(record: StoreRecord): RaftStore {
    if (!this.#stores.has(record)) this.#stores.set(record, this.#open(record));
    return this.#stores.get(record)!.store;
  }

  abandon(): void {
    for (const { store } of this.#stores.values())
      store.router.close(new Error('the end') as never);
  }

  #open(record: StoreRecord): { store: RaftStore; hosted?: HostedRaftStore } {
    const { self, transport, clock, random } = this.#environment;
    const replicaOf = (shard: number) => this.#replicas.get(record.state.shards[shard] ?? '');
    const parts = {
      name: record.name,
      storeId: record.name,
      config: record.state.config,
      guarantees: undefined,
      clock,
      random,
      directory: {
        servers: (shard: number) => (shard < record.state.shards.length ? MEMBERS : []),
        local: (shard: number) => replicaOf(shard)?.server,
        refresh() {},
      },
      shardKv: (shard: number) => replicaOf(shard)?.kv,
      onProblem(problem: string) {
        // An outage is reported too, and the scenarios cause those. The throw fails the run.
        if (problem.includes('are cut off')) return;
        clock.setTimer(0, () => {
          throw new Error(problem);
        });
      },
    };
    const clientTransport = forClients(transport);
    if (!this.#isMember) return { store: new RaftStore({ ...parts, transport: clientTransport }) };
    const hosted = new HostedRaftStore({
      ...parts,
      transport,
      clientTransport,
      journal: undefined,
      servers: () => record.state.shards.flatMap((_, shard) => replicaOf(shard)?.server ?? []),
      absenceOf: (shard) => `'${self}' has no replica of shard ${shard}`,
    });
    return { store: hosted.store, hosted };
  }

  #tick(): void {
    const { self, clock } = this.#environment;
    clock.setTimer(this.#isMember ? TICK_MS : CLIENT_TICK_MS, () => this.#tick());
    this.#followPlacement();
    for (const record of this.#records.values()) {
      const store = this.storeOf(record);
      store.router.adopt(record.state.config);
      this.#stores.get(record)!.hosted?.tick();
      if (store.router.network.directory.local(0)?.leader === self) record.plan(store);
    }
  }

  #followPlacement(): void {
    const groups = this.#groups;
    if (groups === undefined) return;
    const { clock, transport } = this.#environment;
    const placed = new Map(
      [...this.#records.values()].flatMap(({ state }) =>
        state.shards.map((group, shard) => [group, shard] as const),
      ),
    );
    for (const [group, shard] of placed) {
      if (this.#replicas.has(group)) continue;
      this.#replicas.set(group, undefined);
      const { maxMessageBytes } = transport;
      void openShard({ groups, group, shard, members: MEMBERS, clock, maxMessageBytes }).then(
        (replica) => this.#replicas.set(group, replica),
      );
    }
    for (const [group, replica] of this.#replicas) {
      if (placed.has(group) || replica === undefined) continue;
      this.#replicas.delete(group);
      void replica.close();
    }
  }
}

function raftGroupsOf({ transport, fileSystem, clock, random }: NodeEnvironment): RaftGroups {
  return createRaftGroups({
    bootstrap: true,
    clusterId: 'test',
    directory: 'data',
    transport,
    fileSystem,
    clock,
    random,
    // Small files, because a simulated disk is copied at each crash.
    segmentBytes: 65_536,
    openStore: (location) => openLsmStore({ ...location, logPreallocateBytes: 4_096 }),
    // They are about the outages that the scenarios cause.
    onProblem() {},
  });
}

/** Clients and members share the simulated network, but use separate channels. */
function forClients(transport: Transport): Transport {
  return {
    self: transport.self,
    maxMessageBytes: transport.maxMessageBytes,
    channel: (name, decode) => transport.channel(`clients: ${name}`, decode),
    peers: () => transport.peers(),
    onPeer: (listener) => transport.onPeer(listener),
    status: () => transport.status(),
    close: async () => {},
  };
}
