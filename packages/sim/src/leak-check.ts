/**
 * Detects resources that nodes leak at the end of a scenario: uncancelled timers and pending syncs.
 */
import type { SimEvent } from './kernel/event-queue.ts';
import type { SimNode } from './node.ts';

export interface Leak {
  readonly node: string;
  readonly text: string;
  /** The earliest leaked timer, if any. */
  readonly timer: SimEvent | undefined;
}

/** Returns the leaks of the first node that has any. Nodes that are down are skipped. */
export function findLeak(
  nodes: readonly SimNode[],
  pending: Iterable<SimEvent>,
  nowMs: number,
): Leak | undefined {
  const events = [...pending].sort((a, b) => a.at - b.at);
  for (const { id, life } of nodes) {
    if (life === undefined) continue;
    const own = events.filter(({ owner }) => owner === life);
    const timers = own.filter(({ kind }) => kind === 'timer');
    const syncs = own.filter(({ kind }) => kind === 'sync');
    const [timer] = timers;
    const parts: string[] = [];
    if (timer !== undefined) {
      parts.push(`${timers.length} timers (the next in ${timer.at - nowMs} ms)`);
    }
    if (syncs.length > 0) parts.push(`${syncs.length} syncs in flight`);
    if (parts.length > 0) return { node: id, text: parts.join(' and '), timer };
  }
  return undefined;
}
