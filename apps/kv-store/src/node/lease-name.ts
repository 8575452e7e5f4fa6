/**
 * Client-facing lease names, such as `k3x9a1-12`: the cluster id and the log index of the grant.
 * After a cluster is recreated or forced, the same index may belong to another client's lease. The
 * cluster id prevents a stale holder from renewing or revoking that lease.
 */
import { KvError } from '../errors.ts';
import type { KvNode } from './kv-node.ts';

type Member = Pick<KvNode, 'raftStatus'>;

export function nameLease(node: Member, lease: number): string {
  return `${identityOf(node)}-${lease}`;
}

/** @throws {KvError} `KV_NO_LEASE` if the name is malformed or belongs to another cluster. */
export function leaseNamed(node: Member, name: string): number {
  const [, identity, lease] = /^([0-9a-z]+)-([1-9]\d{0,14})$/.exec(name) ?? [];
  if (identity !== undefined && identity === identityOf(node)) return Number(lease);
  const text = `lease '${name}' was not granted by this cluster; nothing was changed`;
  throw new KvError('KV_NO_LEASE', text);
}

function identityOf(node: Member): string {
  return node.raftStatus().configuration.group.toString(36);
}
