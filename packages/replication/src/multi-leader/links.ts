/**
 * Replication between neighbors. Each end of a link pulls the changes that its vector lacks.
 *
 * Invariant: a pull request carries the requester's version vector, and the response holds changes
 * that follow it in causal order. A vector only grows while its leader runs. Lost, duplicated and
 * reordered messages are therefore harmless, and a change is not passed on to a leader that is
 * known to have it.
 */
import type { Timer } from '@ds/clock';
import { KvError } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import type { Dot } from '../conflicts/key-state.ts';
import { publish } from '../diagnostics.ts';
import { coversAll, type Origin, originOf, type Vector } from './causality.ts';
import { issue, readLog, receive } from './changes.ts';
import { decodeBlock, goneKey } from './format.ts';
import type { Argument, Header, Result } from './messages.ts';
import type { Handlers, Peer, Peers } from './peers.ts';
import type { Replica } from './replica.ts';
import { OutgoingSnapshot, receiveSnapshot } from './snapshot.ts';
import { PAGE_ENTRIES, type VectorEntry } from './version-vector.ts';

const PAGE_ATTEMPTS = 4;

export class Links {
  /** The snapshots installed since the start. */
  snapshots = 0;
  readonly #replica: Replica;
  readonly #peers: Peers;
  readonly #pulling = new Set<Peer>();
  readonly #outgoing = new Map<Peer, { id: number; snapshot: OutgoingSnapshot; expiry?: Timer }>();
  readonly #learning = new Map<Peer, Promise<void>>();
  readonly #unsubscribe: () => void;
  #lastSnapshotId = 0;
  #isReceivingSnapshot = false;

  constructor(replica: Replica, peers: Peers) {
    this.#replica = replica;
    this.#peers = peers;
    this.#unsubscribe = replica.settings.transport.onPeer(({ kind, peer }) => {
      const known = peers.all.get(peer);
      if (kind === 'up' && known) known.progress += 1;
      replica.changed();
    });
  }

  readonly handlers: Omit<Handlers, 'ticket' | 'write'> = {
    pull: (peer, argument, header) => this.#servePull(peer, argument, header),
    page: (peer, [id, index]) => this.#snapshotFor(peer, id).page(index),
    archive: (peer, [id, offset]) => {
      const archived = this.#snapshotFor(peer, id).vector.filter(({ isArchived }) => isArchived);
      return archived.slice(offset, offset + PAGE_ENTRIES).map(originOf);
    },
    vector: (_, cursor) => {
      const [entries, restDigest] = this.#replica.versions.page(cursor);
      return [entries.map(originOf), restDigest];
    },
    level: (_, dots) => {
      const replica = this.#replica;
      const hasAll = () => coversAll(replica.vector, dots);
      return replica.until(hasAll, replica.settings.tickMs);
    },
  };

  linked(): Peer[] {
    return [...this.#peers.all.values()].filter((peer) => this.#peers.isLinked(peer));
  }

  setNeighbors(ids: readonly NodeId[]): void {
    this.#peers.neighbors = new Set(ids.filter((id) => id !== this.#replica.settings.self));
    for (const id of this.#peers.neighbors) this.#peers.get(id);
    this.connect();
  }

  /** Starts pulling from the linked peers that are not being pulled from. */
  connect(): void {
    for (const peer of this.#peers.all.values()) {
      if (this.#pulling.has(peer)) continue;
      if (this.#isActive(peer)) void this.#pullFrom(peer);
      else this.#replica.time.forget(peer.id);
    }
  }

  /** Resolves with true when this leader has the changes that `peer` had after the call. */
  catchUp(peer: Peer, signal: AbortSignal | undefined): Promise<boolean> {
    const replica = this.#replica;
    let target: readonly Origin[] | undefined;
    return this.#persist(peer, signal, async () => {
      target ??= (await this.#peers.call(peer, 'level', [], signal))[1][2];
      return replica.until(
        () => coversAll(replica.vector, target!),
        replica.settings.tickMs,
        signal,
      );
    });
  }

  /** Resolves with true when `peer` has stored `dots`, or with false when the link ends. */
  deliver(peer: Peer, dots: readonly Dot[], signal: AbortSignal | undefined): Promise<boolean> {
    return this.#persist(peer, signal, async () => {
      const [isLevel] = await this.#peers.call(peer, 'level', dots, signal);
      return isLevel;
    });
  }

  close(): void {
    this.#unsubscribe();
    for (const peer of this.#outgoing.keys()) this.#release(peer);
  }

  #isActive(peer: Peer): boolean {
    const replica = this.#replica;
    const isRunning = replica.isOpen && !replica.metadata.left && !this.#peers.isClosed;
    return isRunning && this.#peers.isLinked(peer);
  }

  /** Repeats `attempt` until it succeeds, the link ends, or `timeoutMs` pass without progress. */
  async #persist(
    peer: Peer,
    signal: AbortSignal | undefined,
    attempt: () => Promise<boolean>,
  ): Promise<boolean> {
    const { clock, timeoutMs, tickMs } = this.#replica.settings;
    let [progress, since] = [peer.progress, clock.monotonic()];
    let cause: unknown;
    while (this.#peers.isLinked(peer)) {
      try {
        if (await attempt()) return true;
      } catch (error) {
        cause = error;
        await this.#replica.until(() => false, tickMs / 4, signal);
      }
      if (progress !== peer.progress && !peer.error)
        [progress, since] = [peer.progress, clock.monotonic()];
      if (clock.monotonic() - since < timeoutMs) continue;
      const message = `neighbor ${peer.id} made no progress for ${timeoutMs} ms; retry, or remove it`;
      throw peer.error ?? new KvError('KV_UNAVAILABLE', message, { cause });
    }
    return false;
  }

  async #pullFrom(peer: Peer): Promise<void> {
    const replica = this.#replica;
    const { self, tickMs } = replica.settings;
    let position: Argument<'pull'> = [0, 0];
    this.#pulling.add(peer);
    while (this.#isActive(peer)) {
      try {
        position = await this.#pull(peer, position);
        peer.problem = undefined;
        // A leader that was removed but is still running announces its return.
        if (replica.gone.has(self) && !replica.isLeaving) {
          await issue(replica, { key: goneKey(self), value: undefined, replaces: undefined });
        }
        this.connect();
      } catch (error) {
        if (!replica.isOpen) break;
        const isRefusal = error instanceof KvError;
        if (isRefusal && error.message !== peer.error?.message) {
          publish('error', { node: self, peer: peer.id, error });
        }
        peer.problem = error;
        const { progress } = peer;
        const pause = replica.until(() => !isRefusal && peer.progress !== progress, tickMs);
        // It rejects only if the replica has closed or failed, which ends the loop.
        await Promise.allSettled([pause]);
      }
    }
    this.#pulling.delete(peer);
    peer.problem = undefined;
    replica.time.forget(peer.id);
  }

  async #pull(peer: Peer, position: Argument<'pull'>): Promise<Argument<'pull'>> {
    const replica = this.#replica;
    replica.checkInstalled();
    const [[first, second], header] = await this.#peers.call(peer, 'pull', position);
    if (!this.#isActive(peer)) return position;
    if (typeof first === 'number') {
      await this.#fetchSnapshot(peer, first, second as Origin[]);
      return position;
    }
    const changes = decodeBlock(first);
    if (changes.length > 0) await receive(replica, changes);
    if (changes.length > 0 || second !== position[1]) peer.progress += 1;
    return [header[0], second as number];
  }

  async #fetchSnapshot(peer: Peer, id: number, frontier: readonly Origin[]): Promise<void> {
    const replica = this.#replica;
    if (this.#isReceivingSnapshot) {
      // The snapshot of another neighbor may make this one unnecessary.
      await replica.until(() => !this.#isReceivingSnapshot, replica.settings.tickMs);
      peer.progress += 1;
      return;
    }
    const fetch = async <M extends 'page' | 'archive'>(
      method: M,
      at: number,
    ): Promise<Result<M>> => {
      for (let attempt = 1; ; attempt += 1) {
        try {
          const [result] = await this.#peers.call(peer, method, [id, at]);
          peer.progress += 1;
          return result;
        } catch (error) {
          if (attempt === PAGE_ATTEMPTS) throw error;
        }
      }
    };
    this.#isReceivingSnapshot = true;
    try {
      const vector: VectorEntry[] = frontier.map((at) => ({ ...originOf(at), isArchived: false }));
      for (let isLast = false; !isLast;) {
        const archived = await fetch('archive', vector.length - frontier.length);
        for (const at of archived) vector.push({ ...originOf(at), isArchived: true });
        isLast = archived.length < PAGE_ENTRIES;
      }
      await receiveSnapshot(replica, vector, (index) => fetch('page', index));
      this.snapshots += 1;
      publish('rebuild', { node: replica.settings.self, reason: `a snapshot of ${peer.id}` });
    } finally {
      this.#isReceivingSnapshot = false;
      replica.changed();
    }
  }

  async #servePull(
    peer: Peer,
    [session, cursor]: Argument<'pull'>,
    header: Header,
  ): Promise<Result<'pull'>> {
    const replica = this.#replica;
    // This request may be held for a while. Use the peer's latest known vector, so that changes
    // which it has obtained meanwhile are not sent. If it has restarted, use the vector from
    // before.
    const { vector } = peer;
    const theirs = (): Vector => (peer.session === header[0] ? peer.vector : vector);
    if (peer.archiveDigest !== peer.knownDigest) await this.#learnArchive(peer);
    await replica.until(
      () => !coversAll(theirs(), replica.versions.frontier),
      replica.settings.tickMs,
    );
    return replica.read(() => {
      const batch = readLog(replica, theirs(), session === replica.session ? cursor : 0);
      if (batch) return batch;
      this.#release(peer);
      const snapshot = new OutgoingSnapshot(replica);
      // Snapshot ids count up from this start's random session id, so that a request for a snapshot
      // from before a restart matches none of the new ones.
      const id = replica.session + ++this.#lastSnapshotId;
      this.#outgoing.set(peer, { id, snapshot });
      this.#renew(peer);
      const listed = snapshot.vector.filter(({ isArchived }) => !isArchived);
      return [id, listed.map(originOf)];
    });
  }

  /** A repeated pull joins the transfer in progress, which may outlast its timeout. */
  #learnArchive(peer: Peer): Promise<void> {
    const learning =
      this.#learning.get(peer) ??
      this.#peers.learnArchive(peer).finally(() => this.#learning.delete(peer));
    this.#learning.set(peer, learning);
    return learning;
  }

  #snapshotFor(peer: Peer, id: number): OutgoingSnapshot {
    const outgoing = this.#outgoing.get(peer);
    if (outgoing?.id !== id) throw new Error(`snapshot ${id} has expired`);
    peer.progress += 1;
    this.#renew(peer);
    return outgoing.snapshot;
  }

  /** An abandoned snapshot would keep the engine from reclaiming space. */
  #renew(peer: Peer): void {
    const { clock, timeoutMs } = this.#replica.settings;
    const outgoing = this.#outgoing.get(peer)!;
    outgoing.expiry?.cancel();
    outgoing.expiry = clock.setTimer(2 * timeoutMs, () => this.#release(peer));
  }

  #release(peer: Peer): void {
    this.#outgoing.get(peer)?.expiry?.cancel();
    this.#outgoing.get(peer)?.snapshot.release();
    this.#outgoing.delete(peer);
  }
}
