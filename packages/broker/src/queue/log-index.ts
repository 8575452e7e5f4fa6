/**
 * A stored index of a queue's log, so that a process can find one job without replaying all.
 *
 * It maps a term (a job id, a deduplication id or a sequence number) to the last log version that
 * has it. As in an LSM tree, it consists of immutable runs, each for a range of versions. A run is
 * a hash table whose buckets are records, so a lookup reads one bucket per run.
 *
 * 1. The stream's last record is the manifest. One conditional append adds a run and its manifest.
 * 2. A new run absorbs its predecessors while they are no larger and the result fits an append.
 * 3. Runs that end before the log's `replayFrom` describe no live job, and are dropped.
 * 4. A run also orders its jobs by state (state-index.ts). That part may not fit the append, so it
 *    is stored first, with copies of the old manifest.
 *
 * Invariant: the runs cover every version from `replayFrom` to `through`. The index is derived from
 * the log alone and may lag behind it, so any process may extend it, and none has to.
 */
import { murmur3 } from '@ds/hashring/internal';
import type { TimeSlice } from '@ds/internal';
import type { NewRecord } from '@ds/journal';
import { BrokerError } from '../errors.ts';
import type { QueueLog } from './log.ts';
import { type Changes, holdsDeduplicationId, type StoredJob, type Submission } from './records.ts';
import {
  type Directory,
  type IndexEntry,
  StateIndexBuilder,
  type StateRun,
} from './state-index.ts';

export const idTerm = (id: string): string => `i${id}`;
const deduplicationTerm = (deduplicationId: string): string => `d${deduplicationId}`;
export const sequenceTerm = (sequence: number): string => `s${sequence}`;

/** The terms of the jobs that these may duplicate. */
export function deduplicationTerms(jobs: readonly Submission[]): string[] {
  return jobs.flatMap(({ deduplicationId: id }) => (id === undefined ? [] : deduplicationTerm(id)));
}

/**
 * Returns the index terms under which a stored job can be looked up. A finished job has released
 * its deduplication id, so it gets no term for that.
 */
export function termsOf({ job, state }: StoredJob): string[] {
  if (job.schedule) return [];
  const holdsId = job.deduplicationId !== undefined && holdsDeduplicationId(state);
  return holdsId ? [idTerm(job.id), deduplicationTerm(job.deduplicationId)] : [idTerm(job.id)];
}

export interface Run {
  /** The last log version that it covers. */
  readonly through: number;
  /** The version of its first bucket in the index's stream. */
  readonly first: number;
  readonly buckets: number;
  readonly terms: number;
  /** The log versions that hold a copy of a schedule. */
  readonly schedules: readonly number[];
  /** The version of its directory. Its blocks follow, in appends of `APPEND_BLOCKS`. */
  readonly directory: number;
}

export interface Manifest {
  /** Its version in the index's stream. */
  readonly version: number;
  /** Oldest first. */
  readonly runs: readonly Run[];
}

/** A term takes at most 33 bytes, so a run stays below the journal's limit of 1 MB per append. */
const MAX_RUN_TERMS = 24_000;
/** More than one log record has. */
const MAX_RECORD_TERMS = 4_000;
const BUCKET_TERMS = 128;
const CONCURRENT_READS = 8;
/** A block takes about 8 KB at most, and a directory 630 KB. */
const APPEND_BLOCKS = 32;

/** Each append of blocks ends with a manifest. */
const blockVersion = (directory: number, block: number): number =>
  directory + 1 + block + Math.floor(block / APPEND_BLOCKS);

/**
 * Hashes a term to 48 bits. A reader checks the log record that a hash leads to, so a collision
 * costs only an extra read.
 */
const hashOf = (term: string): number => murmur3(term) * 2 ** 16 + (murmur3(term, 1) >>> 16);

/** The content of a run that is being built. */
export class RunBuilder {
  readonly versions: Map<number, number> = new Map();
  readonly schedules: number[] = [];
  readonly states: StateIndexBuilder = new StateIndexBuilder();
  through = 0;

  get isFull(): boolean {
    return this.versions.size > MAX_RUN_TERMS - MAX_RECORD_TERMS;
  }

  add(version: number, changes: Changes): void {
    const { remove, update, put } = changes;
    this.states.add(version, changes);
    const sequences = [...remove, ...update.map(([sequence]) => sequence)];
    for (const term of [...sequences.map(sequenceTerm), ...put.flatMap(termsOf)]) {
      this.versions.set(hashOf(term), version);
    }
    if (put.some(({ job }) => job.schedule)) this.schedules.push(version);
    this.through = version;
  }
}

export class LogIndex {
  /** The number of buckets that `find` has read. */
  bucketsRead = 0;
  readonly #log: QueueLog;

  constructor(log: QueueLog) {
    this.#log = log;
  }

  async manifest(): Promise<Manifest> {
    const record = await this.#log.record({ stream: this.#log.index, reverse: true });
    if (!record) return { version: 0, runs: [] };
    const { format, runs } = (record.data ?? {}) as { format?: unknown; runs?: Run[] };
    // An index of another format is as good as none: the log has everything.
    const isKnown = record.type === 'manifest' && format === 1 && Array.isArray(runs);
    // So is one whose runs do not order their jobs by state.
    const isUsable = isKnown && runs.every(({ directory }) => directory !== undefined);
    return { version: record.version, runs: isUsable ? runs : [] };
  }

  /** Returns the last version of each term that the runs have. */
  async find(runs: readonly Run[], terms: readonly string[]): Promise<Map<string, number>> {
    const found = new Map<string, number>();
    let missing = terms.map((term) => ({ term, hash: hashOf(term) }));
    for (let end = runs.length; end > 0 && missing.length > 0; end -= CONCURRENT_READS) {
      const some = runs.slice(Math.max(0, end - CONCURRENT_READS), end);
      const hashes = missing.map(({ hash }) => hash);
      // Oldest first, so that a newer run overrides an older one.
      for (const versions of await Promise.all(some.map((run) => this.#findIn(run, hashes)))) {
        for (const { term, hash } of missing) {
          if (versions.has(hash)) found.set(term, versions.get(hash)!);
        }
      }
      missing = missing.filter(({ term }) => !found.has(term));
    }
    return found;
  }

  /**
   * Stores a run that follows those of the manifest. Conflicts if another process was faster.
   * @param slice yields between the passes over the run, each of which takes some milliseconds
   */
  async append(
    manifest: Manifest,
    built: RunBuilder,
    replayFrom: number,
    slice: TimeSlice,
  ): Promise<Manifest> {
    const runs = manifest.runs.filter(({ through }) => through >= replayFrom);
    const { versions, schedules, states, through } = built;
    if (states.hasBareUpdates) {
      const older = await this.statesOf(runs);
      await states.placeBareUpdates(older, replayFrom, (version) => this.#log.changesAt(version));
    }
    for (let last = runs.at(-1); last; last = runs.at(-1)) {
      if (last.terms > 2 * versions.size || last.terms + versions.size > MAX_RUN_TERMS) break;
      for (const [hash, version] of await this.#read(last.first, last.buckets)) {
        if (!versions.has(hash)) versions.set(hash, version);
      }
      await slice.due();
      await states.absorb(await this.#openStates(last.directory, APPEND_BLOCKS));
      await slice.due();
      schedules.unshift(...last.schedules);
      runs.pop();
    }
    const directory = manifest.version + 1;
    const extended = await this.#appendStates(manifest, states, slice);
    const count = Math.ceil((versions.size + 1) / BUCKET_TERMS);
    const buckets = Array.from({ length: count }, (): number[] => []);
    for (const [hash, version] of versions) buckets[hash % count]!.push(hash, version);
    const first = extended.version + 1;
    runs.push({ through, first, buckets: count, terms: versions.size, schedules, directory });
    const records = buckets.map((entries) => ({ type: 'bucket', data: { format: 1, entries } }));
    await slice.due();
    return this.#replace(extended, runs, records);
  }

  async statesOf(runs: readonly Run[]): Promise<StateRun[]> {
    const states: StateRun[] = [];
    for (const { directory } of runs) states.push(await this.#openStates(directory));
    return states;
  }

  /**
   * Reads the directory of a run.
   * @param readAhead how many blocks to fetch with one read
   */
  async #openStates(directory: number, readAhead = 1): Promise<StateRun> {
    const [stored] = await this.#records('directory', directory, 1);
    const { changed, blocks } = stored as Directory;
    let fetched = { from: 0, blocks: [] as unknown[] };
    const read = async (block: number): Promise<readonly IndexEntry[]> => {
      if (fetched.blocks[block - fetched.from] === undefined) {
        const inAppend = APPEND_BLOCKS - (block % APPEND_BLOCKS);
        const count = Math.min(readAhead, inAppend, blocks.length - block);
        const first = blockVersion(directory, block);
        fetched = { from: block, blocks: await this.#records('block', first, count) };
      }
      return (fetched.blocks[block - fetched.from] as { entries: IndexEntry[] }).entries;
    };
    return { changed, blocks, read };
  }

  /** Step 4. */
  async #appendStates(
    old: Manifest,
    states: StateIndexBuilder,
    slice: TimeSlice,
  ): Promise<Manifest> {
    await slice.due();
    const changed = states.changed();
    const turn = slice.due();
    if (turn) await turn;
    const { contents, blocks } = states.build(changed);
    const directory = { type: 'directory', data: { format: 1, changed, blocks } };
    let manifest = old;
    for (let at = 0; at === 0 || at < contents.length; at += APPEND_BLOCKS) {
      await slice.due();
      const records = contents
        .slice(at, at + APPEND_BLOCKS)
        .map((entries) => ({ type: 'block', data: { format: 1, entries } }));
      manifest = await this.#replace(
        manifest,
        old.runs,
        at === 0 ? [directory, ...records] : records,
      );
    }
    return manifest;
  }

  /** Removes all runs. Conflicts if another process has changed them in the meantime. */
  async clear(): Promise<void> {
    const manifest = await this.manifest();
    if (manifest.runs.length > 0) await this.#replace(manifest, [], []);
  }

  async #replace(
    old: Manifest,
    runs: readonly Run[],
    added: readonly NewRecord[],
  ): Promise<Manifest> {
    const log = this.#log;
    const records = [...added, { type: 'manifest', data: { format: 1, runs } }];
    await log.append(log.index, records, old.version);
    const version = old.version + records.length;
    if (runs === old.runs) return { version, runs };
    const first = runs[0]?.directory ?? version;
    if (first > (old.runs[0]?.directory ?? 1)) await log.retain(log.index, first);
    return { version, runs };
  }

  async #findIn({ first, buckets }: Run, hashes: readonly number[]): Promise<Map<number, number>> {
    const wanted = new Set(hashes.map((hash) => hash % buckets));
    this.bucketsRead += wanted.size;
    if (wanted.size > buckets / 4) return this.#read(first, buckets);
    const versions = new Map<number, number>();
    for (const bucket of wanted) await this.#read(first + bucket, 1, versions);
    return versions;
  }

  async #read(
    first: number,
    count: number,
    versions = new Map<number, number>(),
  ): Promise<Map<number, number>> {
    for (const bucket of await this.#records('bucket', first, count)) {
      const { entries } = bucket as { entries: number[] };
      for (let at = 0; at < entries.length; at += 2) versions.set(entries[at]!, entries[at + 1]!);
    }
    return versions;
  }

  /** Returns the data of consecutive records of one type. */
  async #records(
    type: 'bucket' | 'block' | 'directory',
    first: number,
    count: number,
  ): Promise<unknown[]> {
    const stream = this.#log.index;
    const lists = type === 'directory' ? ['changed', 'blocks'] : ['entries'];
    const valid: unknown[] = [];
    for await (const page of this.#log.pages({ stream, after: first - 1, limit: count })) {
      for (const record of page) {
        const data = record.data as Record<string, unknown> | null;
        const isValid = record.type === type && lists.every((name) => Array.isArray(data?.[name]));
        if (!isValid || record.version !== first + valid.length) break;
        valid.push(data);
      }
    }
    if (valid.length === count) return valid;
    throw new BrokerError(
      'BROKER_CORRUPT',
      `record ${first + valid.length} of '${stream}' is not a ${type} of the queue's index; delete that stream, and a worker builds it again`,
    );
  }
}
