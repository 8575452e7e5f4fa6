import { CodedError } from '@ds/internal';

/** What can go wrong, by code; the README has a heading for each. */
export type RaftErrorCode =
  | 'RAFT_NOT_LEADER'
  | 'RAFT_UNCERTAIN'
  | 'RAFT_OVERLOADED'
  | 'RAFT_REFUSED'
  | 'RAFT_ANSWER_TOO_LARGE'
  | 'RAFT_TRANSFER_FAILED'
  | 'RAFT_UNSAFE_CHANGE'
  | 'RAFT_SESSION_EXPIRED'
  | 'RAFT_SESSION_STALE'
  | 'RAFT_RESTORING'
  | 'RAFT_CLOSED'
  | 'RAFT_FAILED'
  | 'RAFT_CORRUPT'
  | 'RAFT_FORMAT'
  | 'RAFT_WRONG_IDENTITY';

/** Why a change is refused; see {@link RaftError.refusal}. */
export type ChangeRefusal =
  | 'already-joint'
  | 'not-joint'
  | 'joint-in-progress'
  | 'no-voters'
  | 'no-voters-left'
  | 'no-majority'
  | 'too-many-voters'
  | 'too-many-members'
  | 'uncommitted'
  | 'no-such-member'
  | 'stays-learner'
  | 'other-disk'
  | 'small-messages'
  | 'new-leader';

export interface RaftErrorOptions extends ErrorOptions {
  /** The member believed to lead, for `RAFT_NOT_LEADER` and `RAFT_UNCERTAIN`. */
  readonly leaderHint?: string | undefined;
  /** For `RAFT_OVERLOADED`: when to try again, in ms from now. */
  readonly retryAfterMs?: number | undefined;
  /** For `RAFT_UNSAFE_CHANGE`: why the members may not change like this, or not now. */
  readonly refusal?: ChangeRefusal | undefined;
  /** For `RAFT_CORRUPT` and `RAFT_FORMAT`: the file concerned. */
  readonly path?: string | undefined;
  /** For `RAFT_CORRUPT`: where in the file the damage was noticed, in bytes. */
  readonly offset?: number | undefined;
}

/** The one error of this package; match on `code`. */
export class RaftError extends CodedError<RaftErrorCode> {
  protected static override readonly codePrefix = 'RAFT_';
  override readonly name = 'RaftError';
  readonly leaderHint: string | undefined;
  readonly retryAfterMs: number | undefined;
  readonly refusal: ChangeRefusal | undefined;
  readonly path: string | undefined;
  readonly offset: number | undefined;

  constructor(code: RaftErrorCode, message: string, options: RaftErrorOptions = {}) {
    super(code, message, options);
    this.leaderHint = options.leaderHint;
    this.retryAfterMs = options.retryAfterMs;
    this.refusal = options.refusal;
    this.path = options.path;
    this.offset = options.offset;
  }
}

/** The part of the core's state that determines a leader hint. */
interface Leadership {
  readonly leader: string | undefined;
  readonly transferringTo: string | undefined;
}

export function notLeader(core: Leadership): RaftError {
  const leaderHint = core.transferringTo ?? core.leader;
  const text = leaderHint === undefined ? 'no leader is known' : `'${leaderHint}' leads`;
  return new RaftError('RAFT_NOT_LEADER', `this node does not lead: ${text}`, { leaderHint });
}

export function overloaded(what: string, retryAfterMs: number): RaftError {
  return new RaftError('RAFT_OVERLOADED', `too many ${what} are waiting`, { retryAfterMs });
}

/** What is in the log may be committed by others, and is not applied here. */
export function unwritableDiskError(): RaftError {
  const text = 'this member cannot write to its disk: the command may or may not be applied';
  return new RaftError('RAFT_UNCERTAIN', text);
}

export function diskFullError(): RaftError {
  const text = 'there is no room on the disk: nothing was appended';
  return new RaftError('RAFT_OVERLOADED', text, { retryAfterMs: 1_000 });
}

/** What is here and what the leader has cannot both be what the group has decided. */
export function contradicted(leader: string): RaftError {
  const text =
    `'${leader}' leads without entries that are committed here: an older copy of some member's ` +
    'directory was put back, or a group was divided, and the members hold different data; stop ' +
    'them, see which data counts, and remove and add again the members that have other';
  return new RaftError('RAFT_CORRUPT', text);
}

/** The node has stopped for `cause`. */
export function failed(cause: unknown): RaftError {
  const text = `the node stopped taking part: ${messageOf(cause)}`;
  return new RaftError('RAFT_FAILED', text, { cause });
}

/** What was thrown, in words. */
export function messageOf(thrown: unknown): string {
  return (thrown as Error | undefined)?.message ?? String(thrown);
}
