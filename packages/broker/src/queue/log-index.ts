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
 *
 * Invariant: the runs cover every version from `replayFrom` to `through`. The index is derived from
 * the log alone and may lag behind it, so any process may extend it, and none has to.
 */
import { murmur3 } from '@ds/hashring';
import type { NewRecord } from '@ds/journal';
import { BrokerError } from '../errors.ts';
import type { QueueLog } from './log.ts';
import { type Changes, isFinished, type StoredJob, type Submission } from './records.ts';

export const idTerm = (id: string): string => `i${id}`;
const deduplicationTerm = (deduplicationId: string): string => `d${deduplicationId}`;
export const sequenceTerm = (sequence: number): string => `s${sequence}`;

/** The terms of the jobs that these may duplicate. */
export function deduplicationTerms(jobs: readonly Submission[]): string[] {
  return jobs.flatMap(({ deduplicationId: id }) => (id === undefined ? [] : deduplicationTerm(id)));
}

/** The terms by which a copy of a job is found. A finished job holds no deduplication id. */
export function termsOf({ job, state }: StoredJob): string[] {
  if (job.schedule) return [];
  const holdsId = job.deduplicationId !== undefined && !isFinished(state);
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

/** 48 bits. Readers check the record that a hash leads to, so a collision costs only time. */
const hashOf = (term: string): number => murmur3(term) * 2 ** 16 + (murmur3(term, 1) >>> 16);

/** The content of a run that is being built. */
export class RunBuilder {
  readonly versions: Map<number, number> = new Map();
  readonly schedules: number[] = [];
  through = 0;

  get isFull(): boolean {
    return this.versions.size > MAX_RUN_TERMS - MAX_RECORD_TERMS;
  }

  add(version: number, { remove, update, put }: Changes): void {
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
    return { version: record.version, runs: isKnown ? runs : [] };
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

  /** Stores a run that follows those of the manifest. Conflicts if another process was faster. */
  async append(manifest: Manifest, built: RunBuilder, replayFrom: number): Promise<Manifest> {
    const runs = manifest.runs.filter(({ through }) => through >= replayFrom);
    const { versions, schedules, through } = built;
    for (let last = runs.at(-1); last; last = runs.at(-1)) {
      if (last.terms > 2 * versions.size || last.terms + versions.size > MAX_RUN_TERMS) break;
      for (const [hash, version] of await this.#read(last.first, last.buckets)) {
        if (!versions.has(hash)) versions.set(hash, version);
      }
      schedules.unshift(...last.schedules);
      runs.pop();
    }
    const count = Math.ceil((versions.size + 1) / BUCKET_TERMS);
    const buckets = Array.from({ length: count }, (): number[] => []);
    for (const [hash, version] of versions) buckets[hash % count]!.push(hash, version);
    const first = manifest.version + 1;
    runs.push({ through, first, buckets: count, terms: versions.size, schedules });
    const records = buckets.map((entries) => ({ type: 'bucket', data: { format: 1, entries } }));
    return this.#replace(manifest, runs, records);
  }

  /** Removes all runs. Conflicts if another process has changed them in the meantime. */
  async clear(): Promise<void> {
    const manifest = await this.manifest();
    if (manifest.runs.length > 0) await this.#replace(manifest, [], []);
  }

  async #replace(old: Manifest, runs: Run[], buckets: readonly NewRecord[]): Promise<Manifest> {
    const log = this.#log;
    const records = [...buckets, { type: 'manifest', data: { format: 1, runs } }];
    await log.append(log.index, records, old.version);
    const version = old.version + records.length;
    const first = runs[0]?.first ?? version;
    if (first > (old.runs[0]?.first ?? 1)) await log.retain(log.index, first);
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
    const stream = this.#log.index;
    let valid = 0;
    for await (const page of this.#log.pages({ stream, after: first - 1, limit: count })) {
      for (const { data, version } of page) {
        const entries = (data as { entries?: number[] } | null)?.entries;
        if (!Array.isArray(entries) || version !== first + valid) break;
        for (let at = 0; at < entries.length; at += 2) versions.set(entries[at]!, entries[at + 1]!);
        valid += 1;
      }
    }
    if (valid === count) return versions;
    throw new BrokerError(
      'BROKER_CORRUPT',
      `record ${first + valid} of '${stream}' is not a bucket of the queue's index; delete that stream, and a worker builds it again`,
    );
  }
}
