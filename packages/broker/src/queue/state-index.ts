/**
 * The part of a run of the stored index (log-index.ts) that orders jobs by state, so that a process
 * can list a page of them without replaying the log.
 *
 * A run has an entry for the last change that its log records made to each job. The entries are
 * grouped in sections, sorted like a listing, and cut into blocks. The run's directory describes
 * the blocks, and has the sequence numbers of all jobs that the run changes or removes.
 *
 * Invariant: an entry is current unless a newer run changes its job. Jobs are mostly processed in
 * the order of their sequence numbers, so a reader skips most obsolete blocks without reading them.
 */
import { countWhile } from '@ds/internal';
import { type Changes, dueAtOf, type JobState, priorityRank } from './records.ts';

/**
 * The sections in which a run lists its jobs. A job in `delayed` is also in `queued`, because its
 * delay ends without a log record. `unknown` has the jobs for which the index cannot tell which log
 * record holds their data.
 */
export type Section =
  'suspects' | 'queued' | 'delayed' | 'leased' | 'dead' | 'completed' | 'unknown';

/** The place of a job in the order of its section. */
export type SortKey = readonly [rank: number, sequence: number, ...rest: number[]];

/** `dueAt` is 0 for a job without a delay. The versions are those of log records. */
export type IndexEntry = readonly [
  rank: number,
  sequence: number,
  dueAt: number,
  copyVersion: number,
  stateVersion: number,
];

/** Inclusive bounds. */
type Range = [min: number, max: number];

export interface Block {
  readonly section: Section;
  readonly first: SortKey;
  readonly last: SortKey;
  readonly sequences: Range;
  readonly dueAt: Range;
}

export interface Directory {
  /** Sorted and disjoint. */
  readonly changed: readonly Range[];
  readonly blocks: readonly Block[];
}

/** A run, and the way to read the entries of its blocks. */
export interface StateRun extends Directory {
  read(block: number): Promise<readonly IndexEntry[]>;
}

/** A stored update that names neither the job's copy nor its priority. */
interface BareUpdate {
  readonly version: number;
  readonly state: JobState;
  copyVersion: number | undefined;
}

const BLOCK_ENTRIES = 128;

export const compareKeys = (a: SortKey, b: SortKey): number => a[0] - b[0] || a[1] - b[1];

/** The sections of a run that is being built. */
export class StateIndexBuilder {
  /** The current entries of each job that the run changes. A removed job has none. */
  readonly #jobs = new Map<number, (readonly [Section, IndexEntry])[]>();
  /**
   * The jobs whose last change is a *bare* update: one that does not say which log record holds the
   * job, as the oldest stored records do. They are in the section `unknown` until that record is found.
   */
  readonly #bare = new Map<number, BareUpdate>();
  #absorbed: readonly Range[] = [];

  add(version: number, { remove, update, put }: Changes): void {
    for (const [sequence, state, copyVersion, priority] of update) {
      if (copyVersion === undefined) this.#addBare(sequence, version, state);
      else if (copyVersion === 0) this.#set(sequence, []);
      else {
        const rank = priorityRank({ priority });
        this.#set(
          sequence,
          entriesOf([rank, sequence, state.dueAt ?? 0, copyVersion, version], state),
        );
      }
    }
    // A job that one record both updates and removes is gone.
    for (const sequence of remove) this.#set(sequence, []);
    for (const { sequence, job, state } of put) {
      const dueAt = dueAtOf(job, state) ?? 0;
      const entry = [priorityRank(job), sequence, dueAt, version, version] as const;
      this.#set(sequence, job.schedule ? [] : entriesOf(entry, state));
    }
  }

  get hasBareUpdates(): boolean {
    return this.#bare.size > 0;
  }

  /**
   * Completes the bare updates: a job's previous entry names its copy, and the copy has its priority.
   * @param older the runs before this one, from `replayFrom` on
   */
  async placeBareUpdates(
    older: readonly StateRun[],
    replayFrom: number,
    recordAt: (version: number) => Promise<Changes | undefined>,
  ): Promise<void> {
    for (const run of [...older].reverse()) await this.#locateCopiesIn(run);
    const byCopy = [...this.#bare].sort(
      ([, a], [, b]) => (a.copyVersion ?? 0) - (b.copyVersion ?? 0),
    );
    let read: { version: number; changes: Changes | undefined } | undefined;
    for (const [sequence, { version, state, copyVersion }] of byCopy) {
      // It is a schedule, or a later record removes or copies the job.
      if (copyVersion === undefined || copyVersion < replayFrom) {
        this.#set(sequence, []);
        continue;
      }
      if (read?.version !== copyVersion)
        read = { version: copyVersion, changes: await recordAt(copyVersion) };
      const job = read.changes?.put.find((each) => each.sequence === sequence)?.job;
      // The previous entry was in `unknown` too.
      if (!job) continue;
      const dueAt = dueAtOf(job, state) ?? 0;
      this.#set(
        sequence,
        entriesOf([priorityRank(job), sequence, dueAt, copyVersion, version], state),
      );
    }
  }

  /** Takes over the current entries of the run that precedes all that this one has. */
  async absorb(older: StateRun): Promise<void> {
    const changed = this.changed();
    for (const [at, { section, sequences }] of older.blocks.entries()) {
      if (covers([changed], sequences)) continue;
      for (const entry of await older.read(at)) {
        const [, sequence] = entry;
        if (covers([changed], [sequence, sequence])) continue;
        this.#jobs.set(sequence, [...(this.#jobs.get(sequence) ?? []), [section, entry]]);
      }
    }
    this.#absorbed = union([...this.#absorbed, ...older.changed]);
  }

  /**
   * Returns the directory, and the entries of each of its blocks.
   * @param changed lets a caller yield between that pass over the jobs and the others
   */
  build(
    changed: readonly Range[] = this.changed(),
  ): Directory & { readonly contents: readonly (readonly IndexEntry[])[] } {
    const sections = new Map<Section, IndexEntry[]>();
    for (const entries of this.#jobs.values()) {
      for (const [section, entry] of entries) {
        if (!sections.has(section)) sections.set(section, []);
        sections.get(section)!.push(entry);
      }
    }
    const blocks: Block[] = [];
    const contents: IndexEntry[][] = [];
    for (const [section, entries] of sections) {
      entries.sort(compareKeys);
      for (let at = 0; at < entries.length; at += BLOCK_ENTRIES) {
        const content = entries.slice(at, at + BLOCK_ENTRIES);
        contents.push(content);
        blocks.push(describeBlock(section, content));
      }
    }
    return { changed, blocks, contents };
  }

  /** The sequence numbers of the jobs that the run changes or removes. */
  changed(): Range[] {
    // Neighbours are joined first, because a range for each job would be slow to sort.
    const own: Range[] = [];
    for (const sequence of Float64Array.from(this.#jobs.keys()).sort()) {
      const last = own.at(-1);
      if (last?.[1] === sequence - 1) last[1] = sequence;
      else own.push([sequence, sequence]);
    }
    return union([...own, ...this.#absorbed]);
  }

  #set(sequence: number, entries: (readonly [Section, IndexEntry])[]): void {
    this.#jobs.set(sequence, entries);
    this.#bare.delete(sequence);
  }

  #addBare(sequence: number, version: number, state: JobState): void {
    const earlier = this.#bare.get(sequence);
    const [, entry] = this.#jobs.get(sequence)?.[0] ?? [];
    const copyVersion = earlier ? earlier.copyVersion : entry?.[3];
    this.#set(sequence, [['unknown', [0, sequence, 0, version, version]]]);
    this.#bare.set(sequence, { version, state, copyVersion });
  }

  async #locateCopiesIn(run: StateRun): Promise<void> {
    const missing = [...this.#bare].filter(([, { copyVersion }]) => copyVersion === undefined);
    const wanted = union(missing.map(([sequence]) => [sequence, sequence]));
    for (const [at, { sequences }] of run.blocks.entries()) {
      const [min, max] = sequences;
      if (endOfRange(wanted, max) < min) continue;
      for (const [, sequence, , copyVersion] of await run.read(at)) {
        const update = this.#bare.get(sequence);
        if (update) update.copyVersion ??= copyVersion;
      }
    }
  }
}

/** @param queued the job's entry if it were waiting */
function entriesOf(queued: IndexEntry, state: JobState): (readonly [Section, IndexEntry])[] {
  const [, sequence, dueAt, copyVersion, stateVersion] = queued;
  const ranked = (rank: number): IndexEntry => [rank, sequence, dueAt, copyVersion, stateVersion];
  if (state.keepUntil !== undefined) return [['completed', ranked(state.keepUntil)]];
  if (state.error !== undefined) return [['dead', ranked(0)]];
  if (state.lease) return [['leased', ranked(0)]];
  const waiting = [state.isSuspect ? 'suspects' : 'queued', queued] as const;
  return dueAt > 0 ? [waiting, ['delayed', ranked(dueAt)]] : [waiting];
}

function describeBlock(section: Section, entries: readonly IndexEntry[]): Block {
  const keyOf = ([rank, sequence]: IndexEntry): SortKey => [rank, sequence];
  const rangeOf = (values: number[]): Range => [Math.min(...values), Math.max(...values)];
  return {
    section,
    first: keyOf(entries[0]!),
    last: keyOf(entries.at(-1)!),
    sequences: rangeOf(entries.map(([, sequence]) => sequence)),
    dueAt: rangeOf(entries.map(([, , dueAt]) => dueAt)),
  };
}

function union(ranges: readonly Range[]): Range[] {
  const merged: Range[] = [];
  for (const [min, max] of [...ranges].sort(compareKeys)) {
    const last = merged.at(-1);
    if (last && min <= last[1] + 1) last[1] = Math.max(last[1], max);
    else merged.push([min, max]);
  }
  return merged;
}

/** Whether the sorted lists of ranges together contain every sequence number from `min` to `max`. */
function covers(lists: readonly (readonly Range[])[], [min, max]: Range): boolean {
  for (let next = min; next <= max;) {
    const reached = lists.reduce((end, ranges) => Math.max(end, endOfRange(ranges, next)), 0);
    if (reached < next) return false;
    next = reached + 1;
  }
  return true;
}

/** The end of the last range that starts at or before `sequence`, or 0. */
function endOfRange(ranges: readonly Range[], sequence: number): number {
  return ranges[countWhile(ranges, ([min]) => min <= sequence) - 1]?.[1] ?? 0;
}

export interface Scan {
  readonly section: Section;
  readonly after?: SortKey | undefined;
  /** Selects the jobs whose delay has ended, or the others. It must be monotonic. */
  wantsDueAt?(dueAt: number): boolean;
}

/**
 * Yields the current entries of a section in order. A block is read only once its first entry
 * could be the next.
 * @param runs oldest first
 */
export async function* scanSection(
  runs: readonly StateRun[],
  { section, after, wantsDueAt = () => true }: Scan,
): AsyncIterable<IndexEntry> {
  const follows = (key: SortKey): boolean => after === undefined || compareKeys(key, after) > 0;
  const unread = runs.flatMap((run, age) => {
    const newer = runs.slice(age + 1).map(({ changed }) => changed);
    return run.blocks
      .map((block, at) => ({ block, newer, read: () => run.read(at) }))
      .filter(({ block }) => block.section === section && follows(block.last));
  });
  // Both lists are in descending order, and are consumed from their ends.
  unread.sort((a, b) => compareKeys(b.block.first, a.block.first));
  const pending: IndexEntry[] = [];
  for (let next = unread.pop(); next; next = unread.pop()) {
    const { block, newer, read } = next;
    while (pending.length > 0 && compareKeys(pending.at(-1)!, block.first) < 0)
      yield pending.pop()!;
    if (!block.dueAt.some(wantsDueAt) || covers(newer, block.sequences)) continue;
    for (const entry of await read()) {
      const [, sequence, dueAt] = entry;
      const isWanted = follows(entry) && wantsDueAt(dueAt);
      if (isWanted && !covers(newer, [sequence, sequence])) pending.push(entry);
    }
    pending.sort((a, b) => compareKeys(b, a));
  }
  yield* pending.reverse();
}
