/**
 * The shards and coordinators of a Raft store, each on a node of its own, as in a cluster with
 * clients. Each shard is a Raft group of one member, so that only the commit's messages are shown.
 */
import { sleep } from '@ds/clock';
import { createRaftGroups } from '@ds/raft/kv';
import {
  configureShards,
  HostedRaftStore,
  initialConfig,
  openShard,
  RaftStore,
  type ShardServer,
} from '@ds/raft-store/internal';
import type { NodeEnvironment } from '@ds/sim';
import { openStore, persist } from '../machine.ts';
import type { Transactions } from './bank.ts';
import { answerTo, stepOf } from './raft-store-messages.ts';

export const SHARDS: readonly string[] = ['s1', 's2'];
const TICK_MS = 200;
/** Alice is on the first shard, and Bob on the second. */
const CONFIG = initialConfig({ shards: SHARDS.length, splitAt: ['b'] });

export interface ShardListener {
  onProblem(problem: string): void;
  /** Called after the shard has answered a recovery's inquiry about transaction `id`. */
  onInquiry(id: string, answer: ReturnType<typeof answerTo>): void;
}

function partsOf({ transport, clock, random }: NodeEnvironment, onProblem: (text: string) => void) {
  const directory = {
    servers: (shard: number) => SHARDS.slice(shard, shard + 1),
    local: () => undefined,
    refresh() {},
  };
  const store = { name: 'bank', storeId: 'bank', config: CONFIG, guarantees: undefined };
  return { ...store, transport, clock, random, onProblem, directory, shardKv: () => undefined };
}

/** Runs the only replica of this node's shard, and its leader's background work. */
export async function serveShard(
  environment: NodeEnvironment,
  { onProblem, onInquiry }: ShardListener,
): Promise<ShardServer> {
  const { self, transport, fileSystem, clock, random } = environment;
  const shard = SHARDS.indexOf(self);
  const groups = createRaftGroups({
    clusterId: 'lab',
    bootstrap: true,
    transport,
    fileSystem,
    clock,
    random,
    onProblem,
    directory: 'data',
    segmentBytes: 16_384,
    openStore: (location) => openStore(location, location.directory),
  });
  const { maxMessageBytes } = transport;
  const group = `bank-${shard}`;
  const { server } = await openShard({
    groups,
    group,
    shard,
    members: [self],
    clock,
    maxMessageBytes,
  });
  const observed: Pick<ShardServer, 'leader' | 'handle'> = {
    get leader() {
      return server.leader;
    },
    async handle(kind, body, isFromMember) {
      const step = kind === 'apply' ? stepOf(body) : undefined;
      const reply = await server.handle(kind, body, isFromMember);
      if (step?.type === 'inquire' && reply.status === 'ok') {
        onInquiry(step.id, answerTo(step, reply.body));
      }
      return reply;
    },
  };
  const parts = partsOf(environment, onProblem);
  const hosted = new HostedRaftStore({
    ...parts,
    directory: { ...parts.directory, local: (each) => (each === shard ? observed : undefined) },
    clientTransport: undefined,
    journal: undefined,
    servers: () => [server],
    absenceOf: (other) => `${self} has no replica of shard ${other}`,
  });
  const tick = (): void => {
    clock.setTimer(TICK_MS, tick);
    hosted.tick();
  };
  tick();
  if (server.machine.state.config === undefined) {
    const { store } = hosted;
    const create = () => configureShards(store, SHARDS.length, CONFIG, store.closed);
    clock.setTimer(0, () => persist(clock, create));
  }
  return server;
}

/** Opens a coordinator without replicas, once both shards have been created. */
export async function openCoordinator(
  environment: NodeEnvironment,
  onProblem: (problem: string) => void,
): Promise<Transactions> {
  const store = new RaftStore(partsOf(environment, onProblem));
  const isCreated = async (shard: number): Promise<boolean> =>
    (await persist(environment.clock, () => store.router.describe(shard))).config !== undefined;
  await Promise.all(
    SHARDS.map(async (_, shard) => {
      while (!(await isCreated(shard))) await sleep(environment.clock, TICK_MS);
    }),
  );
  return store.transactions('text') as Transactions;
}
