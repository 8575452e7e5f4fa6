/**
 * Who leads, who votes, and whether a majority is up. The supervisor and the dashboard both decide
 * this here, from what the nodes report: a process that the demo runs need not be a voter.
 */
import type { NodeView } from './state.ts';

export interface Quorum {
  /** The nodes that vote. During a membership change, those of the old and the new configuration. */
  readonly voters: readonly NodeView[];
  /** The voters that are down, silent, starting or cut off. */
  readonly missing: readonly NodeView[];
  /** How many more voters must be up for a majority. */
  readonly lacking: number;
  readonly hasMajority: boolean;
}

/** The reachable leader with the highest term. */
export function leaderOf(nodes: readonly NodeView[]): NodeView | undefined {
  return nodes
    .filter(({ state, status }) => state === 'running' && status?.role === 'leader')
    .sort((a, b) => b.status!.term - a.status!.term)[0];
}

export function quorumOf(nodes: readonly NodeView[]): Quorum {
  const up = nodes.filter(({ state }) => state === 'running');
  // A node uses the latest configuration in its log, and the next leader has the best log.
  const informed = leaderOf(nodes) ?? mostAdvanced(up) ?? mostAdvanced(nodes);
  const { voters: incoming = [], outgoing = [] } = informed?.status ?? {};
  const lackingIn = (ids: readonly string[]): number =>
    Math.floor(ids.length / 2) + 1 - up.filter(({ id }) => ids.includes(id)).length;
  // A joint configuration needs a majority of each of its two sets (Raft paper, section 6).
  const lacking = Math.max(0, lackingIn(incoming), outgoing.length > 0 ? lackingIn(outgoing) : 0);
  const voters = nodes.filter(({ id }) => incoming.includes(id) || outgoing.includes(id));
  return {
    voters,
    missing: voters.filter((node) => !up.includes(node)),
    lacking,
    hasMajority: lacking === 0,
  };
}

/** The node with the longest log, of those that have received a configuration. */
function mostAdvanced(nodes: readonly NodeView[]): NodeView | undefined {
  return nodes
    .filter(({ status }) => status?.voters?.length)
    .sort((a, b) => b.status!.lastIndex - a.status!.lastIndex)[0];
}
