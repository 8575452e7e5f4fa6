/**
 * The lock table of strict two-phase locking. Pure: requests in, grants and victims out.
 *
 * Keys are binary strings, one character per byte. A lock on a key or a range is shared or
 * exclusive, and covers absent keys too. An owner may have several requests waiting, and
 * releases all of its locks and requests together.
 *
 * 1. Conflicting requests are granted in order of arrival. A request overtakes only requests that
 *    cannot be granted before its owner ends anyway; an upgrade is the usual case.
 * 2. Conflicts on one key are ordered by that key's queue. Conflicts that involve a range
 *    are recorded on the later request, in `blockers`.
 * 3. A new request adds wait-for edges only from or to its owner, so every new cycle passes through
 *    that owner. The youngest owner on the shortest cycle is aborted, until no cycle is left. The
 *    oldest owner is therefore never a victim.
 *
 * Cost: O(1) per key while there are no range locks. Otherwise O(log n) amortized, for the request
 * and for each lock that it overlaps. Deadlock detection visits only the owners that the requester
 * waits for, and is skipped if no one has waited for the requester.
 */

import { shortestCycle, type Wait, waitsOf } from './deadlock-detection.ts';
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

  /** The last request that `owner` must queue behind. */
  lastBefore(owner: LockOwner): LockRequest | undefined {
    if (!owner.blocked?.size) return this.last;
    for (let request = this.first; request !== undefined; request = request.next) {
      if (isWaitingFor(request, owner)) return request.previous;
    }
    return this.last;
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

/** Requests of one mode in key order. They are sorted only when a range is requested. */
class KeyIndex {
  private readonly sorted = new IntervalTree<LockRequest>();
  private readonly unsorted = new Set<LockRequest>();

  add(request: LockRequest): void {
    this.unsorted.add(request);
  }

  delete(request: LockRequest): void {
    if (!this.unsorted.delete(request)) this.sorted.delete(request);
  }

  overlapping(start: string, end: string): LockRequest[] {
    for (const request of this.unsorted) this.sorted.add(request);
    this.unsorted.clear();
    return this.sorted.overlapping(start, end);
  }
}

export class LockTable {
  /** Requests, granted or waiting. */
  size = 0;
  /** Requests that are waiting. */
  waiting = 0;
  private nextId = 0;
  private readonly queues = new Map<string, KeyQueue>();
  private readonly ranges = new IntervalTree<LockRequest>();
  private readonly keys = { shared: new KeyIndex(), exclusive: new KeyIndex() };

  lockKey(owner: LockOwner, key: string, mode: LockMode): LockResult {
    const own = owner.keys.get(key);
    if (own !== undefined && implies(own, mode)) return repeated(own);
    const ranges = this.ranges.isEmpty ? [] : this.ranges.overlapping(key, `${key}\0`);
    const held = ranges.filter((range) => range.owner === owner && range.isGranted);
    if (held.some((range) => implies(range, mode))) return GRANTED;

    let queue = this.queues.get(key);
    if (queue === undefined) {
      queue = new KeyQueue();
      this.queues.set(key, queue);
    }
    const request = new LockRequest(this.nextId++, owner, mode, key, queue);
    owner.keys.set(key, request);
    this.keys[mode].add(request);
    for (const range of ranges) this.order(range, request);
    // An upgrade takes the place of the shared lock that it strengthens.
    if (own?.isGranted || held.length > 0) queue.insertAfter(undefined, request);
    else queue.insertAfter(own ?? queue.lastBefore(owner), request);
    return this.submit(request);
  }

  /** Locks `[start, upper)`; without `upper`, all keys from `start` on. */
  lockRange(
    owner: LockOwner,
    start: string,
    upper: string | undefined,
    mode: LockMode,
  ): LockResult {
    const end = upper ?? OPEN_END;
    if (start >= end) return GRANTED;
    const ranges = this.ranges.overlapping(start, end);
    for (const range of ranges) {
      const covers = range.start <= start && range.end >= end && implies(range, mode);
      if (covers && range.owner === owner) return repeated(range);
    }
    const request = new LockRequest(this.nextId++, owner, mode, start, end);
    for (const range of ranges) this.order(range, request);
    for (const write of this.keys.exclusive.overlapping(start, end)) this.order(write, request);
    if (mode === 'exclusive') {
      for (const read of this.keys.shared.overlapping(start, end)) this.order(read, request);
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

  /** Decides which of two overlapping requests waits for the other's owner. */
  order(earlier: LockRequest, later: LockRequest): void {
    if (earlier.owner === later.owner) return;
    if (earlier.mode === 'shared' && later.mode === 'shared') return;
    const [request, { owner }] = isWaitingFor(earlier, later.owner)
      ? [earlier, later]
      : [later, earlier];
    request.blockers ??= new Map();
    request.blockers.set(owner, (earlier.start > later.start ? earlier : later).start);
    owner.blocked ??= new Set();
    owner.blocked.add(request);
    owner.isAwaited = true;
  }

  findCycle(origin: LockOwner): Wait[] | undefined {
    return shortestCycle(origin);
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
    if (queue === undefined) {
      this.ranges.delete(request);
      return;
    }
    this.keys[mode].delete(request);
    if (!request.isGranted) queue.link(request.previous, request.next);
    else if (mode === 'exclusive') queue.writer = undefined;
    else queue.readers?.delete(owner);
  }
}

function implies(request: LockRequest, mode: LockMode): boolean {
  return request.mode === 'exclusive' || mode === 'shared';
}

/** Whether a request waits for `owner`: directly, or behind a request that `owner` blocks. */
function isWaitingFor(
  { isGranted, mode, queue, blockers }: LockRequest,
  owner: LockOwner,
): boolean {
  if (isGranted) return false;
  if (queue?.writer === owner || blockers?.has(owner)) return true;
  if (mode === 'exclusive' && queue?.readers?.has(owner)) return true;
  for (const blocked of owner.blocked ?? []) if (blockers?.has(blocked.owner)) return true;
  return false;
}

function repeated(request: LockRequest): LockResult {
  return request.isGranted ? GRANTED : { waiting: request, deadlocks: [] };
}
