/**
 * The state that all roles of a node share: its promise, its configuration and its control RPC.
 *
 * Invariant: `promised` never decreases on one disk, and is at least the epoch of the last entry.
 */

import { Waiters } from '@ds/internal';
import { KvError } from '@ds/kv';
import { type NodeId, Requests } from '@ds/transport';
import { publish } from '../diagnostics.ts';
import type { ReplicaLog } from '../log/replica-log.ts';
import { Installation } from './installation.ts';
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

export interface Limit {
  /** In monotonic time. */
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
}

export class LocalNode {
  readonly settings: Settings;
  readonly log: ReplicaLog;
  readonly requests: Requests<Request, Reply>;
  readonly waiters: Waiters;
  readonly installation: Installation;
  readonly closing: AbortController = new AbortController();
  /** No entry of an earlier epoch is accepted or acknowledged. */
  promised: number;
  /** False while this disk may lack promises or entries that the node has acknowledged. */
  voting: boolean;
  /** True from a start on an empty disk until the node has caught up with a leader. */
  isCatchingUp: boolean;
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
  /** The synced prefix, and since when entries have waited for it to grow. */
  #progress = { durable: 0, at: 0 };
  #isHung = false;
  /** A node cannot tell its own disk from a backup of it, until it has caught up with a leader. */
  #mayBeRestored: boolean;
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
    this.isCatchingUp = vote?.catchingUp ?? log.history === undefined;
    this.#mayBeRestored = log.history !== undefined;
    this.#discarded = vote?.discarded;
    this.#progress.at = clock.monotonic();
    this.installation = new Installation(this);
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

  /** Whether a session or stale read may use the local data, and so report a key as absent. */
  get servesLocalReads(): boolean {
    if (this.leadership?.isServing) return true;
    return this.hasData && !this.isCatchingUp && !this.installation.isInDoubt;
  }

  /** A `'full'` disk still syncs deletes and votes. A `'stalled'` one, full or hung, syncs nothing. */
  get disk(): Report['disk'] {
    if (this.log.isStalled || this.#isHung) return 'stalled';
    return this.log.isFull ? 'full' : 'ok';
  }

  /** Called on each tick. A disk that completes no sync within `timeoutMs` counts as hung. */
  watchDisk(): void {
    const { durable, last, ready } = this.log;
    const now = this.settings.clock.monotonic();
    const isWaiting = ready && durable < last.position && durable === this.#progress.durable;
    if (!isWaiting) this.#progress = { durable, at: now };
    this.#isHung = now - this.#progress.at > this.settings.timeoutMs;
  }

  caughtUp(): void {
    this.#mayBeRestored = false;
    if (!this.isCatchingUp) return;
    this.isCatchingUp = false;
    this.#save().catch((error) => this.fail(error));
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

  /** Waits for a campaign in progress. @throws {KvError} `KV_UNAVAILABLE` on any other node */
  async leading(call: string, limit: Limit): Promise<Leadership> {
    await this.waiters.until(() => this.leadership?.isServing ?? true, limit);
    if (this.leadership?.isServing) return this.leadership;
    throw this.unavailable(
      `${call} must be called on the leader, which is ${this.leader ?? 'unknown'}`,
    );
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

  /**
   * Saves the last position of the log before a snapshot replaces it, so that this node can still
   * report it in elections meanwhile. The record is durable no later than the snapshot's first
   * chunk.
   */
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
    this.installation.confirm();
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
      ...this.configuration,
      promised,
      voting,
      ready: log.ready,
      epoch,
      position,
      replicaId: log.replicaId,
      history: log.history ?? null,
      role: leadership?.promotion ?? (this.isCampaigning ? 'candidate' : 'follower'),
      token: leadership?.token ?? 0,
      disk: this.disk,
      ...(this.#mayBeRestored && { mayBeRestored: true }),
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
      if (reply[0] === 'rejected') {
        this.fail(new KvError('KV_REJECTED', reply[1]));
        await this.identify(to);
      }
      if (reply[0] === 'report') {
        this.highestSeen = Math.max(this.highestSeen, reply[1].promised);
        this.installation.observe(to, reply[1].history);
      }
      return reply;
    } catch (error) {
      return ['declined', (error as Error).message, null];
    }
  }

  /** Learns the installation of `peer`, by a probe that names none. Never rejects. */
  async identify(peer: NodeId): Promise<void> {
    const { cluster, quorums, silenceMs } = this.settings;
    const request: Request = [PROTOCOL, cluster, `${quorums}`, null, ['probe']];
    // A peer that does not answer is asked again later.
    const reply = await this.requests
      .request(peer, request, { timeoutMs: silenceMs })
      .catch(() => undefined);
    if (reply?.[0] === 'report') this.installation.observe(peer, reply[1].history);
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
    const catchingUp = this.isCatchingUp || undefined;
    this.#saved = this.log.saveState(encodeRecord({ ...vote, catchingUp }));
    return this.#saved;
  }

  #decode(): Configuration {
    const { replicas, leader = null } = this.settings;
    const { meta } = this.log;
    return meta ? decodeConfiguration(meta) : { voters: replicas, resumes: leader };
  }
}
