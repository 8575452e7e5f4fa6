/**
 * The decisions on which the on-disk log's durability depends, one function each. Positions are
 * byte offsets in the record stream.
 */
export interface LogRules {
  /**
   * Whether the oldest segment may be deleted. The next segment starts at `nextStart`, records from
   * `neededFrom` are live, and bytes before `synced` are durable.
   */
  mayRemove(nextStart: number, neededFrom: number, synced: number): boolean;
  /**
   * Whether an invalid record at `position` is corruption rather than a torn write, given a later
   * record that reports bytes before `synced` as durable.
   */
  isCorruption(position: number, synced: number): boolean;
  /** The position from which recovery rewrites the data it has read, given the last known sync. */
  rewriteFrom(synced: number): number;
}

export const logRules: LogRules = {
  // The next segment's header replaces this segment's metadata, so it must be durable. It may have
  // been written during the last sync.
  mayRemove: (nextStart, neededFrom, synced) => nextStart <= neededFrom && nextStart < synced,

  isCorruption: (position, synced) => synced > position,

  // After a failed sync the page cache holds bytes that it will never write back, and the next
  // process cannot detect that (Rebello et al., "Can Applications Recover from fsync Failures?",
  // ATC 2020). Rewriting them makes the next sync cover them.
  rewriteFrom: (synced) => synced,
};
