/**
 * Transactions over sharded Raft in the simulator. Each of three machines runs a member of two
 * Raft groups on the LSM engine, a router and a coordinator, so a coordinator's crash is a power
 * loss for all of them. Meanwhile ranges move between the groups, and the network is partitioned.
 */
import { sleep } from '@ds/clock';
import { createRaftGroups } from '@ds/raft/kv';
import { openSharded, type ShardedKv } from '@ds/shard';
import { drawOne, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { openLsmStore } from '@ds/storage-lsm';
// @boundaries-ignore the tests of @ds/txn own the workload and its invariants
import * as simulation from '../../../../packages/txn/test/simulation/coordinators.ts';

const { COORDINATORS: NODES, persist, runCoordinators } = simulation;
const SHARDS = ['left', 'right'];
const TIMEOUT_MS = 400;

async function openRouter(environment: NodeEnvironment): Promise<ShardedKv> {
  const { transport, fileSystem, clock, random } = environment;
  const groups = createRaftGroups({
    clusterId: 'txn',
    bootstrap: true,
    transport,
    fileSystem,
    directory: 'groups',
    clock,
    random,
    heartbeatIntervalMs: 25,
    electionTimeoutMs: 100,
    timeoutMs: 150,
    segmentBytes: 16_384,
    openStore: ({ fileSystem, directory }) =>
      openLsmStore({
        fileSystem,
        directory,
        memtableBytes: 65_536,
        logPreallocateBytes: 0,
        logBufferBytes: 4096,
      }),
    onProblem: () => {},
  });
  const left = (await groups.open('left', { members: NODES })).kv;
  const right = (await groups.open('right', { members: NODES })).kv;
  return persist(environment, () =>
    openSharded({
      name: 'txn',
      map: left,
      shards: { left, right },
      splitAt: ['m'],
      clock,
      random,
      timeoutMs: 300,
    }),
  );
}

export async function runShardedRaft(seed: number): Promise<Readonly<Record<string, number>>> {
  const random = seededRandom(seed, 'configuration');
  const world = new World({
    seed,
    maxEvents: 500_000,
    network: { delay: { minMs: 0.2, meanMs: 0.5, maxMs: 3 } },
  });
  const counts = { moves: 0, interruptedMoves: 0 };
  let isFaulty = false;
  let isHealed = false;

  async function moveRanges(kv: ShardedKv, { clock, random }: NodeEnvironment): Promise<void> {
    while (!isHealed) {
      await sleep(clock, 400 * random());
      if (!isFaulty) continue;
      // The open ranges also move the transaction records.
      const range = drawOne(random, [{ lt: 'h' }, { gte: 'h', lt: 'q' }, { gte: 'q' }]);
      try {
        await kv.move(range, drawOne(random, SHARDS));
        counts.moves += 1;
      } catch (error) {
        if (!/^KV_(UNAVAILABLE|UNCERTAIN)$/.test(Object(error).code)) throw error;
        counts.interruptedMoves += 1;
      }
    }
  }

  try {
    const run = await runCoordinators(world, {
      stepMs: 3,
      timeoutMs: TIMEOUT_MS,
      transactions: 10,
      faultShare: drawOne(random, [0.03, 0.06]),
      async connect(environment) {
        const kv = await openRouter(environment);
        void moveRanges(kv, environment);
        return kv;
      },
      startFaults() {
        isFaulty = true;
        world.configureNetwork({ loss: drawOne(random, [0, 0, 0.01]) });
        if (random() < 0.5) return;
        world.after(200 * random(), () => {
          if (!isFaulty) return;
          const isolated = drawOne(random, NODES);
          world.partition([[isolated], NODES.filter((id) => id !== isolated)]);
          world.after(TIMEOUT_MS * random(), () => world.heal());
        });
      },
      async heal() {
        [isFaulty, isHealed] = [false, true];
        world.configureNetwork({ loss: 0 });
        world.heal();
        await world.runFor(TIMEOUT_MS);
      },
    });
    const { crashes, partitions } = world.counts();
    return { ...run, ...counts, crashes, partitions };
  } finally {
    await world.close();
  }
}
