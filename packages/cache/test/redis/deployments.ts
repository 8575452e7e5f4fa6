/**
 * Private standalone, Sentinel and Cluster deployments of Redis on free loopback ports. Without
 * `redis-server`, tests that check `hasRedis` are skipped, or fail with `CI=true`.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Redis } from 'ioredis';
// @boundaries-ignore how tests choose ports is decided once, at the root
import { freePort } from '../../../../scripts/testing/free-port.ts';
// @boundaries-ignore how tests pause a process is decided once, at the root
import { freeze } from '../../../../scripts/testing/freeze.ts';

export { hasRedis } from './redis-server.ts';

export const HOST = '127.0.0.1';
/** The name under which the Sentinel monitors the primary. */
export const SENTINEL_NAME = 'primary';
const SLOTS = 16_384;

/** One server process. */
export interface RedisNode {
  readonly host: string;
  readonly port: number;
  /** Sends a command on an administrative RESP2 connection. */
  call(...command: (string | number)[]): Promise<unknown>;
  /** Kills the process without a clean shutdown, and removes its directory. */
  kill(): Promise<void>;
  /** Pauses the process, and leaves its connections open. */
  freeze(): Promise<void>;
  thaw(): void;
}

export interface Deployment {
  readonly kind: 'standalone' | 'sentinel' | 'cluster';
  /** The addresses for a client: the server, the Sentinel, or the cluster's nodes. */
  readonly seeds: readonly { readonly host: string; readonly port: number }[];
  /** The data nodes, including replicas. */
  readonly nodes: readonly RedisNode[];
  /** The current primary for a Redis key. */
  primaryOf(key: string): Promise<RedisNode>;
  close(): Promise<void>;
}

export interface ReplicatedDeployment extends Deployment {
  /** Promotes the replica of the primary of `key`. The old primary keeps running. */
  failover(key: string): Promise<void>;
}

export interface ClusterDeployment extends ReplicatedDeployment {
  /** Moves the slot of `key` to another primary. `midway` runs while its keys get ASK replies. */
  migrate(key: string, midway?: () => Promise<void>): Promise<void>;
}

/** @param settings extra server settings, as on the command line */
export async function startStandalone(settings: readonly string[] = []): Promise<Deployment> {
  const node = await startNode(settings);
  return { ...deployment('standalone', [node], [node]), primaryOf: async () => node };
}

/** A primary, a replica and one Sentinel. */
export async function startSentinel(): Promise<ReplicatedDeployment> {
  const first = await startNode([]);
  const nodes = [first, await startNode(['--replicaof', HOST, `${first.port}`])];
  await until(() => says(first, /state=online/, 'INFO', 'replication'));
  const sentinel = await startNode(
    ['--sentinel'],
    `sentinel monitor ${SENTINEL_NAME} ${HOST} ${first.port} 1\n`,
  );
  const primaryOf = async (): Promise<RedisNode> => {
    const address = await sentinel.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', SENTINEL_NAME);
    return nodes.find(({ port }) => port === Number((address as string[])[1]))!;
  };
  const failover = async (): Promise<void> => {
    const old = await primaryOf();
    // The Sentinel refuses until it has discovered the replica.
    await until(() => says(sentinel, /OK/, 'SENTINEL', 'FAILOVER', SENTINEL_NAME));
    await until(async () => (await primaryOf()) !== old);
  };
  return { ...deployment('sentinel', [sentinel], nodes), primaryOf, failover };
}

/** Three primaries. With `replicas`, which `failover` needs, each has one replica. */
export async function startCluster({
  replicas = true,
  firstSlots = [0, 5_461, 10_922],
  settings = [],
}: {
  replicas?: boolean;
  /** Where the slots of each primary begin. */
  firstSlots?: readonly [0, number, number];
  settings?: readonly string[];
} = {}): Promise<ClusterDeployment> {
  const busPorts = await Promise.all(Array.from({ length: replicas ? 6 : 3 }, freePort));
  const nodes = await Promise.all(
    busPorts.map((port) =>
      startNode(['--cluster-enabled', 'yes', '--cluster-port', `${port}`, ...settings]),
    ),
  );
  const ids = (await Promise.all(nodes.map((node) => node.call('CLUSTER', 'MYID')))) as string[];
  const idOf = (node: RedisNode): string => ids[nodes.indexOf(node)]!;
  for (const [i, node] of nodes.entries()) {
    await node.call('CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
    const lastSlot = (firstSlots[i + 1] ?? SLOTS) - 1;
    if (i < 3) await node.call('CLUSTER', 'ADDSLOTSRANGE', firstSlots[i]!, lastSlot);
  }
  for (const [i, node] of nodes.entries()) {
    for (let j = 0; j < i; j += 1)
      await node.call('CLUSTER', 'MEET', HOST, nodes[j]!.port, busPorts[j]!);
  }
  for (const [i, node] of nodes.slice(3).entries())
    await until(() => says(node, /OK/, 'CLUSTER', 'REPLICATE', ids[i]!));
  for (const node of nodes) await until(() => says(node, /cluster_state:ok/, 'CLUSTER', 'INFO'));

  const slotOf = async (key: string) => (await nodes[0]!.call('CLUSTER', 'KEYSLOT', key)) as number;
  const ownerOf = async (slot: number, viewer: RedisNode): Promise<RedisNode> => {
    const ranges = (await viewer.call('CLUSTER', 'SLOTS')) as [number, number, [string, number]][];
    const [, , [, port]] = ranges.find(([from, to]) => from <= slot && slot <= to)!;
    return nodes.find((node) => node.port === port)!;
  };
  const primaryOf = async (key: string) => ownerOf(await slotOf(key), nodes[0]!);
  const untilOwned = async (slot: number, owner: RedisNode): Promise<void> => {
    for (const node of nodes) await until(async () => (await ownerOf(slot, node)) === owner);
  };

  const failover = async (key: string): Promise<void> => {
    const replica = nodes[(nodes.indexOf(await primaryOf(key)) + 3) % 6]!;
    await until(() => says(replica, /master_link_status:up/, 'INFO', 'replication'));
    // The other primaries vote only for a node that they know as a replica.
    const isReplica = new RegExp(`^${idOf(replica)} \\S+ \\S*slave`, 'm');
    for (const node of nodes) await until(() => says(node, isReplica, 'CLUSTER', 'NODES'));
    await replica.call('CLUSTER', 'FAILOVER');
    // In a cluster this young the election can fail, and Redis retries it only after a minute.
    let polls = 0;
    const isPromoted = () => says(replica, /role:master/, 'INFO', 'replication');
    await until(async () => (await isPromoted()) || (polls += 1) > 200);
    if (!(await isPromoted())) await replica.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
    await untilOwned(await slotOf(key), replica);
  };
  const migrate = async (key: string, midway?: () => Promise<void>): Promise<void> => {
    const [slot, source] = [await slotOf(key), await primaryOf(key)];
    const owners = await Promise.all([0, SLOTS / 2, SLOTS - 1].map((at) => ownerOf(at, source)));
    const target = owners.find((node) => node !== source)!;
    await target.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', idOf(source));
    await source.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', idOf(target));
    const keys = (await source.call('CLUSTER', 'GETKEYSINSLOT', slot, 1_000_000)) as string[];
    if (keys.length > 0)
      await source.call('MIGRATE', HOST, target.port, '', 0, 30_000, 'KEYS', ...keys);
    await midway?.();
    for (const node of [target, source])
      await node.call('CLUSTER', 'SETSLOT', slot, 'NODE', idOf(target));
    await untilOwned(slot, target);
  };
  return { ...deployment('cluster', nodes, nodes), primaryOf, failover, migrate };
}

function deployment(
  kind: Deployment['kind'],
  seeds: RedisNode[],
  nodes: RedisNode[],
): Omit<Deployment, 'primaryOf'> {
  const close = async (): Promise<void> => {
    await Promise.all([...new Set([...seeds, ...nodes])].map((node) => node.kill()));
  };
  return { kind, seeds: seeds.map(({ host, port }) => ({ host, port })), nodes, close };
}

async function startNode(settings: readonly string[], config = ''): Promise<RedisNode> {
  const [port, folder] = [await freePort(), mkdtempSync(join(tmpdir(), 'ds-redis-'))];
  const file = join(folder, 'redis.conf');
  const common = `port ${port}\nbind ${HOST}\nsave ""\nrepl-diskless-sync-delay 0\n`;
  writeFileSync(file, common + config);
  const child = spawn('redis-server', [file, ...settings], { cwd: folder, stdio: 'ignore' });
  await once(child, 'spawn');
  const admin = new Redis({ host: HOST, port, protocol: 2, retryStrategy: () => 20 });
  admin.options.maxRetriesPerRequest = 1_000;
  admin.on('error', () => {});
  const kill = async (): Promise<void> => {
    admin.disconnect();
    await stop(child);
    rmSync(folder, { recursive: true, force: true });
  };
  await admin.ping();
  return {
    host: HOST,
    port,
    kill,
    freeze: () => freeze(child),
    thaw: () => void child.kill('SIGCONT'),
    call: (name, ...args) => admin.call(`${name}`, ...args),
  };
}

async function stop(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill('SIGKILL');
  await once(child, 'exit');
}

async function says(node: RedisNode, pattern: RegExp, ...command: string[]): Promise<boolean> {
  return pattern.test(String(await node.call(...command)));
}

/** Polls a condition, which may throw while it does not hold, for up to a minute. */
async function until(holds: () => Promise<boolean>): Promise<void> {
  let cause: unknown;
  for (let attempt = 0; attempt < 2_400; attempt += 1) {
    try {
      if (await holds()) return;
    } catch (error) {
      cause = error;
    }
    await setTimeout(25);
  }
  throw new Error(`the deployment did not reach the state ${holds}`, { cause });
}
