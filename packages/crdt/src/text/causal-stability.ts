/**
 * Finds the event up to which history can be pruned: every replica has all earlier events, and all
 * later events follow it.
 *
 * An event is *critical* if no event is concurrent with it. It is *stable* if every replica that
 * may still edit has reported it, and this replica has all edits that those replicas had made, or
 * had received from departed replicas, at the time of their reports. Every future or in-flight edit
 * then follows that event, so the earlier operations are never needed for a merge again.
 *
 * Knowing that a replica has the event is not enough: it may have made a concurrent edit that is
 * still in flight. The minimum of a matrix clock therefore suffices only with causal delivery, and
 * this module uses each replica's own report instead.
 *
 * Cost: O(runs of events).
 * Source: C. Baquero, P. S. Almeida, A. Shoker, "Making Operation-Based CRDTs Operation-Based",
 * 2014, section 4; critical versions: J. Gentle and M. Kleppmann, "Collaborative Text Editing with
 * Eg-walker", EuroSys 2025, section 3.5.
 */
import { BEGINNING, type EventGraph } from './event-graph.ts';
import type { History } from './history.ts';
import type { VersionVector } from './update.ts';

/**
 * Returns the newest critical and stable event that precedes every edit that a later revert refers
 * to, or that `replica` or a reporting replica may still undo. Returns {@link BEGINNING} if there
 * is none.
 */
export function stableCut(
  { graph, reaches, promises }: Pick<History, 'graph' | 'reaches' | 'promises'>,
  reports: ReadonlyMap<number, VersionVector>,
  replica: number,
): number {
  for (const [reporter, report] of reports) {
    for (const [author, count] of report) {
      // Missing edits of another reporting replica are harmless: they follow that replica's own
      // report.
      const mayBeEarly = author === reporter || !reports.has(author);
      if (mayBeEarly && count > graph.count(author)) return BEGINNING;
    }
  }
  const joins = joiningRuns(graph);
  // The oldest event that may still be undone, or that a later event has as a direct parent.
  let oldest = graph.length;
  for (const living of [replica, ...reports.keys()]) {
    const kept = graph.eventOf(living, promises.get(living)?.first ?? Number.POSITIVE_INFINITY);
    if (kept !== BEGINNING) oldest = Math.min(oldest, kept - 1);
  }
  for (let index = graph.runs - 1; index >= 0; index -= 1) {
    const { start, end, replica, sequence, parents } = graph.run(index);
    let stable = end;
    for (const report of reports.values()) {
      stable = Math.min(stable, start + (report.get(replica) ?? 0) - sequence);
    }
    let cut = Math.min(stable - 1, oldest);
    while (cut >= start && reaches.oldestAfter(cut) <= cut) cut = reaches.oldestAfter(cut) - 1;
    if (joins[index] && cut >= start) return cut;
    oldest = Math.min(oldest, parents[0] ?? BEGINNING);
  }
  return BEGINNING;
}

/** For each run, whether its events causally follow all events with smaller numbers. */
function joiningRuns(graph: EventGraph): boolean[] {
  const joins: boolean[] = [];
  let heads: number[] = [];
  for (let index = 0; index < graph.runs; index += 1) {
    const { end, parents } = graph.run(index);
    heads = heads.filter((head) => !parents.includes(head));
    joins.push(heads.length === 0);
    heads.push(end - 1);
  }
  return joins;
}
