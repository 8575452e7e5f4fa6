/** A worker's reads and writes of the lines in the index (store/run-index.ts), for the sagas that it scans. */
import { runPolling } from '@ds/internal';
import type { Position } from '../../core/rank.ts';
import type { Commit, Entry, Lines } from '../../store/run-index.ts';

/** Reads a page of one line. It never rejects: after a failure the page is empty, and a scan follows. */
export type StoredLine = (after: Position | undefined, limit: number) => Promise<readonly Entry[]>;

export interface StoredLinesOptions<Tx> {
  readonly lines: Lines<Tx>;
  readonly commit: Commit<Tx>;
  /** The workers whose sagas are read; undefined for all. */
  readonly owners: () => readonly string[] | undefined;
  /** Must have all lines read again later. */
  readonly onError: (error: unknown) => void;
}

export class StoredLines<Tx> {
  readonly #options: StoredLinesOptions<Tx>;
  readonly #reads = new Set<Promise<unknown>>();
  #isClosed = false;

  constructor(options: StoredLinesOptions<Tx>) {
    this.#options = options;
  }

  names(): Promise<readonly string[]> {
    const { lines, owners } = this.#options;
    return runPolling(() => lines.names(owners()));
  }

  add(entries: readonly Entry[]): Promise<void> {
    return this.#options.lines.add(entries, this.#options.commit);
  }

  line(line: string): StoredLine {
    const { lines, commit, owners, onError } = this.#options;
    return async (after, limit) => {
      if (this.#isClosed) return [];
      const reading = runPolling(() =>
        lines.read({ line, owners: owners(), after, limit }, commit),
      );
      this.#reads.add(reading);
      try {
        return await reading;
      } catch (error) {
        if (!this.#isClosed) onError(error);
        return [];
      } finally {
        this.#reads.delete(reading);
      }
    };
  }

  /** Resolves when the reads in flight have ended. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#reads);
  }
}
