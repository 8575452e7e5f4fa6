/** What a chain node tells its operator: each condition that it cannot resolve, with the remedy. */
import type { KvProblem } from '@ds/kv';
import { diskFull, problemsOfLog } from '../log/problems.ts';
import { foreignPeer } from '../recovery/installation.ts';
import type { ChainNode } from './node.ts';
import { nodesOf } from './view.ts';

export function problemsOf(node: ChainNode): KvProblem[] {
  const { authority, heartbeats, view, log } = node;
  const foreign = [...heartbeats.foreign].map(([id, { chain }]): KvProblem => {
    const problem = foreignPeer(id, authority.chain ?? '', chain);
    if (!log.isDisposable) return problem;
    const remedy = `give this node the authority of that chain; if it is lost, call recoverView() on ${id}; if ${id} has the wrong disk, restart it on an empty one`;
    return { ...problem, remedy };
  });
  const full = (view ? nodesOf(view) : []).filter((id) => heartbeats.isFull(id));
  return [
    ...[authority.rejection?.problem, lostMembers(node)].filter((each) => each !== undefined),
    ...foreign,
    ...problemsOfLog(log),
    ...full.map((id) => diskFull(id)),
  ];
}

/**
 * The problem to report if no member of the chain can serve. The chain cannot recover from that
 * automatically, because only a member can copy the data to a new node.
 */
export function lostMembers(node: ChainNode): KvProblem | undefined {
  const { view, heartbeats, settings } = node;
  if (view === undefined) return undefined;
  const ids = view.members.map(({ id }) => id);
  const remedy = (restore: string): string =>
    `${restore}, or call recoverView({ acceptDataLoss: true }) to continue from the most recent copy`;
  if (node.isLastMemberLost) {
    const message = `${settings.self} is the last member and has lost its data`;
    return { kind: 'stale-data', message, remedy: remedy('restore its disk') };
  }
  if (ids.some((id) => heartbeats.silenceMs(id) <= 2 * settings.failureTimeoutMs)) return undefined;
  if (!view.standby.includes(settings.self)) return undefined;
  const message = `the members [${ids}] are unreachable, and ${settings.self} may lack acknowledged writes`;
  return { kind: 'stale-data', message, remedy: remedy('start one of them') };
}
