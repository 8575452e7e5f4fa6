/**
 * A store of two shards, whose map is on a third machine or in the first shard. One router runs
 * apart and, in some seeds, keeps moving a range. Another runs on b, so that it restarts and its
 * clock steps.
 *
 * The faults follow the writes within milliseconds, so the routers use `watermarkIntervalMs: 0`.
 */
import { sleep } from '@ds/clock';
import { type Guarantees, type Kv, openKv, serveKv } from '@ds/kv';
import { createRemoteKv } from '@ds/kv/internal';
import { openSharded, rebuildMap, type ShardedKv, type ShardedOptions } from '@ds/shard';
import { injectOperatorFault, type NodeEnvironment } from '@ds/sim';
// @boundaries-ignore the planted bugs replace private methods
import { RECOVERY_PLANTS } from '../../../../../packages/shard/test/simulation/recovery-plants.ts';
import { hasCode, type Site } from '../site.ts';
import type { Deployment, Topology } from '../topology.ts';

const TIMEOUT_MS = 600;
const ACCEPT = { acceptDataLoss: true };
const GUARANTEES: Guarantees = {
  reads: ['linearizable', 'session', 'stale'],
  acks: ['quorum', 'all', 'one'],
  atomic: 'store',
  conflicts: 'none',
  conditions: true,
  watch: true,
  maxKeyBytes: 256,
  maxBatchBytes: 8192,
  maxBatchWrites: 16,
};

interface Machine {
  readonly options: ShardedOptions;
  kv?: ShardedKv;
}

export const topology: Topology = {
  nodes: ['a', 'b', 'm'],
  toleratedDisks: 0,
  toleratedFullDisks: 0,
  settleMs: TIMEOUT_MS,
  // The map's store is the witness of every shard.
  hasWitness: ({ nodes }) => !nodes.includes('m') || nodes.length === 1,
  plants: RECOVERY_PLANTS,
  deploy: (site) => deploy(site, 'm'),
};

export const withMapInShard: Topology = {
  ...topology,
  nodes: ['a', 'b'],
  hasWitness: ({ nodes }) => nodes.length === 1,
  plants: {},
  deploy: (site) => deploy(site, 'a'),
};

function deploy(site: Site, mapIn: 'm' | 'a'): Deployment {
  const servers = [...new Set(['a', 'b', mapIn])];
  // A move also reveals a restore, and would hide a fault of the watermarks.
  const hasMoves = site.random() < 0.4;
  let installationId: string | undefined;
  let isOperating = false;
  let moving: Promise<unknown> = Promise.resolve();
  const machines = () => site.handles<Machine>(['router', 'b']);
  const routers = () =>
    new Map([...machines()].flatMap(([id, { kv }]) => (kv ? [[id, kv] as const] : [])));
  const operator = () => machines().get('router')!;

  /** Opens a router in the background, and retries for as long as that is refused. */
  function startRouter(environment: NodeEnvironment, own?: Kv): Machine {
    const { self, transport, clock, random } = environment;
    const client = (id: string): Kv =>
      own && id === self
        ? own
        : createRemoteKv({
            transport,
            clock,
            random,
            name: `kv-${id}`,
            servers: [id],
            guarantees: GUARANTEES,
            timeoutMs: TIMEOUT_MS / 6,
          });
    const stores = Object.fromEntries(servers.map((id) => [id, client(id)]));
    const machine: Machine = {
      options: {
        name: 'shop',
        map: stores[mapIn]!,
        shards: { a: stores.a!, b: stores.b! },
        splitAt: ['m'],
        clock,
        random,
        timeoutMs: TIMEOUT_MS,
        watermarkIntervalMs: 0,
      },
    };
    void (async () => {
      while (!machine.kv) {
        await sleep(clock, TIMEOUT_MS / 6);
        if (self !== 'router' && installationId === undefined) continue;
        const kv = await openSharded({ ...machine.options, installationId }).catch(refused);
        if (kv) machine.kv = kv;
      }
      installationId = machine.kv.status().installationId;
      for (let round = 0; hasMoves && self === 'router'; round += 1) {
        await sleep(clock, 4 * TIMEOUT_MS * random());
        if (isOperating) continue;
        const move = machine.kv.move({ gte: 'i', lt: 'm' }, round % 2 ? 'a' : 'b');
        await (moving = move.catch(refused));
      }
    })();
    return machine;
  }

  for (const id of servers) {
    site.add(id, async (environment) => {
      const { transport, clock, random } = environment;
      const kv = await openKv({ store: await site.openEngine(environment), clock, random });
      serveKv(kv, { transport, clock, random, name: `kv-${id}` });
      return id === 'b' ? startRouter(environment, kv) : {};
    });
  }
  site.add('router', async (environment) => startRouter(environment));

  const problems = () => [...routers().values()].flatMap((kv) => kv.status().problems);

  async function erase(nodes: string[]): Promise<void> {
    injectOperatorFault(site.world, { kind: 'wiped-disk', nodes });
    await site.sleep(TIMEOUT_MS / 2);
  }

  /** On the router that reports the problem, which may be the only one to remember a watermark. */
  async function applyRemedy({ kv, options }: Machine): Promise<void> {
    await kv!.health!();
    const found = kv!.status().problems;
    const foreign = found.filter(({ message }) => message.includes('another sharded store'));
    // A foreign disk is exchanged for an empty one.
    if (foreign.length > 0) return erase([...new Set(foreign.map(({ node }) => node!))]);
    const needsMap = found.some(({ remedy }) => remedy.includes('rebuildMap'));
    if (needsMap) return rebuildMap({ ...options, installationId, ...ACCEPT });
    for (const { node, remedy } of found) {
      if (remedy.includes('replaceShard')) await kv!.replaceShard(node!, ACCEPT);
    }
    if (found.some(({ remedy }) => remedy.includes('recover()'))) await kv!.recover(ACCEPT);
  }

  /** Without a map or any shard, the error of `rebuildMap` says to create a new store. */
  let isAllLost = false;
  async function startOver(): Promise<void> {
    isAllLost = true;
    installationId = undefined;
    await erase(servers);
    site.world.restart('router');
    await site.sleep(TIMEOUT_MS);
  }

  return {
    endpoints: routers,
    problems,
    async applyRemedies() {
      isOperating = true;
      await moving;
      for (let round = 0; round < 6; round += 1) {
        // The remedies that restart b run on the other router first.
        const other = round >= 4 ? machines().get('b') : undefined;
        await applyRemedy(other?.kv ? other : operator()).catch((error) => {
          if (/holds the map of another store/.test(error.message)) return erase([mapIn]);
          return /none of the given stores/.test(error.message) ? startOver() : refused(error);
        });
      }
      isOperating = false;
    },
    async reportedLosses() {
      const text = new TextDecoder();
      const spans: [string, string][] = [];
      const list = async (): Promise<void> => {
        for await (const lost of operator().kv!.lostWrites()) {
          if (lost.type === 'record') continue;
          spans.push([text.decode(lost.start), lost.end ? text.decode(lost.end) : '~']);
        }
      };
      await list().catch(refused);
      return (key) => isAllLost || spans.some(([start, end]) => start <= key && key < end);
    },
    async startChange() {
      isOperating = true;
      await moving;
      const slow = await openSharded({ ...operator().options, maxMoveBytesPerSecond: 0.001 });
      const change = slow.move({}, 'b').catch(refused);
      await site.sleep(TIMEOUT_MS / 2);
      return async () => {
        await operator().kv!.cancelChange();
        await change;
        await slow.close();
        isOperating = false;
      };
    },
  };
}

/** A refusal shows in the checks of the scenario. Any other error is a bug. */
function refused(error: unknown): undefined {
  if (!hasCode(error)) throw error;
}
