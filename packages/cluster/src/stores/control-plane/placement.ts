/**
 * Decides which members hold each shard. Pure: records and liveness in, records out.
 *
 * In order of priority, a step
 * 1. replaces members that were removed or are draining, and new ones that failed or filled up
 *    during their copy;
 * 2. adds or removes replicas, to reach the definition's number;
 * 3. moves a replica off a full disk, to spread a shard over more zones, or to even out the load;
 * 4. changes a preferred leader, to even out the leaders.
 *
 * A member that is merely down keeps its replicas: only an operator knows that it will not return.
 *
 * Step 3 moves a replica only to a member with room for it, or it would fill that disk and move back.
 * That room must also hold the replicas that are already moving there. The other steps prefer a
 * member with room, and of equal ones the one with the most free space, and never take a full one.
 * A member that has just started has reported neither its room nor the sizes of its replicas, so
 * step 3 waits for it.
 *
 * A full disk never costs a shard a zone. It is reported and can be cured, whereas a majority of the
 * replicas in one zone would go unnoticed until that zone fails.
 *
 * Steps 3 and 4 terminate, because each lowers, in lexicographic order, the replicas on full disks, and
 * the sums of squares of a shard's replicas per zone, a store's replicas per member, all replicas per
 * member, and the leaders per member.
 */
import {
  asBackfilled,
  type Config,
  initialConfig,
  NULL_ELEMENTS_RELEASE,
  withNullElements,
} from '@ds/raft-store/internal';
import { MAX_LISTED_REPLICAS } from '../../member/health/conditions.ts';
import type { MemberSpace } from '../../member/health/member-health.ts';
import { FIRST_CONFIGURED_RELEASE, LAST_CONFIGURED_RELEASE } from '../../releases/features.ts';
import {
  type HostRecord,
  isMoving,
  leaversOf,
  newShard,
  placementOf,
  proposed,
  retired,
  type ShardRecord,
  type StoreRecord,
  shardKey,
  withLeader,
} from '../catalog-records.ts';
import { type Definition, hasLeader, mergeOf } from '../definition.ts';

export interface Layout {
  /** The members of the control plane, voting or not. */
  readonly members: readonly string[];
  readonly hosts: ReadonlyMap<string, HostRecord>;
  readonly stores: ReadonlyMap<string, StoreRecord>;
  isAlive(member: string): boolean;
  /** Whether a member has been down for longer than a restart takes. */
  isLost(member: string): boolean;
  /** A member that does not report its space is taken to have enough. */
  spaceOf?(member: string): MemberSpace | undefined;
  /** Whether a member has just started, so that its report may be missing or incomplete. */
  isMeasuring?(member: string): boolean;
}

/**
 * The `release` for the configuration of a Raft store: the lowest that the members have reported,
 * so that a store gets every feature that all of them have. Undefined while one reports none.
 */
export function commonRelease({ members, hosts }: Layout): number | undefined {
  const lowest = Math.min(
    LAST_CONFIGURED_RELEASE,
    ...members.map((member) => hosts.get(member)?.release ?? 0),
  );
  return lowest < FIRST_CONFIGURED_RELEASE ? undefined : lowest;
}

/** Whether every member can derive the index entries of array elements with null. */
export function knowsNullElements({ members, hosts }: Layout): boolean {
  return members.every((member) => (hosts.get(member)?.release ?? 0) >= NULL_ELEMENTS_RELEASE);
}

/** The configuration of a new Raft store, with every feature that all members have. */
export function firstConfig(definition: Definition, layout: Layout): Config {
  const config = initialConfig(definition, commonRelease(layout));
  return knowsNullElements(layout) ? asBackfilled(withNullElements(config)) : config;
}

type Cost = [isFull: number, inZone: number, inStore: number, total: number];

type Placeable = Pick<StoreRecord, 'definition' | 'config'>;

/** Copies compete with calls for the disks and the network. */
const MAX_MOVES = 4;
/** An alteration restores no lost redundancy, so it can take its time. */
const MAX_ALTERING_MOVES = 1;
/** A new replica holds a snapshot and the data that it restores from it, and then its engine's reserve. */
const ROOM_PER_BYTE = 3;
/** Even an empty replica preallocates its logs and their reserves. */
const ROOM_PER_REPLICA_BYTES = 4 * 2 ** 20;

/** The members that may receive replicas of a store, whether or not they are up. */
export function eligibleFor(
  { definition, config }: Placeable,
  { members, hosts }: Layout,
): string[] {
  const merge = mergeOf(definition);
  return members.filter((member) => {
    const host = hosts.get(member);
    if ((host?.release ?? 0) < (config?.release ?? 0)) return false;
    return host?.state === 'active' && (merge === undefined || host.merges.includes(merge));
  });
}

function canReceive(member: string, layout: Layout): boolean {
  return layout.isAlive(member) && layout.spaceOf?.(member)?.isFull !== true;
}

/** False if `member` holds the shard, and no other member could take its place. */
export function hasSuccessor(
  store: StoreRecord,
  shard: ShardRecord,
  member: string,
  layout: Layout,
): boolean {
  const isFree = (other: string): boolean =>
    !shard.members.includes(other) && canReceive(other, layout);
  return !shard.members.includes(member) || eligibleFor(store, layout).some(isFree);
}

/** A leaderless store gains replicas as the cluster grows, but only an alteration takes any away. */
export function neverShrinks({ topology }: Definition): boolean {
  return topology === 'leaderless';
}

export function wantedReplicas({ replicas }: Definition, members: number): number {
  return replicas === 'all' ? members : Math.min(replicas, members);
}

/** The shards of a new store, or undefined while less than a majority of their replicas could start. */
export function placeStore(
  definition: Definition,
  layout: Layout,
  { config, shards = [] }: Partial<StoreRecord> = {},
): ShardRecord[] | undefined {
  const staying = layout.members.filter(
    (member) => (layout.hosts.get(member)?.state ?? 'active') === 'active',
  );
  const wanted = wantedReplicas(definition, staying.length);
  const candidates = eligibleFor({ definition, config }, layout).filter(layout.isAlive);
  // A store on all members needs no more of them to start than one with three replicas.
  const copies = definition.replicas === 'all' ? Math.min(wanted, 3) : wanted;
  if (candidates.length * 2 <= copies) return undefined;
  const load = new Load(layout, shards);
  return Array.from({ length: definition.shards }, () => {
    const members: string[] = [];
    // Members that are down complete a leaderless shard, and copy the data when they start.
    for (const pool of neverShrinks(definition) ? [candidates, staying] : [candidates]) {
      while (members.length < wanted) {
        const next = load.best(pool, members);
        if (next === undefined) break;
        members.push(next);
      }
    }
    const [leader] = members.filter(layout.isAlive).sort((a, b) => load.leads(a) - load.leads(b));
    const shard = withLeader(newShard(members), leader!);
    load.count(shard, definition, 1, true);
    return shard;
  });
}

/** Returns `store` itself if no step is due. */
export function nextPlacement(store: StoreRecord, layout: Layout): StoreRecord {
  if (!store.isReady) return store;
  const { definition } = store;
  const load = new Load(layout, store.shards);
  // A move without a majority of its sources waits for an operator, and must not block the others.
  const isActive = (shard: ShardRecord): boolean =>
    isMoving(shard) && shard.settled.filter(layout.isAlive).length * 2 > shard.settled.length;
  let moves = [...layout.stores.values()].flatMap(({ shards }) => shards).filter(isActive).length;
  const isResizing = store.alteration && store.alteration.former.replicas !== definition.replicas;
  const maxOwnMoves = isResizing ? MAX_ALTERING_MOVES : MAX_MOVES;
  let ownMoves = store.shards.filter(isActive).length;
  const shards = store.shards.map((before, index) => {
    if (before.isNew) return before;
    const bytes = roomFor(shardKey(store.name, index), before, layout);
    const step = new Step(store, before, bytes, layout, load);
    const after = step.next(moves < MAX_MOVES && ownMoves < maxOwnMoves);
    if (isActive(after) && !isActive(before)) {
      moves += 1;
      ownMoves += 1;
    }
    load.count(before, definition, -1, true);
    load.count(after, definition, 1, true);
    load.reserve(before, -bytes);
    load.reserve(after, bytes);
    return after;
  });
  return shards.every((shard, i) => shard === store.shards[i]) ? store : { ...store, shards };
}

class Step {
  readonly #definition: Definition;
  readonly #shard: ShardRecord;
  readonly #layout: Layout;
  readonly #load: Load;
  /** A member that still has a former replica must retire that first. */
  readonly #candidates: readonly string[];
  /** Those of them that have room for the shard. */
  readonly #roomy: readonly string[];
  /** Those that have it besides the replicas that are moving there. An optional move waits for one. */
  readonly #spare: readonly string[];

  constructor(store: Placeable, shard: ShardRecord, bytes: number, layout: Layout, load: Load) {
    this.#definition = store.definition;
    this.#shard = shard;
    this.#layout = layout;
    this.#load = load;
    const free = eligibleFor(store, layout).filter(
      (member) => canReceive(member, layout) && placementOf(shard, member) === undefined,
    );
    this.#roomy = free.filter((member) => load.hasRoomFor(member, bytes));
    const isKnown = (member: string): boolean => !load.awaitsReportOf(member);
    this.#spare = (shard.settled.some(isKnown) ? free.filter(isKnown) : []).filter((member) =>
      load.hasRoomFor(member, bytes + load.incomingBytes(member)),
    );
    this.#candidates = free;
  }

  next(mayMove: boolean): ShardRecord {
    const shard = this.#shard;
    const layout = this.#layout;
    if (isMoving(shard))
      return this.#propose(this.#replaced()) ?? this.#propose(this.#diverted()) ?? shard;
    const removed = leaversOf(shard).filter((member) => !layout.members.includes(member));
    if (removed.length > 0) return removed.reduce(retired, shard);
    if (!mayMove) return shard;
    const required = this.#propose(this.#shrunk(this.#grown(this.#replaced())));
    if (required) return required;
    if (leaversOf(shard).some(layout.isAlive) || !shard.members.every(layout.isAlive)) return shard;
    return this.#propose(this.#rebalanced()) ?? this.#withBalancedLeader();
  }

  #best(taken: readonly string[], others = taken): string | undefined {
    const load = this.#load;
    return load.best(this.#roomy, taken, others) ?? load.best(this.#candidates, taken, others);
  }

  #propose(members: readonly string[]): ShardRecord | undefined {
    const before = this.#shard.members;
    const isSame = members.length === before.length && members.every((m, i) => m === before[i]);
    return isSame ? undefined : proposed(this.#shard, members);
  }

  /** Step 1. */
  #replaced(): readonly string[] {
    const layout = this.#layout;
    const { settled } = this.#shard;
    let { members } = this.#shard;
    for (const member of this.#shard.members) {
      const state = layout.members.includes(member)
        ? (layout.hosts.get(member)?.state ?? 'active')
        : 'leaving';
      const hasFailed = !settled.includes(member) && (layout.isLost(member) || state !== 'active');
      if (state === 'active' && !hasFailed) continue;
      const others = members.filter((other) => other !== member);
      // Cancelling a move returns the replica to a member that still has it.
      const former = settled.filter((each) => {
        if (!layout.members.includes(each)) return false;
        const isActive = layout.hosts.get(each)?.state === 'active';
        return hasFailed || (isActive && neverShrinks(this.#definition));
      });
      const successor = this.#best(members, others) ?? this.#load.best(former, members, others);
      const fewest = neverShrinks(this.#definition) ? settled.length : 1;
      const mayShrink = others.length >= fewest;
      const isOptional = hasFailed || state === 'leaving' || this.#definition.replicas === 'all';
      if (successor) members = members.map((each) => (each === member ? successor : each));
      else if (mayShrink && isOptional) members = others;
    }
    return members;
  }

  /** Step 1. A copy to a full disk cannot end, so the replica stays where it is, or goes elsewhere. */
  #diverted(): readonly string[] {
    const { members, settled } = this.#shard;
    const layout = this.#layout;
    const isFull = (member: string): boolean => layout.spaceOf?.(member)?.isFull === true;
    const mayKeep = (member: string): boolean =>
      layout.members.includes(member) &&
      layout.isAlive(member) &&
      layout.hosts.get(member)?.state === 'active';
    const full = members.find((member) => !settled.includes(member) && isFull(member));
    if (full === undefined) return members;
    const others = members.filter((member) => member !== full);
    const inZone = (member: string): number => this.#load.cost(member, others)[1];
    const spare = this.#spare.filter((member) => inZone(member) <= inZone(full));
    const former = settled.find((member) => !members.includes(member) && mayKeep(member));
    const successor = former ?? this.#load.best(spare, members, others) ?? full;
    return members.map((member) => (member === full ? successor : member));
  }

  /** Step 2. */
  #grown(given: readonly string[]): readonly string[] {
    const members = [...given];
    while (members.length < wantedReplicas(this.#definition, this.#layout.members.length)) {
      const next = this.#best(members);
      if (next === undefined) break;
      members.push(next);
    }
    return members;
  }

  /** Step 2, after an alteration. One replica goes at a time: one that is down, or else the costliest. */
  #shrunk(members: readonly string[]): readonly string[] {
    const { replicas } = this.#definition;
    if (replicas === 'all' || members.length <= replicas) return members;
    const costOf = (member: string): number[] => {
      const others = members.filter((other) => other !== member);
      const [isFull, inZone, ...counts] = this.#load.cost(member, others);
      const isDown = Number(!this.#layout.isAlive(member));
      return [isDown, Number(member !== members[0]), inZone, isFull, ...counts];
    };
    const leaver = members.reduce((a, b) => (compareCosts(costOf(b), costOf(a)) >= 0 ? b : a));
    return members.filter((member) => member !== leaver);
  }

  /** Step 3. Followers are tried first, because moving a leader interrupts calls. */
  #rebalanced(): readonly string[] {
    const { members, isPinned } = this.#shard;
    const load = this.#load;
    let best: { readonly gain: readonly number[]; readonly members: string[] } | undefined;
    // A promoted member that is full cannot lead anyway.
    const keepsLeader = isPinned && this.#layout.spaceOf?.(members[0]!)?.isFull !== true;
    for (const from of members.slice(keepsLeader ? 1 : 0).reverse()) {
      const others = members.filter((other) => other !== from);
      const to = load.best(this.#spare, members, others);
      if (to === undefined) break;
      // The last two costs of `from` count this replica already.
      const saved = load.cost(from, others).map((cost, i) => (i < 2 ? cost : cost - 1));
      const gain = load.cost(to, others).map((cost, i) => saved[i]! - cost);
      const losesZone = gain[1]! < 0;
      if (losesZone || compareCosts(gain, best?.gain ?? [0, 0, 0, 0]) <= 0) continue;
      best = { gain, members: members.map((member) => (member === from ? to : member)) };
    }
    return best?.members ?? members;
  }

  /** Step 4. */
  #withBalancedLeader(): ShardRecord {
    const shard = this.#shard;
    if (shard.isPinned || !hasLeader(this.#definition)) return shard;
    const leads = (member: string): number => this.#load.leads(member);
    const idlest = shard.members.reduce((a, b) => (leads(b) < leads(a) ? b : a));
    return leads(shard.members[0]!) - leads(idlest) >= 2 ? withLeader(shard, idlest) : shard;
  }
}

/** The room that a new replica needs. A source that its member does not list counts as the last listed. */
function roomFor(key: string, { settled }: ShardRecord, { spaceOf }: Layout): number {
  const sizes = settled.map((holder) => {
    const listed = spaceOf?.(holder)?.largestReplicas ?? [];
    return (listed.find((each) => each.key === key) ?? listed[MAX_LISTED_REPLICAS - 1])?.bytes ?? 0;
  });
  return ROOM_PER_REPLICA_BYTES + ROOM_PER_BYTE * Math.max(0, ...sizes);
}

/** The replicas and preferred leaders per member, in all stores and in the one being placed. */
class Load {
  readonly #hosts: Layout['hosts'];
  readonly #spaceOf: Layout['spaceOf'];
  readonly #isMeasuring: Layout['isMeasuring'];
  readonly #inStore = new Map<string, number>();
  readonly #total = new Map<string, number>();
  readonly #leads = new Map<string, number>();
  /** The room for the replicas that are moving to each member. */
  readonly #incomingBytes = new Map<string, number>();

  constructor(layout: Layout, own: readonly ShardRecord[]) {
    const { hosts, stores, spaceOf } = layout;
    this.#spaceOf = spaceOf;
    // On file systems that do not report their space, there is nothing to wait for.
    const hasSpace = layout.members.some((each) => typeof spaceOf?.(each)?.roomBytes === 'number');
    this.#isMeasuring = hasSpace ? layout.isMeasuring : undefined;
    this.#hosts = hosts;
    for (const { name, shards, definition } of stores.values()) {
      for (const [index, shard] of shards.entries()) {
        this.count(shard, definition, 1, false);
        if (isMoving(shard)) this.reserve(shard, roomFor(shardKey(name, index), shard, layout));
      }
    }
    for (const member of own.flatMap(({ members }) => members)) add(this.#inStore, member, 1);
  }

  count({ members }: ShardRecord, definition: Definition, sign: number, isOwn: boolean): void {
    for (const member of members) add(this.#total, member, sign);
    for (const member of isOwn ? members : []) add(this.#inStore, member, sign);
    if (hasLeader(definition)) add(this.#leads, members[0]!, sign);
  }

  /** Sets `bytes` aside on each member to which the shard is moving. */
  reserve({ members, settled }: ShardRecord, bytes: number): void {
    for (const member of members)
      if (!settled.includes(member)) add(this.#incomingBytes, member, bytes);
  }

  incomingBytes(member: string): number {
    return this.#incomingBytes.get(member) ?? 0;
  }

  awaitsReportOf(member: string): boolean {
    return this.#isMeasuring?.(member) === true;
  }

  hasRoomFor(member: string, bytes: number): boolean {
    return (this.#spaceOf?.(member)?.roomBytes ?? Number.POSITIVE_INFINITY) >= bytes;
  }

  leads(member: string): number {
    return this.#leads.get(member) ?? 0;
  }

  /** The cost of a replica on `member` beside `others`. A member without a zone forms its own. */
  cost(member: string, others: readonly string[]): Cost {
    const zone = this.#hosts.get(member)?.zone;
    const inZone = others.filter((other) => zone && this.#hosts.get(other)?.zone === zone).length;
    const isFull = Number(this.#spaceOf?.(member)?.isFull === true);
    return [isFull, inZone, this.#inStore.get(member) ?? 0, this.#total.get(member) ?? 0];
  }

  best(pool: readonly string[], taken: readonly string[], others = taken): string | undefined {
    const costOf = (member: string): number[] => {
      // In powers of two, so that small differences leave the order of the members as it is.
      const room = Math.round(Math.log2((this.#spaceOf?.(member)?.roomBytes ?? 0) + 1));
      return [...this.cost(member, others), isMeasured ? -room : 0];
    };
    const free = pool.filter((member) => !taken.includes(member));
    const isMeasured = free.every((member) => this.#spaceOf?.(member) !== undefined);
    return free.sort((a, b) => compareCosts(costOf(a), costOf(b)))[0];
  }
}

function add(counts: Map<string, number>, member: string, amount: number): void {
  counts.set(member, (counts.get(member) ?? 0) + amount);
}

function compareCosts(a: readonly number[], b: readonly number[]): number {
  return a.map((cost, i) => cost - b[i]!).find((difference) => difference !== 0) ?? 0;
}
