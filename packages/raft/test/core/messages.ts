/** Builds the messages that a test sends to a core. */
import type { Configuration } from '../../src/configuration/configuration.ts';
import type { RaftMessage } from '../../src/core/message.ts';
import type { DurableWatermark, LogPosition } from '../../src/log/raft-log.ts';

export const DISKS: Readonly<Record<string, number>> = { a: 1, b: 2, c: 3, d: 4, e: 5 };

const HISTORY_DISK = 2 ** 30;

export function at(index: number, term: number): LogPosition {
  return { index, term };
}

export function watermark(member: string, position: LogPosition): DurableWatermark {
  return { disk: DISKS[member]!, ...position };
}

/** A term history, as it travels among the watermarks. */
export function history(...positions: LogPosition[]): DurableWatermark[] {
  return positions.map((position) => ({ disk: HISTORY_DISK, ...position }));
}

/** `terms` are those of the entries after `previous`. */
export function append(
  term: number,
  previous: LogPosition,
  terms: readonly number[],
  commitIndex = 0,
): RaftMessage {
  const { index: previousIndex, term: previousTerm } = previous;
  const entries = terms.map((entryTerm, nth) => ({
    ...at(previousIndex + nth + 1, entryTerm),
    kind: 'command' as const,
    command: new Uint8Array(1),
    tag: undefined,
  }));
  return { kind: 'append', term, previousIndex, previousTerm, commitIndex, entries };
}

export function acknowledgement(term: number, match: LogPosition): RaftMessage {
  return { kind: 'append-response', term, matchIndex: match.index, matchTerm: match.term };
}

export function heartbeat(
  term: number,
  commitIndex = 0,
  watermarks: readonly DurableWatermark[] = [],
): RaftMessage {
  return { kind: 'heartbeat', term, commitIndex, round: 0, sentIndex: 0, watermarks };
}

export function heartbeatResponse(term: number, match: LogPosition, round = 0): RaftMessage {
  const { index, term: matchTerm } = match;
  const indexes = { sentIndex: index, receivedIndex: index, matchIndex: index };
  return { kind: 'heartbeat-response', term, round, matchTerm, ...indexes };
}

/** A request that the leader has asked for, so a voter answers it even while it has a leader. */
export function vote(
  term: number,
  end: LogPosition,
  watermarks: readonly DurableWatermark[] = [],
): Extract<RaftMessage, { kind: 'vote' }> {
  const { index: lastIndex, term: lastTerm } = end;
  return { kind: 'vote', term, transfer: true, lastIndex, lastTerm, watermarks };
}

export function preVote(term: number, end: LogPosition): RaftMessage {
  return { kind: 'pre-vote', term, lastIndex: end.index, lastTerm: end.term, watermarks: [] };
}

/** A grant. `end` is that of the voter's log. */
export function voteResponse(
  kind: 'pre-vote-response' | 'vote-response',
  term: number,
  end: LogPosition,
  watermarks: readonly DurableWatermark[] = [],
): RaftMessage {
  return { kind, term, granted: true, lastIndex: end.index, lastTerm: end.term, watermarks };
}

export function snapshot(
  term: number,
  { index, term: indexTerm }: LogPosition,
  configuration: Configuration,
): RaftMessage {
  const chunk = { offset: 0, data: new Uint8Array(1), last: true };
  return { kind: 'snapshot', term, id: 1, index, indexTerm, configuration, ...chunk };
}
