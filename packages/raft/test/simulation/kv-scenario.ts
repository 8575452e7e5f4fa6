/** Raft behind the `Kv` port, reached through `connectKv`, under random faults. */
import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import { Bookmark, type Kv, KvError, serveKv } from '@ds/kv';
import { createRemoteKv } from '@ds/kv/internal';
import {
  chaos,
  checkKv,
  drawFaults,
  History,
  type KvInput,
  type KvOutput,
  type NodeEnvironment,
  recordKv,
  seededRandom,
  skewClocks,
  World,
} from '@ds/sim';
import { openCoordinationMachine } from '../../src/coordination.ts';
import { openRaftLog, openRaftNode } from '../../src/index.ts';
import { raftKvGuarantees } from '../../src/internal.ts';
import { createRaftKv } from '../../src/kv.ts';
import { StoreDisk } from './crash-store.ts';

const MEMBERS = ['a', 'b', 'c'];
const CHAOS_MS = 2_500;
const NAMESPACE = 'app/';
const EXPECTED = ['KV_CONFLICT', 'KV_FENCED', 'KV_UNCERTAIN', 'KV_UNAVAILABLE'];

/** Returns the outcome of every call. */
export async function runKv(seed: number): Promise<string[]> {
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const network = { ...faults.network, duplicate: 0.1 };
  const world = new World({ seed, network, disk: faults.disk });
  const history = new History<KvInput, KvOutput>();
  const outcomes: string[] = [];
  let isOver = false;
  let hasConverged = false;
  try {
    for (const id of MEMBERS) {
      const disk = new StoreDisk();
      world.addNode(id, (environment) => openMember(environment, disk));
    }
    for (const first of MEMBERS.keys()) {
      world.addNode(`client${first}`, (environment) => {
        const { self, transport, clock, random } = environment;
        const kv = createRemoteKv({
          transport,
          clock,
          random,
          timeoutMs: 500,
          servers: [...MEMBERS.slice(first), ...MEMBERS.slice(0, first)],
          guarantees: raftKvGuarantees(transport.maxMessageBytes, NAMESPACE),
        });
        void runClient(environment, recordKv(kv, history, self), outcomes, () => isOver);
        if (first > 0) return;
        const watched = new Map<string, string>();
        void mirror(kv, watched).catch((error) => outcomes.push(`watch: ${error}`));
        void (async () => {
          while (!hasConverged) {
            await sleep(clock, 200);
            // A failed read is repeated in the next round.
            const page = isOver ? await kv.range().catch(() => undefined) : undefined;
            hasConverged =
              page?.entries.length === watched.size &&
              page.entries.every(({ key, version }) => watched.get(String(key)) === version);
          }
        })();
      });
    }
    skewClocks(world, faults.clocks);
    const pace = { crashEveryMs: 400, partitionEveryMs: 500, partitionMs: 300, downMs: 150 };
    chaos(world, { ...faults.chaos, ...pace, nodes: MEMBERS, durationMs: CHAOS_MS });
    world.after(CHAOS_MS + 1_000, () => {
      isOver = true;
      // Raft is live only if a round trip, including syncs, is much shorter than an election timeout.
      world.configureNetwork({ delay: { minMs: 0.2, meanMs: 0.5, maxMs: 2 } });
      world.configureDisks({ sync: { minMs: 0.1, meanMs: 0.3, maxMs: 1 } });
    });
    await world.runUntil(() => hasConverged, { withinMs: 5 * CHAOS_MS });
    const { verdict, violations } = checkKv(history.operations, raftKvGuarantees(2 ** 20));
    assert.deepEqual({ verdict, violations }, { verdict: 'kept', violations: [] });
    const unexpected = outcomes.filter((each) => each !== 'ok' && !EXPECTED.includes(each));
    assert.deepEqual(unexpected, []);
    return outcomes;
  } finally {
    await world.close().catch(() => {});
  }
}

async function openMember(environment: NodeEnvironment, disk: StoreDisk) {
  const { self, clock, transport, fileSystem, random } = environment;
  const identity = { self, clusterId: 'kv' };
  const ports = { transport, clock, random };
  const log = await openRaftLog({ fileSystem, directory: 'raft', segmentBytes: 8192, ...identity });
  const machine = await openCoordinationMachine({ store: await disk.open(clock, random) });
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
    snapshotEveryEntries: 20,
    compactionTailEntries: 3,
  });
  serveKv(createRaftKv({ node, machine, ...ports, namespace: NAMESPACE, timeoutMs: 200 }), ports);
  return node;
}

/** Keeps the versions of all keys in `watched`. Between resets, they must not decrease. */
async function mirror(kv: Kv, watched: Map<string, string>): Promise<void> {
  for await (const change of kv.watch('')) {
    if (change.type === 'reset') watched.clear();
    if (change.type === 'delete') watched.delete(String(change.key));
    if (change.type !== 'put') continue;
    const key = String(change.key);
    assert.ok(Number(change.version) >= Number(watched.get(key) ?? 0), 'a version decreased');
    watched.set(key, change.version);
  }
}

async function runClient(
  environment: NodeEnvironment,
  kv: Kv,
  outcomes: string[],
  isOver: () => boolean,
): Promise<void> {
  const { self, clock, random } = environment;
  const bookmark = new Bookmark();
  const seen = new Map<string, string>();
  const step = async (value: string): Promise<unknown> => {
    const [key, other] = random() < 0.5 ? (['x', 'y'] as const) : (['y', 'x'] as const);
    const version = seen.get(key) ?? '1';
    const draw = random();
    if (draw < 0.35) {
      const consistency = kv.guarantees.reads[Math.floor(random() * 3)]!;
      return seen.set(key, (await kv.get(key, { consistency, bookmark }))?.version ?? '1');
    }
    if (draw < 0.45) return kv.range({}, { bookmark });
    if (draw < 0.6) return seen.set(key, await kv.put(key, value, { bookmark }));
    if (draw < 0.75) return seen.set(key, await kv.put(key, value, { if: { version }, bookmark }));
    if (draw < 0.85) return kv.put(other, value, { fence: [{ key, version }] });
    if (draw < 0.9) return kv.delete(key, { bookmark });
    return kv.batch([key, other].map((each) => ({ type: 'put', key: each, value })));
  };
  for (let count = 0; !isOver(); count += 1) {
    const failure = (error: unknown) => (error instanceof KvError ? error.code : String(error));
    outcomes.push(await step(`${self}.${count}`).then(() => 'ok', failure));
    await sleep(clock, random() * 30);
  }
}
