/** Adds the dependencies that hold under every version order that the history allows. */
import type { Graph } from './graph.ts';
import { INITIAL, type KeyHistory, type Observations } from './observations.ts';
import { type Finding, format } from './report.ts';

/** Versions of one key that directly follow each other. Other versions come before or after. */
export interface Chain {
  /** The node that the previous version's commit must precede. */
  readonly entry: number;
  readonly firstCommit: number;
  readonly lastCommit: number;
  /** Snapshot nodes of the last version's readers. They precede the next version's commit. */
  readonly readers: readonly number[];
}

export interface VersionRules {
  /** A read returns the latest version in a snapshot, so it precedes the next version. */
  readonly snapshotReads: boolean;
  /** Two writers of one key are never concurrent. */
  readonly exclusiveWrites: boolean;
}

/**
 * Adds the dependencies between the transactions that use `key`: write-read (wr), write-write (ww)
 * and read-write (rw). Returns the chains of consecutive versions whose order among each other the
 * history leaves open.
 */
export function addVersions(
  graph: Graph,
  key: KeyHistory,
  { snapshotReads, exclusiveWrites }: VersionRules,
): Chain[] | Finding {
  const ww = { kind: 'ww', key: key.name } as const;
  const wr = { kind: 'wr', key: key.name } as const;
  const rw = { kind: 'rw', key: key.name } as const;
  const next = new Map(
    key.observed.map((writer, index) => [key.observed[index - 1] ?? INITIAL, writer]),
  );
  const heads = new Set(key.writers);
  for (const writer of key.observed) heads.delete(writer);
  const lastObserved = key.observed.at(-1) ?? INITIAL;
  const readers = new Map<number, number[]>();
  for (const { reader, writer } of key.reads) {
    if (writer !== INITIAL) graph.add(graph.commit(writer), graph.snapshot(reader), wr);
    if (!snapshotReads) continue;
    if (readers.has(writer)) readers.get(writer)!.push(reader);
    else readers.set(writer, [reader]);
    // With exclusive writes, a read-modify-write directly follows the version that it read.
    if (!exclusiveWrites || !heads.has(reader)) continue;
    const rival = next.get(writer);
    if (rival === undefined) {
      next.set(writer, reader);
      heads.delete(reader);
    } else if (key.kind === 'register' || writer === lastObserved) {
      const text = `T${rival} and T${reader} read the same version of ${format(key.name)}, and both wrote it`;
      return { anomaly: 'lost-update', text, involved: [rival, reader] };
    }
  }

  const entry = (writer: number) =>
    exclusiveWrites ? graph.snapshot(writer) : graph.commit(writer);
  const follow = (head: number): number => {
    let last = head;
    for (let writer = next.get(last); writer !== undefined; writer = next.get(last)) {
      if (last !== INITIAL) graph.add(graph.commit(last), entry(writer), ww);
      for (const reader of readers.get(last) ?? []) {
        if (reader !== writer) graph.add(graph.snapshot(reader), graph.commit(writer), rw);
      }
      last = writer;
    }
    return last;
  };
  const snapshotsOf = (writer: number) =>
    (readers.get(writer) ?? []).map((id) => graph.snapshot(id));

  // The chain that starts at the initial state precedes all others.
  const known = follow(INITIAL);
  if (heads.size === 0) return [];
  const overwritten = graph.addNode();
  for (const node of snapshotsOf(known)) graph.add(node, overwritten, rw);
  return [...heads].map((head) => {
    if (known !== INITIAL) graph.add(graph.commit(known), entry(head), ww);
    graph.add(overwritten, graph.commit(head));
    const last = follow(head);
    return {
      entry: entry(head),
      firstCommit: graph.commit(head),
      lastCommit: graph.commit(last),
      readers: snapshotsOf(last),
    };
  });
}

/** The committed transactions of each session in order. One without `process` is its own session. */
export function sessionsOf({ history, committed }: Observations): number[][] {
  const sessions = new Map<unknown, number[]>();
  for (const [id, { process: name = Symbol() }] of history.entries()) {
    if (!committed[id]) continue;
    if (sessions.has(name)) sessions.get(name)!.push(id);
    else sessions.set(name, [id]);
  }
  for (const session of sessions.values()) {
    if (session.some((id) => history[id]!.start === undefined)) continue;
    session.sort((a, b) => history[a]!.start! - history[b]!.start!);
  }
  return [...sessions.values()];
}

/**
 * Adds session order or real-time order to the graph. It uses a path of helper nodes, one for the
 * end of each transaction, so that it needs no edge per pair of transactions. A transaction with an
 * unknown outcome has no end, since it may commit after its client has moved on.
 */
function addOrder(
  graph: Graph,
  { history }: Observations,
  kind: 'session' | 'realtime',
  events: readonly { id: number; isEnd: boolean }[],
): void {
  const label = { kind };
  let latest: number | undefined;
  for (const { id, isEnd } of events) {
    if (!isEnd) {
      if (latest !== undefined) graph.add(latest, graph.snapshot(id));
    } else if (history[id]!.outcome === 'committed') {
      const node = graph.addNode();
      graph.add(graph.commit(id), node, label);
      if (latest !== undefined) graph.add(latest, node);
      latest = node;
    }
  }
}

export function addSessionOrder(
  graph: Graph,
  observations: Observations,
  sessions: readonly number[][],
): void {
  for (const session of sessions) {
    if (session.length < 2) continue;
    const events = session.flatMap((id) => [false, true].map((isEnd) => ({ id, isEnd })));
    addOrder(graph, observations, 'session', events);
  }
}

export function addRealTimeOrder(graph: Graph, observations: Observations): void {
  const events: { id: number; isEnd: boolean; time: number }[] = [];
  for (const [id, { start, end }] of observations.history.entries()) {
    if (!observations.committed[id]) continue;
    if (start !== undefined) events.push({ id, isEnd: false, time: start });
    if (end !== undefined) events.push({ id, isEnd: true, time: end });
  }
  // Starts sort first, so equal times are concurrent.
  events.sort((a, b) => a.time - b.time || Number(a.isEnd) - Number(b.isEnd));
  addOrder(graph, observations, 'realtime', events);
}
