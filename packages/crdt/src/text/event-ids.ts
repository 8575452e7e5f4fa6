/**
 * Converts between local event numbers and global event ids, including those in the base snapshot
 * (base-snapshot.ts).
 */
import { malformed, PRUNED_REMEDY, prunedError } from '../errors.ts';
import { BEGINNING, insert, isSame, type Version } from './event-graph.ts';
import type { History } from './history.ts';
import { INSERT } from './operation-log.ts';
import { BEFORE } from './span-tree.ts';
import type { CharacterRun, EventId, Segment } from './update.ts';

/**
 * Returns the id of an event or snapshot character, and the number of consecutive ids from there.
 */
export function eventIdOf({ graph, base }: History, id: number): CharacterRun {
  if (base !== undefined && id >= BEFORE) return base.idAt(id - BEFORE);
  const { start, end, replica, sequence } = graph.run(graph.runOf(id));
  return { replica, sequence: sequence + id - start, count: end - id };
}

/** Returns the tracker's number for the character with the given id, or -1 if there is none. */
export function characterOf({ graph, log, base }: History, name: EventId): number {
  const event = graph.eventOf(name.replica, name.sequence);
  if (event >= 0) return log.kindOf(event) === INSERT ? event : -1;
  const index = base?.indexOf(name) ?? -1;
  return index < 0 ? -1 : BEFORE + index;
}

/** Returns the parent ids to encode, or undefined if the only parent is the author's last event. */
export function parentIds(
  history: History,
  parents: Version,
  replica: number,
): readonly EventId[] | undefined {
  const names: EventId[] = parents.map((event) => eventIdOf(history, event));
  if (names.length === 0 && history.base !== undefined) names.push(history.base.last);
  return names.length === 1 && names[0]?.replica === replica ? undefined : names;
}

/**
 * Returns the parents of `segment` as local event numbers. None of them may be missing.
 * @throws {CrdtError} `CRDT_FORGOTTEN` if the segment is concurrent with pruned events.
 */
export function parentsOf({ graph, base }: History, segment: Segment): Version {
  const { replica, sequence, parents } = segment;
  const own = graph.lastOf(replica);
  if (parents === undefined && own !== BEGINNING) return [own];
  const events: number[] = [];
  const last = base?.last;
  let knowsBase = base === undefined;
  for (const parent of parents ?? [{ replica, sequence: sequence - 1 }]) {
    const event = graph.eventOf(parent.replica, parent.sequence);
    if (event !== BEGINNING) insert(events, event);
    else if (parent.replica === last?.replica && parent.sequence === last.sequence) {
      knowsBase = true;
    }
  }
  if (events.length === 0 && !knowsBase) {
    throw prunedError(`an edit of replica ${replica}${PRUNED_REMEDY}`);
  }
  if (own !== BEGINNING && !isSame(events, graph.heads) && !graph.holds(events, own)) {
    throw malformed(`an edit of replica ${replica} does not follow its previous edit`);
  }
  return events;
}

/** Returns the author's cursor position after the event that precedes the given one. */
export function endBefore({ graph, log, base }: History, { replica, sequence }: EventId): number {
  if (sequence === 0) return 0;
  const event = graph.eventOf(replica, sequence - 1);
  return event < 0 ? (base?.endOf(replica) ?? 0) : log.endOf(event);
}

/** Returns a dependency of `segment` that has not arrived, if any. */
export function missingFor({ graph }: History, segment: Segment): EventId | undefined {
  const { replica, sequence, parents } = segment;
  if (sequence > graph.count(replica)) return { replica, sequence: sequence - 1 };
  if (parents === undefined) return undefined;
  for (const parent of parents) if (parent.sequence >= graph.count(parent.replica)) return parent;
  return undefined;
}
