/** The requests that caches and rate limiters send to the leader, each with the grant that it needs. */
import { show } from '@ds/internal';
import type { Access, Need } from '../member/access/grants.ts';
import type { Rights } from '../member/access/rights.ts';

/** `[service, ...arguments]`, as received: any part may be missing or malformed. */
export type LeaderCall = readonly unknown[];

/** Opening a service waits for the leader with this. */
export type PingRequest = readonly ['ping', resource: 'cache' | 'limiter', name: string];

const needOfPing = ([, resource, name]: PingRequest): Need | undefined =>
  resource === 'cache' || resource === 'limiter' ? { access: 'read', resource, name } : undefined;

/** See cache-server.ts. */
export type CacheRequest = readonly ['cache', name: string, author: string, ...CacheCall];
export type CacheCall = readonly [operation: keyof typeof CACHE_ACCESS, ...arguments: unknown[]];

const CACHE_ACCESS = {
  get: 'read',
  poll: 'read',
  take: 'write',
  refresh: 'write',
  fill: 'write',
  set: 'write',
  release: 'write',
  delete: 'write',
  'delete-tag': 'write',
  clear: 'write',
} as const;

function needOfCache([, name, , operation]: CacheRequest): Need | undefined {
  const access = accessIn(CACHE_ACCESS, operation);
  return access && { access, resource: 'cache', name };
}

/** See limiter-server.ts. `id` is the JSON of `[name, policy]`. */
export type LimiterRequest = readonly [
  'limiter',
  id: string,
  operation: LimiterOperation,
  key: string,
  amount: number,
  reservation?: 'reserve' | 'release',
  group?: number,
];
export type LimiterOperation = keyof typeof LIMITER_ACCESS;

const LIMITER_ACCESS = {
  peek: 'read',
  decide: 'write',
  refund: 'write',
  penalize: 'write',
  block: 'write',
  reset: 'write',
} as const;

function needOfLimiter([, id, operation]: LimiterRequest): Need | undefined {
  const access = accessIn(LIMITER_ACCESS, operation);
  return access && { access, resource: 'limiter', name: JSON.parse(id)[0] };
}

export type LeaderRequest = PingRequest | CacheRequest | LimiterRequest;

/** @throws {ClusterError} `CLUSTER_PERMISSION_DENIED`, also for an unknown or malformed request */
export function requireNeedOf(rights: Rights, call: LeaderCall): Need {
  const need = needOf(call as LeaderRequest);
  if (typeof need?.name !== 'string') throw rights.deny(`call the service ${show(call[0])}`);
  rights.require(need.access, need.resource, need.name);
  return need;
}

function needOf(request: LeaderRequest): Need | undefined {
  try {
    if (request[0] === 'cache') return needOfCache(request);
    if (request[0] === 'limiter') return needOfLimiter(request);
    return request[0] === 'ping' ? needOfPing(request) : undefined;
  } catch {
    // The id of the limiter is malformed.
    return undefined;
  }
}

function accessIn(table: Readonly<Record<string, Access>>, operation: string): Access | undefined {
  return Object.hasOwn(table, operation) ? table[operation] : undefined;
}
