/**
 * The coordinator's side of replica/commit-protocol.ts: one try at committing the parts of a plan,
 * and the recovery of a transaction whose coordinator has gone.
 *
 * Invariant: a part is aborted only if another is certain never to be prepared, and committed only
 * if all have been. So the coordinator and any number of recoveries come to the same decision.
 */
import { KvError } from '@ds/kv';
import { NO_CLAIM } from '../format/operations.ts';
import {
  ABORTED,
  type Committed,
  type Outcome,
  type Prepared,
  type Refusal,
  type Resolution,
} from '../format/outcomes.ts';
import { DEFERRED_UNLOCK_MS } from './batcher.ts';
import { commitOf, type Plan, type PlannedPart } from './plan.ts';
import type { Call, Router } from './router.ts';
import { ShardRemoved } from './shard-link.ts';

export interface TransactionName {
  readonly id: string;
  readonly participants: readonly number[];
  /** The layout in which it ran. Needed only by a recovery that may follow a resharding. */
  readonly layoutEpoch?: number | undefined;
}

export interface Decision {
  readonly outcome: Committed | Refusal;
  /** The part that has refused, if any has. */
  readonly part: PlannedPart;
}

export class UncertainCommit extends KvError {
  readonly transaction: TransactionName;

  /** Takes the place of `failure`, which as a cause would only repeat the message. */
  constructor(failure: KvError, transaction: TransactionName) {
    super('KV_UNCERTAIN', failure.message, 'cause' in failure ? { cause: failure.cause } : {});
    this.transaction = transaction;
  }
}

/** The refusal that tells the caller most comes first. */
const PRECEDENCE: readonly Decision['outcome']['status'][] = [
  'invalid',
  'conflict',
  'stale',
  'needs-entries',
  'unsettled',
  'contended',
  'aborted',
];

export class ParallelCommit {
  readonly #router: Router;
  #lastCommitMs = Number.NEGATIVE_INFINITY;

  constructor(router: Router) {
    this.#router = router;
  }

  /**
   * Prepares all parts in parallel, and reports `'committed'` as soon as each is prepared. The parts
   * are resolved afterwards, in the background. After a refusal, the prepared parts are aborted, and
   * the caller may try again: each call is a new transaction with an id of its own.
   * @throws {UncertainCommit} if no part has refused, and the answer of one is unknown
   */
  async run(
    plan: Plan,
    parts: readonly PlannedPart[],
    claim: number,
    call: Call,
  ): Promise<Decision> {
    const router = this.#router;
    const id = router.newTransactionId();
    const participants = parts.map(({ shard }) => shard);
    const name = { id, participants };
    const layoutEpoch = router.config.layout.epoch;
    const votes = await Promise.allSettled(
      parts.map((planned, part) => {
        const commit = commitOf(plan, planned, claim, { id, part, participants });
        return router.route(planned.shard).batcher.submit(commit, call.deadlineMs, call.signal);
      }),
    );
    let version = 0;
    let refusal: Decision | undefined;
    const errors: unknown[] = [];
    for (const [position, vote] of votes.entries()) {
      if (vote.status === 'rejected') errors.push(vote.reason);
      else if (isYes(vote.value)) version = Math.max(version, vote.value.version);
      else {
        const refused = { outcome: vote.value, part: parts[position]! };
        if (!refusal || rankOf(refused) < rankOf(refusal)) refusal = refused;
      }
    }
    // Three cases follow. First: a part was refused, or certainly had no effect. It is never sent
    // again, so the transaction cannot commit, and the other parts may be aborted.
    const failure = errors.findIndex((error) => !isUncertain(error));
    if (refusal || failure >= 0) {
      const mayBePrepared = (part: number): boolean => {
        // A part whose answer was lost may hold locks too.
        const vote = votes[part]!;
        return vote.status === 'rejected' ? isUncertain(vote.reason) : isYes(vote.value);
      };
      this.cleanUp(name, [...parts.keys()].filter(mayBePrepared), ABORTED);
      if (refusal) return refusal;
      throw errors[failure];
    }
    // Second: no part was refused, but an answer is missing. That part may be prepared, and the
    // transaction therefore committed. Only an inquiry can tell, so nothing is aborted here.
    if (errors.length > 0) {
      // If this fails too, the janitors of the shards recover it.
      if (parts.length > 1) void Promise.allSettled([this.recover(name, router.begin())]);
      throw new UncertainCommit(errors[0] as KvError, { id, participants, layoutEpoch });
    }
    // Third: every part is prepared, so the transaction has committed.
    const committed: Committed = { status: 'committed', version };
    if (parts.length > 1) this.#resolveCommitted(name, parts, committed, claim);
    else router.route(participants[0]!).batcher.defer({ type: 'forget', id, part: 0 });
    return { outcome: committed, part: parts[0]! };
  }

  /**
   * Decides a transaction for good, and resolves its parts. An abort needs one shard that knows of
   * it, and a commit needs all. Any process may call this at any time, also beside the coordinator
   * and other recoveries, because the answers to inquiries are final.
   */
  async recover(
    { id, participants, layoutEpoch }: TransactionName,
    { deadlineMs, signal }: Call,
  ): Promise<Resolution> {
    const batchers = participants.map((shard) => this.#router.route(shard).batcher);
    const inquiries = batchers.map(async (batcher, part) => {
      const answer = await batcher.submit({ type: 'inquire', id, part }, deadlineMs, signal);
      if (answer.status === 'aborted' && layoutEpoch !== undefined) {
        await this.#rejectRecreated(participants[part]!, layoutEpoch);
      }
      return answer;
    });
    const resolution = await this.decide(inquiries);
    const resolving = Promise.allSettled(
      batchers.map((batcher, part) =>
        batcher.submit({ type: 'resolve', id, part, resolution }, deadlineMs, signal),
      ),
    );
    // A shard that has missed an abort learns it from its janitor.
    for (const result of resolution.status === 'aborted' ? [] : await resolving) {
      if (result.status === 'rejected') throw result.reason;
    }
    return resolution;
  }

  /** A part that is resolved knows the decision. Otherwise it takes the answers of all. */
  decide(inquiries: readonly Promise<Outcome<'inquire'>>[]): Promise<Resolution> {
    return new Promise((resolve, reject) => {
      for (const inquiry of inquiries) {
        const settle = (answer: Outcome<'inquire'>): void => {
          if (answer.status === 'committed' || answer.status === 'aborted') resolve(answer);
        };
        void Promise.allSettled([inquiry.then(settle)]);
      }
      void Promise.allSettled(inquiries).then((answers) => {
        let version = 0;
        for (const answer of answers) {
          // A shard that did not answer may be prepared or not, so there is no decision yet.
          if (answer.status === 'rejected') return reject(answer.reason);
          // A shard that no longer belongs to the store cannot say what it had answered.
          if (answer.value.status === 'stale') return reject(shardRemoved());
          if (answer.value.status !== 'prepared') return resolve(answer.value);
          version = Math.max(version, answer.value.version);
        }
        resolve({ status: 'committed', version });
      });
    });
  }

  /** Resolves `parts` in the background. If that fails, the janitors of their shards recover them. */
  cleanUp(
    { id, participants }: TransactionName,
    parts: readonly number[],
    resolution: Resolution,
  ): void {
    const router = this.#router;
    const { deadlineMs } = router.begin();
    const resolving = parts.map((part) => {
      const { batcher } = router.route(participants[part]!);
      return batcher.submit({ type: 'resolve', id, part, resolution }, deadlineMs);
    });
    this.#forgetAfter(resolving, { id, participants }, parts);
  }

  /** A shard that was removed and added again has lost its outcomes, so its "aborted" proves nothing. */
  async #rejectRecreated(shard: number, layoutEpoch: number): Promise<void> {
    if (shard === 0) return;
    const { config } = await this.#router.describe(shard).catch((error) => {
      throw error instanceof ShardRemoved ? shardRemoved() : error;
    });
    const isRecreated = config === undefined || (config.creationEpochs?.[shard] ?? 0) > layoutEpoch;
    if (isRecreated) throw shardRemoved();
  }

  /**
   * In a stream of uncontended transactions, a resolution joins a later prepare, and so costs no
   * log entry. Otherwise it leaves now, because no batch may come, or others wait for its keys.
   */
  #resolveCommitted(
    name: TransactionName,
    planned: readonly PlannedPart[],
    resolution: Committed,
    claim: number,
  ): void {
    const router = this.#router;
    const parts = planned.map((_, part) => part);
    const nowMs = router.clock.monotonic();
    const isStream = nowMs - this.#lastCommitMs < DEFERRED_UNLOCK_MS;
    this.#lastCommitMs = nowMs;
    if (!isStream || claim !== NO_CLAIM) {
      this.cleanUp(name, parts, resolution);
      return;
    }
    const resolving = planned.map(({ shard, writes }, part) => {
      const { batcher } = router.route(shard);
      return batcher.deferUnlock({ type: 'resolve', id: name.id, part, resolution }, writes);
    });
    this.#forgetAfter(resolving, name, parts);
  }

  /** The outcomes may go only when no part is prepared any more, because a recovery needs them. */
  #forgetAfter(
    resolving: readonly Promise<Outcome>[],
    { id, participants }: TransactionName,
    parts: readonly number[],
  ): void {
    void Promise.allSettled(resolving).then((results) => {
      // That part may still be prepared. If the others were forgotten, its recovery would hear
      // "aborted" from them, and abort one part of a committed transaction.
      if (results.some(({ status }) => status === 'rejected')) return;
      for (const part of parts) {
        this.#router.route(participants[part]!).batcher.defer({ type: 'forget', id, part });
      }
    });
  }
}

function isYes(vote: Outcome<'commit'>): vote is Prepared | Committed {
  return vote.status === 'prepared' || vote.status === 'committed';
}

/** A taken entry of a unique index comes last: it is a duplicate only if the other checks hold. */
function rankOf({ outcome, part }: Decision): number {
  const isTaken = outcome.status === 'conflict' && part.checks[outcome.position]?.type === 'holder';
  return isTaken ? PRECEDENCE.length : PRECEDENCE.indexOf(outcome.status);
}

function isUncertain(error: unknown): boolean {
  return error instanceof KvError && error.code === 'KV_UNCERTAIN';
}

function shardRemoved(): KvError {
  return new KvError('KV_UNCERTAIN', 'a shard of the transaction was removed with its outcomes');
}
