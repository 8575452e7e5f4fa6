/** Counts and blocks outlast restarts. Each rule is a scripted run of three members and one client. */
import assert from 'node:assert/strict';
import type { SharedLimiter } from '@ds/ratelimit';
import type { World } from '@ds/sim';
import type { ClusterHandle, MemberHandle } from '../../src/index.ts';
import * as sharedStateModule from '../../src/services/leader-call-server.ts';
import { openRateLimiter, type SharedLimiterOptions } from '../../src/services.ts';
import { apart, connectSimulated, MEMBERS } from '../simulated-member.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

const DAILY: SharedLimiterOptions = { limit: 20, per: 'day' };
/** They fill several pages. */
const LONG_KEYS = Array.from({ length: 700 }, (_, nth) => `${nth}`.padEnd(1_000));

export class Service implements AsyncDisposable {
  readonly cluster: SimulatedCluster;
  readonly world: World;
  client!: ClusterHandle;
  limiter!: SharedLimiter;

  static async start(policy: SharedLimiterOptions = DAILY, seed = 1): Promise<Service> {
    const service = new Service(seed);
    service.world.addNode('x', (environment) => {
      // As on a real listener, a member that is starting admits no client yet.
      const peers = () =>
        [...environment.transport.peers()].filter(
          (id) => service.world.node(id).state === 'running',
        );
      const transport = { ...apart(environment.transport), peers };
      return connectSimulated(environment, undefined, { transport });
    });
    service.client = await service.cluster.member('x');
    service.limiter = await service.run(openRateLimiter(service.client, 'api', policy));
    return service;
  }

  private constructor(seed: number) {
    this.cluster = new SimulatedCluster({
      options: () => ({ sharedStateModule }),
      world: { seed },
    });
    this.world = this.cluster.world;
  }

  run<T>(work: T | Promise<T>): Promise<T> {
    return this.cluster.run(Promise.resolve(work));
  }

  async leader(): Promise<string> {
    const find = () =>
      MEMBERS.find((id) => {
        const node = this.world.node<MemberHandle>(id);
        return node.state === 'running' && node.handle.status().role === 'leader';
      });
    await this.cluster.until(() => find() !== undefined);
    return find()!;
  }

  async stop(id: string): Promise<void> {
    const member = await this.cluster.member(id);
    Object.assign(member, { stop: () => member.close() });
    await this.world.stop(id);
  }

  /** Goes on as soon as the member has answered a read. */
  async restart(id: string): Promise<void> {
    await this.stop(id);
    this.world.restart(id);
    await this.run((await this.cluster.member(id)).get('any'));
  }

  /** The leader is last, so that its successor is a member that has just started. */
  async restartAll(): Promise<void> {
    const leader = await this.leader();
    for (const id of [...MEMBERS.filter((it) => it !== leader), leader]) await this.restart(id);
  }

  /** Restarts a member with a long election timeout, so that another one wins the next election. */
  async makeSlowToCampaign(id: string): Promise<void> {
    await this.stop(id);
    const raft = { electionTimeoutMs: 5_000, heartbeatIntervalMs: 100 };
    this.world.restart(id, this.cluster.opener({ raft }));
  }

  async crashLeader(): Promise<void> {
    await this.world.runFor(200);
    this.world.crash(await this.leader());
  }

  async remaining(key = 'ada'): Promise<number> {
    return (await this.run(this.limiter.peek(key, 0))).remaining;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster[Symbol.asyncDispose]();
  }
}

export const RULES: Readonly<Record<string, () => Promise<void>>> = {
  async 'counts and blocks outlast two rolling restarts without a call'() {
    await using service = await Service.start();
    await service.run(service.limiter.decide('ada', 15));
    await service.run(service.limiter.block('eve', 3_600_000));
    await service.restartAll();
    await service.restartAll();
    assert.equal(await service.remaining(), 5);
    assert.equal((await service.run(service.limiter.decide('eve'))).allowed, false);
  },

  async 'a leader that closes hands on its last decisions'() {
    await using service = await Service.start();
    await service.world.runFor(500);
    await service.run(service.limiter.decide('ada', 15));
    await service.stop(await service.leader());
    assert.equal(await service.remaining(), 5);
  },

  async 'a leader that closes waits for followers that have just started'() {
    await using service = await Service.start();
    await service.run(Promise.all(LONG_KEYS.map((key) => service.limiter.decide(key))));
    await service.run(service.limiter.decide('ada', 15));
    await service.world.runFor(500);
    const leader = await service.leader();
    const followers = MEMBERS.filter((id) => id !== leader);
    for (const id of followers) await service.stop(id);
    // The pages then take longer than the transfer of leadership.
    service.world.configureNetwork({ delay: { kind: 'constant', ms: 30 } });
    for (const id of followers) service.world.restart(id);
    for (const id of followers) await service.cluster.member(id);
    await service.stop(leader);
    assert.equal(await service.remaining(), 5);
  },

  async 'the lockout of blockMs outlasts a crash of the leader'() {
    await using service = await Service.start({ limit: 1, per: 'second', blockMs: 3_600_000 });
    await service.world.runFor(500);
    await service.run(service.limiter.decide('eve'));
    await service.run(service.limiter.decide('eve'));
    await service.crashLeader();
    await service.world.runFor(5_000);
    assert((await service.run(service.limiter.decide('eve'))).retryAfterMs > 3_500_000);
  },

  async 'a leader that has just started gets the counts from a follower'() {
    await using service = await Service.start();
    const { world } = service;
    await service.run(service.limiter.decide('ada', 15));
    const leader = await service.leader();
    const [fresh, holder] = MEMBERS.filter((id) => id !== leader) as [string, string];
    // The holder returns with a copy, and is slow to campaign.
    await service.makeSlowToCampaign(holder);
    await world.runFor(3_000);
    await service.stop(fresh);
    await service.crashLeader();
    world.restart(fresh);
    assert.equal(await service.leader(), fresh);
    assert.equal(await service.remaining(), 5);
  },

  async 'a leader that was cut off gets the counts and blocks that it has missed'() {
    await using service = await Service.start();
    const { world, limiter } = service;
    const leader = await service.leader();
    const [behind, holder] = MEMBERS.filter((id) => id !== leader) as [string, string];
    await service.makeSlowToCampaign(holder);
    await world.runFor(5_000);

    world.partition([[behind], [leader, holder, 'x']]);
    await service.run(limiter.decide('ada', 15));
    await service.run(limiter.block('eve', 3_600_000));
    await service.crashLeader();
    world.heal();
    assert.equal(await service.leader(), behind);
    assert.deepEqual([await service.remaining(), await service.remaining('eve')], [5, 0]);
  },

  async 'a deposed leader with more changes does not erase the counts of its successor'() {
    await using service = await Service.start();
    const { world, limiter } = service;
    const deposed = await service.leader();
    const local = await service.run(
      openRateLimiter(await service.cluster.member(deposed), 'api', DAILY),
    );
    await world.runFor(1_000);

    world.partition([[deposed], [...MEMBERS.filter((id) => id !== deposed), 'x']]);
    await service.run(Promise.all(Array.from({ length: 20 }, () => local.decide('bob'))));
    await world.runFor(10_000);
    await service.run(limiter.decide('ada', 15));
    await service.run(limiter.block('eve', 3_600_000));
    await service.crashLeader();
    world.heal();
    assert.deepEqual([await service.remaining(), await service.remaining('eve')], [5, 0]);
  },

  async 'a leader that is cut off as soon as it is elected erases no counts'() {
    await using service = await Service.start();
    const { world, limiter } = service;
    const leader = await service.leader();
    const [behind, holder] = MEMBERS.filter((id) => id !== leader) as [string, string];
    await service.makeSlowToCampaign(holder);
    await world.runFor(5_000);

    world.partition([[behind], [leader, holder, 'x']]);
    await service.run(limiter.decide('ada', 15));
    await service.crashLeader();
    world.heal();
    assert.equal(await service.leader(), behind);
    world.partition([[behind], [holder, 'x']]);
    await world.runFor(10_000);
    world.heal();
    await service.leader();
    assert.equal(await service.remaining(), 5);
  },

  async 'a leader that has lost its majority keeps the counts that a follower has missed'() {
    await using service = await Service.start();
    const { world, limiter } = service;
    const leader = await service.leader();
    const [behind, other] = MEMBERS.filter((id) => id !== leader) as [string, string];
    await world.runFor(1_000);

    world.partition([[behind], [leader, other, 'x']]);
    await service.run(limiter.decide('ada', 15));
    world.crash(other);
    await world.runFor(10_000);
    world.heal();
    await service.leader();
    assert.equal(await service.remaining(), 5);
  },

  async 'followers catch up with the requests and resets that they have missed'() {
    await using service = await Service.start();
    const { world, limiter } = service;
    await service.run(limiter.decide('eve', 20));
    const leader = await service.leader();
    for (const follower of MEMBERS.filter((id) => id !== leader)) {
      await world.runFor(5_000);
      world.partition([[follower], [...MEMBERS.filter((id) => id !== follower), 'x']]);
      await world.runFor(20_000);
      await service.run(limiter.decide('ada', 5));
      await service.run(limiter.reset('eve'));
      await world.runFor(500);
      world.heal();
    }
    await world.runFor(10_000);
    await service.crashLeader();
    assert.deepEqual([await service.remaining(), await service.remaining('eve')], [10, 20]);
  },

  async 'a copy of many pages counts each concurrent request once'() {
    await using service = await Service.start({ ...DAILY, algorithm: 'fixed-window' });
    const { world, limiter } = service;
    await service.run(Promise.all(LONG_KEYS.map((key) => limiter.decide(key))));
    // Each follower connects amid a steady flow of requests for the last key.
    const leader = await service.leader();
    let used = 0;
    for (const follower of MEMBERS.filter((id) => id !== leader)) {
      await service.stop(follower);
      world.restart(follower);
      for (const endMs = world.now + 1_500; world.now < endMs; used += 1) {
        await service.run(limiter.decide('last', { limit: 5_000 }));
      }
    }
    await service.crashLeader();
    const left = await service.run(Promise.all(LONG_KEYS.map((key) => limiter.peek(key, 0))));
    assert.deepEqual(new Set(left.map(({ remaining }) => remaining)), new Set([19]));
    const { remaining } = await service.run(limiter.peek('last', { cost: 0, limit: 5_000 }));
    assert.equal(remaining, 5_000 - used);
  },
};
