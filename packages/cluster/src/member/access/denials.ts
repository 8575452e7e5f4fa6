/**
 * The two causes of a refused call: the token lacks a grant, or members do not accept the token.
 *
 * A call fails with the code of the layer that it went through, such as `KV_REJECTED`. Its chain of
 * causes always ends in one of these errors, so that callers and retry loops need no message.
 *
 * The protocols of Raft and of stores carry a refusal as text alone. So the first words of a denial
 * are part of the wire format: members write them here, and clients recognize them here.
 */
import { ClusterError } from '../../errors.ts';
import { withoutSecrets } from './token-format.ts';

const DENIED = 'permission denied: token ';

/** A later grant may allow the call, so background work goes on retrying. */
export function permissionDenied(token: string, action: string, isRevoked: boolean): ClusterError {
  const remedy = isRevoked ? 'it is revoked' : 'see `ds-cluster tokens`';
  const message = `${DENIED}'${token}' may not ${withoutSecrets(action)}; ${remedy}`;
  return new ClusterError('CLUSTER_PERMISSION_DENIED', message);
}

/** The denial that a member has sent as `reason`; undefined for any other refusal. */
export function denialIn(reason: string): ClusterError | undefined {
  if (!reason.startsWith(DENIED)) return undefined;
  return new ClusterError('CLUSTER_PERMISSION_DENIED', reason);
}

/** Rethrows the error of a call, with the denial that its message reports as its cause. */
export function throwWithDenial(error: unknown): never {
  const value = Object(error).cause === undefined && denialIn(String(Object(error).message));
  if (value) Reflect.defineProperty(error as Error, 'cause', { value, configurable: true });
  throw error;
}

/**
 * A revocation is final. The plain token is not revoked but configured, so the members may accept
 * it again after their next restart.
 */
export function unauthenticated(member: string, isNamed: boolean): ClusterError {
  const remedy = isNamed ? 'see `ds-cluster tokens`' : "pass the members' current token";
  const message = `authentication failed: this client's token is revoked or unknown, says '${member}'; ${remedy}`;
  const error = Object.assign(new ClusterError('CLUSTER_UNAUTHENTICATED', message), {
    isFinal: isNamed,
  });
  // All pending calls are aborted with this error, and none may add its last failure as the cause.
  return Object.defineProperty(error, 'cause', { value: undefined });
}
