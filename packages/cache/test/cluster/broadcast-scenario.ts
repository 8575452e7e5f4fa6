/**
 * One seeded run of caches on an invalidation bus, with lost, duplicated and delayed messages,
 * partitions and pauses. After the faults end and heartbeats arrive, no node serves a deleted
 * value.
 */
import { sleep } from '@ds/clock';
import { chaos, drawFaults, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { InvalidationBus } from '../../src/cluster.ts';
import { Cache } from '../../src/index.ts';

const NODES = ['a', 'b', 'c'];
const KEYS = ['k1', 'k2', 'k3'];
const CHAOS_MS = 3_000;
const REPEAT_MS = 100;

export interface BroadcastRun {
  readonly deletions: number;
  readonly gaps: number;
  readonly events: number;
}

interface Member {
  readonly cache: Cache<string, number>;
  readonly shared: InvalidationBus<number>;
  stop(): void;
}

export async function runBroadcast(seed: number): Promise<BroadcastRun> {
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const world = new World({ seed, network: faults.network });
  const written = new Map<string, number>();
  let version = 0;
  const open = ({ transport, clock, random }: NodeEnvironment): Member => {
    const cache = new Cache<string, number>({ maxEntries: 10, clock, random });
    const shared = new InvalidationBus({
      cache,
      transport,
      clock,
      random,
      heartbeatIntervalMs: REPEAT_MS,
    });
    let isOpen = true;
    const work = async (): Promise<void> => {
      while (isOpen && world.now < CHAOS_MS) {
        await sleep(clock, 40 * random());
        const key = KEYS[Math.floor(random() * KEYS.length)]!;
        if (random() < 0.8) {
          await cache.fetch(key, async () => {
            const value = written.get(key) ?? 0;
            await sleep(clock, 10 * random());
            return value;
          });
        } else {
          version += 1;
          written.set(key, version);
          shared.delete(key);
        }
      }
    };
    void work();
    const stop = (): void => {
      isOpen = false;
      shared.close();
    };
    return { cache, shared, stop };
  };
  for (const id of NODES) world.addNode(id, open);
  // No crashes: a deletion just before a crash may never reach the other nodes.
  const never = Number.POSITIVE_INFINITY;
  const storm = chaos(world, { ...faults.chaos, crashEveryMs: never, blackoutEveryMs: never });
  try {
    await world.runFor(CHAOS_MS);
    storm.stop();
    world.configureNetwork({ delay: { kind: 'constant', ms: 1 }, bytesPerMs: never });
    await world.runFor(2_000);
    const members = world.nodes.map(({ handle }) => handle as Member);
    for (const [i, { cache }] of members.entries()) {
      for (const [key, value] of cache.entries()) {
        if (value === written.get(key) || !written.has(key)) continue;
        const what = `${key} is ${value}, and was deleted for ${written.get(key)}`;
        throw world.violated('no deleted value is served after heartbeats resume', what, NODES[i]);
      }
    }
    const sum = (count: (member: Member) => number): number => {
      return members.reduce((total, member) => total + count(member), 0);
    };
    return {
      deletions: sum(({ shared }) => shared.status().deletions),
      gaps: sum(({ shared }) => shared.status().gaps),
      events: world.counts().events,
    };
  } finally {
    await world.close().catch(() => {});
  }
}
