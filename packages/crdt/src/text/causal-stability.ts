/**
 * Finds the point up to which a text may forget: every copy is known to have all events before it,
 * and all later events knew them.
 *
 * An event is *critical* when every other came before it or after it. It is *stable* when every
 * copy that may still edit has said that it knows it, and all edits are here that those copies had
 * made when they said so, or had heard from copies that are gone. Then every edit that is made from
 * now on, or is on its way, follows on this event. So the exact places of earlier edits will never
 * be needed again.
 *
 * It is not enough that a copy knows an event: it may have made an edit before it learned of the
 * event, and this edit may not have arrived yet. So the minimum of a matrix clock is not
 * sufficient, unless messages are delivered in causal order. Therefore this uses each copy's own
 * report.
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
 * The newest event that is critical and stable, with nothing before it that a revert reaches or
 * that a copy may still revert: `replica`, or one of those who reported. {@link BEGINNING} when
 * there is none.
 */
export function stableCut(
  { graph, reaches, promises }: Pick<History, 'graph' | 'reaches' | 'promises'>,
  reports: ReadonlyMap<number, VersionVector>,
  replica: number | undefined,
): number {
  for (const [reporter, report] of reports) {
    for (const [author, count] of report) {
      // The edits of a living copy that its own report does not have follow on that report.
      const mayBeEarly = author === reporter || !reports.has(author);
      if (mayBeEarly && count > graph.count(author)) return BEGINNING;
    }
  }
  const joins = joiningRuns(graph);
  // The oldest event that is needed later, or on which anything later follows directly.
  let oldest = graph.length;
  for (const living of replica === undefined ? promises.keys() : [replica, ...reports.keys()]) {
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

/** For each run, whether its events know all that has a smaller number. */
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
