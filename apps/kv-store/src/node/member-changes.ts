/**
 * Operators' requests to the `Membership` of `@ds/cluster`, with this store's timeouts and error
 * codes. Only the leader serves them.
 */
import { type CoreParts, Membership } from '@ds/cluster/internal';
import { type Configuration, type MemberChange, RaftError, type RaftNode } from '@ds/raft';
import { checkNodeId, type NodeId, TransportError } from '@ds/transport';
import { KvError } from '../errors.ts';
import { translate } from './error-translation.ts';

export function openMembership(parts: CoreParts): Membership {
  return new Membership(parts, {
    connectTimeoutMs: 10_000,
    changeTimeoutMs: 30_000,
    supersededError: (text) => new KvError('KV_UNSAFE_CHANGE', text),
    removalChannel: 'members',
  });
}

/**
 * Resolves with the configuration once the changes are complete. Idempotent.
 * @throws {KvError} `KV_NOT_LEADER`, `KV_UNSAFE_CHANGE`, `KV_BAD_REQUEST` for an invalid name,
 *   `KV_TIMED_OUT` if a new node does not connect, or `KV_UNCERTAIN` after 30 seconds.
 */
export async function changeMembers(
  membership: Membership,
  changes: readonly MemberChange[],
): Promise<Configuration> {
  for (const { id } of changes) checkMemberId(id);
  try {
    return await membership.change(changes);
  } catch (error) {
    throw translateChange(error);
  }
}

/** Transfers leadership to `to` or the most up-to-date follower; resolves with the new leader. */
export async function transferLeadership(node: RaftNode, to?: NodeId): Promise<NodeId | undefined> {
  const { role, configuration } = node.status();
  if (role === 'leader' && to !== undefined && !configuration.voters.includes(to)) {
    throw new KvError('KV_BAD_REQUEST', `'${to}' is not a voter, so it cannot become the leader`);
  }
  try {
    await node.transferLeadership(to);
    return node.status().leader;
  } catch (error) {
    throw translateChange(error);
  }
}

function checkMemberId(id: NodeId): void {
  try {
    checkNodeId(id);
  } catch (cause) {
    throw new KvError('KV_BAD_REQUEST', (cause as Error).message, { cause });
  }
}

function translateChange(error: unknown): unknown {
  if (error instanceof TransportError && error.code === 'REQUEST_UNREACHABLE') {
    const text = `${error.message}. Is it running, with --join and --peer?`;
    return new KvError('KV_TIMED_OUT', text, { retryAfterMs: 1_000 });
  }
  if (!(error instanceof RaftError)) return error;
  switch (error.code) {
    case 'RAFT_NOT_LEADER': {
      const { leaderHint } = error;
      const text =
        leaderHint === undefined
          ? 'no leader is known: restart the members that are down, or see --force-new-cluster'
          : `send the request to the leader, '${leaderHint}'`;
      return new KvError('KV_NOT_LEADER', `this node is not the leader: ${text}`, { cause: error });
    }
    case 'RAFT_TRANSFER_FAILED':
    case 'RAFT_UNSAFE_CHANGE':
      return new KvError('KV_UNSAFE_CHANGE', error.message, { cause: error, retryAfterMs: 1_000 });
    default:
      return translate(error);
  }
}
