/**
 * The configurations in a log. A member uses the latest one from the moment it is appended,
 * committed or not (paper section 6), and reverts to the previous one if that entry is truncated.
 *
 * Invariant: ascending by index; the first is the one active at the log's base.
 * Cost: O(1), except that truncation and compaction visit a few configurations.
 */
import type { Configuration } from './configuration.ts';

/**
 * A configuration and the log index from which it is active. For a compacted entry, the index may
 * be the log's base instead.
 */
export interface IndexedConfiguration {
  /** The first log index at which it is active. */
  readonly index: number;
  /** The membership from that index on. */
  readonly configuration: Configuration;
}

export class ConfigurationHistory {
  #all: IndexedConfiguration[];

  constructor(all: readonly IndexedConfiguration[]) {
    this.#all = [...all];
  }

  /** Ascending; the first is active at the log's base. */
  get all(): readonly IndexedConfiguration[] {
    return this.#all;
  }

  get latest(): IndexedConfiguration {
    return this.#all[this.#all.length - 1]!;
  }

  /** The configuration active at `index`. */
  at(index: number): IndexedConfiguration {
    let at = this.#all.length - 1;
    while (at > 0 && this.#all[at]!.index > index) at -= 1;
    return this.#all[at]!;
  }

  append(indexed: IndexedConfiguration): void {
    this.#all.push(indexed);
  }

  /** Drops the configurations after `index`. */
  truncateAfter(index: number): void {
    while (this.#all.length > 1 && this.latest.index > index) this.#all.pop();
  }

  /** Drops the configurations superseded at or before `index`. */
  compact(index: number): void {
    while (this.#all.length > 1 && this.#all[1]!.index <= index) this.#all.shift();
  }

  reset(indexed: IndexedConfiguration): void {
    this.#all = [indexed];
  }
}
