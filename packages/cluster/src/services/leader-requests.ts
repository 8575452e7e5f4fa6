/** Checks a client's calls to shared caches and rate limiters (services/leader-calls.ts). */
import { show } from '@ds/internal';
import type { Rights } from '../member/access/rights.ts';
import type { LeaderCall } from './leader-calls.ts';

/** @throws {ClusterError} `CLUSTER_PERMISSION_DENIED` */
export function checkLeaderCall(rights: Rights, [service, first, second, third]: LeaderCall): void {
  const limiter = service === 'limiter' ? limiterOf(first) : undefined;
  if (limiter !== undefined) {
    rights.require(second === 'peek' ? 'read' : 'write', 'limiter', limiter);
  } else if (service === 'cache' && typeof first === 'string') {
    rights.require(third === 'get' || third === 'poll' ? 'read' : 'write', 'cache', first);
  } else if (service === 'ping' && (first === 'cache' || first === 'limiter')) {
    rights.require('read', first, String(second));
  } else throw rights.deny(`call the service ${show(service)}`);
}

/** The name in the JSON of `[name, policy]`; undefined if that is malformed. */
function limiterOf(id: unknown): string | undefined {
  const quoted = typeof id === 'string' ? /^\[("(?:[^"\\]|\\.)*"),/s.exec(id)?.[1] : undefined;
  return quoted && (JSON.parse(quoted) as string);
}
