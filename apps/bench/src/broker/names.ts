/** What the declaration of the benchmark shares with its programs. */

export interface RowNames {
  readonly single: string;
  readonly bulk: string;
}

export const EMBEDDED: RowNames = {
  single: 'embedded, 64 concurrent adds',
  bulk: 'embedded, adds in batches of 64',
};

export const ON_POSTGRES: RowNames = {
  single: 'postgres, 64 concurrent adds',
  bulk: 'postgres, adds in batches of 64',
};

/** The memory in use after garbage collection, with a backlog of `jobs`. */
export interface Memory {
  readonly jobs: number;
  readonly heapBytes: number;
  readonly bufferBytes: number;
}
