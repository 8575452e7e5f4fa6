/**
 * Adds copies of a chunk that are newer than its record to that record. Each repair that changes a
 * record raises its *generation*, and names the copies that it writes after it. Copies with a
 * higher generation than the record exist if the name node was restored from an older backup, or if
 * a repair stopped before it updated the record.
 *
 * A blob's id is never reused and its bytes never change, so any copy that passes its checksums has
 * the right data. But listing an existing copy is safe only if its generation exceeds the record's,
 * because then no repair can have decided to remove it. Older copies that are not listed still
 * serve reads (read-chunk.ts), and repair makes new copies from them.
 */
import type { Context } from './context.ts';
import { type Chunk, copyName, type Replica } from './records.ts';
import type { RepairPass } from './repair-pass.ts';
import { mayAdopt } from './safety-rules.ts';

/**
 * Returns the record afterwards, or `undefined` if the chunk was collected meanwhile.
 * @param files every copy of the chunk that an inventory has
 */
export async function adoptCopies(
  { nameNode }: Context,
  pass: RepairPass,
  chunk: Chunk,
  files: readonly Replica[],
): Promise<Chunk | undefined> {
  const candidates = files.filter((copy) => mayAdopt(copy, chunk));
  if (candidates.length === 0) return chunk;
  // A running repair may have named the file, and not yet synced its directory.
  const verdictOn = async ({ node, generation }: Replica): Promise<boolean | undefined> => {
    const name = copyName(chunk.id, generation);
    return (await pass.ask(node, { type: 'verify', name, sync: true }))?.isIntact;
  };

  // A record lists one copy per node, so an intact listed copy needs no successor.
  const replicas = new Map(chunk.replicas.map((replica) => [replica.node, replica]));
  const covered = new Set<string>();
  for (const listed of chunk.replicas) {
    const hasRival = candidates.some(({ node }) => node === listed.node);
    if (hasRival && (await verdictOn(listed))) covered.add(listed.node);
  }
  let { generation } = chunk;
  let adopted = 0;
  for (const copy of candidates) {
    const isUseful = covered.has(copy.node) ? false : await verdictOn(copy);
    if (isUseful === undefined) continue;
    // The record passes the rejected copies too, which supersedes them.
    generation = Math.max(generation, copy.generation);
    if (!isUseful) continue;
    replicas.set(copy.node, copy);
    covered.add(copy.node);
    adopted += 1;
  }
  if (adopted === 0 && generation === chunk.generation) return chunk;
  const next = { generation, replicas: [...replicas.values()] };
  if (await nameNode.setReplicas(chunk, next, pass.signal)) pass.report.adoptedCopies += adopted;
  return nameNode.chunk(chunk.id, pass.signal);
}
