/**
 * The queue in which contended operations wait on the leader, in order of arrival.
 *
 * Transactions are optimistic, so under contention most of their attempts would be wasted. After
 * its first conflict, an operation therefore *claims* its footprint: the keys and ranges that it
 * reads and writes. It runs again when every earlier conflicting claim is released. Meanwhile the
 * leader refuses the operations that would overtake it. So n contenders cost O(n) attempts, and
 * none starves.
 *
 * Claims cannot deadlock, because a coordinator claims its shards in ascending order, claims all
 * keys of a shard in one request, and holds no lock while it waits. Claims only decide whose turn
 * it is: they are not replicated, a new leader starts without any, and validation alone keeps
 * transactions serializable.
 *
 * Cost of a claim: O(1) per key, plus the earlier claims that it must wait for. A claim that
 * includes a range is compared with all other claims.
 */
import type { Key } from '../format/keys.ts';
import { SpanSet } from '../format/span-set.ts';
import type { Footprint } from './locks.ts';

/** Reads are compatible with each other, and so are writes that depend on no read. */
type Mode = 'read' | 'blind' | 'update';

/**
 * The claims of one key form a sequence of groups, whose members are compatible with each other.
 * Only the last two groups are kept. A new claim waits for the group before its own, and that group
 * already waits for all earlier ones.
 */
interface KeyQueue {
  mode: Mode;
  last: Set<Claim>;
  previous: Set<Claim>;
}

export class Claim {
  readonly id: number;
  readonly footprint: Footprint;
  readonly modes: ReadonlyMap<Key, Mode>;
  /** The number of earlier claims that it waits for. */
  blockers = 0;
  readonly dependents: Claim[] = [];
  isReleased = false;
  /** The leader releases the claim at this time, unless its coordinator has renewed it. */
  expiresAtMs = 0;
  /** Until this time no new barrier may be raised, because the claim has had to wait for one. */
  owedUntilMs = 0;
  /** Ends the wait of the coordinator's current request. */
  wake: (() => void) | undefined;

  constructor(id: number, footprint: Footprint) {
    this.id = id;
    this.footprint = footprint;
    this.modes = modesOf(footprint);
  }

  get isGranted(): boolean {
    return this.blockers === 0;
  }
}

export class Claims {
  readonly #byId = new Map<number, Claim>();
  /**
   * All claims in the queue. One that is released before its turn stays until its turn comes,
   * because later claims wait for it in place of the earlier ones.
   */
  readonly #queued = new Set<Claim>();
  readonly #granted = new Set<Claim>();
  readonly #withSpans = new Set<Claim>();
  readonly #keys = new Map<Key, KeyQueue>();

  get isEmpty(): boolean {
    return this.#queued.size === 0;
  }

  /** Whether a writer that has waited for a barrier has yet to have its turn. */
  isAnyOwed(nowMs: number): boolean {
    return [...this.#byId.values()].some(({ owedUntilMs }) => owedUntilMs > nowMs);
  }

  get(id: number): Claim | undefined {
    return this.#byId.get(id);
  }

  add(id: number, footprint: Footprint): Claim {
    const claim = new Claim(id, footprint);
    const blockers = new Set(this.#inTheWayOfRanges(claim));
    for (const [key, mode] of claim.modes) {
      const queue = this.#keys.get(key) ?? { mode, last: new Set(), previous: new Set() };
      this.#keys.set(key, queue);
      if (queue.last.size > 0 && !areCompatible(queue.mode, mode)) {
        queue.previous = queue.last;
        queue.last = new Set();
      }
      queue.mode = mode;
      queue.last.add(claim);
      for (const earlier of queue.previous) blockers.add(earlier);
    }
    for (const blocker of blockers) blocker.dependents.push(claim);
    claim.blockers = blockers.size;
    this.#byId.set(id, claim);
    this.#queued.add(claim);
    if (claim.isGranted) this.#granted.add(claim);
    if (footprint.spans.length > 0) this.#withSpans.add(claim);
    return claim;
  }

  release(id: number): void {
    const claim = this.#byId.get(id);
    if (claim === undefined) return;
    this.#byId.delete(id);
    claim.isReleased = true;
    claim.wake?.();
    const done = claim.isGranted ? [claim] : [];
    for (const each of done) {
      this.#remove(each);
      for (const next of each.dependents) {
        next.blockers -= 1;
        if (!next.isGranted) continue;
        if (next.isReleased) done.push(next);
        else this.#granted.add(next);
        next.wake?.();
      }
    }
  }

  /**
   * Whether the leader must refuse an operation, because it would overtake a conflicting claim. If
   * the operation's own claim is granted, only the other granted claims count.
   */
  refuses(footprint: Footprint, id: number): boolean {
    const own = this.#byId.get(id);
    const asking = new Claim(id, footprint);
    if (own?.isGranted) {
      // It is this operation's turn, so the claims that still wait are behind it. It may touch more
      // keys than it claimed, and must not take those from another claim whose turn it is.
      for (const other of this.#granted) if (other !== own && conflict(asking, other)) return true;
      return false;
    }
    for (const [key, mode] of asking.modes) {
      const queue = this.#keys.get(key);
      // The operation may pass only if it could join the key's last group, and that group is not
      // itself waiting for an earlier one.
      if (queue && (queue.previous.size > 0 || !areCompatible(queue.mode, mode))) return true;
    }
    return this.#inTheWayOfRanges(asking).length > 0;
  }

  /**
   * Releases the claims that have expired. If a claim expires by `renewBeforeMs`, its waiting
   * request is answered now, so that the coordinator asks again and thereby renews it.
   */
  expire(nowMs: number, renewBeforeMs: number): void {
    for (const claim of [...this.#byId.values()]) {
      if (claim.expiresAtMs <= nowMs) this.release(claim.id);
      else if (claim.expiresAtMs <= renewBeforeMs) claim.wake?.();
    }
  }

  #inTheWayOfRanges(claim: Claim): Claim[] {
    const others = claim.footprint.spans.length > 0 ? this.#queued : this.#withSpans;
    return [...others].filter(
      (other) => readsWritesOf(claim, other) || readsWritesOf(other, claim),
    );
  }

  #remove(claim: Claim): void {
    this.#queued.delete(claim);
    this.#granted.delete(claim);
    this.#withSpans.delete(claim);
    for (const key of claim.modes.keys()) {
      const queue = this.#keys.get(key)!;
      queue.last.delete(claim);
      queue.previous.delete(claim);
      if (queue.last.size === 0) this.#keys.delete(key);
    }
  }
}

function modesOf({ reads, writes, spans }: Footprint): Map<Key, Mode> {
  const modes = new Map<Key, Mode>(reads.map((key) => [key, 'read']));
  for (const key of writes) {
    const isRead = modes.has(key) || (spans.length > 0 && SpanSet.of(spans).has(key));
    modes.set(key, isRead ? 'update' : 'blind');
  }
  return modes;
}

function areCompatible(a: Mode, b: Mode): boolean {
  return a === b && a !== 'update';
}

/** Whether a range of `reader` has a key that `writer` writes. */
function readsWritesOf(reader: Claim, writer: Claim): boolean {
  const { spans } = reader.footprint;
  return spans.length > 0 && SpanSet.of(spans).hasAny(writer.footprint.writes);
}

function conflict(a: Claim, b: Claim): boolean {
  for (const [key, mode] of a.modes) {
    const other = b.modes.get(key);
    if (other !== undefined && !areCompatible(mode, other)) return true;
  }
  return readsWritesOf(a, b) || readsWritesOf(b, a);
}
