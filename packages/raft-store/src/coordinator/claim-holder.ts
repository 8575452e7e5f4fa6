/**
 * Acquires, renews and releases the claims of one call. A *claim* is a place in the queue in which
 * conflicting operations wait on a shard's leader; see replica/claims.ts.
 */
import type { Timer } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { encode, NOTHING } from '../format/codec.ts';
import { after, highest, lowest, SPACE, type Span } from '../format/keys.ts';
import { VERDICTS, type Verdict } from '../format/messages.ts';
import {
  bytesOfOperation,
  type Commit,
  type Mutation,
  NO_CLAIM,
  UNCHECKED,
  writeCommit,
} from '../format/operations.ts';
import { SpanSet } from '../format/span-set.ts';
import { isCovered } from '../indexes/entries.ts';
import { commitOf, type Plan, type PlannedPart } from './plan.ts';
import type { Call, Router } from './router.ts';
import { ShardRemoved } from './shard-link.ts';

interface Held {
  readonly shard: number;
  readonly body: Uint8Array;
  /**
   * The latest claim request. If it is still in flight, it could arrive after the release and
   * create the claim again, so the release is repeated when it ends.
   */
  request: Promise<unknown>;
}

const RENEW_MS = 1_000;

export class ClaimHolder {
  id: number = NO_CLAIM;
  /** The time spent waiting for claims. */
  queuedMs = 0;
  readonly #router: Router;
  #held: Held[] = [];
  #parts: readonly PlannedPart[] = [];
  #renewal: Timer | undefined;

  constructor(router: Router) {
    this.#router = router;
  }

  /** Whether the current claims include all that `parts` touch. */
  covers(parts: readonly PlannedPart[]): boolean {
    const held = this.#parts;
    const written = new Set(held.flatMap(({ writes }) => writes.map(({ key }) => key)));
    const read = new Set(held.flatMap(({ checks }) => checks.map(({ key }) => key)));
    const spans = SpanSet.of(held.flatMap((part) => part.spans));
    return parts.every(
      (part) =>
        part.writes.every(({ key }) => written.has(key)) &&
        part.checks.every(({ key }) => read.has(key) || written.has(key)) &&
        part.spans.every((span) => spans.covers(span)),
    );
  }

  /**
   * Replaces the current claims, and waits for the new ones in ascending order of the shards.
   * Resolves with whether something that the plan has read has changed since.
   */
  async acquire(plan: Plan, parts: readonly PlannedPart[], call: Call): Promise<boolean> {
    const router = this.#router;
    this.release();
    this.id = 2 + Math.floor(router.random() * 2 ** 46);
    this.#parts = parts;
    this.#scheduleRenewal();
    let hasChanged = false;
    for (const shard of new Set(parts.map((part) => part.shard))) {
      const body = encode(writeCommit, this.#requestFor(plan, parts, shard));
      const held: Held = { shard, body, request: Promise.resolve() };
      this.#held.push(held);
      let verdict: Verdict = 'waiting';
      while (verdict === 'waiting') {
        router.checkTime(call, 'other transactions held its keys');
        const startMs = router.clock.monotonic();
        verdict = await orAborted(this.#ask(held), call.signal);
        this.queuedMs += router.clock.monotonic() - startMs;
      }
      hasChanged ||= verdict === 'changed';
    }
    return hasChanged;
  }

  /** Does not wait for replies. If a release is lost, the leader lets the claim expire. */
  release(): void {
    const { id } = this;
    if (id === NO_CLAIM) return;
    const body = encode((out) => out.integer(id), undefined);
    for (const { shard, request } of this.#held) {
      const send = (): unknown => this.#router.route(shard).link.attempt('release', body);
      // Release immediately, which also ends a claim request that is waiting on the leader. That
      // request may instead still be in transit, so release again when it has returned.
      send();
      if (request !== SETTLED) void request.then(send, send);
    }
    this.#renewal?.cancel();
    this.id = NO_CLAIM;
    this.#held = [];
    this.#parts = [];
  }

  async #ask(held: Held): Promise<Verdict> {
    const router = this.#router;
    const request = router
      .route(held.shard)
      .link.request('claim', held.body, router.begin().deadlineMs);
    held.request = request;
    try {
      return VERDICTS[(await request)[0]!] ?? 'stale';
    } catch (error) {
      if (error instanceof ShardRemoved) return 'stale';
      throw error;
    } finally {
      if (held.request === request) held.request = SETTLED;
    }
  }

  #scheduleRenewal(): void {
    this.#renewal = this.#router.clock.setTimer(RENEW_MS, () => {
      if (this.#router.closed.aborted) return;
      this.#scheduleRenewal();
      // A failed renewal can be ignored. Claims only decide whose turn it is, and the shard
      // validates the commit with or without one.
      const idle = this.#held.filter(({ request }) => request === SETTLED);
      void Promise.allSettled(idle.map((held) => this.#ask(held)));
    });
  }

  /**
   * Builds the claim request for one shard. It omits the written values, unless the shard needs
   * them to derive the entries of local indexes. If the request still exceeds one message, it
   * claims ranges that enclose the reads, and only the first of the writes.
   */
  #requestFor(plan: Plan, parts: readonly PlannedPart[], shard: number): Commit {
    const { config, network } = this.#router;
    const own = parts.filter((part) => part.shard === shard);
    const local = config.indexes.filter(({ scope }) => scope === 'local');
    const withoutValue = (write: Mutation): Mutation =>
      own.length === 1 && isCovered(local, write.key) ? write : { ...write, value: NOTHING };
    const checks = own.flatMap((part) => part.checks);
    const spans = own.flatMap((part) => part.spans);
    const writes = own.flatMap((part) => part.writes).map(withoutValue);
    const exact = commitOf(plan, { shard, checks, spans, writes }, this.id);
    if (bytesOfOperation(exact) <= network.maxBytes) return exact;
    const reads = [...spans, ...checks.map(({ key }) => ({ lower: key, upper: after(key) }))];
    const covering = [SPACE.data, SPACE.globalIndex, SPACE.localIndex].flatMap((space) =>
      hullOf(reads.filter(({ lower }) => lower[0] === space)),
    );
    const some = writes.slice(0, Math.floor(network.maxBytes / 4_096));
    return commitOf(plan, { shard, checks: [], spans: covering, writes: some }, this.id);
  }
}

const SETTLED: Promise<unknown> = Promise.resolve();

function hullOf(spans: readonly Span[]) {
  if (spans.length === 0) return [];
  const lower = spans.map((span) => span.lower).reduce(lowest);
  const upper = spans.map((span) => span.upper).reduce(highest);
  return [{ lower, upper, count: UNCHECKED, sequence: 0 }];
}
