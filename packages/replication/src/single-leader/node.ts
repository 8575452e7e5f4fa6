/** The state that all roles of a node share: its promise, its configuration and its control RPC. */
import { KvError } from '@ds/kv';
import { type NodeId, Requests } from '@ds/transport';
import { publish } from '../diagnostics.ts';
import type { ReplicaLog } from '../log/replica-log.ts';
import type { Leadership } from './leadership.ts';
import {
  type Command,
  type Configuration,
  decodeConfiguration,
  decodeRequest,
  decodeResponse,
  decodeVote,
  encodeRecord,
  PROTOCOL,
  type Reply,
  type Report,
  type Request,
  type Vote,
} from './messages.ts';
import type { Settings } from './options.ts';
import { type Limit, Waiters } from './waiters.ts';

export class LocalNode {
  readonly settings: Settings;
  readonly log: ReplicaLog;
  readonly requests: Requests<Request, Reply>;
  readonly waiters: Waiters;
  readonly closing: AbortController = new AbortController();
  /** No entry of an earlier epoch is accepted or acknowledged. */
  promised: number;
  /** False while this disk may lack promises or entries that the node has acknowledged. */
  voting: boolean;
  /** The latest epoch that a peer is known to have promised. */
  highestSeen = 0;
  /** The leader of the promised epoch, if known. */
  leader: NodeId | undefined;
  /** Aborts when `leader` changes. */
  leaderChange: AbortController = new AbortController();
  leadership: Leadership | undefined;
  /** Whether a promotion or handover is in progress. */
  isCampaigning = false;
  /** When a leader or candidate was last heard. */
  heardAt: number = Number.NEGATIVE_INFINITY;
  error: Error | undefined;
  #saved: Promise<void> = Promise.resolve();
  #discarded: Vote['discarded'];
  #meta: Uint8Array | undefined;
  #configuration: Configuration;

  constructor(settings: Settings, log: ReplicaLog) {
    const { transport, clock, random, name, quorums } = settings;
    const vote = log.state && decodeVote(log.state);
    if (vote && vote.rule !== `${quorums}`) {
      throw new KvError(
        'KV_REJECTED',
        `the replica was written in the mode ${vote.rule}, got ${quorums}; open it in its own mode`,
      );
    }
    this.settings = settings;
    this.log = log;
    this.promised = Math.max(vote?.promised ?? 0, log.last.epoch);
    this.voting = vote?.voting ?? false;
    this.#discarded = vote?.discarded;
    this.#meta = log.meta;
    this.#configuration = this.#decode();
    this.waiters = new Waiters(clock, () => this.check());
    this.requests = new Requests({ transport, clock, random, name, decodeRequest, decodeResponse });
  }

  /** The latest configuration in the log, committed or not. */
  get configuration(): Configuration {
    if (this.#meta !== this.log.meta) {
      this.#configuration = this.#decode();
      this.#meta = this.log.meta;
    }
    return this.#configuration;
  }

  /** Whether the log holds a consistent, non-empty prefix. */
  get hasData(): boolean {
    return this.log.ready && this.log.last.position > 0;
  }

  /** Throws if the store is closed or has failed. */
  check(): void {
    if (this.closing.signal.aborted) throw this.closing.signal.reason;
    if (this.log.failure) throw this.log.failure;
  }

  limit(signal: AbortSignal | undefined, timeoutMs: number = this.settings.timeoutMs): Limit {
    return { signal, deadline: this.settings.clock.monotonic() + timeoutMs };
  }

  isPast({ deadline }: Limit): boolean {
    return this.settings.clock.monotonic() >= deadline - 0.001;
  }

  /** Like `Waiters.until`, for at most `delayMs` within `limit`. */
  pause(delayMs: number, limit: Limit, done = (): boolean => false): Promise<boolean> {
    const deadline = Math.min(limit.deadline, this.settings.clock.monotonic() + delayMs);
    return this.waiters.until(done, { deadline, signal: limit.signal });
  }

  /** Fences earlier epochs immediately, and resolves when the promise is durable. */
  promise(epoch: number, voting: boolean = this.voting): Promise<void> {
    if (epoch <= this.promised && voting === this.voting) return this.#saved;
    if (epoch > this.promised) {
      this.promised = epoch;
      this.leadership?.stepDown(`epoch ${epoch} has begun`);
      this.setLeader(undefined);
    }
    this.voting = voting;
    return this.#save();
  }

  /** Lets this node vote while a snapshot replaces its log. Durable no later than the first chunk. */
  recordDiscardedLog(): void {
    const { ready, last } = this.log;
    if (!ready) return;
    this.#discarded = [last.epoch, last.position];
    this.#save().catch((error) => this.fail(error));
  }

  setLeader(leader: NodeId | undefined): void {
    const { self, cluster, clock } = this.settings;
    this.heardAt = clock.monotonic();
    this.waiters.wake();
    if (leader === this.leader) return;
    this.leader = leader;
    this.leaderChange.abort(this.unavailable('the leader changed'));
    this.leaderChange = new AbortController();
    if (leader === undefined) return;
    this.error = undefined;
    publish('leader', { cluster, node: self, leader, epoch: this.promised });
  }

  /** Records a failure of background work. */
  fail(error: unknown): void {
    if (this.closing.signal.aborted) return;
    this.error = error as Error;
    publish('error', { node: this.settings.self, error });
  }

  report(): Report {
    const { log, promised, voting, leadership } = this;
    const [epoch, position] = (!log.ready && this.#discarded) || [
      log.last.epoch,
      log.last.position,
    ];
    return {
      ...{ ...this.configuration, promised, voting, ready: log.ready },
      ...{ epoch, position },
      replicaId: log.replicaId,
      history: log.history ?? null,
      role: leadership?.tenure ?? (this.isCampaigning ? 'candidate' : 'follower'),
      token: leadership?.token ?? 0,
    };
  }

  /** Never rejects: an unreachable peer has declined. */
  async ask(
    to: NodeId,
    command: Command,
    timeoutMs: number = this.settings.silenceMs,
  ): Promise<Reply> {
    const { cluster, quorums } = this.settings;
    const request: Request = [PROTOCOL, cluster, `${quorums}`, this.log.history ?? null, command];
    try {
      const reply = await this.requests.request(to, request, { timeoutMs });
      if (reply[0] === 'rejected') this.fail(new KvError('KV_REJECTED', reply[1]));
      if (reply[0] === 'report') this.highestSeen = Math.max(this.highestSeen, reply[1].promised);
      return reply;
    } catch (error) {
      return ['declined', (error as Error).message, null];
    }
  }

  /** Why a request must not be served, if it comes from an incompatible node. */
  objection(from: NodeId, [protocol, cluster, rule, history]: Request): string | undefined {
    const own = this.settings;
    const differ = (what: string, theirs: unknown, ours: unknown, remedy: string) =>
      theirs === ours
        ? undefined
        : `${from} has the ${what} ${theirs}, but ${own.self} has ${ours}; ${remedy}`;
    return (
      differ('protocol version', protocol, PROTOCOL, 'upgrade the older node') ??
      differ('cluster name', cluster, own.cluster, 'give each cluster its own channel name') ??
      differ('mode', rule, `${own.quorums}`, 'use one mode on all nodes') ??
      (history === null || this.log.history === undefined
        ? undefined
        : differ(
            'history',
            history,
            this.log.history,
            'restart the foreign node on an empty store',
          ))
    );
  }

  unavailable(cause: string): KvError {
    const message = `${cause}; the call had no effect and may be retried`;
    return new KvError('KV_UNAVAILABLE', message, { leaderHint: this.leader, cause: this.error });
  }

  #save(): Promise<void> {
    const { promised, voting, settings } = this;
    const vote = { rule: `${settings.quorums}`, promised, voting, discarded: this.#discarded };
    this.#saved = this.log.saveState(encodeRecord(vote));
    return this.#saved;
  }

  #decode(): Configuration {
    const { replicas, leader = null } = this.settings;
    const { meta } = this.log;
    return meta ? decodeConfiguration(meta) : { voters: replicas, resumes: leader };
  }
}
