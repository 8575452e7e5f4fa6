/**
 * Detects that a failover or a restore has lost the newest records.
 *
 * A promoted asynchronous standby lacks the last records, and would give their positions and
 * versions to new ones. Two rules keep anybody from mistaking the new records for the old:
 *
 * 1. Positions do not recur. The first append in each run of a server skips a range of positions and
 *    stores that gap, unless the server has only been restarted cleanly. A cursor in a gap belongs to
 *    a lost record, whichever process presents it.
 * 2. Versions must be consecutive, so they do recur, and state that was derived from the lost records
 *    cannot be recognized. Each handle therefore remembers the newest point that it has seen, and
 *    every statement checks that the server still has it. If not, the handle is permanently fenced.
 *
 * Timestamps never decrease, so rule 2 also holds where the gap is missing or too small: for tables
 * that have not been migrated, and on a copy of a stopped server.
 */
import { IS_STANDBY, runOf } from '@ds/internal/postgres';
import { storageFailed } from '../diagnostics.ts';
import { JournalError } from '../errors.ts';

/** The last position of the journal at some moment, and its timestamp. */
export interface Point {
  readonly position: number;
  readonly recordedAt: number;
}

/** The `epoch` column of `state`. */
export interface Epoch {
  /** The run of the server that made the last append. */
  readonly run: string;
  /** What `readLineage` returned in that run. */
  readonly lineage?: string | null;
  /** The total of all gaps, including forgotten ones. */
  readonly skipped?: number;
  /** Exclusive bounds of the skipped positions, oldest first. */
  readonly gaps: readonly (readonly [after: number, before: number])[];
}

/** What one snapshot says about the journal's history. */
export interface Observed extends Point {
  readonly run: string;
  readonly isStandby: boolean;
  readonly nowMs: number;
  /** Null if the tables have not been migrated. */
  readonly epoch: Epoch | null;
  /** The timestamp of the newest record up to the position that was asked about. */
  readonly askedAt: number | null;
}

/**
 * The minimum size of a gap, the range of positions that is skipped after a failover. A gap must be
 * larger than the number of lost records, but small enough that positions still fit in an `integer`
 * column of the application. Its size is at least `MIN_GAP`, which covers a failover, and at least
 * `MIN_GAP_SHARE` of the records so far, which covers the restore of a recent backup. The actual
 * size is up to twice that minimum.
 */
const MIN_GAP = 2 ** 20;
const MIN_GAP_SHARE = 1 / 8;
/**
 * Extra positions that are skipped after a gap but do not count as part of it. A cursor just below
 * the first new record, as in `after: position - 1`, is therefore not taken for a lost record.
 */
const GAP_MARGIN = 2 ** 16;
/** A cursor in an older gap is not rejected, but it still skips nothing. */
const MAX_GAPS = 16;

/**
 * An expression for the JSON text of an {@link Observed}, where `s` is the row of `state`.
 * @param position an expression for the position that was seen before the statement was sent
 */
export function observation(schema: string, position: string | number): string {
  return `json_build_object('position', s.position, 'recordedAt', s.recorded_at,
    'run', ${runOf('s')}, 'isStandby', ${IS_STANDBY}, 'epoch', to_jsonb(s) -> 'epoch',
    'nowMs', floor(extract(epoch FROM clock_timestamp()) * 1000),
    'askedAt', (SELECT r.recorded_at FROM ${schema}.records r
      WHERE r.position <= ${position} ORDER BY r.position DESC LIMIT 1))::text`;
}

/** Like {@link observation}, but much cheaper to plan. `History.complete` reads its text. */
export const BRIEF_OBSERVATION: string = `concat_ws(' ',
  ${runOf('s')}, ${IS_STANDBY}::int, s.position, s.recorded_at)`;

export function isInGap({ epoch }: Observed, position: number): boolean {
  return epoch?.gaps.some(([after, before]) => after < position && position < before) ?? false;
}

/** Whether the next append is the first in this run of the server. */
export function isNewRun({ epoch, run }: Observed): boolean {
  return epoch !== null && epoch.run !== run;
}

/**
 * The position after which the next append continues, and the epoch that it must store, if any.
 * @param lineage the server's, which matters only in a new run; null if it is unknown
 */
export function continuation(
  found: Observed,
  lineage: string | null,
): { position: number; epoch?: Epoch } {
  const { position, epoch, run, nowMs } = found;
  if (epoch === null || !isNewRun(found)) return { position };
  if (lineage !== null && lineage === epoch.lineage) return { position, epoch: { ...epoch, run } };
  const { skipped = 0 } = epoch;
  const least = Math.max(MIN_GAP, (position - skipped) * MIN_GAP_SHARE);
  // Vary the size of the gap with the time. A second failover can lose the first one's gap, and a
  // gap of the same size would then reuse the lost positions. The multiplication spreads
  // consecutive milliseconds over the whole range.
  const spread = (Math.imul(nowMs, 0x9e3779b1) >>> 0) / 2 ** 32;
  const before = position + Math.ceil(least * (1 + spread));
  const gaps = [...epoch.gaps, [position, before] as const].slice(-MAX_GAPS);
  const next = before + GAP_MARGIN;
  return { position: next, epoch: { run, lineage, skipped: skipped + next - position, gaps } };
}

/** The history that one handle has seen. */
export class History {
  /** The newest point. Sample it before sending a statement, whose snapshot must then include it. */
  seen: Point = { position: 0, recordedAt: 0 };
  /**
   * The run of the server (the time from its start to its stop) in which this journal last held the
   * append lock and knew that any gap for that run was stored. Single-statement appends require
   * this run.
   */
  verifiedRun: string | undefined;
  /** The page on which this handle last locked the row of `state`; see row-versions.ts. */
  statePage = 0;
  readonly #onLost: (error: JournalError) => void;
  #lost: JournalError | undefined;
  #compared: Observed | undefined;

  constructor(onLost: (error: JournalError) => void) {
    this.#onLost = onLost;
  }

  /** Set once the handle is fenced. */
  get lost(): JournalError | undefined {
    return this.#lost;
  }

  assertIntact(): void {
    if (this.#lost !== undefined) throw this.#lost;
  }

  /** Call it only for a point that is committed. */
  advance({ position, recordedAt }: Point): void {
    if (position > this.seen.position) this.seen = { position, recordedAt };
  }

  /** The run of the primary in which a position is known to exist, if any. */
  runWith(position: number): string | undefined {
    const last = this.#compared;
    if (last === undefined || last.isStandby || isNewRun(last) || this.#lost) return undefined;
    return position <= this.seen.position && !isInGap(last, position) ? last.run : undefined;
  }

  /** Whether a brief observation is likely to suffice. */
  get isOnPrimary(): boolean {
    return this.#compared?.isStandby === false;
  }

  /**
   * Builds a full observation from a brief one, by taking the missing fields from the last full
   * observation. That is safe while the same primary keeps running, because it loses no records and
   * adds a gap only at its first append.
   * @returns undefined if it takes a full observation to tell
   */
  complete(seen: Point, brief: string): Observed | undefined {
    const [run, isStandby, ...numbers] = brief.split(' ');
    const [position, recordedAt] = numbers.map(Number) as [number, number];
    const last = this.#compared;
    if (last === undefined || last.isStandby || isStandby === '1' || run !== last.run) return;
    const mayHaveNewGap = isNewRun(last) && position !== last.position;
    if (mayHaveNewGap || position < seen.position) return;
    return { ...last, position, recordedAt, askedAt: null };
  }

  /**
   * Checks that the server (`found`) still has the newest record that this journal had seen
   * (`seen`). If not, marks the history as lost, so that later calls fail. A standby that is merely
   * behind does not count as a loss.
   */
  compare(seen: Point, found: Observed): void {
    const isShorter = found.position < seen.position && !found.isStandby;
    const isRewritten = (found.askedAt ?? 0) > seen.recordedAt;
    if (this.#lost === undefined && (isShorter || isRewritten || isInGap(found, seen.position))) {
      const kept = found.epoch?.gaps.find(([, before]) => seen.position < before)?.[0];
      const from = isRewritten ? '' : ` after position ${kept ?? found.position}`;
      const message = `PostgreSQL has lost the records${from} up to position ${seen.position}, as in a failover to an asynchronous standby or a restore; reopen the journal and everything that uses it, so that no state from those records remains`;
      this.#lost = new JournalError('JOURNAL_CORRUPT', message, { isHistoryLost: true });
      storageFailed.publish({ error: this.#lost });
      this.#onLost(this.#lost);
    }
    this.#compared = found;
    this.advance(found);
  }
}
