/**
 * The sending side of log shipping, for one peer.
 *
 * 1. `probe` fetches the receiver's token, and `open` presents it with this log's extent.
 * 2. The receiver truncates to the common prefix and asks for a stream, or asks for a snapshot.
 * 3. Batches are pipelined within a window that durable acknowledgements free. The receiver reports
 *    a gap, which a heartbeat reveals at the latest, and the feed goes back to it.
 *
 * A batch is a group of the local log: it leaves just before the local sync starts, so the peer needs
 * no more syncs than this node. The commit position travels with the next batch, or alone if none
 * follows within `COMMIT_DELAY_MS`. A peer for which no write waits gets the groups of `LAG_MS`
 * together.
 *
 * Anything unexpected, and the end of a snapshot, starts a new session at step 1.
 *
 * Invariant: `durable` counts only entries of this log that the peer has reported as synced.
 */
import type { Timer } from '@ds/clock';
import { Waiters } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import { publish } from '../diagnostics.ts';
import { entryBytes } from './format.ts';
import { payloadBytes } from './limits.ts';
import type { LogEntry } from './replica-log.ts';
import type { Link } from './shipping.ts';
import {
  type Ack,
  type Downstream,
  encodeExtent,
  SHIPPING_PROTOCOL,
  type Upstream,
} from './shipping-messages.ts';
import { SnapshotSender } from './snapshot-sender.ts';
import { Tip } from './tip.ts';

/** A `'rejected'` feed keeps trying; `'fenced'` and `'stopped'` are final. */
export type FeedState = 'connecting' | 'snapshot' | 'streaming' | 'fenced' | 'rejected' | 'stopped';

export interface FeedListeners {
  /** Called after `state`, `durable` or `committed` has changed, except by `stop`. */
  onProgress?(): void;
  /** Called once, if the peer has promised a later epoch. */
  onFenced?(epoch: number): void;
  /** Whether the other peers suffice to commit the next group. @default false */
  mayLag?(): boolean;
}

const WINDOW_BYTES = 4 * 2 ** 20;
const WINDOW_BATCHES = 256;
const COMMIT_DELAY_MS = 2;
const LAG_MS = 10;

export class Feed {
  readonly peer: NodeId;
  readonly epoch: number;
  state: FeedState = 'connecting';
  /** The peer's, once it has answered. It changes when the peer loses its disk. */
  replicaId: string | undefined;
  /** The peer's synced prefix of this log. A new session can lower it. */
  durable = 0;
  /** The peer's commit position. */
  committed = 0;
  /** The monotonic time of the peer's last reply in this epoch. */
  heardAt: number = Number.NEGATIVE_INFINITY;
  error: Error | undefined;

  readonly #link: Link;
  readonly #listeners: FeedListeners;
  readonly #onStop: () => void;
  readonly #confirmations = new Waiters();
  #session = 0;
  #sessionAt = 0;
  /** The handshake message to repeat until it is answered. */
  #greeting: Downstream | undefined;
  /** The last entry that this session has announced or sent. */
  #tip: Tip | undefined;
  #snapshot: SnapshotSender | undefined;
  #next = 1;
  /** Entries up to this position are sent without delay. */
  #due = 0;
  #sequence = 0;
  /** The latest message that the peer has answered. */
  #answered = 0;
  /** Gaps reported for messages up to this one have been handled. */
  #rewoundAt = 0;
  #sentCommit = 0;
  #wantsReply = false;
  #inFlight: { readonly last: number; readonly bytes: number }[] = [];
  #inFlightBytes = 0;
  #heartbeat: Timer | undefined;
  #pump: Timer | undefined;
  #delayed: Timer | undefined;

  constructor(
    link: Link,
    peer: NodeId,
    epoch: number,
    listeners: FeedListeners,
    onStop: () => void,
  ) {
    this.peer = peer;
    this.epoch = epoch;
    this.#link = link;
    this.#listeners = listeners;
    this.#onStop = onStop;
    this.#scheduleHeartbeat();
    this.reconnect();
  }

  /** The number of entries that the peer has not synced. */
  get lag(): number {
    return Math.max(0, this.#link.options.log.last.position - this.durable);
  }

  /**
   * Resolves once the peer has answered a message that was sent after this call, which proves that
   * it still accepts this epoch. Concurrent calls share one round trip. Waits while the peer is
   * unreachable or is installing a snapshot.
   * @throws {KvError} `KV_UNAVAILABLE` when the feed is stopped or fenced
   */
  async confirm(signal?: AbortSignal): Promise<void> {
    const sent = this.#sequence;
    this.#wantsReply = true;
    this.wake();
    await this.#confirmations.until(() => this.#answered > sent, { signal });
  }

  stop(): void {
    this.#end('stopped');
  }

  /** Starts a new session. */
  reconnect(): void {
    if (this.#hasEnded()) return;
    this.#endSession();
    const { log, cluster } = this.#link.options;
    if (!log.ready || log.failure) return;
    this.#session = this.#link.randomId();
    const history = log.history ?? null;
    this.#greet(['probe', this.#session, this.epoch, SHIPPING_PROTOCOL, cluster, history]);
  }

  /** Sends the group that the log has just sealed. */
  ship(): void {
    if (this.state !== 'streaming' || this.#next > this.#link.options.log.sealed) return;
    if (this.#listeners.mayLag?.()) this.#delay();
    else this.#guard(() => this.#sendDue());
  }

  /** Called after the log has changed. */
  follow(): void {
    if (this.state !== 'streaming' || this.#isBehind() || !this.#tip?.isIntact()) this.wake();
    else if (this.#link.options.log.committed !== this.#sentCommit) this.#delay();
  }

  /** Sends what is due at the end of the tick. */
  wake(): void {
    const delayMs = this.state === 'streaming' ? 0 : this.#snapshot?.delayMs();
    if (delayMs === undefined) return;
    this.#pump ??= this.#link.options.clock.setTimer(delayMs, () => {
      this.#pump = undefined;
      this.#guard(() => this.#sendDue());
    });
  }

  receive(message: Upstream): void {
    if (message[1] !== this.#session) return;
    const { state, durable, committed } = this;
    this.#guard(() => this.#handle(message));
    if (state !== this.state || durable !== this.durable || committed !== this.committed) {
      if (this.state !== 'stopped') this.#listeners.onProgress?.();
    }
  }

  #handle(message: Upstream): void {
    const { log, clock, transport } = this.#link.options;
    if (message[0] === 'refused') throw new KvError('KV_REJECTED', message[2]);
    if (message[0] === 'fenced') {
      // Only a later epoch ends the feed. If the peer names the same or an earlier one, it just
      // does not know this node as its sender yet, and the next heartbeat tries again.
      if (message[2] <= this.epoch) this.#endSession();
      else {
        this.#end('fenced');
        this.#listeners.onFenced?.(message[2]);
      }
      return;
    }
    if (message[0] === 'reset' || !this.#isIntact()) {
      this.reconnect();
      return;
    }
    this.heardAt = clock.monotonic();
    const awaited = this.#greeting?.[0];
    if (message[0] === 'ack' && this.state === 'streaming') this.#acknowledge(message);
    else if (message[0] === 'token' && awaited === 'probe') {
      if (this.replicaId !== message[3]) this.durable = this.committed = 0;
      this.replicaId = message[3];
      this.#tip = new Tip(log, log.last.position);
      this.#greet(['open', this.#session, this.epoch, message[2], encodeExtent(log.summary())]);
    } else if (message[0] === 'stream' && awaited === 'open') {
      this.#checkPositions(message[2], message[3]);
      this.#start('streaming', message[3]);
      this.#rewind(message[2]);
    } else if (message[0] === 'snapshot' && awaited === 'open') {
      const cursor = message[2] ?? undefined;
      this.#snapshot = new SnapshotSender(log, clock, payloadBytes(transport), cursor);
      this.#start('snapshot', 0);
      publish('snapshot', { node: transport.self, peer: this.peer, resumed: cursor !== undefined });
    } else if (message[0] === 'installed' && this.#snapshot) {
      this.#snapshot.acknowledge(message[2], message[3]);
      if (this.#snapshot.isComplete) this.reconnect();
    }
    if (message[0] !== 'ack' || this.#isBehind() || this.#wantsReply) this.wake();
  }

  #isBehind(): boolean {
    const { log, durableOnly } = this.#link.options;
    return this.#next <= (durableOnly ? log.durable : this.#due);
  }

  #delay(): void {
    if (this.#delayed) return;
    const delayMs = this.#listeners.mayLag?.() ? LAG_MS : COMMIT_DELAY_MS;
    this.#delayed = this.#link.options.clock.setTimer(delayMs, () => {
      this.#delayed = undefined;
      this.wake();
    });
  }

  #start(state: FeedState, durable: number): void {
    this.state = state;
    this.durable = durable;
    this.committed = Math.min(this.committed, durable);
    this.error = undefined;
    this.#greeting = undefined;
  }

  #acknowledge([, , sequence, last, durable, committed, hasGap]: Ack): void {
    this.#checkPositions(last, Math.max(durable, committed));
    this.durable = Math.max(this.durable, durable);
    this.committed = Math.max(this.committed, committed);
    while (this.#inFlight.length > 0 && this.#inFlight[0]!.last <= this.durable) {
      this.#inFlightBytes -= this.#inFlight.shift()!.bytes;
    }
    this.#answered = Math.max(this.#answered, Math.min(sequence, this.#sequence));
    this.#confirmations.check();
    if (hasGap && sequence > this.#rewoundAt) this.#rewind(Math.max(last, this.durable));
  }

  #checkPositions(last: number, prefix: number): void {
    if (prefix <= last && last <= this.#tip!.position) return;
    const message = `${this.peer} acknowledged position ${Math.max(last, prefix)}, which it was not sent`;
    throw new KvError('KV_REJECTED', message);
  }

  #rewind(last: number): void {
    this.#next = last + 1;
    this.#rewoundAt = this.#sequence;
    this.#inFlight = this.#inFlight.filter((batch) => batch.last <= last);
    this.#inFlightBytes = this.#inFlight.reduce((sum, batch) => sum + batch.bytes, 0);
    this.#wantsReply = true;
  }

  #sendDue(): void {
    const { log } = this.#link.options;
    if (!this.#isIntact() || (this.state === 'streaming' && this.#next < log.first)) {
      this.reconnect();
    } else if (this.#snapshot) {
      const send = (index: number, bytes: Uint8Array): boolean =>
        this.#link.send(this.peer, ['chunk', this.#session, index, bytes]) === 'queued';
      const delayMs = this.#snapshot.delayMs();
      if (delayMs !== 0 || this.#snapshot.sendNext(send)) this.wake();
    } else if (this.state === 'streaming') {
      this.#due = log.sealed;
      const entries = this.#nextBatch();
      if (entries.length === 0 && !this.#wantsReply && log.committed === this.#sentCommit) return;
      // One batch per tick, so that a follower that catches up does not block the event loop.
      if (this.#append(entries) && entries.length > 0 && this.#next <= log.last.position)
        this.wake();
    }
  }

  #nextBatch(): LogEntry[] {
    const { log, transport, durableOnly } = this.#link.options;
    const end = durableOnly ? log.durable : log.last.position;
    const isFull = this.#inFlightBytes >= WINDOW_BYTES || this.#inFlight.length >= WINDOW_BATCHES;
    if (isFull || this.#next > end) return [];
    let room = payloadBytes(transport);
    return log.read(this.#next, room).filter((entry, at) => {
      room -= entryBytes(entry);
      return entry.position <= end && (room >= 0 || at === 0);
    });
  }

  #append(entries: readonly LogEntry[]): boolean {
    const { log } = this.#link.options;
    const bytes = entries.length > 0 ? this.#link.encode(entries) : null;
    const fields = [++this.#sequence, this.#next, log.committed, this.#wantsReply, bytes] as const;
    if (this.#link.send(this.peer, ['append', this.#session, ...fields]) !== 'queued') return false;
    this.#wantsReply = false;
    this.#sentCommit = log.committed;
    this.#delayed?.cancel();
    this.#delayed = undefined;
    if (bytes === null) return true;
    const last = entries.at(-1)!.position;
    this.#next = last + 1;
    this.#inFlight.push({ last, bytes: bytes.length });
    this.#inFlightBytes += bytes.length;
    if (last > this.#tip!.position) this.#tip = new Tip(log, last);
    return true;
  }

  #scheduleHeartbeat(): void {
    const { clock, heartbeatIntervalMs = 100, timeoutMs = 2000 } = this.#link.options;
    this.#heartbeat = clock.setTimer(heartbeatIntervalMs, () => {
      this.#scheduleHeartbeat();
      const silenceMs = clock.monotonic() - Math.max(this.heardAt, this.#sessionAt);
      const { state } = this;
      this.#guard(() => {
        if (silenceMs >= timeoutMs || (this.#session === 0 && state !== 'rejected'))
          this.reconnect();
        else if (this.#greeting) this.#link.send(this.peer, this.#greeting);
        else {
          this.#wantsReply = true;
          if (state === 'streaming') this.#sendDue();
          else this.wake();
        }
      });
      if (state !== this.state) this.#listeners.onProgress?.();
    });
  }

  #greet(message: Downstream): void {
    this.#greeting = message;
    this.#link.send(this.peer, message);
  }

  /**
   * Whether the local log still holds the entries that this session has announced to the peer. If
   * it was truncated or replaced since, the peer's acknowledged positions are void, and are reset.
   */
  #isIntact(): boolean {
    if (this.#tip?.isIntact() ?? this.#link.options.log.ready) return true;
    this.durable = this.committed = 0;
    this.#tip = undefined;
    return false;
  }

  /** Records a failure as the feed's error. The feed tries again after `timeoutMs`. */
  #guard(action: () => void): void {
    try {
      action();
    } catch (cause) {
      const error = cause as Error;
      if (error.message !== this.error?.message) {
        publish('error', { node: this.#link.options.transport.self, error });
      }
      this.error = error;
      if (this.#hasEnded()) return;
      this.#endSession();
      this.state = 'rejected';
    }
  }

  #endSession(): void {
    this.#isIntact();
    if (this.state !== 'rejected') this.state = 'connecting';
    this.#session = 0;
    this.#sessionAt = this.#link.options.clock.monotonic();
    this.#greeting = this.#snapshot = undefined;
    this.#inFlight = [];
    this.#pump?.cancel();
    this.#delayed?.cancel();
    this.#pump = this.#delayed = undefined;
  }

  #end(state: 'fenced' | 'stopped'): void {
    if (this.#hasEnded()) return;
    this.#endSession();
    this.state = state;
    this.#heartbeat?.cancel();
    this.#onStop();
    const message = `${this.peer} no longer follows epoch ${this.epoch}; retry at the current leader`;
    this.#confirmations.close(new KvError('KV_UNAVAILABLE', message));
  }

  #hasEnded(): boolean {
    return this.state === 'fenced' || this.state === 'stopped';
  }
}
