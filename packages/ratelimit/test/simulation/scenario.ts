/**
 * One seeded run of a limit shared by four nodes. Nodes crash, pause and are partitioned; messages
 * are lost, duplicated and delayed; clocks are skewed; and the key changes owners.
 *
 * The checker sees only the times of allowed requests and the number of tokens on lease.
 */
import { type Clock, sleep } from '@ds/clock';
import {
  chaos,
  drawFaults,
  drawInteger,
  type Faults,
  type NodeEnvironment,
  seededRandom,
  skewClocks,
  World,
} from '@ds/sim';
import { DistributedLimiter, RateLimitError } from '../../src/distributed.ts';
import { REMEMBERED_LEASES } from '../../src/leases/messages.ts';
import { BoundChecker, type Rule } from './checker.ts';
import { tap, type Wire } from './wire.ts';

const NODES = ['a', 'b', 'c', 'd'];
const KEY = 'hot';
const LEASE_MS = 300;
const CHAOS_MS = 6_000;
const CALM_MS = 4_000;
/** At a low rate, a node may randomly go without a token for a long time. */
const MAX_CALM_MS = 120_000;

const CALM = {
  crashEveryMs: Number.POSITIVE_INFINITY,
  pauseEveryMs: Number.POSITIVE_INFINITY,
  partitionEveryMs: Number.POSITIVE_INFINITY,
};

/** A bug that is planted through a port. The others are patches; see ../planted.ts. */
export interface Planted {
  /** Buckets refill by the wall clock. */
  readonly usesWallClock?: boolean;
}

export interface LeasesRun {
  readonly allowed: number;
  readonly refused: number;
  readonly unavailable: number;
  readonly refunds: number;
  readonly owners: number;
  readonly crashes: number;
  readonly messages: number;
  readonly maxOnLease: number;
}

export async function runLeases(seed: number, planted: Planted = {}): Promise<LeasesRun> {
  const story = drawStory(seed);
  const { faults, isSteady, random } = story;
  const world = new World({ seed, network: story.network });
  const views = new Views(world, random);
  const group = new Group(world, views, story, planted);
  try {
    for (const id of NODES) world.addNode(id, (environment) => void group.beClient(environment));
    skewClocks(world, faults.clocks);
    if (!isSteady) views.changeUntil(CHAOS_MS, () => group.checker.opened());
    const storm = isSteady ? { ...CALM, clockEveryMs: 300 } : faults.chaos;
    chaos(world, { ...storm, nodes: NODES, durationMs: CHAOS_MS });
    await world.runFor(CHAOS_MS + 2_000);
    group.served.clear();
    const calmFrom = world.now;
    do await world.runFor(CALM_MS);
    while (group.served.size < NODES.length && world.now - calmFrom < MAX_CALM_MS);
    group.checker.check(world.now);
    if (group.served.size < NODES.length) {
      throw new Error(`only ${[...group.served].join()} were served after the faults ended`);
    }
    const { crashes } = world.counts();
    return { ...group.checker.counts(), owners: views.epoch, crashes, messages: group.wire.sent };
  } finally {
    await world.close().catch(() => {});
  }
}

interface Story {
  readonly random: () => number;
  readonly faults: Faults;
  readonly network: Faults['network'];
  readonly isSteady: boolean;
  readonly rule: Rule;
}

function drawStory(seed: number): Story {
  const random = seededRandom(seed, 'story');
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const limit = drawInteger(random, 5, 400);
  // Without crashes and losses the limit stays saturated, which exposes small excesses.
  const isSteady = random() < 0.4;
  // A small burst makes the bound tight, and a large one allows large leases.
  const mostAtOnce = !isSteady && random() < 0.6 ? Math.ceil(limit / 20) : 2 * limit;
  const burst = drawInteger(random, 1, mostAtOnce);
  const newOwner = isSteady || random() < 0.7 ? 'empty' : 'full';
  const sound = { duplicate: 0, loss: 0, bytesPerMs: Number.POSITIVE_INFINITY };
  const network = isSteady ? { ...faults.network, ...sound } : faults.network;
  const rule: Rule = { limit, windowMs: 1_000, burst, newOwner, opensAtMs: 0.998 * LEASE_MS };
  return { random, faults, network, isSteady, rule };
}

/** The processes that share the limit, and their callers. */
class Group {
  readonly checker: BoundChecker;
  readonly wire: Wire;
  /** Nodes that recently allowed a request. */
  readonly served = new Set<string>();
  readonly #world: World;
  readonly #views: Views;
  readonly #story: Story;
  readonly #planted: Planted;
  readonly #limiters = new Map<string, DistributedLimiter>();

  constructor(world: World, views: Views, story: Story, planted: Planted) {
    this.#world = world;
    this.#views = views;
    this.#story = story;
    this.#planted = planted;
    this.checker = new BoundChecker(story.rule);
    const doublesRests = story.isSteady;
    this.wire = {
      world,
      inFlight: new Map(),
      keptMs: (REMEMBERED_LEASES + 1) * LEASE_MS,
      doublesRests,
      sent: 0,
    };
  }

  async beClient(environment: NodeEnvironment): Promise<never> {
    const { clock, random, self } = environment;
    const limiter = this.#open(environment);
    const tide = new Tide(environment);
    const pauseMs = 1 + random() * 10;
    for (;;) {
      const cost = Math.min(this.#story.rule.burst, drawInteger(random, 1, 3));
      if (await this.#ask(limiter, cost)) {
        this.served.add(self);
        if (random() < 0.2) void this.#changeItsMind(limiter, cost, environment);
      }
      await sleep(clock, (tide.isLow ? 100 : pauseMs) * random());
    }
  }

  #open({ clock, transport, random, self }: NodeEnvironment): DistributedLimiter {
    const { limit, windowMs, burst, newOwner } = this.#story.rule;
    const limiter = new DistributedLimiter({
      name: 'api',
      limit,
      windowMs,
      burst,
      newOwner,
      random,
      leaseMs: LEASE_MS,
      timeoutMs: 400,
      transport: tap(transport, this.wire),
      clock: this.#planted.usesWallClock ? byTheWall(clock) : clock,
      whenUnavailable: 'deny',
      onProblem: () => {},
      ownerOf: () => this.#views.ownerFor(self),
    });
    this.#limiters.set(self, limiter);
    this.checker.opened();
    return limiter;
  }

  async #ask(limiter: DistributedLimiter, cost: number): Promise<boolean> {
    try {
      const { allowed } = await limiter.decide(KEY, cost);
      this.checker.decided(this.#world.now, allowed ? cost : 0, this.#onLease());
      return allowed;
    } catch (error) {
      if (!(error instanceof RateLimitError)) throw error;
      this.checker.unavailable += 1;
      return false;
    }
  }

  /** Refunds or penalizes a request, immediately or after its lease has expired. */
  async #changeItsMind(
    limiter: DistributedLimiter,
    cost: number,
    { clock, random }: NodeEnvironment,
  ): Promise<void> {
    await sleep(clock, random() < 0.5 ? 0 : 2 * LEASE_MS * random());
    try {
      if (random() < 0.1) return await limiter.penalize(KEY, cost);
      await limiter.refund(KEY, cost);
      this.checker.refunded(this.#world.now, cost, this.#onLease());
    } catch (error) {
      if (!(error instanceof RateLimitError)) throw error;
    }
  }

  #onLease(): number {
    let sum = inFlight(this.wire);
    for (const [id, limiter] of this.#limiters) {
      if (this.#world.node(id).state !== 'crashed') sum += limiter.status().leased;
    }
    return sum;
  }
}

/** A clock whose monotonic time follows the wall clock's forward moves. */
function byTheWall(clock: Clock): Clock {
  let last = 0;
  return {
    now: () => clock.now(),
    monotonic: () => {
      last = Math.max(last, clock.now());
      return last;
    },
    setTimer: (delayMs, fire) => clock.setTimer(delayMs, fire),
  };
}

/** Leased tokens that are still in transit. */
function inFlight({ inFlight, world, keptMs }: Wire): number {
  let sum = 0;
  for (const { tokens, atMs } of inFlight.values()) if (world.now - atMs < keptMs) sum += tokens;
  return sum;
}

/** Alternates a node between busy and idle phases, so that its leases are returned. */
class Tide {
  isLow = false;

  constructor({ clock, random }: NodeEnvironment) {
    const turn = (): void => {
      this.isLow = !this.isLow;
      clock.setTimer(20 + 400 * random(), turn);
    };
    turn();
  }
}

/** Each node's view of the key's owner. All learn of a change within half a lease. */
class Views {
  epoch = 1;
  readonly #known = new Map<string, { readonly node: string; readonly epoch: number }>();
  readonly #world: World;
  readonly #random: () => number;

  constructor(world: World, random: () => number) {
    this.#world = world;
    this.#random = random;
    for (const id of NODES) this.#known.set(id, { node: NODES[0]!, epoch: 1 });
  }

  ownerFor(id: string): { readonly node: string; readonly epoch: number } {
    return this.#known.get(id)!;
  }

  changeUntil(endMs: number, changed: () => void): void {
    const everyMs = 300 + 3_000 * this.#random();
    const change = (): void => {
      if (this.#world.now > endMs) return;
      this.epoch += 1;
      changed();
      const owner = { node: NODES[Math.floor(this.#random() * NODES.length)]!, epoch: this.epoch };
      for (const id of NODES) {
        this.#world.after((this.#random() * 0.98 * LEASE_MS) / 2, () => {
          if (owner.epoch > this.#known.get(id)!.epoch) this.#known.set(id, owner);
        });
      }
      this.#world.after(2 * everyMs * this.#random(), change);
    };
    this.#world.after(everyMs, change);
  }
}
