/** A worker's reads and writes of the lines in the index (store/run-index.ts), for the sagas that it scans. */
import { runPolling } from '@ds/internal';
import { afterTenantLines, type Position, parseLine, tenantLine } from '../../core/rank.ts';
import type {
  Commit,
  Entry,
  HeadsOptions,
  LineHead,
  LineOptions,
  Lines,
} from '../../store/run-index.ts';

type Owners = LineOptions['owners'];

/** Reads a page of one line. It never rejects: after a failure the page is empty, and a scan follows. */
export type StoredLine = (after: Position | undefined, limit: number) => Promise<readonly Entry[]>;

/** The lines of one saga name or one throttle. */
export interface StoredTenantLines {
  readonly line: (tenant: string) => StoredLine;
  /** A page of the tenants that have a line. Like a `StoredLine`, it never rejects. */
  readonly tenants: (after: string, limit: number) => Promise<readonly string[]>;
}

export interface StoredLinesOptions<Tx> {
  readonly lines: Lines<Tx>;
  readonly commit: Commit<Tx>;
  /** The workers whose sagas are read; undefined for all. */
  readonly owners: () => Owners;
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

  heads(
    range: Omit<HeadsOptions, 'owners'>,
    owners: Owners = this.#options.owners(),
  ): Promise<readonly LineHead[]> {
    return runPolling(() => this.#options.lines.heads({ ...range, owners }));
  }

  read(
    range: Omit<LineOptions, 'owners'>,
    owners: Owners = this.#options.owners(),
  ): Promise<readonly Entry[]> {
    const { lines, commit } = this.#options;
    return runPolling(() => lines.read({ ...range, owners }, commit));
  }

  add(entries: readonly Entry[]): Promise<void> {
    return this.#options.lines.add(entries, this.#options.commit);
  }

  tenantLines(name: string): StoredTenantLines {
    return {
      line: (tenant) => {
        const line = tenantLine(name, tenant);
        return (after, limit) => this.#orEmpty(() => this.read({ line, after, limit }));
      },
      tenants: async (tenant, limit) => {
        const after = tenant ? tenantLine(name, tenant) : `${name}#`;
        const found = await this.#orEmpty(() =>
          this.heads({ after, before: afterTenantLines(name), limit }),
        );
        return found.map(({ line }) => parseLine(line).tenant!);
      },
    };
  }

  /** Resolves when the reads in flight have ended. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#reads);
  }

  async #orEmpty<Item>(read: () => Promise<readonly Item[]>): Promise<readonly Item[]> {
    if (this.#isClosed) return [];
    const reading = read();
    this.#reads.add(reading);
    try {
      return await reading;
    } catch (error) {
      if (!this.#isClosed) this.#options.onError(error);
      return [];
    } finally {
      this.#reads.delete(reading);
    }
  }
}
