/** Sessions that move between the leaders, with and without a bookmark. Every read is checked. */
import { Bookmark, KvError, type Version } from '@ds/kv';
import { drawOne, type Random } from '@ds/sim';
import type { Violation } from '../simulation/causal-history.ts';
import { elements } from '../simulation/cluster.ts';
import { type Conflicts, idsOf, isExpected } from '../simulation/workload.ts';
import { CausalModel, type View } from './causal-model.ts';
import { KEY_PREFIX, type SimulatedLeaders } from './cluster.ts';

/** The keys that the leaders compete for. All other keys are written once. */
const CONTESTED = ['a', 'b', 'c', 'd'].map((key) => KEY_PREFIX + key);

interface Session {
  readonly bookmark: Bookmark | undefined;
  past: bigint;
}

interface Context {
  readonly version: Version;
  readonly ids: readonly number[];
}

/** What one disk is known to hold. */
interface Knowledge {
  /** Acknowledged writes and their causes. */
  durable: bigint;
  /** Everything seen since the start numbered `boot`. */
  seen: bigint;
  boot: number;
}

export type Home = (key: Uint8Array) => string | undefined;

export class Workload {
  readonly counts = {
    writes: 0,
    deletes: 0,
    reads: 0,
    conflicts: 0,
    failedCalls: 0,
    forwardedWrites: 0,
    bookmarkReads: 0,
    anomaliesWithoutBookmark: 0,
  };
  /** The first violation. It is thrown by the scenario, since clients run in the background. */
  failure: unknown;
  readonly #cluster: SimulatedLeaders;
  readonly #conflicts: Conflicts;
  readonly #home: Home | undefined;
  readonly #random: Random;
  readonly #model = new CausalModel();
  readonly #sessions: Session[] = [newSession(true), newSession(true), newSession(false)];
  readonly #contexts = new Map<string, Context[]>(CONTESTED.map((key) => [key, []]));
  readonly #disks = new Map<string, Knowledge>();
  readonly #departed: string[] = [];
  #uniqueKeys = 0;
  #hasLostDisk = false;

  constructor(cluster: SimulatedLeaders, conflicts: Conflicts, home: Home | undefined) {
    this.#cluster = cluster;
    this.#conflicts = conflicts;
    this.#home = home;
    this.#random = cluster.world.fork('workload');
  }

  /** Starts one random operation on `node`, without waiting for it. */
  step(node: string): void {
    const random = this.#random;
    const at = Math.floor(random() * this.#sessions.length);
    const session = this.#sessions[at]!;
    const key = drawOne(random, CONTESTED);
    const choice = random();
    const operate = (): Promise<unknown> => {
      if (choice < 0.4) return this.read(node, session);
      if (choice < 0.6) return this.put(node, session);
      if (choice < 0.68) return this.#write(node, session, key, 'put');
      if (choice < 0.73) return this.#write(node, session, key, 'delete');
      // The version may come from another leader, and from long ago.
      const known = this.#contexts.get(key)!;
      const context = known.at(-1 - Math.floor(random() ** 3 * known.length));
      return this.#write(node, session, key, choice < 0.92 ? 'put' : 'delete', context);
    };
    operate().catch((error: unknown) => {
      const hasLeft = this.#departed.includes(node) && (error as KvError).code === 'KV_REJECTED';
      if (!isExpected(error) && !hasLeft) this.failure ??= error;
      this.counts.failedCalls += 1;
      // The session may be waiting for a write that was lost with its disk.
      if (this.#hasLostDisk) this.#sessions[at] = newSession(session.bookmark !== undefined);
    });
  }

  /** Gives up the writes that only the disk of `node` held. */
  loseDisk(node: string): void {
    for (const id of [node, ...this.#departed]) this.#disks.delete(id);
    this.#hasLostDisk = true;
  }

  /** `node` may reject writes from now on. Its earlier ones move to an unknown disk. */
  leave(node: string): void {
    this.#departed.push(node);
  }

  /** Writes a new key. */
  put(node: string, session: Session = newSession(false)): Promise<void> {
    return this.#write(node, session, `${KEY_PREFIX}u${this.#uniqueKeys++}`, 'put');
  }

  /** Reads and checks the whole store. Returns a text that is equal for equal states. */
  async read(node: string, session: Session = newSession(false), isFinal = false): Promise<string> {
    const { bookmark, past } = session;
    const disk = this.#knowledge(node);
    const { seen } = disk;
    const options = bookmark ? { bookmark } : ({ consistency: 'stale' } as const);
    const { entries } = await this.#cluster.node(node).range({}, options);
    const view: View = new Map(entries.map((entry) => [elements(entry.key)[0]!, idsOf(entry)]));
    const model = this.#model;
    const causes = model.pastOf(view);
    const anomaly = model.check('session guarantees', view, past);
    this.#assert(node, model.check('no effect before its cause', view, causes));
    this.#assert(node, model.check('a leader forgets nothing', view, seen));
    if (bookmark) this.#assert(node, anomaly);
    else if (anomaly) this.counts.anomaliesWithoutBookmark += 1;
    for (const { durable } of isFinal ? this.#disks.values() : []) {
      this.#assert(node, model.check('no acknowledged write is lost', view, durable));
    }
    session.past |= causes;
    disk.seen |= causes;
    this.counts[bookmark ? 'bookmarkReads' : 'reads'] += 1;
    for (const entry of entries) {
      const ids = idsOf(entry);
      this.#contexts.get(elements(entry.key)[0]!)?.push({ version: entry.version, ids });
      if (ids.length > 1) this.counts.conflicts += 1;
    }
    return entries.map((each) => `${elements(each.key)}=${idsOf(each)}@${each.version}`).join(' ');
  }

  async #write(
    node: string,
    session: Session,
    key: string,
    type: 'put' | 'delete',
    context?: Context,
  ): Promise<void> {
    const kv = this.#cluster.node(node);
    const { bookmark } = session;
    const leader = this.#home?.(new TextEncoder().encode(key)) ?? node;
    const disk = this.#knowledge(leader);
    const isCausal = this.#conflicts !== 'last-wins';
    const replaces = (isCausal && (context?.ids ?? (type === 'put' && []))) || 'visible';
    // A forwarded write may be executed after its home has restarted.
    const past = (bookmark ? session.past : 0n) | (leader === node ? disk.seen : 0n);
    const write = this.#model.add({ key, type, replaces, past });
    const options = { bookmark, replaces: isCausal ? context?.version : undefined };
    try {
      if (type === 'put') await kv.put(key, String(write.id), options);
      else await kv.delete(key, options);
    } catch (error) {
      write.isRejected = error instanceof KvError && error.code !== 'KV_UNCERTAIN';
      throw error;
    }
    session.past |= write.past;
    disk.durable |= write.past;
    disk.seen |= write.past;
    this.counts[type === 'put' ? 'writes' : 'deletes'] += 1;
    if (leader !== node) this.counts.forwardedWrites += 1;
  }

  #knowledge(node: string): Knowledge {
    const { boot } = this.#cluster.world.node(node);
    const disk = this.#disks.get(node) ?? { durable: 0n, seen: 0n, boot };
    this.#disks.set(node, disk);
    // A power loss may take changes that were visible but not synced.
    return disk.boot === boot ? disk : Object.assign(disk, { boot, seen: disk.durable });
  }

  #assert(node: string, violation: Violation | undefined): void {
    if (violation) throw this.#cluster.world.violated(violation.property, violation.message, node);
  }
}

function newSession(hasBookmark: boolean): Session {
  return { bookmark: hasBookmark ? new Bookmark() : undefined, past: 0n };
}
