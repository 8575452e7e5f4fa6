/**
 * Garbage-collects a text's history. The operations up to a causally stable event
 * (causal-stability.ts), and the text that they deleted, are replaced by a base snapshot
 * (base-snapshot.ts), which becomes the root of the event graph.
 *
 * This module is passed as an option, so bundles that do not prune omit it.
 *
 * Invariant: given the same updates, pruned and unpruned texts have the same content.
 * Cost: O(n log n) in the events since the last prune; O(its size) to receive a snapshot.
 */
import { PRUNED_REMEDY, prunedError } from '../errors.ts';
import { exceeds } from '../sync/version-vector.ts';
import { BaseSnapshot, type PrunedReplica, readBase } from './base-snapshot.ts';
import { stableCut } from './causal-stability.ts';
import { changeBetween } from './diff.ts';
import { Tracker } from './eg-walker.ts';
import { BEGINNING } from './event-graph.ts';
import { eventIdOf } from './event-ids.ts';
import { History, type TextChange } from './history.ts';
import { INSERT, REVERT } from './operation-log.ts';
import { Rope } from './rope.ts';
import { VISIBLE } from './span-tree.ts';
import type { CharacterRun, VersionVector } from './update.ts';

/** The type of the `pruning` option. Its methods are for `Text` only. */
export interface Pruning {
  /**
   * Returns the history of `replica` without the events that `reports` show to be stable, or
   * `history` itself if there are none.
   */
  forget(history: History, reports: ReadonlyMap<number, VersionVector>, replica: number): History;
  /**
   * Applies a received snapshot. Returns the new history, or `history` if it covers the snapshot,
   * and the text change.
   */
  receive(
    history: History,
    base: BaseSnapshot,
  ): { history: History; change: TextChange | undefined };
  /** Decodes the base snapshot of a pruned text. */
  readBase(bytes: Uint8Array): BaseSnapshot;
}

/**
 * Enables {@link Text.prune} when passed as the option `pruning`. It is a separate export so that
 * bundles that do not prune omit its code.
 */
export const pruning: Pruning = {
  forget(history, reports, replica) {
    const cut = stableCut(history, reports, replica);
    return cut === BEGINNING ? history : restOf(history, cut, snapshotAt(history, cut));
  },
  receive(history, base) {
    const known = history.graph.counts();
    if (!exceeds(base.counts, known)) return { history, change: undefined };
    if (exceeds(known, base.counts)) {
      throw prunedError(`a local edit at the sender${PRUNED_REMEDY}`);
    }
    const next = new History(new Rope(base.text), base);
    return { history: next, change: changeBetween(history.rope.toString(), base.text) };
  },
  readBase,
};

/** Builds the snapshot of the history up to and including the critical event `cut`. */
function snapshotAt(history: History, cut: number): BaseSnapshot {
  const { graph, log, base } = history;
  const tracker = new Tracker(graph, log, BEGINNING, base?.length ?? 0).catchUp(cut + 1);
  // If the last event is an undo promise, the tracker is still at the previous version.
  tracker.moveTo([cut]);
  const { tree } = tracker;
  const characters: CharacterRun[] = [];
  const parts: string[] = [];
  tree.seekBehind(0);
  for (let there = tree.isHere; there; there = tree.nextSpan()) {
    if (tree.stateHere !== VISIBLE) continue;
    const end = tree.idHere() + tree.lengthHere;
    for (let id = tree.idHere(); id < end; id += characters.at(-1)?.count ?? 1) {
      const { replica, sequence, count } = eventIdOf(history, id);
      const run = { replica, sequence, count: Math.min(count, end - id) };
      characters.push(run);
      parts.push(history.textOf(id, run.count));
    }
  }
  const lastReplica = graph.replicaOf(cut);
  return new BaseSnapshot({
    replicas: replicasAt(history, cut),
    lastReplica,
    text: parts.join(''),
    characters,
  });
}

function replicasAt({ graph, log, base }: History, cut: number): PrunedReplica[] {
  const replicas = new Map<number, PrunedReplica>();
  for (const [replica, count] of base?.counts ?? []) {
    replicas.set(replica, { replica, count, end: base?.endOf(replica) ?? 0 });
  }
  for (let index = 0; index < graph.runs && graph.startOf(index) <= cut; index += 1) {
    const { start, end, replica, sequence } = graph.run(index);
    const last = Math.min(end - 1, cut);
    replicas.set(replica, { replica, count: sequence + last - start + 1, end: log.endOf(last) });
  }
  return [...replicas.values()];
}

/** Rebuilds the events after `cut` as a new history on top of `base`. */
function restOf({ graph, log, rope }: History, cut: number, base: BaseSnapshot): History {
  const rest = new History(rope, base);
  const first = cut + 1;
  for (let event = first; event < graph.length;) {
    const parents = graph.parents(event).filter((parent) => parent > cut);
    const count = graph.contiguous(event);
    rest.graph.append(
      graph.replicaOf(event),
      count,
      parents.map((parent) => parent - first),
    );
    event += count;
  }
  const cursor = log.cursor(first);
  for (let left = log.length - first; left > 0; left -= cursor.events) {
    cursor.take(left);
    const { kind, position, count, contentStart } = cursor;
    if (kind === REVERT) {
      rest.log.revert(position, count);
      rest.noteRevert(rest.log.length - 1, cursor);
    } else if (kind !== INSERT) rest.log.delete(kind, position, count);
    else rest.log.insert(position, log.content.slice(contentStart, contentStart + count));
  }
  return rest;
}
