/** The wording of the problems that members find in their links, clocks and event loops. */
import type { ClusterProblem } from '../../interfaces/cluster.ts';

export function brokenLink(one: string, other: string): ClusterProblem {
  const [first, second] = [one, other].sort();
  return {
    kind: 'broken-link',
    message: `the link between '${first}' and '${second}' is broken, and other members relay for them`,
    remedy: 'check the firewall, the routes and the addresses of these two members',
  };
}

/** @param reference whose time `aheadMs` is measured against */
export function wrongClock(node: string, aheadMs: number, reference: string): ClusterProblem {
  const error = `${Math.round(Math.abs(aheadMs) / 1_000)} s ${aheadMs > 0 ? 'ahead of' : 'behind'}`;
  return {
    kind: 'clock-skew',
    node,
    message: `the clock of '${node}' is ${error} that of ${reference}`,
    remedy: 'synchronize the clocks of all members, for example with NTP; no restart is needed',
  };
}

export function stalling(node: string): ClusterProblem {
  return {
    kind: 'stalling',
    node,
    message: `the event loop of '${node}' was blocked repeatedly within the last minute, so it is not handed leadership`,
    remedy:
      'open it with thread: true, move the blocking work off its event loop, or give its host more CPU or memory',
  };
}

export function mixedLeaseReads(node: string, self: string): ClusterProblem {
  return {
    kind: 'mixed-settings',
    node,
    message: `'${node}' and '${self}' differ in leaseReads or electionTimeoutMs, so a lease read may be stale after a failover`,
    remedy: 'open every member with the same values',
  };
}

export function cutOff(node: string): ClusterProblem {
  return {
    kind: 'cut-off',
    node,
    message: `the watches of keys on '${node}' are cut off: it has no leader, so they may be missing changes`,
    remedy: 'connect it to a majority of the voters; the watches then catch up by themselves',
  };
}
