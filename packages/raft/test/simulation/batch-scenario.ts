/**
 * Clients propose in bursts, so that their proposals travel in batches, under random faults. Some
 * results are too large to share a response.
 *
 * Invariants: each command is applied once, and its caller gets that command's result.
 */
import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import { chaos, drawFaults, drawInteger, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import type { Transaction } from '@ds/storage';
import {
  openKvStateMachine,
  openRaftLog,
  openRaftNode,
  RaftClient,
  serveClients,
} from '../../src/index.ts';
import { StoreDisk } from './crash-store.ts';

const MEMBERS = ['a', 'b', 'c'];
const CLIENTS = 2;
const CHAOS_MS = 800;
const CLIENT_MESSAGE_BYTES = 1_024;

/** The result is the number of times that the command has run, the command, and some padding. */
function apply(transaction: Transaction, command: Uint8Array): Uint8Array {
  const times = (transaction.get(command)?.[0] ?? 0) + 1;
  transaction.put(command, Uint8Array.of(times));
  const result = new Uint8Array(command.at(-1) === 0x30 ? 600 : 1 + command.length);
  result.set([times, ...command]);
  return result;
}

export async function runBatches(seed: number): Promise<{ proposals: number; batches: number }> {
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const network = { ...faults.network, duplicate: 0.1 };
  const world = new World({ seed, network, disk: faults.disk });
  const counts = { proposals: 0, batches: 0 };
  const errors: unknown[] = [];
  let isOver = false;
  let finished = 0;

  async function runClient({ self, transport, clock, random }: NodeEnvironment): Promise<void> {
    const client = new RaftClient({
      servers: MEMBERS,
      clock,
      random,
      timeoutMs: 200,
      onProblem: () => {},
      transport: {
        self,
        maxMessageBytes: CLIENT_MESSAGE_BYTES,
        channel(name, decode) {
          return transport.channel(name, (plain) => {
            const body = (plain as unknown[])[2];
            if (Array.isArray(body) && body[1] === 'batch' && body.length > 3) counts.batches += 1;
            return decode(plain);
          });
        },
        peers: () => transport.peers(),
        onPeer: (listener) => transport.onPeer(listener),
        status: () => transport.status(),
        close: () => transport.close(),
      },
    });
    const propose = async (): Promise<void> => {
      const command = new TextEncoder().encode(`${self}.${counts.proposals++}`);
      const result = await client.propose(command);
      assert.deepEqual([...result.subarray(0, 1 + command.length)], [1, ...command]);
    };
    while (!isOver) {
      await Promise.all(Array.from({ length: drawInteger(random, 1, 14) }, propose));
      await sleep(clock, random() * 80);
    }
  }

  try {
    for (const id of MEMBERS) {
      const disk = new StoreDisk();
      world.addNode(id, (environment) => openMember(environment, disk));
    }
    for (let i = 0; i < CLIENTS; i += 1) {
      world.addNode(`client${i}`, (environment) => {
        void runClient(environment)
          .catch((error: unknown) => errors.push(error))
          .finally(() => (finished += 1));
      });
    }
    const pace = { crashEveryMs: 300, partitionEveryMs: 300, partitionMs: 150, downMs: 100 };
    chaos(world, { ...faults.chaos, ...pace, nodes: MEMBERS, durationMs: CHAOS_MS });
    world.after(CHAOS_MS + 200, () => {
      isOver = true;
      // Raft is live only if a round trip, including syncs, is much shorter than an election timeout.
      world.configureNetwork({ delay: { minMs: 0.2, meanMs: 0.5, maxMs: 2 } });
      world.configureDisks({ sync: { minMs: 0.1, meanMs: 0.3, maxMs: 1 } });
    });
    await world.runUntil(() => finished === CLIENTS, { withinMs: 60_000 });
    assert.deepEqual(errors, []);
    return counts;
  } finally {
    await world.close().catch(() => {});
  }
}

async function openMember(environment: NodeEnvironment, disk: StoreDisk) {
  const { self, clock, transport, fileSystem, random } = environment;
  const identity = { self, clusterId: 'batches' };
  const ports = { transport, clock, random };
  const log = await openRaftLog({ fileSystem, directory: 'raft', segmentBytes: 8192, ...identity });
  const machine = await openKvStateMachine({ store: await disk.open(clock, random), apply });
  const node = await openRaftNode({
    ...identity,
    ...ports,
    log,
    machine,
    members: MEMBERS,
    bootstrap: true,
    onProblem: () => {},
    electionTimeoutMs: 100,
    heartbeatIntervalMs: 20,
    followerApplyIntervalMs: 10,
    deferredAppendIntervalMs: 10,
    snapshotEveryEntries: 40,
    compactionTailEntries: 3,
  });
  serveClients({ node, ...ports, query: (query) => query });
  return node;
}
