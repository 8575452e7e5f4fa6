/**
 * In-memory log for tests, benchmarks, and clusters that may lose their data on process exit. It
 * outlives its node, so a test can reopen a node on the same log.
 *
 * Cost: O(1) per entry; `sync` resolves in the same event-loop tick.
 */
import { decodeConfiguration } from '../configuration/configuration-codec.ts';
import type { IndexedConfiguration } from '../configuration/configuration-history.ts';
import type { LogEntry } from './entry.ts';
import { PackedEntries } from './packed-entries.ts';
import type {
  HardState,
  LogBase,
  LogPosition,
  LogWrite,
  RaftLog,
  RecoveredLog,
  SnapshotStage,
  StagedSnapshot,
  TermRun,
} from './raft-log.ts';

const DONE = Promise.resolve();

/** A `RaftLog` in memory, for tests. Nothing survives the process. */
export class MemoryRaftLog implements RaftLog {
  #hardState: HardState = { term: 0, votedFor: undefined };
  #base: LogPosition = { index: 0, term: 0 };
  /** The configuration at the base. */
  #configuration: IndexedConfiguration | undefined;
  #entries = new PackedEntries();
  #staged: StagedSnapshot | undefined;

  get bytes(): number {
    return this.#entries.bytes;
  }

  recovered(): RecoveredLog {
    const terms: TermRun[] = [];
    const configurations: IndexedConfiguration[] = [];
    if (this.#configuration !== undefined) configurations.push(this.#configuration);
    let last: number | undefined;
    const lastIndex = this.#base.index + this.#entries.length;
    for (let at = this.#base.index + 1; at <= lastIndex; at += 1) {
      const { index, term, kind, command } = this.#entries.get(this.#at(at), at);
      if (kind === 'configuration') {
        configurations.push({ index, configuration: decodeConfiguration(command) });
      }
      if (term !== last) terms.push({ firstIndex: index, term });
      last = term;
    }
    return { hardState: this.#hardState, base: this.#base, lastIndex, terms, configurations };
  }

  write({ hardState, reset, entries, compact }: LogWrite): void {
    if (hardState !== undefined) this.#hardState = hardState;
    if (reset !== undefined) this.#reset(reset);
    if (entries.length > 0) this.#append(entries);
    if (compact !== undefined) this.#compact(compact);
  }

  read(firstIndex: number, lastIndex: number, maxBytes: number): LogEntry[] {
    const start = this.#at(firstIndex);
    const end = Math.min(this.#at(lastIndex) + 1, this.#entries.length);
    const length = this.#entries.fitting(start, end, maxBytes);
    return Array.from({ length }, (_, i) => this.#entries.get(start + i, firstIndex + i));
  }

  sync(): Promise<void> {
    return DONE;
  }

  stageSnapshot(base: LogBase): SnapshotStage {
    let chunks: Uint8Array[] = [];
    return {
      get bytes() {
        return chunks.reduce((sum, chunk) => sum + chunk.length, 0);
      },
      append: (chunk) => {
        chunks.push(new Uint8Array(chunk));
      },
      finish: async () => {
        const whole = chunks;
        this.#staged = { ...base, chunks: () => whole };
      },
      abort: () => {
        chunks = [];
      },
    };
  }

  stagedSnapshot(): StagedSnapshot | undefined {
    return this.#staged;
  }

  discardSnapshot(): void {
    this.#staged = undefined;
  }

  close(): Promise<void> {
    return DONE;
  }

  #append(entries: readonly LogEntry[]): void {
    const at = this.#at(entries[0]!.index);
    if (at < this.#entries.length) this.#entries.truncate(at);
    for (const entry of entries) this.#entries.push(entry);
  }

  #compact({ index, term, configuration }: LogBase): void {
    this.#entries.dropFirst(index - this.#base.index);
    this.#base = { index, term };
    this.#configuration = { index, configuration };
  }

  #reset({ index, term, configuration }: LogBase): void {
    this.#base = { index, term };
    this.#configuration = { index, configuration };
    this.#entries = new PackedEntries();
  }

  #at(index: number): number {
    return index - this.#base.index - 1;
  }
}
