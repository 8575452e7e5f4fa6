/**
 * The invariants of a shard, as assertions. A violation means a bug or corrupt data, never a bad
 * request: requests are validated first, and refused. So a replica that finds one stops, and its
 * engine receives nothing of the batch. Continuing could only store and replicate the damage.
 */

/** The cause with which a replica stops. */
export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation';
}

/** @param invariant what must hold, as a statement */
export function assert(holds: boolean, invariant: string): asserts holds {
  if (holds) return;
  const remedy = "Keep this replica's directory for a bug report, and rebuild the replica";
  throw new InvariantViolation(`invariant of a Raft store violated: ${invariant}. ${remedy}`);
}
