/**
 * In-memory index of the on-disk log: each entry's stream position, the terms, configurations and
 * hard state. Writing and recovery both build it by replaying records, so they cannot disagree.
 *
 * The first remaining segment's header gives the last index at that point, but not the positions of
 * earlier entries. Later records must replace or compact those entries; otherwise they are missing.
 *
 * Cost: 8 bytes per entry since the last compaction.
 */
import { decodeConfiguration } from '../configuration/configuration-codec.ts';
import { ConfigurationHistory } from '../configuration/configuration-history.ts';
import type { LogEntry } from './entry.ts';
import type { HardState, LogBase, LogPosition, RecoveredLog } from './raft-log.ts';
import type { SegmentHeader, SegmentRecord } from './segment-format.ts';
import { TermRuns } from './term-runs.ts';

export class LogIndex {
  hardState: HardState;
  /** Position of the last hard state record, if it has watermarks, which no header repeats. */
  watermarksPosition: number | undefined;
  #base: LogPosition;
  /** Terms of the entries whose positions are known. Its base precedes the first of them. */
  readonly #terms: TermRuns;
  /** `undefined` until the log has its first configuration. */
  #configurations: ConfigurationHistory | undefined;
  /** Stream positions of the entries after the base of `#terms`. */
  #positions: number[] = [];
  /** Number of compacted slots at the start of the positions array. */
  #head = 0;

  constructor({ base, last, hardState }: SegmentHeader) {
    this.hardState = hardState;
    this.#base = base;
    this.#terms = new TermRuns(last, last.index, []);
  }

  get base(): LogPosition {
    return this.#base;
  }

  /** The base with its configuration, once that is known. */
  get knownBase(): LogBase | undefined {
    const indexed = this.#configurations?.all[0];
    return indexed && { ...this.#base, configuration: indexed.configuration };
  }

  get last(): LogPosition {
    return { index: this.#terms.lastIndex, term: this.#terms.lastTerm };
  }

  /** Position of the first entry after the base, or `undefined` if there is none. */
  get firstPosition(): number | undefined {
    return this.position(this.#base.index + 1);
  }

  /** Whether the position of every entry after the base is known. */
  get isComplete(): boolean {
    return this.#terms.baseIndex <= this.#base.index;
  }

  position(index: number): number | undefined {
    const at = index - this.#terms.baseIndex - 1;
    return at < 0 ? undefined : this.#positions[this.#head + at];
  }

  /** Indexes a record. Returns false if it is inconsistent with the earlier records. */
  replay(record: SegmentRecord, position: number): boolean {
    switch (record.kind) {
      case 'entry':
        return this.append(record.entry, position);
      case 'hard-state':
        this.hardState = record.hardState;
        this.watermarksPosition = record.hardState.holdings?.length ? position : undefined;
        return true;
      case 'reset':
        this.#reset(record.base);
        return true;
      case 'compact':
        this.compact(record.base);
        return true;
      case 'synced':
        return true;
    }
  }

  append(entry: LogEntry, position: number): boolean {
    const { index, term } = entry;
    if (index > this.#terms.lastIndex + 1 || index <= this.#base.index) return false;
    if (index <= this.#terms.baseIndex) {
      // This replaces entries in deleted segments. Of their terms only the base's is known.
      const known = index - 1 === this.#base.index ? this.#base.term : 0;
      this.#terms.reset({ index: index - 1, term: known });
      this.#positions = [];
      this.#head = 0;
    } else if (index <= this.#terms.lastIndex) {
      this.#terms.truncateAfter(index - 1);
      this.#positions.length = this.#head + index - this.#terms.baseIndex - 1;
    }
    this.#configurations?.truncateAfter(index - 1);
    if (entry.kind === 'configuration') {
      const configuration = decodeConfiguration(entry.command);
      this.#configurations?.append({ index, configuration });
    }
    this.#terms.append(term);
    this.#positions.push(position);
    return true;
  }

  /**
   * The first record of a segment repeats its base, together with the configuration, which the
   * header lacks.
   */
  compact({ index, term, configuration }: LogBase): void {
    if (index < this.#base.index) return;
    const later = this.#configurations?.all.filter((indexed) => indexed.index > index) ?? [];
    this.#configurations = new ConfigurationHistory([{ index, configuration }, ...later]);
    if (index === this.#base.index) return;
    this.#base = { index, term };
    const drop = index - this.#terms.baseIndex;
    if (drop <= 0) return;
    this.#terms.compact(index);
    this.#head += drop;
    if (this.#head * 2 < this.#positions.length) return;
    this.#positions = this.#positions.slice(this.#head);
    this.#head = 0;
  }

  #reset({ index, term, configuration }: LogBase): void {
    this.#base = { index, term };
    this.#configurations = new ConfigurationHistory([{ index, configuration }]);
    this.#terms.reset(this.#base);
    this.#positions = [];
    this.#head = 0;
  }

  recovered(): RecoveredLog {
    const { hardState } = this;
    return {
      hardState,
      base: this.#base,
      lastIndex: this.#terms.lastIndex,
      terms: [...this.#terms.runs],
      configurations: [...(this.#configurations?.all ?? [])],
    };
  }
}
