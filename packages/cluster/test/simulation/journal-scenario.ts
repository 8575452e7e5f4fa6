/**
 * One seeded life of a cluster's journal, through crashes, partitions, pauses, lost messages and
 * changes of leaders, while clients append on every member and followers read. One of the processes
 * is no member.
 *
 * Clients and followers live outside of the machines. A client repeats an append by the ids of its
 * records until it has an answer. One follower reads on at whichever member comes first, and one on
 * each member waits for what is new. In the end all members have one journal, and it is judged by
 * what clients and followers were told:
 *  1. What was acknowledged is there, once, where the client was told; what was refused is not.
 *  2. A follower has seen each record once, in order, and skipped none.
 *  3. Whoever has lost a lock appends nothing under it after its next holder. What is appended
 *     without an id is there once as well.
 *  4. What retention has removed was handled by the follower with a checkpoint.
 */
import { sleep } from '@ds/clock';
import type { Appended, Recorded, StreamWrite } from '@ds/journal';
import { chaos, drawFaults, type NodeEnvironment, seededRandom, skewClocks, World } from '@ds/sim';
import type { Cluster, ClusterClient, ClusterJournal } from '../../src/index.ts';
import type { ClusterMember } from '../../src/member.ts';
import { connectSimulated, endWorld, MEMBERS, openSimulated } from '../simulated-member.ts';

const NO_MEMBER = 'client';
const NODES = [...MEMBERS, NO_MEMBER];
const CHAOS_MS = 5_000;
const SETTLES_WITHIN_MS = 60_000;
/** What retention keeps of its stream. */
const KEPT = 5;
const KEEPER = 'keeper';

export interface JournalRun {
  readonly appends: number;
  /** Appends that had to be repeated. */
  readonly repeated: number;
  readonly conflicts: number;
  readonly removed: number;
  readonly fenced: number;
  readonly crashes: number;
  readonly partitions: number;
  readonly events: number;
}

interface Client {
  readonly name: string;
  made: number;
  pending: { readonly write: StreamWrite; attempts: number } | undefined;
}

interface Answered {
  readonly write: StreamWrite;
  /** `undefined`: it was refused. */
  readonly appended: Appended | undefined;
}

export async function runJournal(seed: number, Member?: typeof ClusterMember): Promise<JournalRun> {
  return new Life(seed, Member).run();
}

class Life {
  readonly #world: World;
  readonly #faults: ReturnType<typeof drawFaults>;
  readonly #clients: readonly Client[] = NODES.map((name) => {
    return { name, made: 0, pending: undefined };
  });
  readonly #answers: Answered[] = [];
  /** By follower: the members' own, and the one that goes from member to member. */
  readonly #seen = new Map<string, Recorded[]>();
  /** What the follower with a checkpoint has handled, by id. */
  readonly #handled = new Set<string | undefined>();
  /** Who appends under the lock, or still tries to: what comes late is what would be wrong. */
  readonly #holding = new Set<string>();
  #isCalm = false;
  #repeated = 0;
  #removed = 0;
  #violation: Error | undefined;

  constructor(seed: number, Member?: typeof ClusterMember) {
    this.#faults = drawFaults(seededRandom(seed, 'faults'));
    const { network, disk, clocks } = this.#faults;
    this.#world = new World({ seed, network, disk });
    for (const id of MEMBERS) {
      this.#world.addNode(id, async (environment) => {
        const cluster = await openSimulated(environment, { leaseMs: 1_000 }, Member);
        this.#takePart(cluster, environment);
        return { cluster, stop: () => cluster.close() };
      });
    }
    this.#world.addNode(NO_MEMBER, (environment) => {
      const cluster = connectSimulated(environment, 1_000);
      this.#takePart(cluster, environment);
      return { cluster, stop: () => cluster.close() };
    });
    skewClocks(this.#world, clocks);
  }

  async run(): Promise<JournalRun> {
    const world = this.#world;
    try {
      const pace = { crashEveryMs: 1_500, partitionEveryMs: 2_000, partitionMs: 1_500 };
      const pauses = { pauseEveryMs: 3_000, pauseMs: 2_000, downMs: 400 };
      const nodes = [...NODES];
      chaos(world, { ...this.#faults.chaos, ...pace, ...pauses, nodes, durationMs: CHAOS_MS });
      await world.runFor(CHAOS_MS);
      this.#isCalm = true;
      const isAtRest = (): boolean =>
        world.nodes.every(({ state }) => state === 'running') &&
        this.#clients.every(({ pending }) => pending === undefined) &&
        this.#holding.size === 0;
      await this.#reaches(isAtRest, 'an append has no answer after the faults');
      const all = await this.#judgeMembers();
      await this.#reaches(() => this.#haveSeen(all), 'a follower is not told of what is new');
      this.#judge(all);
      const { crashes, partitions, events } = world.counts();
      const conflicts = this.#answers.filter(({ appended }) => appended === undefined).length;
      return {
        appends: this.#answers.length - conflicts,
        fenced: all.filter(({ stream }) => stream === 'fenced').length,
        ...{ repeated: this.#repeated, conflicts, removed: this.#removed },
        ...{ crashes, partitions, events },
      };
    } catch (error) {
      // What is wrong first is what matters.
      throw this.#violation ?? error;
    } finally {
      await endWorld(world);
    }
  }

  async #reaches(condition: () => boolean, otherwise: string): Promise<void> {
    const isDone = (): boolean => this.#violation !== undefined || condition();
    const isReached = await this.#world.reaches(isDone, { withinMs: SETTLES_WITHIN_MS });
    if (this.#violation) throw this.#violation;
    if (!isReached) throw this.#world.stalled(otherwise);
  }

  #takePart(cluster: ClusterClient, environment: NodeEnvironment): void {
    const { journal, self } = cluster;
    const client = this.#clients.find(({ name }) => name === self)!;
    this.#holding.delete(self);
    // Time that passes costs nothing, and calls do. Most faults last longer than these pauses, so
    // that each of them still meets calls of every kind.
    this.#repeat(environment, 250, () => this.#append(client, journal, environment));
    this.#repeat(environment, 500, () => this.#poll(journal));
    this.#repeat(environment, 100, () => this.#follow(self, journal));
    this.#repeat(environment, 500, () => this.#keepLess(journal));
    this.#repeat(environment, 250, () => this.#appendFenced(cluster, environment));
  }

  /** Again and again, with pauses of `pauseMs` on average, while this life of the machine lasts. */
  #repeat({ clock, random }: NodeEnvironment, pauseMs: number, step: () => Promise<void>): void {
    const run = async (): Promise<void> => {
      for (;;) {
        await step().catch((error: unknown) => {
          const { code = '' } = error as { code?: string };
          // Nobody knows what became of it, or somebody else was faster.
          if (PASSING.has(code)) return;
          // The machine went down while it read.
          if (code.startsWith('STORAGE_')) return;
          this.#violation ??= error as Error;
        });
        await sleep(clock, pauseMs * (0.2 + 1.6 * random()));
      }
    };
    void run();
  }

  async #append(client: Client, journal: ClusterJournal, { random }: NodeEnvironment) {
    if (client.pending === undefined) {
      if (this.#isCalm) return;
      const stream = ['s/1', 's/2', 'kept/1'][Math.floor(random() * 3)]!;
      const expectedVersion = random() < 0.3 ? await journal.head(stream) : undefined;
      if (this.#isCalm) return;
      const records = Array.from({ length: 1 + Math.floor(random() * 3) }, () => {
        client.made += 1;
        return { type: 'noted', id: `${client.name}-${client.made}` };
      });
      client.pending = { write: { stream, records, expectedVersion }, attempts: 0 };
    }
    const { pending } = client;
    pending.attempts += 1;
    if (pending.attempts === 2) this.#repeated += 1;
    const { write } = pending;
    const appended = await journal.append([write]).catch((error) => {
      if (error.code === 'JOURNAL_CONFLICT') return undefined;
      throw error;
    });
    this.#answers.push({ write, appended });
    client.pending = undefined;
  }

  /** Whoever comes first adds what is new to what one follower has seen. */
  async #poll(journal: ClusterJournal): Promise<void> {
    const seen = this.#seenBy('poll');
    const last = seen.at(-1);
    const news: Recorded[] = [];
    const options = { category: 's', after: last?.position ?? 0 };
    for await (const page of journal.read(options)) news.push(...page);
    if (seen.at(-1) === last) seen.push(...news);
  }

  async #follow(self: string, journal: ClusterJournal): Promise<void> {
    const seen = this.#seenBy(self);
    const options = { category: 's', after: seen.at(-1)?.position ?? 0, follow: true };
    for await (const page of journal.read(options)) seen.push(...page);
  }

  /** Handles records under a checkpoint, and removes those that were handled. */
  async #keepLess(journal: ClusterJournal): Promise<void> {
    const from = await journal.checkpoint(KEEPER);
    try {
      for await (const page of journal.read({ category: 'kept', after: from, limit: 10 })) {
        for (const { id } of page) this.#handled.add(id);
        const to = page.at(-1)!.position;
        await journal.moveCheckpoint(KEEPER, { from, to, category: 'kept' });
      }
    } catch (error) {
      // Another member has handled them meanwhile, under the same name.
      if ((error as { code?: string }).code !== 'JOURNAL_REMOVED') throw error;
    }
    // Only what a follower has to read is kept for it, and this one has to be known first.
    if (from > 0) this.#removed += await journal.retain('kept/1', { maxRecords: KEPT });
  }

  async #appendFenced(cluster: ClusterClient, { clock }: NodeEnvironment): Promise<void> {
    if (this.#isCalm) return;
    await cluster.lock('writer', async (held) => {
      this.#holding.add(cluster.self);
      try {
        // It goes on for a while after it was told to stop, as programs do.
        for (let turn = 0; turn < 5 && !this.#isCalm; turn += 1) {
          const records = [{ type: 'noted', data: held.token * 10 + turn }];
          await cluster.journal.append([{ stream: 'fenced', records }], { fence: held });
          await sleep(clock, 300);
        }
      } finally {
        this.#holding.delete(cluster.self);
      }
    });
  }

  #seenBy(follower: string): Recorded[] {
    const seen = this.#seen.get(follower) ?? [];
    this.#seen.set(follower, seen);
    return seen;
  }

  #haveSeen(all: readonly Recorded[]): boolean {
    const last = all.filter(({ stream }) => stream.startsWith('s/')).at(-1);
    return [...this.#seen.values()].every((seen) => seen.at(-1)?.position === last?.position);
  }

  /** All members have the same journal; this is it. */
  async #judgeMembers(): Promise<readonly Recorded[]> {
    const journals: Recorded[][] = [];
    const read = async ({ journal }: Cluster): Promise<void> => {
      const all: Recorded[] = [];
      for await (const page of journal.read()) all.push(...page);
      journals.push(all);
    };
    for (const id of MEMBERS) {
      const { cluster } = this.#world.node<{ cluster: Cluster }>(id).handle;
      read(cluster).catch((error: Error) => (this.#violation ??= error));
    }
    await this.#reaches(() => journals.length === MEMBERS.length, 'a member cannot be read');
    const [first = [], ...others] = journals.map((all) => {
      // What is still being removed may be gone on one and not yet on another.
      return all.filter(({ stream }) => stream !== 'kept/1');
    });
    for (const other of others) {
      // Who had the lock may still append, and who was read later shows more.
      const length = Math.min(first.length, other.length);
      const [one, two] = [first, other].map((all) => JSON.stringify(all.slice(0, length)));
      this.#insist(one === two, 'members have other journals');
    }
    return journals[0]!;
  }

  #judge(all: readonly Recorded[]): void {
    const places = new Map<string | undefined, Recorded>();
    for (const record of all) {
      const { id, stream } = record;
      this.#insist(id === undefined || !places.has(id), `${id} is there twice, in ${stream}`);
      places.set(id, record);
    }
    for (const { write, appended } of this.#answers) this.#judgeAnswer(write, appended, places);
    const wanted = all.filter(({ stream }) => stream.startsWith('s/')).map(place);
    for (const [follower, seen] of this.#seen) {
      const text = `the follower ${follower} has seen other records than there are`;
      this.#insist(JSON.stringify(seen.map(place)) === JSON.stringify(wanted), text);
    }
    let last = 0;
    for (const { data } of all.filter(({ stream }) => stream === 'fenced')) {
      const turn = data as number;
      const text = `turn ${turn % 10} under token ${Math.floor(turn / 10)} was appended after ${last}`;
      this.#insist(turn > last, text);
      last = turn;
    }
  }

  #judgeAnswer(
    { stream, records }: StreamWrite,
    appended: Appended | undefined,
    places: ReadonlyMap<string | undefined, Recorded>,
  ): void {
    // Retention has removed the first of them before the client asked again: so some were new, and
    // the version was not the one expected.
    const isCut = stream === 'kept/1' && !places.has(records[0]!.id);
    for (const [i, { id }] of records.entries()) {
      const record = places.get(id);
      if (appended === undefined) {
        if (isCut) continue;
        this.#insist(record === undefined, `${id} was refused, and is in ${stream}`);
        continue;
      }
      const version = appended.versions[0]! - records.length + 1 + i;
      if (record !== undefined) {
        // What was removed before its client asked again comes anew, in another place.
        const isThere = stream === 'kept/1' || record.version === version;
        this.#insist(isThere, `${id} is not where its client was told`);
        continue;
      }
      const text = `${id} was acknowledged, and is not in ${stream}`;
      this.#insist(stream === 'kept/1' && this.#handled.has(id), text);
    }
  }

  #insist(holds: boolean, otherwise: string): void {
    if (!holds) throw this.#world.violated('journal', otherwise);
  }
}

const PASSING = new Set([
  'JOURNAL_FAILED',
  'JOURNAL_CLOSED',
  'JOURNAL_CONFLICT',
  'CLUSTER_LOCK_LOST',
]);

const place = ({ position, id }: Recorded): string => `${position} ${id}`;
