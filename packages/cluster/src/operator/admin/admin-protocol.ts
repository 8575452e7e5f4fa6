/** What both ends of the administration protocol share (docs/cli.md). */
import type { Clock } from '@ds/clock';
import type { MemberHandle } from '../../interfaces/cluster.ts';
import type { AlterationInfo } from '../../interfaces/store.ts';
import type { Actor } from '../../member/access/audit-log.ts';
import { withoutSecrets } from '../../member/access/token-format.ts';

export const ADMIN_PATH = '/admin/v1/';
/** A running call sends a blank line this often, so that silence means a lost member. */
export const HEARTBEAT_MS = 2_000;

/** How long an operation waits for a member or a quorum, unless the request says otherwise. */
export const STALL_TIMEOUT_MS = 60_000;

/** An operation's context on the member. */
export interface Call {
  readonly cluster: MemberHandle;
  readonly clock: Clock;
  /** For the audit log. */
  readonly actor?: Actor;
  /** Aborts when the caller disconnects. */
  readonly signal: AbortSignal;
  readonly stallTimeoutMs: number;
  /** For a step of a restore, the digest of its backup. Throws if the request has none. */
  digest(): string;
  /** Sends progress or one item of a listing, and resolves when the connection can take more. */
  emit(item: unknown): Promise<void>;
}

export interface Progress {
  /** The shards that are left to move. */
  readonly remaining: number;
  /** What holds the operation up, with the remedy. */
  readonly waitingFor?: string | undefined;
  /** The alteration that it waits for. */
  readonly alteration?: AlterationInfo | undefined;
}

export interface WireError {
  /** A code of a package, or one of `INVALID_ARGUMENT`, `UNAUTHORIZED` and `INTERNAL`. */
  readonly code: string;
  readonly message: string;
}

/** A response is a series of these, one per line. The last one is a result or an error. */
export type Line =
  { readonly item: unknown } | { readonly result: unknown } | { readonly error: WireError };

export function wireError(error: unknown): WireError {
  const { code, remoteCode, message: text = error } = Object(error) as Record<string, unknown>;
  // Errors quote their arguments, and an operator may have pasted a token in place of any of them.
  const message = withoutSecrets(String(text));
  // The leader's refusal of a change of members reads the same through a follower.
  if (remoteCode === 'RAFT_UNSAFE_CHANGE') return { code: remoteCode, message };
  if (typeof code === 'string') return { code, message };
  const isMistake = [TypeError, RangeError, SyntaxError].some((kind) => error instanceof kind);
  return { code: isMistake ? 'INVALID_ARGUMENT' : 'INTERNAL', message };
}
