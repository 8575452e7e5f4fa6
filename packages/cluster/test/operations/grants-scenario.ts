/**
 * One seeded run of an operator's commands under a service with a named token. The service leads a
 * job, takes a lock, works on a queue, consumes a topic, runs sagas, writes a store, and follows keys,
 * a topic, a store and its change feed. At random moments the operator removes and restores its
 * grants, runs the commands of commands.ts, and applies the remedies for disks that are all full. Each
 * run ends with a revocation. It checks:
 *  1. A value that is written while a grant is absent does not reach the service meanwhile.
 *  2. A call without its grant fails, and every failure has its true cause.
 *  3. No lock has two holders, and another process soon gets a lock whose grant is gone.
 *  4. Every command succeeds. On full disks every remedy does, and another command may blame the disk.
 *  5. Everything resumes when the grants return, and everything ends after a revocation.
 */
import { openBroker } from '@ds/broker';
import { saga } from '@ds/saga';
import { drawInteger, drawOne, type Random, seededRandom, type World } from '@ds/sim';
import type { ClusterHandle, LockHandle, MemberHandle } from '../../src/index.ts';
import { openQueue, openSagas, openTopic } from '../../src/services.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { MEMBERS } from '../simulated-member.ts';
import { Operator } from '../stores/operator.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';
import { CHANGES, type Command, REQUESTS } from './commands.ts';
import { codesOf, connectLimited, LEASE_MS } from './limited-client.ts';

const GRANTS = {
  cron: 'write:lock:cron',
  report: 'write:lock:report',
  keys: 'read:key:config/*',
  topic: 'read:topic:events',
  queue: 'write:queue:jobs',
  saga: 'write:saga:*',
  watch: 'read:store:s:w/',
  feed: 'read:store:s:f/',
  put: 'write:store:s:p/',
} as const;
type Part = keyof typeof GRANTS;
const PARTS = Object.keys(GRANTS) as Part[];
const LOCKS = ['cron', 'report'] as const;

const INDEXES = { byN: { fields: 'n', prefix: 'p/' } };
const TOKEN = { name: 'service' };
const JSON_VALUES = { encoding: 'json' } as const;
const STEPS_PER_RUN = 4;
/** Until every member has applied a change of grants. */
const LAG_MS = 300;
/** A lease ends, and the rival may have to queue behind a waiter that is about to lose its own. */
const TAKEOVER_MS = 5 * LEASE_MS;
const RESUME_MS = 30_000;
/** The default of `ds-cluster`. */
const COMMAND_TIMEOUT_MS = 15_000;
const trip = saga('trip').step('book', { run: () => 'booked', compensate: null });
const quiet = { onError: () => {} };

export interface GrantsRun {
  denials: number;
  takeovers: number;
  fullDisks: number;
  revocations: number;
  commands: number;
  events: number;
}

export type GrantsStep = 'narrow' | 'restore' | 'operate' | 'fillDisks';

/** @param steps replaces the steps that the seed would choose */
export async function runGrants(seed: number, steps?: readonly GrantsStep[]): Promise<GrantsRun> {
  const random = seededRandom(seed, 'grants');
  // The reserves grow with these sizes. With the usual small ones, they would not hold the jobs in flight.
  const options = () => ({
    log: { segmentBytes: 2 ** 18 },
    store: { memtableBytes: 2 ** 17, logPreallocateBytes: 2 ** 16 },
  });
  await using cluster = new SimulatedCluster({ world: { seed }, options });
  const site = new GrantsSite(cluster, random, await cluster.member(drawOne(random, MEMBERS)));
  const others = ['narrow', 'narrow', 'restore', 'operate', 'operate'] as const;
  const drawn: GrantsStep[] = Array.from({ length: STEPS_PER_RUN - 1 }, () =>
    drawOne(random, others),
  );
  // Any two seeds in a row reach full disks.
  if (seed % 2 === 0) drawn[drawInteger(random, 0, drawn.length - 1)] = 'fillDisks';
  try {
    await site.start();
    for (const step of steps ?? (['narrow', ...drawn] as const)) {
      await cluster.world.runFor(drawInteger(random, 0, 1_200));
      await site[step]();
      site.check();
    }
    await site.restore();
    await site.revoke();
  } catch (error) {
    const context = [...site.history, ...cluster.describe().split('\n')].join('\n    ');
    throw new Error(`${(error as Error).message}\n    ${context}`, { cause: error });
  } finally {
    site.stop();
  }
  return { ...site.counts, events: cluster.world.counts().events };
}

class GrantsSite {
  readonly counts = { denials: 0, takeovers: 0, fullDisks: 0, revocations: 0, commands: 0 };
  readonly history: string[] = [];
  readonly #cluster: SimulatedCluster;
  readonly #world: World;
  readonly #random: Random;
  readonly #member: MemberHandle;
  readonly #operator: Operator;
  readonly #stopping = new AbortController();
  /** Since when a grant is certainly absent on every member. */
  readonly #absentSinceMs = new Map<Part, number>();
  /** Until when a grant may have been absent on some member. */
  readonly #doubtfulUntilMs = new Map<Part, number>();
  /** When each activity of the service, or of its rival, last made progress. */
  readonly #progressMs = new Map<string, number>();
  /** The activities that have not ended. */
  readonly #running = new Set<string>();
  readonly #holders = new Map<string, LockHandle>();
  /** Until when a call may fail for lack of space, or because its shard was moving. */
  #disturbedUntilMs = Number.NEGATIVE_INFINITY;
  #isRevoked = false;
  #violation: Error | undefined;
  #serial = 0;

  constructor(cluster: SimulatedCluster, random: Random, member: MemberHandle) {
    this.#cluster = cluster;
    this.#world = cluster.world;
    this.#random = random;
    this.#member = member;
    this.#operator = new Operator(cluster, member.self, 20_000);
  }

  async start(): Promise<void> {
    const [cluster, member] = [this.#cluster, this.#member];
    const definition = { topology: 'raft', changes: true, replicas: 2, indexes: INDEXES } as const;
    const store = await cluster.run(member.store('s', definition, JSON_VALUES));
    const topic = await cluster.run(openTopic<number>(member, 'events', { partitions: 1 }));
    const queue = await cluster.run(openQueue(member, 'jobs', { leaseMs: LEASE_MS }));
    const rival = await cluster.connect('rival');
    const client = await connectLimited(cluster, member, TOKEN.name, Object.values(GRANTS));
    await cluster.run(this.#serve(client));

    // Each value is the time at which its write began.
    const writes = [
      (nowMs: number) => member.put('config/a', nowMs),
      (nowMs: number) => topic.publish({ value: nowMs }),
      (nowMs: number) => store.put('w/a', nowMs),
      (nowMs: number) => store.put('f/a', nowMs),
      (nowMs: number) => queue.add(nowMs),
    ];
    for (const write of writes) void this.#repeat(() => write(this.#world.now).catch(() => {}));
    for (const lock of LOCKS) {
      const work = (held: LockHandle) => this.#hold(`rival's ${lock}`, held, 100);
      // The rival only runs the job that the service has lost.
      const take = async () =>
        (lock === 'report' || this.#absentSinceMs.has(lock) || this.#isRevoked) &&
        (await rival.lock(lock, work).catch(() => {}));
      void this.#repeat(take);
    }
    await this.#awaitProgress('the service starts', [...this.#running], RESUME_MS);
  }

  async narrow(): Promise<void> {
    const present = PARTS.filter((part) => !this.#absentSinceMs.has(part));
    const chosen = drawOne(this.#random, LOCKS);
    const isFirst = this.counts.takeovers === 0;
    const parts = present.filter((part) => this.#random() < 0.35 || (isFirst && part === chosen));
    if (parts.length === 0) return;
    await this.#ungrant(parts);
    const lost = LOCKS.filter((lock) => parts.includes(lock)).map((lock) => `rival's ${lock}`);
    await this.#awaitProgress('no lock is orphaned', lost, TAKEOVER_MS);
    this.counts.takeovers += lost.length;
    await this.#world.runFor(1_200);
  }

  async restore(): Promise<void> {
    const parts = [...this.#absentSinceMs.keys()];
    this.#absentSinceMs.clear();
    if (parts.length > 0) {
      await this.#command('grant', { ...TOKEN, grants: parts.map((part) => GRANTS[part]) });
    }
    for (const part of parts) this.#doubtfulUntilMs.set(part, this.#world.now + LAG_MS);
    await this.#awaitProgress('work resumes when its grant returns', [...this.#running], RESUME_MS);
  }

  async operate(): Promise<void> {
    await this.#disturbing(async () => {
      await this.#apply(drawOne(this.#random, Object.values(REQUESTS)));
      await this.#apply(drawOne(this.#random, Object.values(CHANGES)));
    });
  }

  async fillDisks(): Promise<void> {
    const [cluster, world, member] = [this.#cluster, this.#world, this.#member];
    const name = `runaway${++this.#serial}`;
    const definition = { topology: 'raft', replicas: 2, indexes: INDEXES } as const;
    await this.#command('create', { store: name, definition });
    const { clock, node } = (await storeHostOf(member)).parts;
    const broker = await cluster.run(
      openBroker({ journal: member.journal, clock, random: this.#random }),
    );
    const queue = await cluster.run(broker.queue(name));
    const topic = await cluster.run(broker.topic(name, { partitions: 1 }));
    await cluster.run(topic.publish([{ value: 1 }, { value: 2 }]));
    await this.#disturbing(async () => {
      const disks = MEMBERS.map((id) => world.node(id).disk);
      const isFull = (id: string): boolean =>
        /disk full/.test(`${world.node<MemberHandle>(id).handle.status().raft.problem}`);
      /** A member may make room by compacting its log. One that is full keeps its reserve. */
      const fill = async (): Promise<void> => {
        for (let jobs = 0; !node.isOutOfSpace; jobs += 1) {
          if (jobs === 300) throw world.stalled('the disks do not fill');
          // A member that fills alone spends its reserve, and cannot serve the operator's commands.
          const filling = MEMBERS.filter((id) => id !== member.self || MEMBERS.some(isFull));
          for (const { id, disk } of filling.map((each) => world.node(each))) {
            if (!isFull(id)) disk.configure({ capacityBytes: disk.status().bytes });
          }
          queue.add('x'.repeat(4_000)).catch(() => {});
          await world.runFor(30);
        }
      };
      await fill();
      this.counts.fullDisks += 1;
      await world.runFor(drawInteger(this.#random, 0, 1_200));
      await this.#requestOnFullDisks();
      const part = PARTS.find((each) => !this.#absentSinceMs.has(each));
      const remedies = {
        ungrant: () => part && this.#ungrant([part]),
        drop: () => this.#command('drop', { store: name }),
        'delete a queue': () => cluster.run(broker.deleteQueue(name)),
        'drop an index': () =>
          this.#command('alter', { store: name, changes: { indexes: { byN: null } } }),
        'add a member': () => {
          const added = `new${++this.#serial}`;
          cluster.start(added);
          return this.#command('add-member', { member: added });
        },
        retain: () => cluster.run(topic.retain({ maxRecords: 1 })),
      };
      const [title, remedy] = drawOne(this.#random, Object.entries(remedies));
      await fill();
      this.#note(`the disks are full: ${title}`);
      await remedy();
      for (const disk of disks) disk.configure({ capacityBytes: 2 ** 30 });
      const replicas = () =>
        MEMBERS.flatMap((id) => world.node<MemberHandle>(id).handle.stores.localStatus());
      const hasFullReplica = (): boolean =>
        replicas().some(({ problems }) => problems.some(({ kind }) => kind === 'disk-full'));
      await cluster.until(() => !MEMBERS.some(isFull) && !hasFullReplica());
    });
    await cluster.run(broker.close());
  }

  async revoke(): Promise<void> {
    await this.#world.runFor(drawInteger(this.#random, 0, 1_200));
    this.#isRevoked = true;
    await this.#command('revoke-token', TOKEN);
    this.counts.revocations += 1;
    const rivals = LOCKS.map((lock) => `rival's ${lock}`);
    await this.#awaitProgress('no lock is orphaned', rivals, TAKEOVER_MS);
    await this.#world.reaches(() => this.#running.size === 0, { withinMs: RESUME_MS });
    if (this.#running.size > 0) this.#violated('a revocation ends all work', [...this.#running]);
    this.check();
  }

  check(): void {
    if (this.#violation) throw this.#violation;
  }

  stop(): void {
    this.#stopping.abort();
  }

  async #serve(client: ClusterHandle): Promise<void> {
    const store = await client.store<number | object>('s', undefined, JSON_VALUES);
    const topic = await openTopic<number>(client, 'events');
    const queue = await openQueue<number>(client, 'jobs', { leaseMs: LEASE_MS });
    const sagas = await openSagas(client, [trip], { leaseMs: LEASE_MS });
    const follow = (part: Part, open: () => AsyncIterable<object>): void =>
      this.#calls(part, async () => {
        for await (const item of open()) {
          if ('value' in item) this.#received(part, part, item.value as number);
        }
      });
    follow('keys', () => client.watch('config/'));
    follow('watch', () => store.watch('w/'));
    follow('feed', () => store.changes({ prefix: 'f/' }));
    follow('topic', async function* () {
      for await (const page of topic.read(0, { follow: true })) yield* page;
    });
    this.#calls('cron', () => client.lead('cron', (held) => this.#hold('cron', held, Infinity)));
    this.#calls('report', () => client.lock('report', (held) => this.#hold('report', held, 700)));
    this.#calls('put', () => store.put('p/a', { n: ++this.#serial }));
    this.#calls('saga', async () => {
      const id = `trip ${++this.#serial}`;
      await sagas.start(trip, id);
      await sagas.result(id);
    });
    const worker = queue.work(({ data }) => this.#received('worker', 'queue', data), quiet);
    const consumer = topic.consume(
      'service',
      (messages) => this.#received('consumer', 'topic', messages.at(-1)!.value),
      { ...quiet, sessionTimeoutMs: LEASE_MS },
    );
    for (const [activity, { done }] of Object.entries({ worker, consumer })) {
      this.#running.add(activity);
      const ended = (error?: unknown): void => {
        this.#running.delete(activity);
        if (codesOf(error).at(-1) === 'CLUSTER_UNAUTHENTICATED') return;
        this.#violated('only a revocation ends a worker or consumer', [activity, `${error}`]);
      };
      done.then(ended, ended);
    }
  }

  /** Repeats a call of the service until the revocation, and judges each outcome. */
  #calls(part: Part, call: () => Promise<unknown>): void {
    this.#running.add(part);
    void this.#repeat(async () => {
      if (!this.#running.has(part)) return;
      const startMs = this.#world.now;
      try {
        await call();
        this.#received(part, part, startMs);
      } catch (error) {
        const cause = codesOf(error).at(-1);
        // The locks of a process share one lease.
        const needed = LOCKS.includes(part as never) ? LOCKS : [part];
        const mayLack = needed.some((each) => (this.#doubtfulUntilMs.get(each) ?? -1) >= startMs);
        let isTrue = this.#disturbedUntilMs >= startMs;
        if (cause === 'CLUSTER_UNAUTHENTICATED') isTrue = this.#isRevoked;
        if (cause === 'CLUSTER_PERMISSION_DENIED') isTrue = mayLack || this.#isRevoked;
        if (cause === 'CLUSTER_UNAUTHENTICATED') this.#running.delete(part);
        if (cause === 'CLUSTER_PERMISSION_DENIED') this.counts.denials += 1;
        if (!isTrue)
          this.#violated('a call ends with its true cause', [part, ...codesOf(error), `${error}`]);
      }
    });
  }

  /** @param beganMs when the value was written, or the call was made */
  #received(activity: string, part: Part, beganMs: number): void {
    this.#progressMs.set(activity, this.#world.now);
    if (beganMs < (this.#absentSinceMs.get(part) ?? Infinity)) return;
    this.#violated('nothing is served without its grant', [activity, `began at ${beganMs}`]);
  }

  async #hold(activity: string, held: LockHandle, durationMs: number): Promise<void> {
    const other = this.#holders.get(held.name);
    if (other && !other.signal.aborted) this.#violated('a lock has one holder', [held.name]);
    this.#holders.set(held.name, held);
    const untilMs = this.#world.now + durationMs;
    while (this.#world.now < untilMs && !held.signal.aborted && !this.#stopping.signal.aborted) {
      this.#progressMs.set(activity, this.#world.now);
      await this.#sleep(100);
    }
    if (this.#holders.get(held.name) === held) this.#holders.delete(held.name);
  }

  async #ungrant(parts: readonly Part[]): Promise<void> {
    for (const part of parts) this.#doubtfulUntilMs.set(part, Infinity);
    await this.#command('ungrant', { ...TOKEN, grants: parts.map((part) => GRANTS[part]) });
    for (const part of parts) this.#absentSinceMs.set(part, this.#world.now + LAG_MS);
  }

  /** It succeeds or names the disk, or else `ds-cluster` times out and refers to `status`, which does. */
  async #requestOnFullDisks(): Promise<void> {
    const timeout = new AbortController();
    this.#world.after(COMMAND_TIMEOUT_MS, () => timeout.abort());
    try {
      await this.#apply(drawOne(this.#random, Object.values(REQUESTS)), timeout.signal);
    } catch (error) {
      const told = timeout.signal.aborted ? await this.#operator.problems() : [`${error}`];
      this.#note(told.join('; '));
      if (!told.some((text) => /disk|no space/.test(text))) throw error;
    }
  }

  async #apply(command: Command, signal?: AbortSignal): Promise<void> {
    const [cluster, member, random] = [this.#cluster, this.#member, this.#random];
    const { shards } = (await cluster.run(member.stores.list())).find(({ name }) => name === 's')!;
    const [replica, name] = [drawOne(random, shards[0]!.members), `new${++this.#serial}`];
    await command({
      cluster,
      member,
      random,
      replica,
      name,
      run: (op, given) => this.#command(op, given, signal),
    });
  }

  async #command(...[name, given, signal]: Parameters<Operator['run']>): Promise<void> {
    this.counts.commands += 1;
    this.#note(`${name} ${JSON.stringify(given)}`);
    await this.#operator.run(name, given, signal);
  }

  async #disturbing(work: () => Promise<unknown>): Promise<void> {
    this.#disturbedUntilMs = Infinity;
    await work();
    this.#disturbedUntilMs = this.#world.now + LEASE_MS;
  }

  async #awaitProgress(property: string, activities: string[], withinMs: number): Promise<void> {
    const sinceMs = this.#world.now;
    const idle = () => activities.filter((each) => !(this.#progressMs.get(each)! > sinceMs));
    await this.#world.reaches(() => idle().length === 0 || !!this.#violation, { withinMs });
    if (idle().length > 0) this.#violated(property, idle());
    this.check();
  }

  async #repeat(work: () => Promise<unknown>): Promise<void> {
    while (!this.#stopping.signal.aborted) {
      await work();
      await this.#sleep(drawInteger(this.#random, 300, 900));
    }
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#world.after(ms, resolve));
  }

  #note(event: string): void {
    this.history.push(`${Math.round(this.#world.now)}: ${event}`);
  }

  #violated(property: string, facts: readonly string[]): void {
    if (this.#stopping.signal.aborted) return;
    this.#violation ??= this.#world.violated(property, facts.join(', '));
  }
}
