/**
 * The lock table of strict two-phase locking. Pure: requests in, grants and victims out.
 *
 * Keys are binary strings, one character per byte. A key lock is shared or exclusive. A range lock
 * is shared and covers absent keys too. An owner may have several requests waiting, and releases
 * all of its locks and requests together.
 *
 * 1. Conflicting requests are granted in order of arrival. A request overtakes only requests that
 *    cannot be granted before its owner ends anyway; an upgrade is the usual case.
 * 2. Conflicts on one key are ordered by that key's queue. Conflicts between a range and an
 *    exclusive key are recorded on the later request, in `blockers`.
 * 3. A new request adds wait-for edges only from or to its owner, so every new cycle passes through
 *    that owner. The youngest owner on the shortest cycle is aborted, until no cycle is left. The
 *    oldest owner is therefore never a victim.
 *
 * Cost: O(1) per key while there are no range locks. Otherwise O(log n) amortized, for the request
 * and for each lock that it overlaps. Deadlock detection visits only the owners that the requester
 * waits for, and is skipped if no one has waited for the requester.
 */
import { IntervalTree } from './interval-tree.ts';

export type LockMode = 'shared' | 'exclusive';

/** Sorts after every binary string. */
const OPEN_END = '\uffff';

/** One attempt of a transaction. It must make no request after its release. */
export class LockOwner {
  /** Lower is older. A retry passes the age of its first attempt. */
  readonly age: number;
  readonly requests: LockRequest[] = [];
  /** The strongest request on each key. */
  readonly keys: Map<string, LockRequest> = new Map();
  readonly waiting: Set<LockRequest> = new Set();
  /** The requests that have this owner in their `blockers`. */
  blocked: Set<LockRequest> | undefined;
  /** False as long as no wait-for edge can lead here. */
  isAwaited = false;

  constructor(age: number) {
    this.age = age;
  }
}

export class LockRequest {
  readonly id: number;
  readonly owner: LockOwner;
  readonly mode: LockMode;
  readonly start: string;
  readonly end: string;
  /** Undefined for a range. */
  readonly queue: KeyQueue | undefined;
  isGranted = false;
  /** The owners that must end first (rule 2), each with a key of the conflict. */
  blockers: Map<LockOwner, string> | undefined;
  previous: LockRequest | undefined;
  next: LockRequest | undefined;

  constructor(id: number, owner: LockOwner, mode: LockMode, start: string, on: KeyQueue | string) {
    this.id = id;
    this.owner = owner;
    this.mode = mode;
    this.start = start;
    this.end = typeof on === 'string' ? on : `${start}\0`;
    this.queue = typeof on === 'string' ? undefined : on;
  }
}

/** The holders of one key, and a doubly linked list of its waiting requests. */
class KeyQueue {
  writer: LockOwner | undefined;
  readers: Set<LockOwner> | undefined;
  first: LockRequest | undefined;
  last: LockRequest | undefined;

  /** Inserts at the front if `previous` is undefined. */
  insertAfter(previous: LockRequest | undefined, request: LockRequest): void {
    this.link(request, previous === undefined ? this.first : previous.next);
    this.link(previous, request);
  }

  link(previous: LockRequest | undefined, next: LockRequest | undefined): void {
    if (previous === undefined) this.first = next;
    else previous.next = next;
    if (next === undefined) this.last = previous;
    else next.previous = previous;
  }

  /** Whether the holders are compatible with a request. */
  admits({ owner, mode }: LockRequest): boolean {
    if (this.writer !== undefined) return false;
    if (mode === 'shared' || this.readers === undefined) return true;
    return this.readers.size === (this.readers.has(owner) ? 1 : 0);
  }
}

export interface Deadlock {
  /** Already released. */
  readonly victim: LockOwner;
  /** The keys that the owners on the cycle were waiting for. */
  readonly keys: readonly string[];
  /** The requests that the victim's release has granted. */
  readonly granted: readonly LockRequest[];
}

export interface LockResult {
  /** The request to wait for; undefined if the lock was granted without waiting. */
  readonly waiting?: LockRequest;
  /** These may have granted `waiting`, or aborted its owner. */
  readonly deadlocks: readonly Deadlock[];
}

const GRANTED: LockResult = { deadlocks: [] };

export class LockTable {
  /** Requests, granted or waiting. */
  size = 0;
  /** Requests that are waiting. */
  waiting = 0;
  private nextId = 0;
  private readonly queues = new Map<string, KeyQueue>();
  private readonly ranges = new IntervalTree<LockRequest>();
  /** Exclusive requests in key order. They move here from `unindexed` when a range is requested. */
  private readonly writes = new IntervalTree<LockRequest>();
  private readonly unindexed = new Set<LockRequest>();

  /** Whether a lock on the key, or on a range around it, is held or awaited. */
  isLocked(key: string): boolean {
    if (this.queues.has(key)) return true;
    return !this.ranges.isEmpty && this.ranges.overlapping(key, `${key}\0`).length > 0;
  }

  lockKey(owner: LockOwner, key: string, mode: LockMode): LockResult {
    const own = owner.keys.get(key);
    if (own !== undefined && (own.mode === 'exclusive' || mode === 'shared')) return repeated(own);
    const ranges = this.ranges.isEmpty ? undefined : this.ranges.overlapping(key, `${key}\0`);
    const isInOwnRange = ranges?.some((range) => range.owner === owner && range.isGranted);
    if (isInOwnRange && mode === 'shared') return GRANTED;

    let queue = this.queues.get(key);
    if (queue === undefined) {
      queue = new KeyQueue();
      this.queues.set(key, queue);
    }
    const request = new LockRequest(this.nextId++, owner, mode, key, queue);
    owner.keys.set(key, request);
    if (mode === 'exclusive') {
      this.unindexed.add(request);
      if (ranges !== undefined) for (const range of ranges) this.order(range, request, key);
    }
    // An upgrade takes the place of the shared lock that it strengthens.
    if (own?.isGranted || isInOwnRange) queue.insertAfter(undefined, request);
    else queue.insertAfter(own ?? queue.last, request);
    return this.submit(request);
  }

  /** Locks `[start, end)` in shared mode; without `end`, all keys from `start` on. */
  lockRange(owner: LockOwner, start: string, end: string = OPEN_END): LockResult {
    if (start >= end) return GRANTED;
    for (const range of this.ranges.overlapping(start, `${start}\0`)) {
      if (range.owner === owner && range.end >= end) return repeated(range);
    }
    for (const write of this.unindexed) this.writes.add(write);
    this.unindexed.clear();
    const request = new LockRequest(this.nextId++, owner, 'shared', start, end);
    for (const write of this.writes.overlapping(start, end)) {
      if (!write.queue?.readers?.has(owner)) this.order(write, request, write.start);
    }
    this.ranges.add(request);
    return this.submit(request);
  }

  /**
   * Releases an owner's locks and cancels its waiting requests. Idempotent.
   * @returns the requests that this grants
   */
  release(owner: LockOwner): LockRequest[] {
    const { requests } = owner;
    for (const request of requests) this.remove(request);
    const granted: LockRequest[] = [];
    for (const request of owner.blocked ?? []) {
      request.blockers?.delete(owner);
      this.advance(request, granted);
    }
    for (const { queue, start } of requests) {
      if (queue === undefined) continue;
      if (queue.first !== undefined) this.advance(queue.first, granted);
      else if (queue.writer === undefined && !queue.readers?.size) this.queues.delete(start);
    }
    this.size -= requests.length;
    this.waiting -= owner.waiting.size + granted.length;
    requests.length = 0;
    owner.keys.clear();
    owner.waiting.clear();
    owner.blocked = undefined;
    return granted;
  }

  /** Makes `later` wait for the owner of `earlier`, unless `earlier` is waiting for its owner. */
  order(earlier: LockRequest, later: LockRequest, key: string): void {
    const { owner } = earlier;
    if (owner === later.owner || earlier.blockers?.has(later.owner)) return;
    later.blockers ??= new Map();
    later.blockers.set(owner, key);
    owner.blocked ??= new Set();
    owner.blocked.add(later);
  }

  /** Finds a shortest cycle of waits through `origin`, by breadth-first search. */
  findCycle(origin: LockOwner): Wait[] | undefined {
    const reached = new Map<LockOwner, Wait | undefined>([[origin, undefined]]);
    for (const owner of reached.keys()) {
      for (const request of owner.waiting) {
        for (const [other, key] of waitsOf(request)) {
          if (other === origin) {
            const cycle: Wait[] = [];
            let wait: Wait | undefined = { owner, key };
            for (; wait !== undefined; wait = reached.get(wait.owner)) cycle.push(wait);
            return cycle;
          }
          if (!reached.has(other)) reached.set(other, { owner, key });
        }
      }
    }
    return undefined;
  }

  private submit(request: LockRequest): LockResult {
    const { owner, previous, next } = request;
    owner.requests.push(request);
    this.size += 1;
    if (next !== undefined) owner.isAwaited = true;
    if (this.tryGrant(request)) return GRANTED;

    owner.waiting.add(request);
    this.waiting += 1;
    if (previous !== undefined) previous.owner.isAwaited = true;
    for (const [other] of waitsOf(request)) other.isAwaited = true;
    const deadlocks: Deadlock[] = [];
    while (owner.isAwaited) {
      const cycle = this.findCycle(owner);
      if (cycle === undefined) break;
      const victim = cycle.reduce((a, b) => (b.owner.age > a.owner.age ? b : a)).owner;
      const keys = [...new Set(cycle.map(({ key }) => key))];
      deadlocks.push({ victim, keys, granted: this.release(victim) });
    }
    return { waiting: request, deadlocks };
  }

  private tryGrant(request: LockRequest): boolean {
    const { queue, owner } = request;
    if (request.blockers?.size) return false;
    if (queue !== undefined) {
      if (queue.first !== request || !queue.admits(request)) return false;
      queue.link(undefined, request.next);
      request.next = undefined;
      if (request.mode === 'exclusive') {
        queue.writer = owner;
      } else {
        queue.readers ??= new Set();
        queue.readers.add(owner);
      }
    }
    request.isGranted = true;
    return true;
  }

  /** Grants a waiting request and those behind it, as far as possible. */
  private advance(from: LockRequest, granted: LockRequest[]): void {
    let request: LockRequest | undefined = from;
    for (; request !== undefined && this.tryGrant(request); request = request.queue?.first) {
      request.owner.waiting.delete(request);
      granted.push(request);
    }
  }

  private remove(request: LockRequest): void {
    const { queue, owner, mode } = request;
    for (const blocker of request.blockers?.keys() ?? []) blocker.blocked?.delete(request);
    if (mode === 'exclusive' && !this.unindexed.delete(request)) this.writes.delete(request);
    if (queue === undefined) this.ranges.delete(request);
    else if (!request.isGranted) queue.link(request.previous, request.next);
    else if (mode === 'exclusive') queue.writer = undefined;
    else queue.readers?.delete(owner);
  }
}

/** An owner on a cycle, and the key that it waits for. */
interface Wait {
  readonly owner: LockOwner;
  readonly key: string;
}

function repeated(request: LockRequest): LockResult {
  return request.isGranted ? GRANTED : { waiting: request, deadlocks: [] };
}

/**
 * The other owners that a request waits for, each with a key. The walk along the queue ends at the
 * nearest exclusive request of another owner, which itself waits for all requests before it.
 */
function waitsOf({ owner, mode, start, queue, previous, blockers }: LockRequest) {
  const waits: [LockOwner, string][] = [...(blockers ?? [])];
  if (queue?.writer !== undefined) waits.push([queue.writer, start]);
  if (mode === 'exclusive') for (const reader of queue?.readers ?? []) waits.push([reader, start]);
  for (let ahead = previous; ahead !== undefined; ahead = ahead.previous) {
    if (mode === 'exclusive' || ahead.mode === 'exclusive') waits.push([ahead.owner, start]);
    if (ahead.mode === 'exclusive' && ahead.owner !== owner) break;
  }
  return waits.filter(([other]) => other !== owner);
}
