/**
 * The receiving side of log shipping. It follows one sender's session at a time.
 *
 * Only the handshake message `open` can truncate the log. It must carry the receiver's current
 * token, which changes with every `open` and every restart. A delayed or duplicated handshake has
 * an old token, and so cannot remove entries that were acknowledged after it was sent.
 *
 * Invariant: while a session streams, the log is a prefix of the sender's.
 */
import { KvError } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import { publish } from '../diagnostics.ts';
import { decodeEntries } from './format.ts';
import { commonPrefix } from './replica-log.ts';
import type { Link } from './shipping.ts';
import {
  type Append,
  type Chunk,
  type Downstream,
  decodeExtent,
  type Extent,
  type Open,
  type Probe,
  SHIPPING_PROTOCOL,
  type Upstream,
} from './shipping-messages.ts';
import { Tip } from './tip.ts';

interface Session {
  readonly from: NodeId;
  readonly id: number;
  readonly epoch: number;
  /** The reply to `open`, once it is known. */
  opened: Upstream | undefined;
  /** While streaming, the last entry that matches the sender's log. */
  tip: Tip | undefined;
  /** The latest `append` received. */
  sequence: number;
  nextChunk: number;
  /** The positions in the last acknowledgement. */
  durable: number;
  committed: number;
}

export class Receiver {
  error: Error | undefined;
  readonly #link: Link;
  #token: number;
  #session: Session | undefined;
  #busy: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(link: Link) {
    this.#link = link;
    this.#token = link.randomId();
  }

  receive(from: NodeId, message: Downstream): void {
    const [tag, id] = message;
    const session = this.#sessionOf(from, id);
    const fail = (error: unknown): void => this.#refuse(from, id, error);
    try {
      // A foreign node is rejected before the topology learns of its epoch.
      if (tag === 'probe') this.checkIdentity(from, message);
      else if (session === undefined && (tag !== 'open' || !this.isFresh(message[3]))) {
        this.#link.send(from, ['reset', id]);
        return;
      }
      const epoch = tag === 'probe' || tag === 'open' ? message[2] : session!.epoch;
      const verdict = !this.isFenced(epoch) && this.#link.options.accepts(from, epoch);
      if (typeof verdict === 'boolean') this.#handle(from, epoch, message, verdict);
      else verdict.then((accepted) => this.#handle(from, epoch, message, accepted)).catch(fail);
    } catch (error) {
      fail(error);
    }
  }

  /** Acknowledges what has become durable, and passes a chain's commit position upstream. */
  reportProgress(): void {
    const session = this.#session;
    const { log, followsCommit = true } = this.#link.options;
    if (!session?.tip?.isLast() || this.isFenced(session.epoch)) return;
    const hasCommitted = !followsCommit && log.committed > session.committed;
    if (hasCommitted || this.durablePrefix() > session.durable) this.#acknowledge(session, false);
  }

  idle(): Promise<void> {
    return this.#busy;
  }

  close(): void {
    this.#isClosed = true;
    this.#session = undefined;
  }

  isFenced(epoch: number): boolean {
    return epoch < this.#link.options.epoch();
  }

  isFresh(token: number): boolean {
    return token === this.#token;
  }

  /** The position up to which the sender may count this replica. */
  durablePrefix(): number {
    return this.#link.options.log.durable;
  }

  checkIdentity(from: NodeId, [, , , protocol, cluster, history]: Probe): void {
    const { log, transport, cluster: own } = this.#link.options;
    if (protocol !== SHIPPING_PROTOCOL) {
      const versions = `protocol ${SHIPPING_PROTOCOL}, but ${from} runs protocol ${protocol}`;
      throw rejected(`${transport.self} runs ${versions}; upgrade the older node`);
    }
    if (cluster !== own) {
      const names = `cluster ${own}, but ${from} to ${cluster.slice(0, 128)}`;
      throw rejected(`${transport.self} belongs to ${names}; give all nodes the same cluster`);
    }
    if (log.history !== undefined && log.history !== history) this.#checkDisposable(from);
  }

  /** Refuses to discard another history, or entries that the sender itself must have written. */
  checkTruncation(from: NodeId, epoch: number, sender: Extent, common: number): void {
    const { log, transport } = this.#link.options;
    if (common === log.last.position) return;
    if (common === 0) this.#checkDisposable(from);
    const isRival = sender.last.epoch === epoch && common < sender.epochs.at(-1)!.position;
    if (log.last.epoch < epoch || (log.last.epoch === epoch && isRival)) return;
    throw rejected(
      `${transport.self} is at position ${log.last.position} of epoch ${log.last.epoch}, ahead of ` +
        `${from} at ${sender.last.position}; promote the node that has the most recent log`,
    );
  }

  #checkDisposable(from: NodeId): void {
    const { log, transport } = this.#link.options;
    if (log.ready && log.isDisposable) return;
    throw rejected(
      `${transport.self} holds history ${log.history}, which ${from} does not share; ` +
        'start the node with the wrong data on an empty engine',
    );
  }

  #handle(from: NodeId, epoch: number, message: Downstream, isAccepted: boolean): void {
    if (this.#isClosed) return;
    const { options } = this.#link;
    const id = message[1];
    if (!isAccepted || this.isFenced(epoch)) {
      this.#link.send(from, ['fenced', id, options.epoch()]);
      return;
    }
    if (options.log.failure) throw options.log.failure;
    options.onReceive?.(from, epoch);
    const session = this.#sessionOf(from, id);
    if (message[0] === 'probe') {
      this.#link.send(from, ['token', id, this.#token, options.log.replicaId]);
    } else if (message[0] === 'open' && session) {
      if (session.opened) this.#link.send(from, session.opened);
    } else if (message[0] === 'open' && this.isFresh(message[3])) {
      this.#token = this.#link.randomId();
      const progress = { sequence: 0, nextChunk: 0, durable: 0, committed: 0 };
      const opening: Session = { from, id, epoch, opened: undefined, tip: undefined, ...progress };
      this.#session = opening;
      this.#track(opening, this.#open(opening, message));
    } else if (message[0] === 'append' && session?.tip?.isLast()) {
      this.#append(session, message);
    } else if (message[0] === 'chunk' && session?.opened?.[0] === 'snapshot') {
      if (message[2] === session.nextChunk) this.#track(session, this.#install(session, message));
      else if (message[2] > session.nextChunk) this.#link.send(from, ['reset', id]);
    } else this.#link.send(from, ['reset', id]);
  }

  async #open(session: Session, [, id, epoch, , extent]: Open): Promise<void> {
    const { log } = this.#link.options;
    await this.#busy;
    if (!this.#isCurrent(session)) return;
    const sender = decodeExtent(extent);
    const own = log.summary();
    const common = commonPrefix(own, sender);
    if (log.ready) this.checkTruncation(session.from, epoch, sender, common);
    if (!log.ready || common + 1 < sender.first || common + 1 < own.first) {
      session.opened = ['snapshot', id, own.snapshot ?? null];
    } else {
      if (common < own.last.position) await log.truncate(common);
      if (!this.#isCurrent(session)) return;
      session.tip = new Tip(log, common);
      session.opened = ['stream', id, common, Math.min(common, this.durablePrefix())];
    }
    this.error = undefined;
    this.#link.send(session.from, session.opened);
  }

  #append(session: Session, [, , sequence, from, committed, urgent, bytes]: Append): void {
    const { log, followsCommit = true } = this.#link.options;
    const before = log.last.position;
    const hasGap = from > before + 1;
    session.sequence = Math.max(session.sequence, sequence);
    if (bytes !== null && !hasGap) {
      const entries = decodeEntries(bytes);
      if (entries.some(({ epoch }) => epoch > session.epoch)) {
        throw rejected(`${session.from} sent entries from after its epoch ${session.epoch}`);
      }
      log.accept(entries);
      session.tip = new Tip(log, log.last.position);
    }
    if (followsCommit) log.commit(Math.min(committed, log.last.position));
    // This node has caught up if it has committed as much as the leader. A new leader's commit
    // position counts only once it is in the leader's own epoch, since it may be too low until
    // then.
    const isCurrent = committed <= log.committed && log.idAt(committed).epoch === session.epoch;
    if (isCurrent) this.#link.options.onCaughtUp?.();
    // New entries are acknowledged when they are durable.
    if (urgent || hasGap) this.#acknowledge(session, hasGap);
  }

  #acknowledge(session: Session, hasGap: boolean): void {
    const { log } = this.#link.options;
    session.durable = this.durablePrefix();
    session.committed = log.committed;
    const { from, id, sequence, durable, committed } = session;
    this.#link.send(from, ['ack', id, sequence, log.last.position, durable, committed, hasGap]);
  }

  async #install(session: Session, [, id, index, bytes]: Chunk): Promise<void> {
    const { log, clock } = this.#link.options;
    const startedAt = clock.monotonic();
    session.nextChunk += 1;
    this.#link.options.beforeChunk?.();
    const isInstalled = await log.installSnapshot(bytes);
    const busyMs = clock.monotonic() - startedAt;
    this.#link.send(session.from, isInstalled ? ['installed', id, index, busyMs] : ['reset', id]);
  }

  #track(session: Session, work: Promise<void>): void {
    const ended = work.catch((error) => this.#refuse(session.from, session.id, error));
    this.#busy = this.#busy.then(() => ended);
  }

  #refuse(from: NodeId, id: number, cause: unknown): void {
    if (this.#isClosed) return;
    const error = cause instanceof Error ? cause : new Error(String(cause));
    if (this.#sessionOf(from, id)) this.#session = undefined;
    if (error.message !== this.error?.message) {
      publish('error', { node: this.#link.options.transport.self, error });
    }
    this.error = error;
    this.#link.send(from, ['refused', id, error.message.slice(0, 1000).toWellFormed()]);
  }

  #sessionOf(from: NodeId, id: number): Session | undefined {
    return this.#session?.id === id && this.#session.from === from ? this.#session : undefined;
  }

  #isCurrent(session: Session): boolean {
    return session === this.#session && !this.isFenced(session.epoch);
  }
}

function rejected(message: string): KvError {
  return new KvError('KV_REJECTED', message);
}
