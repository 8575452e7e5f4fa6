/**
 * Brings one chunk to `replicas` intact copies on its preferred nodes.
 *
 * 1. Adopt copies that are newer than the record (adopt-copies.ts).
 * 2. Verify the checksums of every listed copy.
 * 3. Write copies of the next generation to the targets that have none.
 * 4. Replace the record, if it is unchanged. It drops other copies only if all targets are intact.
 * 5. Remove the files that the record supersedes; unlisted ones only if all targets are intact.
 *
 * Any number of nodes may do this concurrently, with different views: one wins step 4, and no copy is
 * removed while any record can still come to list it.
 */
import { hasCode } from '../errors.ts';
import { adoptCopies } from './adopt-copies.ts';
import type { Context } from './context.ts';
import { place, storageNodes } from './placement.ts';
import { readChunk } from './read-chunk.ts';
import { type Chunk, copyName, includesCopy, type Replica } from './records.ts';
import type { RepairPass } from './repair-pass.ts';
import { isSuperseded, mayDropCopies } from './safety-rules.ts';
import { sendCopies } from './write-pipeline.ts';

const MAX_LOST_KEYS = 1000;

export interface ChunkTask {
  readonly chunk: Chunk;
  /** Every copy of the chunk that an inventory has, listed or not. */
  readonly files: readonly Replica[];
  /** Those of `files` in which no read has found corruption. */
  readonly unsuspected: readonly Replica[];
  /** Nodes that went away too recently for their copies to be replaced. */
  readonly awaited: ReadonlySet<string>;
  readonly scrub: boolean;
}

export async function repairChunk(
  context: Context,
  pass: RepairPass,
  task: ChunkTask,
): Promise<void> {
  const chunk = await adoptCopies(context, pass, task.chunk, task.files);
  if (chunk !== undefined) await replicate(context, pass, { ...task, chunk });
}

async function replicate(
  context: Context,
  pass: RepairPass,
  { chunk, files, unsuspected, awaited, scrub }: ChunkTask,
): Promise<void> {
  const { nameNode } = context;
  const { view, report, signal } = pass;
  const storing = storageNodes(view);
  const wanted = Math.min(context.replicas, storing.length);
  const listed = chunk.replicas.map(({ node }) => node);
  const present = chunk.replicas
    .filter((replica) => includesCopy(unsuspected, replica))
    .map(({ node }) => node);
  const unlisted = files.filter((copy) => !includesCopy(chunk.replicas, copy));
  // A storage node that does not respond stays listed in the chunk's record, so that it needs no
  // new copy when it returns.
  const isAway = (node: string): boolean => !pass.responds(node) && storing.includes(node);
  const targetsGiven = (holders: readonly string[]): string[] => {
    const canWait = holders.length >= context.minReplicas();
    return place(view, chunk.id, wanted, (node) => {
      if (holders.includes(node)) return true;
      if (isAway(node)) return canWait && awaited.has(node) && listed.includes(node);
      return !pass.unwritable.has(node);
    });
  };
  const lacking = (holders: readonly string[]): string[] =>
    targetsGiven(holders).filter((node) => !holders.includes(node) && !isAway(node));

  const isDraining = (node: string): boolean =>
    view.nodes.some(({ id, weight }) => id === node && weight === 0);
  // Count the copies that still have to leave nodes that are being drained. Do not count a copy
  // that a responding node no longer has: there is nothing to move, and if the chunk is lost,
  // draining would never finish.
  const toMove = listed.filter(
    (node) => isDraining(node) && (present.includes(node) || !pass.responds(node)),
  );
  // Without a listed copy, an unlisted one may be the last.
  const toRescue = present.length === 0 ? unlisted.filter(({ node }) => isDraining(node)) : [];
  report.drainingCopies += toMove.length + toRescue.length;

  const targets = targetsGiven(present);
  const isInPlace = (node: string): boolean =>
    isAway(node) || (present.includes(node) && targets.includes(node));
  const isSettled = targets.every(isInPlace) && listed.every(isInPlace);
  if (isSettled && unlisted.length === 0 && !scrub) {
    if (present.length < context.replicas) report.underReplicated += 1;
    return;
  }

  const { intact, damaged } = await verifyCopies(pass, chunk);
  if (intact.length === 0 && damaged === 0 && unlisted.length === 0) {
    report.underReplicated += 1;
    return;
  }
  const created: string[] = [];
  const holders = (): string[] => [...intact, ...created];
  const generation = chunk.generation + 1;
  if (lacking(intact).length > 0 || intact.length === 0) {
    const data = await readWhole(context, pass, chunk, damaged);
    if (data === undefined) return;
    for (let nodes = lacking(intact); nodes.length > 0; nodes = lacking(holders())) {
      const sent = await sendCopies(context, nodes, copyName(chunk.id, generation), data, signal);
      created.push(...sent.stored);
      for (const { node } of sent.failures) pass.unwritable.add(node);
    }
  }

  const intactTargets = targetsGiven(holders()).filter((node) => holders().includes(node));
  const mayDrop = mayDropCopies(view, intactTargets, wanted, context.minReplicas());
  const stays = ({ node }: Replica): boolean =>
    !created.includes(node) && (!mayDrop || intactTargets.includes(node) || isAway(node));
  const dropped = chunk.replicas.filter((replica) => !stays(replica));
  const added = created.map((node) => ({ node, generation }));
  let record = chunk;
  if (dropped.length > 0 || added.length > 0) {
    const change = { generation, replicas: [...chunk.replicas.filter(stays), ...added] };
    record = { ...chunk, ...change };
    if (!(await nameNode.setReplicas(chunk, change, signal))) {
      // After another repair, the next pass judges the new copies. After a collection, nothing would.
      if ((await nameNode.chunk(chunk.id, signal)) === undefined) await remove(pass, chunk, added);
      return;
    }
    await remove(pass, chunk, dropped);
  }
  // Remove unlisted copies only if all target nodes have an intact one. The record alone is not
  // enough: if it was restored from a backup, it may list only copies that are gone.
  if (mayDrop) {
    const superseded = unlisted.filter((copy) => isSuperseded(copy, record));
    await remove(pass, chunk, superseded);
  }
  report.damagedCopies += damaged;
  report.createdCopies += created.length;
  if (holders().length < context.replicas) report.underReplicated += 1;
}

async function verifyCopies(
  pass: RepairPass,
  chunk: Chunk,
): Promise<{ intact: string[]; damaged: number }> {
  const verdicts = await Promise.all(
    chunk.replicas.map(({ node, generation }) =>
      pass.ask(node, { type: 'verify', name: copyName(chunk.id, generation) }),
    ),
  );
  return {
    intact: chunk.replicas.filter((_, at) => verdicts[at]?.isIntact).map(({ node }) => node),
    damaged: verdicts.filter((verdict) => verdict?.isIntact === false).length,
  };
}

/** Returns `undefined`, and reports why, if the chunk cannot be read. Its record stays as it is. */
async function readWhole(
  context: Context,
  { report, signal }: RepairPass,
  chunk: Chunk,
  damaged: number,
): Promise<Uint8Array | undefined> {
  try {
    const pieces: Uint8Array[] = [];
    const whole = { start: 0, end: chunk.size };
    for await (const piece of readChunk(context, chunk, whole, signal)) pieces.push(piece);
    return Buffer.concat(pieces);
  } catch (error) {
    // `readChunk` fails with `OBJECTS_CHANGED` if the chunk's object has been replaced or is still
    // being uploaded. That is no damage, so report nothing.
    if (hasCode(error, 'OBJECTS_CHANGED')) return undefined;
    if (!hasCode(error, 'OBJECTS_CORRUPT', 'OBJECTS_UNAVAILABLE')) throw error;
    report.damagedCopies += damaged;
    report.underReplicated += 1;
    const isNew = report.lost.length < MAX_LOST_KEYS && !report.lost.includes(chunk.key);
    if (hasCode(error, 'OBJECTS_CORRUPT') && isNew) report.lost.push(chunk.key);
    return undefined;
  }
}

async function remove(pass: RepairPass, chunk: Chunk, copies: readonly Replica[]): Promise<void> {
  await Promise.all(
    copies.map(({ node, generation }) => pass.remove(node, [copyName(chunk.id, generation)])),
  );
}
