/**
 * One simulation run of the store: production servers on simulated ports, clients, a fault phase, a
 * recovery phase and the checks.
 *
 * It checks that the client history is linearizable, including final reads that expose lost writes,
 * and that all replicas converge.
 */
import { RaftError, type RaftStatus } from '@ds/raft';
import {
  checkLinearizability,
  History,
  type LinearizabilityResult,
  type NodeEnvironment,
  type Operation,
  SimulationError,
  skewClocks,
  type VersionedInput,
  type VersionedOutput,
  versionedModel,
  World,
  type WorldCounts,
} from '@ds/sim';
import { serveBinaryClients } from '../../src/binary/server.ts';
import type { KvNode } from '../../src/node/kv-node.ts';
import { type OpenKvNodeOptions, openKvNode } from '../../src/node/open-kv-node.ts';
import { FaultInjector, type ServerHandle } from './fault-injector.ts';
import { Operator } from './operator.ts';
import { SimClient } from './sim-client.ts';
import { drawSwarm, type FaultKind, type Swarm } from './swarm.ts';
import { runVandal } from './vandal.ts';

/** Opens a node; a planted bug opens it with one decision replaced. */
export type OpenNode = (options: OpenKvNodeOptions) => Promise<KvNode>;

export interface RunOptions {
  readonly seed: number;
  readonly open?: OpenNode;
  readonly trace?: boolean;
  /** Faults that must be part of the mix. */
  readonly faults?: readonly FaultKind[];
  /** Adjusts the generated fault mix. */
  readonly shape?: ((swarm: Swarm) => Swarm) | undefined;
}

export interface RunResult {
  readonly seed: number;
  /** The failure; `undefined` if the run passed. */
  readonly failure: string | undefined;
  readonly traceHash: string;
  readonly swarm: Swarm;
  /**
   * The user-visible symptom: a non-linearizable history, diverged replicas, a node that stops
   * after detecting inconsistent data, or one that never catches up after the faults end.
   */
  readonly violation: 'history' | 'divergence' | 'refusal' | 'stuck' | undefined;
  /** Whether the checker exhausted its budget. */
  readonly undecided: boolean;
  readonly operations: number;
  readonly unknownOutcomes: number;
  readonly maxConcurrency: number;
  /** Requests that clients retried. */
  readonly retries: number;
  readonly memberChanges: number;
  readonly faults: Readonly<Record<FaultKind, number>>;
  readonly counts: WorldCounts;
}

const CALM_WITHIN_MS = 60_000;
const DIVERGED = 'holds other data than';
const MAX_STEPS = 100_000;

export async function runStore({
  seed,
  open = openKvNode,
  trace = false,
  faults = [],
  shape = (swarm) => swarm,
}: RunOptions): Promise<RunResult> {
  const world = new World({ seed, trace });
  const swarm = shape(drawSwarm(world.fork('swarm'), faults));
  world.configureNetwork(swarm.network);
  world.configureDisks(swarm.disk);
  const { operation } = swarm;
  const spares = operation === 'replace' ? swarm.servers : swarm.spares;
  const servers = Array.from({ length: swarm.servers + spares }, (_, i) => `s${i + 1}`);
  const members = servers.slice(0, operation === 'grow' ? 1 : swarm.servers);
  const clients = Array.from({ length: swarm.clients }, (_, i) => `c${i + 1}`);
  const history = new History<VersionedInput, VersionedOutput>();
  const operator = new Operator(world, servers);
  const injector = new FaultInjector(world, swarm, { servers, clients, operator });
  let failure: string | undefined;
  let violation: RunResult['violation'];
  try {
    for (const id of servers) {
      let isBegun = false;
      world.addNode(id, async (environment) => {
        // As documented: after its first start, the bootstrap node is restarted with --join.
        const isOver = isBegun && members.length === 1;
        const known = members.includes(id) && !isOver ? members : [];
        const server = await openServer(environment, { members: known, swarm, open });
        isBegun = true;
        return server;
      });
    }
    for (const id of clients) {
      world.addNode(id, (environment) => openClient({ ...swarm, environment, servers, history }));
    }
    if (swarm.vandal) world.addNode('v1', (environment) => void runVandal(environment, servers));
    skewClocks(world, swarm.clocks);
    failure = await live(world, swarm, { servers, clients, injector, operator });
  } catch (error) {
    if (!(error instanceof SimulationError)) throw error;
    if (error.cause instanceof RaftError) violation = 'refusal';
    else if (error.code === 'SIM_NOT_REACHED') violation = 'stuck';
    failure = `${error.message}${error.cause instanceof Error ? `\n${error.cause.stack}` : ''}`;
  }
  const broken = servers.map((id) => brokenNode(world, id)).find((why) => why !== undefined);
  if (broken !== undefined) {
    violation = 'refusal';
    failure = broken;
  }
  const verdict = judge(history.operations);
  if (failure?.includes(DIVERGED)) violation = 'divergence';
  if (verdict.verdict === 'violated') {
    violation = 'history';
    failure ??= `the history is not linearizable: ${verdict.violation?.message}`;
  }
  const result: RunResult = {
    seed,
    failure,
    traceHash: world.traceHash(),
    swarm,
    violation,
    undecided: verdict.verdict === 'undecided',
    operations: history.operations.length,
    unknownOutcomes: history.operations.filter(({ returnAt }) => returnAt === undefined).length,
    maxConcurrency: verdict.maxConcurrency,
    retries: clients.reduce((sum, id) => sum + world.node<SimClient>(id).handle.retries, 0),
    memberChanges: injector.memberChanges + operator.done,
    faults: injector.counts,
    counts: world.counts(),
  };
  await world.close().catch((error) => {
    if (failure === undefined) throw error;
  });
  return result;
}

/**
 * Each operation with an unknown outcome doubles the search, and most never took effect. A history
 * that is linearizable without the unobserved ones is linearizable with them, so the full search is
 * needed only if that check fails.
 */
function judge(
  operations: readonly Operation<VersionedInput, VersionedOutput>[],
): LinearizabilityResult {
  const seen = new Set(operations.map(({ output }) => output?.value));
  const witnessed = operations.filter(({ input, returnAt }) => {
    return returnAt !== undefined || ('value' in input && seen.has(input.value));
  });
  const options = { maxSteps: MAX_STEPS };
  const quick = checkLinearizability(versionedModel, witnessed, options);
  if (quick.verdict === 'linearizable') return quick;
  return checkLinearizability(versionedModel, operations, options);
}

interface Cast {
  readonly servers: readonly string[];
  readonly clients: readonly string[];
  readonly injector: FaultInjector;
  readonly operator: Operator;
}

async function live(
  world: World,
  swarm: Swarm,
  { servers, clients: clientIds, injector, operator }: Cast,
): Promise<string | undefined> {
  await world.runFor(500);
  injector.start();
  operate(operator, swarm, servers);
  await world.runFor(swarm.chaosMs);
  injector.stop();
  await world.runUntil(() => operator.isIdle, { withinMs: CALM_WITHIN_MS });
  const clients = clientIds.map((id) => world.node<SimClient>(id).handle);
  // Liveness: after the faults end, every client gets responses again.
  const before = clients.map(({ answered }) => answered);
  await world.runUntil(() => clients.every(({ answered }, i) => answered > before[i]!), {
    withinMs: CALM_WITHIN_MS,
  });
  for (const client of clients) client.stopping = true;
  await world.runUntil(() => clients.every(({ done }) => done), { withinMs: CALM_WITHIN_MS });
  const last = clients[0]!;
  void last.readAll();
  await world.runUntil(() => last.done, { withinMs: CALM_WITHIN_MS });
  return compareNodes(world, servers);
}

/** Grows a single node into a cluster, or replaces every member. */
function operate(operator: Operator, swarm: Swarm, servers: readonly string[]): void {
  const first = servers.slice(0, swarm.servers);
  if (swarm.operation === 'grow') {
    for (const id of first.slice(1)) operator.change({ type: 'voter', id });
  } else if (swarm.operation === 'replace') {
    for (const [i, id] of first.entries()) {
      const successor = servers[swarm.servers + i]!;
      operator.change({ type: 'voter', id: successor }, { type: 'remove', id });
    }
  }
}

/** Checks that the replicas are equal once all members have caught up. */
async function compareNodes(world: World, servers: readonly string[]): Promise<string | undefined> {
  const node = (id: string): KvNode => world.node<ServerHandle>(id).handle.node;
  const status = (id: string): RaftStatus => node(id).raftStatus();
  let held: readonly string[] = [];
  const caughtUp = (): boolean => {
    if (servers.some((id) => world.node(id).state !== 'running')) return false;
    const leaders = servers.filter((id) => status(id).role === 'leader');
    const [leader] = leaders.sort((a, b) => status(b).term - status(a).term);
    if (leader === undefined) return false;
    const { members, lastIndex } = status(leader);
    held = members;
    return members.every((id) => status(id).appliedIndex === lastIndex);
  };
  await world.runUntil(caughtUp, { withinMs: CALM_WITHIN_MS });
  const dumps: string[] = [];
  const collect = async (): Promise<void> => {
    for (const id of held) dumps.push(await dump(node(id)));
  };
  void collect();
  await world.runUntil(() => dumps.length === held.length, { withinMs: CALM_WITHIN_MS });
  const differing = dumps.findIndex((dump) => dump !== dumps[0]);
  if (differing < 0) return undefined;
  return `${held[differing]} ${DIVERGED} ${held[0]}:\n${dumps[differing]}\n${dumps[0]}`;
}

/** A node's entire local state. */
async function dump(node: KvNode): Promise<string> {
  const { entries } = await node.scan({ limit: 1_000 }, { consistency: 'stale' });
  return JSON.stringify(
    entries.map(({ key, value, version }) => [
      Buffer.from(key).toString(),
      Buffer.from(value).toString(),
      version,
    ]),
  );
}

/** Why a running node has failed. Disks do not fail here, so it detected an inconsistency. */
function brokenNode(world: World, id: string): string | undefined {
  const server = world.node<ServerHandle>(id);
  const why = server.state === 'running' ? server.handle.node.failure : undefined;
  return why === undefined ? undefined : `${id} has stopped taking part: ${why}`;
}

interface ServerOptions {
  readonly members: readonly string[];
  readonly swarm: Swarm;
  readonly open: OpenNode;
}

async function openServer(
  environment: NodeEnvironment,
  { members, swarm: { raft, store, segmentBytes }, open }: ServerOptions,
): Promise<ServerHandle> {
  const { self, clock, transport, fileSystem, random } = environment;
  const node = await open({
    self,
    members,
    clusterId: 'simulation',
    transport,
    clock,
    fileSystem,
    random,
    directory: 'data',
    raft: { ...raft, bootstrap: true, onProblem: () => {} },
    store,
    segmentBytes,
    limits: { timeoutMs: 600 },
  });
  serveBinaryClients({ node, transport, clock, random });
  return { node, stop: () => node.close() };
}

function openClient(options: ConstructorParameters<typeof SimClient>[0]): SimClient {
  const client = new SimClient(options);
  void client.run();
  return client;
}
