/**
 * The outcomes of the runs that a later run under the same id has replaced.
 *
 * A new run truncates the history of its predecessor, whose handle may not have asked for the result
 * yet. So the append that starts it also copies that outcome to a second stream of the saga.
 */
import { freshFrozenCopy, isShallowEnough } from '@ds/internal';
import type { Journal, StreamWrite } from '@ds/journal';
import type { Ending, RecordedError } from '../core/history.ts';
import type { Undecided } from '../core/inbox-cursor.ts';
import type { RunCore } from '../core/run-core.ts';
import type { RunId } from '../core/run-identity.ts';
import { newestMatch } from './newest-record.ts';

export interface ReplacedRun {
  readonly run: RunId;
  readonly ending: Ending;
  readonly endedAtMs: number;
  readonly cause?: RecordedError;
  /** Not stored if they are too long or too deeply nested. */
  readonly results?: unknown;
  /** Set if its function has returned undefined. */
  readonly isVoid?: true;
  /** The messages of the inbox that it left to later runs. It may be absent. */
  readonly undecided?: Undecided;
  /** The run that replaced it. */
  readonly next: RunId;
  /** The keys of the signals that it passed on to that run. */
  readonly passedOn: readonly string[];
}

const NOTHING_SEEN: Undecided = { seen: 0, unread: [] };
const KEPT_RUNS = 100;
/** In characters of JSON. The copy shares an append with the new run's first events. */
const MAX_RESULTS_LENGTH = 100_000;

/** @param next the successor, with its first events applied */
export function replacedRun(
  ended: RunCore,
  next: RunCore,
  undecided: Undecided = NOTHING_SEEN,
): ReplacedRun {
  const { run, ending, endedAtMs, cause, output: results } = ended;
  const unread = new Set(ended.signals.pending().map(({ key }) => key));
  const inherited = next.signals.pending().flatMap(({ key }) => key ?? []);
  const passedOn = inherited.filter((key) => unread.has(key));
  const outcome = { run, ending: ending!, endedAtMs, next: next.run, passedOn, undecided };
  if (ending !== 'completed') return { ...outcome, ...(cause && { cause }) };
  return results === undefined ? { ...outcome, isVoid: true } : { ...outcome, results };
}

export class ReplacedRuns<Tx> {
  readonly #journal: Journal<Tx>;

  constructor(journal: Journal<Tx>) {
    this.#journal = journal;
  }

  writeFor(id: string, runs: readonly ReplacedRun[]): StreamWrite {
    const records = runs.map((run) => {
      const { results = null, ...rest } = run;
      const fits = JSON.stringify(results).length <= MAX_RESULTS_LENGTH && isShallowEnough(run);
      return { type: 'replaced', data: { format: 1, ...(fits ? run : rest) } };
    });
    return { stream: replacedStreamOf(id), records };
  }

  /** The newest outcome that matches. */
  async find(id: string, matches: (run: ReplacedRun) => boolean): Promise<ReplacedRun | undefined> {
    const found = await newestMatch(this.#journal, { stream: replacedStreamOf(id) }, matches);
    return found && (freshFrozenCopy('a record', found) as ReplacedRun);
  }

  /** The outcomes from the oldest of `runs` on, by run. All that are kept, if one is missing. */
  async since(id: string, runs: readonly RunId[]): Promise<Map<RunId, ReplacedRun>> {
    const missing = new Set(runs);
    const outcomes = new Map<RunId, ReplacedRun>();
    if (missing.size === 0) return outcomes;
    await newestMatch(this.#journal, { stream: replacedStreamOf(id) }, (outcome: ReplacedRun) => {
      // Only `UNKNOWN_RUN` can occur twice.
      if (!outcomes.has(outcome.run)) {
        outcomes.set(outcome.run, freshFrozenCopy('a record', outcome) as ReplacedRun);
      }
      missing.delete(outcome.run);
      return missing.size === 0;
    });
    return outcomes;
  }

  async trim(id: string): Promise<void> {
    await this.#journal.retain(replacedStreamOf(id), { maxRecords: KEPT_RUNS });
  }
}

/** In a category that the members of a cluster grant to saga workers. */
export function replacedStreamOf(id: string): string {
  return `saga-receipt/runs/${id}`;
}
