/** What a commit checks and writes, and its division into the parts that shards receive. */
import type { Config } from '../format/config.ts';
import type { Key } from '../format/keys.ts';
import {
  bytesOfCheck,
  bytesOfMutation,
  bytesOfSpan,
  type Check,
  type Commit,
  type Mutation,
  type SpanCheck,
} from '../format/operations.ts';
import { shardOf } from '../format/placement.ts';
import type { IndexEntry } from '../indexes/entries.ts';

export interface ShardSpanCheck extends SpanCheck {
  readonly shard: number;
}

export interface Plan {
  readonly checks: readonly Check[];
  readonly writes: readonly Mutation[];
  readonly spans?: readonly ShardSpanCheck[] | undefined;
  /** The layout by which `spans` were read. */
  readonly layoutEpoch?: number | undefined;
  /**
   * The `indexEpoch` of the configuration for whose global indexes `writes` includes the entries.
   */
  readonly indexEpoch?: number | undefined;
  /** Whether any of those global indexes has `pairsElements`. */
  readonly pairsElements?: boolean | undefined;
  /** Whether any has `hasNullElements`. */
  readonly hasNullElements?: boolean | undefined;
  /** Whether even a commit on one shard records its outcome, for `resolveTransaction`. */
  readonly isRecorded?: boolean | undefined;
  readonly isLegacy?: boolean | undefined;
  /**
   * Skips the queue of claims. This is for work that the holder of a claim may itself be waiting
   * for, such as deleting an expired key, which would otherwise deadlock.
   */
  readonly bypassesClaims?: boolean | undefined;
  /** Contention counts as a conflict, so the plan never waits for a claim. */
  readonly avoidsQueues?: boolean | undefined;
  readonly useReserve?: boolean | undefined;
  /** The entries that are added to a new global index. `checks` has the versions of their records. */
  readonly backfill?: readonly { readonly entry: IndexEntry; readonly record: Key }[] | undefined;
}

export interface PlannedPart {
  readonly shard: number;
  readonly checks: readonly Check[];
  readonly spans: readonly SpanCheck[];
  readonly writes: readonly Mutation[];
}

interface GrowingPart extends PlannedPart {
  readonly checks: Check[];
  readonly spans: SpanCheck[];
  readonly writes: Mutation[];
  bytes: number;
}

const NONE: readonly never[] = [];

/** The parts in ascending order of their shards. None is above `maxBytes`, unless it is one write. */
export function partsOf(plan: Plan, { layout }: Config, maxBytes: number): PlannedPart[] {
  const { checks, writes, spans = NONE } = plan;
  if (writes.length === 1 && checks.length + spans.length === 0) {
    return [{ shard: shardOf(layout, writes[0]!.key), checks, spans, writes }];
  }
  const parts: GrowingPart[] = [];
  const open = new Map<number, GrowingPart>();
  const partFor = (shard: number, bytes: number): GrowingPart => {
    let part = open.get(shard);
    if (part === undefined || part.bytes + bytes > maxBytes) {
      part = { shard, checks: [], spans: [], writes: [], bytes: 0 };
      open.set(shard, part);
      parts.push(part);
    }
    part.bytes += bytes;
    return part;
  };
  for (const check of checks)
    partFor(shardOf(layout, check.key), bytesOfCheck(check)).checks.push(check);
  for (const span of spans) partFor(span.shard, bytesOfSpan(span)).spans.push(span);
  for (const write of writes) {
    partFor(shardOf(layout, write.key), bytesOfMutation(write)).writes.push(write);
  }
  return parts.length === 1 ? parts : parts.sort((a, b) => a.shard - b.shard);
}

export function commitOf(
  plan: Plan,
  { checks, spans, writes }: PlannedPart,
  claim: number,
  transaction?: Commit['transaction'],
): Commit {
  return {
    type: 'commit',
    claim,
    isLegacy: plan.isLegacy === true,
    useReserve: plan.useReserve === true,
    layoutEpoch: plan.layoutEpoch ?? 0,
    indexEpoch: plan.indexEpoch ?? 0,
    pairsElements: plan.pairsElements,
    hasNullElements: plan.hasNullElements,
    checks,
    spans,
    writes,
    transaction,
  };
}
