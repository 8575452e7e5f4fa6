/**
 * Availability during a fault. Three or five members and a client keep calling a Raft store, keys,
 * locks, a queue and a rate limiter. One fault begins, and never ends. Then:
 *
 * - each caller that reaches a majority, directly or through other members, completes each of its
 *   calls within `BOUND_MS`, retries included;
 * - the store's history is linearizable, also for the callers that are cut off;
 * - a wrong clock is reported, does not lead, and makes no key expire early or late;
 * - traffic and leadership do not keep returning to a failing link or a slow disk.
 *
 * Calls are most of the cost of a run, so they are placed where they can fail. Each caller makes one
 * as the fault begins or while the members adapt to it, and one once they have adapted. The callers
 * of the store also keep calling in between, for the history.
 */
import {
  checkLinearizability,
  drawOne,
  History,
  type RegisterInput,
  type RegisterOutput,
  registerModel,
  seededRandom,
} from '@ds/sim';
import type { ClusterHandle } from '../../src/index.ts';
import { openQueue, openRateLimiter } from '../../src/services.ts';
import { FAULTS, groupsOf } from './faults.ts';
import { checkGrayFailure, JSON_VALUES, storeSession } from './gray-checks.ts';
import { FIVE, Network, THREE } from './network.ts';

/** The transport's 3 s for a silent peer, an election with a split vote, and a timed-out attempt. */
export const BOUND_MS = 10_000;
/** Longer than the transport and the relays take to notice a fault. */
const SETTLED_MS = 4_000;
/** About as long as a call takes, so one that begins this early is usually in flight. */
const IN_FLIGHT_MS = 8;
/** One round of pings, so that a fault begins at any point of it. */
const PHASE_MS = 500;
const THINK_MS = 1_500;
const RETRY_MS = 100;

interface Caller {
  readonly node: string;
  readonly kind: string;
  /** When its current call began, or undefined between calls. */
  waitingSinceMs?: number | undefined;
  /** When its latest completed call began. */
  completedMs: number;
  longestWaitMs: number;
  lastError?: unknown;
}

export interface AvailabilityRun {
  readonly events: number;
  /** The callers that had to make progress, and those that were cut off from a majority. */
  readonly checkedCallers: number;
  readonly cutOffCallers: number;
  readonly relayedLinks: number;
  readonly maxWaitMs: number;
}

export function runAvailability(seed: number): Promise<AvailabilityRun> {
  const names = Object.keys(FAULTS);
  return runFault(names[seed % names.length]!, seed);
}

export async function runFault(name: string, seed: number): Promise<AvailabilityRun> {
  const random = seededRandom(seed, 'availability');
  const padding = name === 'narrowLink' ? ' '.repeat(2_000) : '';
  const members =
    name === 'partition' || name === 'randomLinks' ? FIVE : drawOne(random, [THREE, THREE, FIVE]);
  const leaseReads = random() < 0.25;
  // A preference is what would hand leadership back to a slow disk.
  const leaderZone = name === 'slowDisk' ? { leaderZone: drawOne(random, THREE) } : undefined;
  const options = (self: string) => ({
    leaseReads,
    ...(leaderZone && { zone: self, ...leaderZone }),
  });
  await using network = new Network(members, options, { seed });
  const { world } = network;
  await network.started();
  const nodes = [...members, 'client'];
  await network.client('client');
  const store = await network.run(network.at('a').store('s', { topology: 'raft' }, JSON_VALUES));
  const replicas = (await network.run(network.at('a').stores.list()))[0]!.shards[0]!.members;
  await network.run(store.put('lasting', 0, { ttlMs: 25_000 }));
  if (name === 'wrongClockAtBoot') await storeSession(network);

  const history = new History<RegisterInput, RegisterOutput>();
  const callers: Caller[] = [];
  const calls = await network.run(
    Promise.all(nodes.map((id) => callsOf(network.at(id), history, padding))),
  );
  const stop = new AbortController();
  const faultMs = world.now + IN_FLIGHT_MS + PHASE_MS * random();
  const settledMs = faultMs + SETTLED_MS;
  for (const [i, node] of nodes.entries()) {
    for (const [kind, call] of Object.entries(calls[i]!)) {
      const caller: Caller = { node, kind, completedMs: -1, longestWaitMs: 0 };
      callers.push(caller);
      const thinkMs = usesStore(caller) ? THINK_MS : SETTLED_MS;
      const firstMs = faultMs + (random() < 0.5 ? -IN_FLIGHT_MS : thinkMs) * random();
      void keepCalling(network, caller, call, { firstMs, thinkMs, settledMs }, stop.signal);
    }
  }
  try {
    await world.runFor(faultMs - world.now);
    const fault = FAULTS[name]!(network, nodes, random);
    const checked = callers.filter((caller) => {
      const voters = usesStore(caller) ? replicas : members;
      const isMajority = (group: string[]): boolean =>
        voters.filter((id) => group.includes(id)).length * 2 > voters.length;
      return (
        caller.node !== fault.restarted && groupsOf(caller.node, members, fault).some(isMajority)
      );
    });
    const waitOf = ({ longestWaitMs, waitingSinceMs = world.now }: Caller): number =>
      Math.max(longestWaitMs, world.now - waitingSinceMs);
    do {
      await world.runFor(100);
      const stuck = checked.find((caller) => waitOf(caller) > BOUND_MS);
      if (stuck === undefined) continue;
      const under = `${name} ${JSON.stringify(fault)} among ${members}, with replicas on ${replicas}`;
      const text = `a ${stuck.kind} waited over ${BOUND_MS} ms (${stuck.lastError}) under ${under}`;
      throw world.violated('availability', text, stuck.node);
    } while (world.now < settledMs || checked.some(({ completedMs }) => completedMs < settledMs));
    stop.abort();

    const { verdict, violation } = checkLinearizability(registerModel(), history.operations);
    if (verdict !== 'linearizable')
      throw world.violated('linearizability', `${violation?.message}`);
    await checkGrayFailure(network, fault);
    const problems = members.flatMap((id) => network.at(id).status().problems!);
    const links = problems.filter(({ kind }) => kind === 'broken-link');
    return {
      events: world.counts().events,
      checkedCallers: checked.length,
      cutOffCallers: callers.length - checked.length,
      relayedLinks: new Set(links.map(({ message }) => message)).size,
      maxWaitMs: Math.round(Math.max(0, ...checked.map(waitOf))),
    };
  } finally {
    stop.abort();
  }
}

function usesStore({ kind }: Caller): boolean {
  return kind === 'put' || kind === 'get';
}

async function callsOf(
  cluster: ClusterHandle,
  history: History<RegisterInput, RegisterOutput>,
  padding: string,
): Promise<Record<string, () => Promise<unknown>>> {
  const { self } = cluster;
  const [store, queue, limiter] = await Promise.all([
    cluster.store('s', undefined, JSON_VALUES),
    openQueue(cluster, self),
    openRateLimiter(cluster, self, { limit: 1_000, windowMs: 1_000, whenUnavailable: 'deny' }),
  ]);
  let puts = 0;
  return {
    async put() {
      const value = `${self} ${++puts}${padding}`;
      const call = history.call({ kind: 'write', value });
      await store.put('register', value);
      call.returned({});
    },
    async get() {
      const call = history.call({ kind: 'read' });
      call.returned({ value: (await store.get('register'))?.value ?? null });
    },
    key: () => cluster.put(self, 1).then(() => cluster.get(self)),
    lock: () => cluster.lock(self, () => {}),
    job: () => queue.add(1),
    decision: () => limiter.decide('key'),
  };
}

async function keepCalling(
  { world }: Network,
  caller: Caller,
  call: () => Promise<unknown>,
  { firstMs, thinkMs, settledMs }: Record<'firstMs' | 'thinkMs' | 'settledMs', number>,
  stop: AbortSignal,
): Promise<void> {
  const elapse = (ms: number) => new Promise<void>((resolve) => world.after(ms, resolve));
  const node = world.node(caller.node);
  const { handle } = node;
  await elapse(firstMs - world.now);
  while (!stop.aborted && caller.completedMs < settledMs) {
    // A paused process makes no calls, and neither does one that has crashed.
    while (node.paused && !stop.aborted) await elapse(RETRY_MS);
    if (stop.aborted || node.state !== 'running' || node.handle !== handle) return;
    const startMs = world.now;
    caller.waitingSinceMs ??= startMs;
    try {
      await call();
      caller.longestWaitMs = Math.max(caller.longestWaitMs, world.now - caller.waitingSinceMs);
      caller.waitingSinceMs = undefined;
      caller.completedMs = startMs;
    } catch (error) {
      caller.lastError = error;
    }
    const pauseMs = Math.min(thinkMs, Math.max(0, settledMs - world.now));
    await elapse(caller.waitingSinceMs === undefined ? pauseMs : RETRY_MS);
  }
}
