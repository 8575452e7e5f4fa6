/**
 * One deploy of a ring whose cache and limiter serve two web processes. Every node is restarted, and a
 * node may be added or retired. The order in which the nodes open and close their parts is generated.
 *
 * 1. No read returns a value older than a deletion that had resolved when it started.
 * 2. In a clean deploy, no call fails or takes over a second.
 * 3. In a clean deploy, each key gets exactly its daily limit, although its leases are only partly spent,
 *    and some calls are refunded.
 *
 * In a faulty deploy, links are cut, processes are paused and nodes are killed meanwhile.
 */
import { ClusterCache } from '@ds/cache/cluster';
import { sleep } from '@ds/clock';
import { connectRing, openRing, type Ring } from '@ds/raft/ring';
import { DistributedLimiter, serveLimiters } from '@ds/ratelimit/distributed';
import { type NodeEnvironment, World } from '@ds/sim';

const FOUNDERS = ['a', 'b', 'c'];
const WEB = ['web1', 'web2'];
const DAILY = { name: 'daily', limit: 60, per: 'day' } as const;
const MAX_CALL_MS = 1_000;
const OUTAGE = /^(CACHE_NOT_INVALIDATED|RATELIMIT_UNAVAILABLE)$/;

export interface DeployRun {
  readonly stops: number;
  readonly kills: number;
  readonly hits: number;
  readonly deletions: number;
  readonly decisions: number;
  readonly events: number;
}

interface RunningNode {
  readonly ring: Ring;
  stop(): Promise<void>;
}

export async function runDeploy(seed: number, kind: 'clean' | 'faulty'): Promise<DeployRun> {
  const deploy = new Deploy(seed, kind === 'clean');
  try {
    return await deploy.run();
  } finally {
    await deploy.close();
  }
}

class Deploy {
  readonly #world: World;
  readonly #random: () => number;
  readonly #isClean: boolean;
  readonly #keys: readonly string[];
  readonly #database = new Map<string, number>();
  readonly #deleted = new Map<string, number>();
  readonly #used = new Map<string, number>();
  readonly #violations: string[] = [];
  readonly #counts = { stops: 0, kills: 0, hits: 0, deletions: 0, decisions: 0 };
  #phase: 'founding' | 'deploying' | 'draining' = 'founding';

  constructor(seed: number, isClean: boolean) {
    this.#world = new World({ seed });
    this.#random = this.#world.fork('deploy');
    this.#isClean = isClean;
    this.#keys = [0, 1, 2, 3].map((n) => `key ${seed} ${n}`);
  }

  async run(): Promise<DeployRun> {
    const world = this.#world;
    for (const id of FOUNDERS) world.addNode(id, (ports) => this.#openNode(ports));
    for (const id of WEB) world.addNode(id, (ports) => this.#openWeb(ports));
    // The first owners have no predecessors, and wait for whole leases.
    await world.runFor(6_500);
    this.#phase = 'deploying';
    await world.runFor(500);

    const change = this.#pick(['none', 'add', 'replace']);
    for (const id of FOUNDERS) await this.#restart(id);
    if (change !== 'none') await this.#add('d');
    if (change === 'replace') await this.#retire(this.#pick(FOUNDERS));
    if (this.#isClean) await this.#checkLimits();

    if (this.#violations.length > 0) throw new Error(this.#violations[0]);
    return { ...this.#counts, events: world.counts().events };
  }

  close(): Promise<void> {
    for (const { id, state } of this.#world.nodes) if (state === 'running') this.#world.crash(id);
    return this.#world.close();
  }

  async #openNode(environment: NodeEnvironment): Promise<RunningNode> {
    const { transport, fileSystem, clock, random } = environment;
    const ports = { transport, clock, random, onProblem() {} };
    const founding = { members: FOUNDERS, bootstrap: this.#phase === 'founding' };
    const disk = { fileSystem, directory: 'ring', segmentBytes: 4_096 };
    const ring = await openRing({ ...ports, ...founding, ...disk, heartbeatIntervalMs: 200 });
    // A journal waits like this.
    if (this.#random() < 0.5) await ring.ready();

    const { view } = ring;
    const cache = new ClusterCache<number>({ ...ports, view, maxEntries: 100 });
    const limiter =
      this.#random() < 0.5
        ? serveLimiters({ ...ports, view })
        : new DistributedLimiter({ ...ports, view, ...DAILY });
    const parts = [cache, limiter, ring].map((part) => ({ part, rank: this.#random() }));

    let isOpen = true;
    this.#repeat(environment, 300, async () => isOpen && this.#read(cache));
    const stop = async (): Promise<void> => {
      isOpen = false;
      for (const { part } of parts.toSorted((one, other) => one.rank - other.rank)) {
        await part.close();
        // Other parts may close in between, such as sagas with running steps.
        if (part !== ring && this.#random() < 0.1) await sleep(clock, 4_000 * this.#random());
      }
    };
    return { ring, stop };
  }

  async #openWeb(environment: NodeEnvironment): Promise<DistributedLimiter> {
    const { transport, clock, random } = environment;
    const ports = { transport, clock, random, onProblem() {} };
    const { view } = await connectRing({ ...ports, members: FOUNDERS });
    const cache = new ClusterCache<number>({ ...ports, view, maxEntries: 100 });
    const limiter = new DistributedLimiter({ ...ports, view, ...DAILY });

    this.#repeat(environment, 100, () => this.#read(cache));
    this.#repeat(environment, 300, () => this.#write(cache));
    this.#repeat(environment, 400, () => this.#decide(limiter));
    return limiter;
  }

  /** Starts calls at random intervals, without waiting for their ends. */
  #repeat({ clock, random }: NodeEnvironment, meanMs: number, call: () => Promise<unknown>): void {
    const next = (): void => {
      clock.setTimer(2 * meanMs * random(), next);
      if (this.#phase !== 'deploying') return;
      const startMs = this.#world.now;
      const ended = (): void => {
        const tookMs = this.#world.now - startMs;
        if (!this.#isClean || tookMs <= MAX_CALL_MS) return;
        this.#violations.push(`latency: ${call} took ${tookMs} ms from ${startMs} on`);
      };
      call().then(ended, (error) => {
        if (this.#isClean || !OUTAGE.test(error.code)) this.#violations.push(`call: ${error}`);
      });
    };
    next();
  }

  async #read(cache: ClusterCache<number>): Promise<void> {
    const judge = (key: string, value: number | undefined, oldest: number): void => {
      if (value === undefined || value >= oldest) return;
      this.#violations.push(`cache: read ${value} of '${key}' after the deletion for ${oldest}`);
    };
    for (const key of this.#keys) {
      const value = cache.get(key);
      if (value !== undefined) this.#counts.hits += 1;
      judge(key, value, this.#deleted.get(key) ?? 0);
    }

    const key = this.#pick(this.#keys);
    const oldest = this.#deleted.get(key) ?? 0;
    judge(key, await cache.fetch(key, () => this.#database.get(key) ?? 0, { tags: [key] }), oldest);
  }

  async #write(cache: ClusterCache<number>): Promise<void> {
    const key = this.#pick(this.#keys);
    const value = (this.#database.get(key) ?? 0) + 1;
    this.#database.set(key, value);
    await (this.#random() < 0.8 ? cache.delete(key) : cache.deleteTag(key));
    this.#counts.deletions += 1;
    this.#deleted.set(key, Math.max(value, this.#deleted.get(key) ?? 0));
  }

  async #decide(limiter: DistributedLimiter): Promise<void> {
    const key = this.#pick(this.#keys);
    const { allowed } = await limiter.decide(key);
    this.#counts.decisions += 1;
    if (allowed && this.#random() < 0.2) await limiter.refund(key);
    else if (allowed) this.#used.set(key, (this.#used.get(key) ?? 0) + 1);
  }

  async #restart(id: string): Promise<void> {
    const world = this.#world;
    this.#injectFault(id);
    if (!this.#isClean && this.#random() < 0.2) {
      world.crash(id, { disk: 'process' });
      this.#counts.kills += 1;
    } else {
      await world.stop(id);
      this.#counts.stops += 1;
    }
    await world.runFor(this.#pick([100, 500, 3_000]));
    world.restart(id);
    await this.#untilServing(id);
  }

  async #add(id: string): Promise<void> {
    this.#injectFault(this.#pick(FOUNDERS));
    this.#world.addNode(id, (ports) => this.#openNode(ports));
    await this.#untilServing(id);
  }

  async #retire(id: string): Promise<void> {
    const world = this.#world;
    this.#injectFault(id);
    let isRemoved = false;
    const { ring } = world.node<RunningNode>('d').handle;
    void ring.remove(id).then(() => (isRemoved = true));
    await world.runUntil(() => isRemoved, { withinMs: 60_000 });
    await world.stop(id);
    await world.runFor(1_000);
  }

  /** Waits as an operator does, until the node has keys, and a moment longer. */
  async #untilServing(id: string): Promise<void> {
    const world = this.#world;
    this.#injectFault(id);
    const isServing = (): boolean => {
      const node = world.node<RunningNode>(id);
      return (
        node.state === 'running' &&
        node.handle.ring.view()?.nodes.some((it) => it.id === id) === true
      );
    };
    await world.runUntil(isServing, { withinMs: 60_000 });
    await world.runFor(500 + 1_000 * this.#random());
  }

  /** Starts a fault soon, which concerns `id` or a web process, and ends it after up to 5 s. */
  #injectFault(id: string): void {
    if (this.#isClean) return;
    const world = this.#world;
    const web = this.#pick(WEB);
    const other = this.#pick(FOUNDERS.filter((it) => it !== id));
    const [from, to] = this.#pick([
      [id, web],
      [web, id],
      [id, other],
      [other, id],
      [other, web],
    ]);
    const isPause = this.#random() < 0.25;

    const startMs = this.#pick([500, 3_500]) * this.#random();
    world.after(startMs, () => (isPause ? world.pause(web) : world.block(from!, to!)));
    world.after(startMs + 5_000 * this.#random(), () =>
      isPause ? world.resume(web) : world.heal(),
    );
  }

  /** Once all leases are back, each key must have exactly the rest of its limit. */
  async #checkLimits(): Promise<void> {
    const world = this.#world;
    this.#phase = 'draining';
    await world.runFor(2_500);

    const limiter = world.node<DistributedLimiter>(WEB[0]!).handle;
    for (const key of this.#keys) {
      const isAllowed = async (cost: number): Promise<boolean> => {
        let allowed: boolean | undefined;
        void Promise.resolve(limiter.decide(key, cost)).then((it) => (allowed = it.allowed));
        await world.runUntil(() => allowed !== undefined, { withinMs: MAX_CALL_MS });
        return allowed!;
      };
      const left = DAILY.limit - (this.#used.get(key) ?? 0);
      if (!(await isAllowed(left))) this.#violations.push(`ratelimit: '${key}' has lost tokens`);
      if (await isAllowed(1)) this.#violations.push(`ratelimit: '${key}' exceeds its limit`);
    }
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)]!;
  }
}
