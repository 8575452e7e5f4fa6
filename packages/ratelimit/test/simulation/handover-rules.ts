/** Counts follow their keys. Each rule is a scripted run of three nodes and one web process. */
import assert from 'node:assert/strict';
import { HashRing } from '@ds/hashring';
import { type NetworkOptions, World } from '@ds/sim';
import { DistributedLimiter, serveLimiters } from '../../src/distributed.ts';

const NODES = ['a', 'b', 'c'];
const LEASE_MS = 2_000;
const LIMIT = 1_000;
const FIRST_RING = new HashRing({ epoch: 1, nodes: NODES });

const keysOf = (owner: string, count: number): string[] =>
  Array.from({ length: 5 * count + 20 }, (_, n) => `key ${n}`)
    .filter((key) => FIRST_RING.ownerOf(key).node === owner)
    .slice(0, count);
const KEY = keysOf('a', 1)[0]!;

interface Settings {
  readonly per?: 'minute' | 'day';
  readonly maxKeys?: number;
  readonly network?: Partial<NetworkOptions>;
}

class Service implements AsyncDisposable {
  readonly world: World;
  ring = FIRST_RING;
  /** The rings of the processes that lag. */
  readonly lagging = new Map<string, HashRing>();

  static async start(settings: Settings = {}): Promise<Service> {
    const service = new Service(settings);
    await service.world.runFor(LEASE_MS + 100);
    return service;
  }

  private constructor({ per = 'day', maxKeys = 100_000, network = {} }: Settings) {
    this.world = new World({ seed: 1, network });
    for (const id of [...NODES, 'web', 'web2']) {
      this.world.addNode(id, ({ transport, clock, random }) => {
        const view = () => this.lagging.get(id) ?? this.ring;
        const ports = { transport, clock, random, view, leaseMs: LEASE_MS, onProblem() {} };
        if (!NODES.includes(id)) {
          return new DistributedLimiter({ ...ports, name: 'api', limit: LIMIT, per });
        }
        const { close } = serveLimiters({ ...ports, maxKeys });
        return { stop: close };
      });
    }
  }

  move(...nodes: string[]): void {
    this.ring = new HashRing({ epoch: this.ring.epoch + 1, nodes });
  }

  limiter(id = 'web'): DistributedLimiter {
    return this.world.node<DistributedLimiter>(id).handle;
  }

  async settle<Result>(call: Result | Promise<Result>): Promise<Result> {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => (isSettled = true));
    await this.world.runUntil(() => isSettled, { withinMs: 60_000 });
    return call;
  }

  async use(cost: number, keys = [KEY]): Promise<void> {
    const decisions = await this.settle(
      Promise.all(keys.map((key) => this.limiter().decide(key, cost))),
    );
    assert(decisions.every(({ allowed }) => allowed));
  }

  /** Asks the owner, through the process that has made no call. */
  async used(keys = [KEY]): Promise<number[]> {
    const calls = keys.map((key) => this.limiter('web2').decide(key, 0));
    return (await this.settle(Promise.all(calls))).map(({ remaining }) => LIMIT - remaining);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.world.close();
  }
}

export async function shortPeriodMoves(): Promise<void> {
  await using service = await Service.start({ per: 'minute' });
  await service.use(900);
  service.move('b', 'c');
  const startMs = service.world.now;
  const [used] = await service.used();
  assert(used! > 850, `${used} tokens are used`);
  assert(service.world.now - startMs < LEASE_MS / 4, 'the new owner has not waited');
}

export async function unspentTokensReturn(): Promise<void> {
  await using service = await Service.start();
  for (let call = 0; call < 3; call += 1) await service.use(1);
  await service.world.runFor(100);
  assert(service.limiter().status().leased > 0);
  service.move('b', 'c');
  assert.deepEqual(await service.used(), [3]);
}

/** When the key moves, its successor's copy is still the one from before the refund. */
export async function refundOutlivesOlderCopy(): Promise<void> {
  await using service = await Service.start();
  await service.use(500);
  await service.world.runFor(1_500);
  await service.settle(service.limiter().refund(KEY, 400));
  service.move('b', 'c');
  assert.deepEqual(await service.used(), [100]);
}

/** While `a` is out, the third node gets a copy, which the refund does not reach. */
export async function fullRefundOutlivesLeftoverCopy(): Promise<void> {
  await using service = await Service.start();
  const { world } = service;
  await service.use(500);
  for (const nodes of [['b', 'c'], NODES]) {
    service.move(...nodes);
    await world.runFor(2 * LEASE_MS);
  }
  await service.settle(service.limiter().refund(KEY, 500));
  await world.runFor(3 * LEASE_MS);
  // New keys free the slots that have no usage, on the owner and on its successor.
  await service.use(1, keysOf('a', 20).slice(1));
  await world.runFor(1_500);

  for (const nodes of [['a', 'b'], ['a', 'c'], ['b', 'c'], NODES]) {
    service.move(...nodes);
    await world.runFor(2 * LEASE_MS);
    assert.deepEqual(await service.used(), [0]);
  }
}

export async function crashForgetsOneSecond(): Promise<void> {
  await using service = await Service.start();
  await service.use(500);
  await service.world.runFor(1_050);
  service.world.crash('a');
  service.move('b', 'c');
  assert.deepEqual(await service.used(), [500]);
}

/** Each new key frees the slots of those before it, which have no usage until their penalty arrives. */
export async function crashForgetsNoPenalty(): Promise<void> {
  await using service = await Service.start();
  const keys = keysOf('a', 20);
  await service.settle(Promise.all(keys.map((key) => service.limiter().penalize(key, 500))));
  await service.world.runFor(1_500);
  service.world.crash('a');
  service.move('b', 'c');
  assert.deepEqual(new Set(await service.used(keys)), new Set([500]));
}

/** A call without a cost gives its key a slot, but no pace. There are enough keys for the table to grow. */
export async function unusedBucketSpoilsNoCopies(event: 'crash' | 'move' = 'move'): Promise<void> {
  await using service = await Service.start();
  const keys = keysOf('a', 300);
  const unused = keys.pop()!;
  await service.settle(service.limiter().decide(keys.pop()!, { cost: 1, limit: 2 * LIMIT }));
  await service.use(500, keys);
  await service.use(0, [unused]);
  await service.world.runFor(1_500);
  if (event === 'crash') service.world.crash('a');
  service.move('b', 'c');
  assert.deepEqual(new Set(await service.used(keys)), new Set([500]));
}

/** The ring does not change. */
export async function restartedOwnerPulls(): Promise<void> {
  await using service = await Service.start();
  await service.use(500);
  await service.world.stop('a');
  await service.world.runFor(100);
  service.world.restart('a');
  assert.deepEqual(await service.used(), [500]);
}

export async function successorCatchesUp(): Promise<void> {
  await using service = await Service.start();
  const { world } = service;
  world.partition([['a'], ['b', 'c']]);
  await service.use(500);
  await world.runFor(5_000);
  world.heal();
  await world.runFor(1_000);
  world.crash('a');
  service.move('b', 'c');
  assert.deepEqual(await service.used(), [500]);
}

/** `a` has made many changes that nobody else has seen, so only the epoch shows that its count is older. */
export async function returningOwnerYields(): Promise<void> {
  await using service = await Service.start();
  const { world } = service;
  world.partition([['a'], ['b', 'c']]);
  await service.use(1, keysOf('a', 50).reverse());
  await world.runFor(2_000);
  service.move('b', 'c');
  await service.use(700);
  await world.runFor(1_500);
  world.heal();
  await world.runFor(1_000);
  service.move(...NODES);
  assert.deepEqual(await service.used(), [700]);
}

/** The previous owner still has its view, and `web` with it. */
export async function laggingOwnerIsAwaited(): Promise<void> {
  await using service = await Service.start();
  const { world, lagging } = service;
  for (const id of ['a', 'web']) lagging.set(id, service.ring);
  service.move('b', 'c');
  const early = service.limiter('web2').decide(KEY, LIMIT);
  await world.runFor(LEASE_MS / 4);
  await service.use(LIMIT);
  lagging.clear();
  assert.equal((await service.settle(early)).allowed, false);
}

/** Likewise, while a second change gives the key to a node that does not ask `a`. */
export async function ownerOfAnEarlierViewIsAwaited(): Promise<void> {
  await using service = await Service.start();
  const { world, lagging } = service;
  for (const id of ['a', 'web']) lagging.set(id, service.ring);
  service.move('b');
  await service.settle(service.limiter('web2').decide('other', LIMIT + 1));
  void service.limiter('web2').decide('other');
  await world.runFor(LEASE_MS / 2);
  service.move('c');

  let isDecided = false;
  void Promise.resolve(service.limiter('web2').decide(KEY)).then(() => (isDecided = true));
  await world.runFor(LEASE_MS / 4);
  assert.equal(isDecided, false);
  lagging.clear();
  await world.runFor(2 * LEASE_MS);
}

/** The pages take longer than `leaseMs`, and the node that gets them has no copies. */
export async function manyPagesAreAwaited(): Promise<void> {
  const network = { maxMessageBytes: 2 ** 14, delay: { kind: 'constant', ms: 150 } } as const;
  await using service = await Service.start({ network });
  const { world } = service;
  service.move('a');
  await world.runFor(2 * LEASE_MS);
  const keys = Array.from({ length: 100 }, (_, n) => String(n).padEnd(300, '.'));
  await service.use(500, keys);
  await world.runFor(LEASE_MS);
  service.move('b');
  assert.deepEqual(await service.used(keys.slice(-1)), [500]);
}

export async function copiesEvictNoKeys(): Promise<void> {
  await using service = await Service.start({ maxKeys: 20 });
  const keys = NODES.flatMap((node) => keysOf(node, 15));
  await service.use(500, keys);
  await service.world.runFor(1_500);
  assert.deepEqual(new Set(await service.used(keys)), new Set([500]));
}
