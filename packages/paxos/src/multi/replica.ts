/**
 * One member of a Multi-Paxos group: it connects the roles, and routes calls to the leader.
 *
 *     election   nominates the member that proposes         ../bully.ts
 *     proposer   runs phase 1 when it is nominated          proposer.ts
 *     leader     runs phase 2 for each batch of commands    leader.ts
 *     follower   votes, and learns what is chosen           follower.ts, catch-up.ts
 *     log        applies it to the state machine            log.ts
 */
import type { NodeId } from '@ds/transport';
import { BullyElection } from '../bully.ts';
import type { Deadline, Limit, Member } from '../member/member.ts';
import type { Timing } from '../options.ts';
import { Calls, RETRY, UNCERTAIN } from './calls.ts';
import { CatchUp, CatchUpSource } from './catch-up.ts';
import { CommandQueue, type Submission } from './command-queue.ts';
import { Follower } from './follower.ts';
import type { Leader } from './leader.ts';
import { Log } from './log.ts';
import {
  type Message,
  type Request,
  type Response,
  transitTimeouts,
  type WriteResult,
} from './messages.ts';
import { Proposer } from './proposer.ts';

export class Replica {
  readonly log: Log;
  readonly election: BullyElection;
  readonly #member: Member<Message>;
  readonly #timing: Timing;
  readonly #calls: Calls;
  readonly #catchUp: CatchUp;
  readonly #source: CatchUpSource;
  readonly #queue: CommandQueue;
  readonly #follower: Follower;
  readonly #proposer: Proposer;

  constructor(member: Member<Message>, timing: Timing, retainedLogBytes: number) {
    const { transport, members, clock, self } = member;
    const log = new Log(member.disk, retainedLogBytes);
    const calls = new Calls(member, (from, request) => this.#serve(from, request));
    const catchUp = new CatchUp(member, log, calls, timing.electionTimeoutMs);
    const queue = new CommandQueue(member, log);
    const election = new BullyElection({
      transport,
      members,
      clock,
      ...timing,
      name: `${member.name}/bully`,
      canLead: () => this.#canLead(),
    });
    const isNominated = (): boolean => election.leader === self;
    this.log = log;
    this.election = election;
    this.#member = member;
    this.#timing = timing;
    this.#calls = calls;
    this.#catchUp = catchUp;
    this.#source = new CatchUpSource(member, log);
    this.#queue = queue;
    this.#follower = new Follower(member, log, catchUp);
    this.#proposer = new Proposer({ member, log, catchUp, queue, isNominated, ...timing });
    catchUp.onProgress = () => this.#follower.onCaughtUp();
    election.onLeader(() => member.wake());
    member.onChange = () => {
      catchUp.lacksSpace &&= member.disk.space.isFull;
      election.review();
    };
    member.onStop(() => election.close());
  }

  /** This member's leader role, once it can serve calls. */
  get leader(): Leader | undefined {
    const { leader } = this.#proposer;
    return leader?.isEstablished && !leader.isDeposed() ? leader : undefined;
  }

  start(): void {
    this.#catchUp.discardUnfinishedSnapshot();
    this.#member.spawn(this.#proposer.run());
  }

  receive(from: NodeId, message: Message): void {
    // A diverged member keeps its data as it is, for the operator.
    if (this.#member.identity.standing === 'diverged') return;
    if (message.type === 'prepare') this.#follower.onPrepare(from, message);
    else if (message.type === 'accept') this.#follower.onAccept(from, message);
    else if (message.type === 'commit') this.#follower.onCommit(from, message);
    else if (message.type === 'transfer')
      this.election.expectSilence(from, transitTimeouts(message.bytes));
    this.#proposer.receive(from, message);
  }

  /** Has `command` chosen and applied. Rejects only if it had no effect. */
  async write(command: Uint8Array, needsSpace: boolean, limit: Deadline): Promise<WriteResult> {
    return (await this.#askLeader(['write', command, needsSpace], limit)) as WriteResult;
  }

  /** Waits until this member has applied every slot that was chosen before the call. */
  async catchUpWithLeader(limit: Deadline): Promise<boolean> {
    const response = await this.#askLeader(['read-index'], limit);
    if (response[0] !== 'read-index') return false;
    return this.#member.until(() => this.log.appliedSlot >= response[1], limit);
  }

  /** Repeats `request` while that is safe, and resolves with `RETRY` at the deadline. */
  async #askLeader(request: Request, limit: Deadline): Promise<Response> {
    const member = this.#member;
    const { heartbeatIntervalMs, electionTimeoutMs } = this.#timing;
    const isRead = request[0] === 'read-index';
    for (let attempt = 1; !member.isOver(limit); attempt += 1) {
      if (!this.#hasLeader() && !(await member.until(() => this.#hasLeader(), limit))) break;
      const leader = this.election.leader ?? member.self;
      // A read does not wait out a leader that has stopped answering.
      const attemptLimit = isRead ? member.within(attempt * electionTimeoutMs, limit) : limit;
      const response = await (leader === member.self
        ? this.#serveAsLeader(request, attemptLimit)
        : this.#calls.call(leader, request, attemptLimit));
      if (isRead ? response[0] === 'read-index' : response[0] !== 'retry') return response;
      await member.sleep(heartbeatIntervalMs / 4, limit);
    }
    return RETRY;
  }

  #hasLeader(): boolean {
    const { leader } = this.election;
    const { self, identity } = this.#member;
    if (leader === self) return this.leader !== undefined;
    return leader !== undefined && identity.isVoter() && identity.bootOf(leader) !== undefined;
  }

  /** A member that would stall the group leaves the lead to a lower one. */
  #canLead(): boolean {
    const { identity, disk } = this.#member;
    if (!this.#member.hasQuorum()) return false;
    if (disk.isBacklogged || this.#catchUp.isReceivingSnapshot) return false;
    if (!disk.space.isFull) return true;
    // A member with a full disk leads only if all disks are full, since deletes still need a leader
    // then. Even so, it must have room for the slots that it has missed.
    return !this.#catchUp.lacksSpace && identity.voters().every(({ isFull }) => isFull);
  }

  async #serve(from: NodeId, request: Request): Promise<Response> {
    const member = this.#member;
    if (member.identity.standing === 'diverged') return RETRY;
    if (request[0] === 'fetch') return this.#source.fetch(from, request[1]);
    if (request[0] === 'next-page') return this.#source.nextPage(from, request[1], request[2]);
    return this.#serveAsLeader(request, member.within(member.timeoutMs));
  }

  async #serveAsLeader(request: Request, limit: Limit): Promise<Response> {
    const [member, leader] = [this.#member, this.leader];
    if (leader === undefined) return RETRY;
    if (request[0] === 'write') return this.#submit(leader, request[1], request[2], limit);
    const slot = leader.chosenSlot;
    const isConfirmed = leader.confirm();
    await member.until(() => isConfirmed() || leader.isDeposed(), limit);
    return isConfirmed() ? ['read-index', slot] : RETRY;
  }

  async #submit(
    leader: Leader,
    command: Uint8Array,
    needsSpace: boolean,
    limit: Limit,
  ): Promise<WriteResult> {
    const submission: Submission = { command, needsSpace, result: undefined };
    this.#queue.add(submission);
    leader.schedule();
    try {
      await this.#member.until(() => submission.result !== undefined, limit);
    } catch {
      // After an abort or a stop, answer as after a timeout. If the answer is `RETRY`, the caller's
      // next wait throws the same error again, so it is not lost.
    }
    return submission.result ?? (this.#queue.withdraw(submission) ? RETRY : UNCERTAIN);
  }
}
