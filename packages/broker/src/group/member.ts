/**
 * Drives one member of a group.
 *
 * 1. Every write of a member is a heartbeat. It renews a lease that lasts 80% of the session
 *    timeout from the moment the write was sent. When the lease ends, the member aborts its work.
 * 2. Another member evicts it after seeing the same heartbeat for a whole session timeout, counted
 *    from the moment it read that heartbeat. The eviction conflicts with any later heartbeat.
 *
 * Both intervals are measured on local monotonic clocks, so no timestamps are compared, and the
 * lease ends first unless clock rates differ by more than 20%.
 */
import type { Timer } from '@ds/clock';
import { integer, onAbort, type Validator } from '@ds/internal';
import type { JournalRecord, StreamWrite } from '@ds/journal';
import { emit } from '../diagnostics.ts';
import { BrokerError } from '../errors.ts';
import { codeOf, dataOf, FORMAT, isFatal, type Session } from '../session.ts';
import { emptyGroup, type GroupState, nextState } from './rebalance.ts';

const LEASE_SHARE = 0.8;
const HEARTBEATS_PER_SESSION = 5;

/** Each partition takes a live reader, and a remote journal allows 1,000 per client. */
export const partitionCount: Validator<number> = /* @__PURE__ */ integer(1, 256);

/** Processes a partition until `signal` aborts. */
export type PartitionHandler = (partition: number, signal: AbortSignal) => unknown;

export interface Membership {
  readonly stream: string;
  readonly group: string;
  readonly partitions: number;
  readonly sessionTimeoutMs: number | undefined;
  readonly handler: PartitionHandler;
  /** Aborted to leave the group. The member aborts it itself after a fatal error. */
  readonly stop: AbortController;
  /** Receives expired sessions, and the first of consecutive heartbeat failures. */
  readonly onError?: (error: unknown) => void;
}

interface Run {
  readonly controller: AbortController;
  readonly epoch: number;
  settled: boolean;
  /** When an aborted handler that has not returned is abandoned. */
  abandonAtMs: number;
}

export function groupWrite(stream: string, state: GroupState, version: number): StreamWrite {
  const data = { format: FORMAT, ...state };
  return { stream, records: [{ type: 'group', data }], expectedVersion: version };
}

export class GroupMember<Tx> {
  readonly #session: Session<Tx>;
  readonly #options: Membership;
  readonly #id: string;
  readonly #timeoutMs: number;
  readonly #runs = new Map<number, Run>();
  /** The current heartbeat of each other member, and when it expires on the local clock. */
  #peers = new Map<string, { heartbeat: number; expiresAtMs: number }>();
  #state: GroupState;
  #version = 0;
  #renewedAtMs = Number.NEGATIVE_INFINITY;
  #lease: Timer | undefined;
  #failure: { error: unknown } | undefined;
  #wake: (() => void) | undefined;

  constructor(session: Session<Tx>, options: Membership) {
    this.#session = session;
    this.#options = options;
    this.#timeoutMs = options.sessionTimeoutMs ?? 10_000;
    this.#state = emptyGroup(options.partitions);
    const part = (): string => Math.floor(session.random() * 36 ** 6).toString(36);
    this.#id = part() + part();
  }

  /** Resolves after leaving the group. Rejects with a handler's error or a fatal journal error. */
  async run(): Promise<void> {
    const { stop, group } = this.#options;
    const watching = new AbortController();
    onAbort(stop.signal, () => this.#revokeAll(stop.signal.reason));
    let isStale = true;
    let isWatching = false;
    let failures = 0;
    let isReported = false;
    // A leaving member keeps its session alive until its handlers have returned.
    while (this.#reap() > 0 || !stop.signal.aborted) {
      try {
        if (isStale) await this.#refresh();
        if (!isWatching) {
          isWatching = true;
          void this.#watch(watching.signal).then(() => {
            isWatching = false;
          });
        }
        await this.#step();
        isStale = false;
        failures = 0;
        isReported = false;
      } catch (error) {
        isStale = true;
        if (isFatal(error)) this.#fail(error);
        else if (codeOf(error) !== 'JOURNAL_CONFLICT') {
          emit('error', { group, error });
          if (!isReported) this.#options.onError?.(this.#explain(error));
          isReported = true;
        }
        await this.#session.backoff(failures++, this.#timeoutMs / 20);
      }
    }
    watching.abort();
    this.#lease?.cancel();
    await this.#leave();
    if (this.#failure) throw this.#failure.error;
  }

  /** Writes the next state if a change or a heartbeat is due, and otherwise waits for an event. */
  async #step(): Promise<void> {
    const { clock } = this.#session;
    this.#reap();
    const nowMs = clock.monotonic();
    const expired = [...this.#peers].filter(([, peer]) => peer.expiresAtMs <= nowMs);
    const evicted = expired.map(([id]) => id);
    const next = this.#next(evicted);
    const heartbeatAtMs = this.#renewedAtMs + this.#timeoutMs / HEARTBEATS_PER_SESSION;
    const isChanged = next.owners.some((owner, index) => owner !== this.#state.owners[index]);
    if (isChanged || evicted.length > 0 || nowMs >= heartbeatAtMs) {
      await this.#write(next);
      // This member counts its lease from before it sent the heartbeat. The other members count its
      // session timeout from when they read that heartbeat, which is later. So this member stops
      // working before they can evict it.
      this.#renew(nowMs);
      for (const member of evicted) emit('evicted', { group: this.#options.group, member });
      this.#startOwned();
      return;
    }
    this.#startOwned();
    if (this.#options.stop.signal.aborted && this.#runs.size === 0) return;
    let untilMs = heartbeatAtMs;
    for (const peer of this.#peers.values()) untilMs = Math.min(untilMs, peer.expiresAtMs);
    await new Promise<void>((resolve) => {
      const timer = clock.setTimer(Math.max(1, untilMs - nowMs), resolve);
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  #next(departed: readonly string[]): GroupState {
    const self = { id: this.#id, heartbeat: this.#version + 1, sessionTimeoutMs: this.#timeoutMs };
    return nextState(this.#state, self, departed, (partition) => this.#runs.has(partition));
  }

  /** A lost request must leave time for another attempt within the lease. */
  get #callTimeoutMs(): number {
    return Math.min(this.#session.timeoutMs, this.#timeoutMs / 2);
  }

  #explain(cause: unknown): unknown {
    if (codeOf(cause) !== 'BROKER_TIMEOUT') return cause;
    const message = `a heartbeat of group '${this.#options.group}' got no response within ${this.#callTimeoutMs} ms; check the journal, or raise sessionTimeoutMs`;
    return new BrokerError('BROKER_TIMEOUT', message, { cause });
  }

  async #write(state: GroupState): Promise<void> {
    const { stream } = this.#options;
    const version = this.#version;
    await this.#session.append([groupWrite(stream, state, version)], this.#callTimeoutMs);
    this.#session.compact(stream, version + 1);
    this.#observe(state, version + 1);
  }

  async #refresh(): Promise<void> {
    this.#read(await this.#session.last(this.#options.stream, this.#callTimeoutMs));
  }

  /** Only shortens the reaction time: without it, the next heartbeat conflicts and rereads. */
  async #watch(signal: AbortSignal): Promise<void> {
    const { stream, group } = this.#options;
    try {
      const options = { stream, after: this.#version, follow: true, signal };
      for await (const page of this.#session.journal.read(options)) this.#read(page.at(-1));
    } catch (error) {
      if (signal.aborted) return;
      if (isFatal(error)) this.#fail(error);
      else emit('error', { group, error });
    }
  }

  #read(record: JournalRecord | undefined): void {
    if (record === undefined) return;
    const { group, partitions } = this.#options;
    const state = dataOf<GroupState>(record, 'group');
    if (state.owners.length !== partitions) {
      const message = `group '${group}' has a partition count of ${state.owners.length}, got ${partitions}; use the same count or a new group name`;
      throw new BrokerError('BROKER_PARTITIONS_CHANGED', message);
    }
    this.#observe(state, record.version);
  }

  #observe(state: GroupState, version: number): void {
    // Ignore a state that is not newer than the current one. States come both from watching the
    // group's stream and from this member's own writes, so an older one can arrive late.
    if (version <= this.#version) return;
    this.#state = state;
    this.#version = version;
    const nowMs = this.#session.clock.monotonic();
    const known = this.#peers;
    this.#peers = new Map();
    for (const { id, heartbeat, sessionTimeoutMs } of state.members) {
      if (id === this.#id) continue;
      const peer = known.get(id);
      const expiresAtMs =
        peer?.heartbeat === heartbeat ? peer.expiresAtMs : nowMs + sessionTimeoutMs;
      this.#peers.set(id, { heartbeat, expiresAtMs });
    }
    // An evicted member has no lease, and starts nothing until it has joined again.
    if (!this.#isMember()) this.#renewedAtMs = Number.NEGATIVE_INFINITY;
    for (const [partition, run] of this.#runs) {
      if (!this.#owns(partition)) this.#revoke(partition, this.#fenced('it was reassigned'));
      else if (run.epoch !== state.epoch) this.#revoke(partition, this.#fenced('of a reset'));
    }
    this.#wake?.();
  }

  #isMember(): boolean {
    return this.#state.members.some(({ id }) => id === this.#id);
  }

  #owns(partition: number): boolean {
    const { owners, targets } = this.#state;
    // Both conditions are needed. Being the partition's owner shows that the previous owner has
    // stopped. Being its target shows that this member has not been asked to hand it to another.
    return owners[partition] === this.#id && targets[partition] === this.#id;
  }

  #leaseLeftMs(): number {
    return this.#renewedAtMs + this.#timeoutMs * LEASE_SHARE - this.#session.clock.monotonic();
  }

  #renew(sentAtMs: number): void {
    this.#renewedAtMs = sentAtMs;
    this.#lease?.cancel();
    this.#lease = this.#session.clock.setTimer(Math.max(0, this.#leaseLeftMs()), () => {
      const { group, onError } = this.#options;
      const message = `the session of a member of group '${group}' expired after ${this.#timeoutMs * LEASE_SHARE} ms without a heartbeat; raise sessionTimeoutMs if handlers block the event loop or the journal is slow`;
      const error = new BrokerError('BROKER_FENCED', message);
      this.#revokeAll(error);
      emit('error', { group, error });
      onError?.(error);
    });
  }

  #startOwned(): void {
    const { stop, partitions, group, handler } = this.#options;
    // Without a lease this member may have been evicted already, whatever its last state says.
    if (this.#leaseLeftMs() <= 0) return;
    for (let partition = 0; partition < partitions && !stop.signal.aborted; partition += 1) {
      if (!this.#owns(partition) || this.#runs.has(partition)) continue;
      const controller = new AbortController();
      const run = { controller, epoch: this.#state.epoch, settled: false, abandonAtMs: Infinity };
      this.#runs.set(partition, run);
      emit('assigned', { group, member: this.#id, partition });
      // The handler starts in a microtask, so that it cannot reenter the member.
      void Promise.resolve()
        .then(() => (controller.signal.aborted ? undefined : handler(partition, controller.signal)))
        .catch((error: unknown) => {
          if (!controller.signal.aborted) this.#fail(error);
          else if (error !== controller.signal.reason) emit('error', { group, partition, error });
        })
        .then(() => {
          run.settled = true;
          this.#wake?.();
        });
    }
  }

  #fenced(cause: string): BrokerError {
    const message = `group '${this.#options.group}' revoked the partition because ${cause}; stop processing it`;
    return new BrokerError('BROKER_FENCED', message);
  }

  #revoke(partition: number, reason: unknown): void {
    const run = this.#runs.get(partition)!;
    if (run.controller.signal.aborted) return;
    run.abandonAtMs = this.#session.clock.monotonic() + this.#timeoutMs;
    run.controller.abort(reason);
    emit('revoked', { group: this.#options.group, member: this.#id, partition });
  }

  #revokeAll(reason: unknown): void {
    for (const partition of this.#runs.keys()) this.#revoke(partition, reason);
    this.#wake?.();
  }

  /** Forgets the revoked handlers that returned or were abandoned. Returns the number left. */
  #reap(): number {
    const nowMs = this.#session.clock.monotonic();
    for (const [partition, { controller, settled, abandonAtMs }] of this.#runs) {
      // Forgetting a run releases its partition. So the run must have been revoked, and its handler
      // must have returned or used up its time. An abandoned handler may overlap the next owner.
      if (controller.signal.aborted && (settled || nowMs >= abandonAtMs))
        this.#runs.delete(partition);
    }
    return this.#runs.size;
  }

  #fail(error: unknown): void {
    if (this.#options.stop.signal.aborted) return;
    this.#failure = { error };
    this.#options.stop.abort(error);
  }

  /** Best effort: if the journal is unavailable, the other members evict this one. */
  async #leave(): Promise<void> {
    for (let attempt = 0; attempt < 10; attempt += 1) {
      try {
        await this.#refresh();
        if (this.#isMember()) await this.#write(this.#next([this.#id]));
        return;
      } catch (error) {
        if (codeOf(error) !== 'JOURNAL_CONFLICT') {
          emit('error', { group: this.#options.group, error });
          return;
        }
        // The first retries are immediate, because members often leave together.
        if (attempt > 2) await this.#session.backoff(attempt - 3, this.#timeoutMs / 20);
      }
    }
  }
}
